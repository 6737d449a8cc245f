// The two lists next to the log: conversations and people.
import { arrange, button, byId, el, face, write } from "./dom.js";

/** @import { Chat } from "./chat.js" */

/** A list with a row for each name. A row stays the same element while its name is in the list. */
class NameList {
  /** @type {Map<string, HTMLElement>} */
  #rows = new Map();
  #list;
  #make;

  /**
   * @param {HTMLElement} list
   * @param {(name: string) => HTMLElement} make
   */
  constructor(list, make) {
    this.#list = list;
    this.#make = make;
  }

  /**
   * @param {string[]} names
   * @param {(row: HTMLElement, name: string) => void} update
   */
  draw(names, update) {
    const rows = new Map(names.map((name) => [name, this.#rows.get(name) ?? this.#make(name)]));
    for (const [name, row] of rows) update(row, name);
    this.#rows = rows;
    arrange(this.#list, [...rows.values()]);
  }
}

/**
 * @param {() => void} press
 * @param {...HTMLElement} children
 */
function row(press, ...children) {
  const b = button("row", "", press);
  b.append(...children);
  return el("li", "", b);
}

export class ConversationsView {
  #list;
  #chat;

  /**
   * @param {Chat} chat
   * @param {(name: string) => void} open
   * @param {() => void} focusText
   */
  constructor(chat, open, focusText) {
    const box = byId("conversations-list");
    this.#chat = chat;
    this.#list = new NameList(box, (name) => {
      const sign = name ? face(name) : el("span", "face everybody", "#");
      const item = row(() => open(name), sign, el("bdi", "", name || "Everybody"), el("span", "count"), el("span", "hidden"));
      if (name) {
        const close = button("close", "×", () => {
          // After a click, the user may type on. With the keyboard, they may close the next one.
          const stays = name !== chat.current && !close.matches(":focus-visible");
          chat.close(name);
          // A space would open any other row, and a user who types on would write there.
          /** @type {HTMLElement | null} */ (box.querySelector("[aria-current]"))?.focus();
          if (stays) focusText();
        });
        close.ariaLabel = `Close the conversation with ${name}`;
        item.append(close);
      }
      return item;
    });
  }

  draw() {
    const chat = this.#chat;
    this.#list.draw([...chat.conversations.keys()], (item, name) => {
      const { unread } = chat.conversation(name);
      const open = item.querySelector("button");
      if (open) open.ariaCurrent = name === chat.current ? "true" : null;
      const [count, hidden] = item.querySelectorAll(".count, .hidden");
      write(count, unread > 0 ? String(unread) : "");
      write(hidden, unread > 0 ? "unread" : "");
    });
  }
}

export class PeopleView {
  #list;
  #chat;

  /**
   * @param {Chat} chat
   * @param {(name: string) => void} open
   */
  constructor(chat, open) {
    this.#chat = chat;
    this.#list = new NameList(byId("people-list"), (name) => row(() => open(name), face(name), el("bdi", "", name), el("span", "you")));
  }

  draw() {
    const { people, me } = this.#chat;
    write(byId("people-head"), people.length > 0 ? `People · ${people.length}` : "People");
    this.#list.draw(people, (item, name) => {
      const mark = item.querySelector(".you");
      if (mark) write(mark, name === me.name ? "you" : "");
      item.title = name === me.name ? "" : `Send ${name} a private message`;
    });
  }
}
