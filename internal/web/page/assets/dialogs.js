// The modal dialogs: login, access token and search.
import { byId, el, write } from "./dom.js";
import { messageTexts, sender } from "./log.js";
import { plural } from "./protocol.js";
import { local, tab } from "./store.js";
import { clock, day } from "./text.js";

/** @import { Chat } from "./chat.js" */
/** @import { Line } from "./protocol.js" */
/** @import { Session } from "./session.js" */

class Dialog {
  #dialog;
  #done;
  /** After a click, the user may type on. With the keyboard, they expect the focus where it was. */
  #clicked = false;

  /**
   * @param {string} id
   * @param {() => void} done focuses the draft
   */
  constructor(id, done) {
    this.#done = done;
    this.#dialog = byId(id, HTMLDialogElement);
    this.#dialog.addEventListener("click", (event) => {
      this.#clicked ||= event.detail > 0;
    });
    this.#dialog.addEventListener("close", () => {
      if (!this.#clicked) return;
      /** @type {HTMLElement | null} */ (document.activeElement)?.blur(); // a narrow window may hide the draft
      done();
    });
  }

  /** @param {MouseEvent} [event] the press of the button */
  open(event) {
    this.#clicked = Boolean(event?.detail) || !document.activeElement?.matches(":focus-visible");
    this.#dialog.showModal();
  }

  cancel() {
    this.#dialog.close();
  }

  /** Closes the dialog and always goes to the draft. */
  finish() {
    this.#clicked = false; // the event comes later, when the focus may have moved on
    this.#dialog.close();
    this.#done();
  }
}

export class LoginView {
  #show = byId("show-login");
  #name = byId("login-name", HTMLInputElement);
  #error = byId("login-error");
  #dialog;
  #session;
  #chat;

  /**
   * @param {Session} session
   * @param {Chat} chat
   * @param {() => void} done focuses the draft
   */
  constructor(session, chat, done) {
    this.#dialog = new Dialog("login", done);
    this.#session = session;
    this.#chat = chat;
    this.#show.addEventListener("click", (event) => this.open(event));
    byId("login-cancel").addEventListener("click", () => this.#dialog.cancel());
    byId("login-form", HTMLFormElement).addEventListener("submit", (event) => {
      event.preventDefault();
      this.#logIn(this.#name.value.trim());
    });
  }

  /** @param {MouseEvent} [event] */
  open(event) {
    this.#name.value = this.#session.wanted || local.get("name");
    write(this.#error, "");
    this.#dialog.open(event);
    this.#name.select();
  }

  /** @param {string} name */
  async #logIn(name) {
    const why = await this.#session.logIn(name);
    write(this.#error, why);
    if (why) return this.#name.select();
    local.set("name", name);
    tab.set("name", name); // each tab is a user with its own name
    this.#dialog.finish();
  }

  draw() {
    write(this.#show, this.#chat.me.authorized ? "Change name" : "Log in");
    this.#show.hidden = !this.#session.ready;
  }
}

/** Asks for the server's access token. */
export class TokenView {
  #dialog = byId("token", HTMLDialogElement);
  #secret = byId("token-secret", HTMLInputElement);
  /** The link at the last draw: the dialog opens once for each refusal. @type {unknown} */
  #drawn;
  #session;

  /** @param {Session} session */
  constructor(session) {
    this.#session = session;
    session.token = tab.get("token");
    byId("token-form").addEventListener("submit", (event) => {
      event.preventDefault();
      session.token = this.#secret.value.trim();
      tab.set("token", session.token);
      this.#dialog.close();
      session.connect();
    });
  }

  draw() {
    const { link } = this.#session;
    if (link === this.#drawn) return;
    this.#drawn = link;
    const wrong = link.farewell === "wrong token";
    if (!wrong && link.farewell !== "token required") return;
    write(byId("token-error"), wrong ? "The server does not accept this token." : "");
    this.#dialog.showModal();
    this.#secret.select();
  }
}

export class SearchView {
  #list = byId("search-list");
  #status = byId("search-status");

  /**
   * @param {(words: string) => Promise<Line[]>} search
   * @param {() => void} done focuses the draft
   */
  constructor(search, done) {
    const dialog = new Dialog("search", done);
    const words = byId("search-words", HTMLInputElement);
    byId("show-search").addEventListener("click", (event) => dialog.open(event));
    byId("search-form").addEventListener("submit", async (event) => {
      event.preventDefault();
      if (!words.value.trim()) return;
      write(this.#status, "Searching…");
      try {
        this.#show(await search(words.value.trim()));
      } catch {
        write(this.#status, "The search failed. Try again.");
      }
    });
  }

  /** @param {Line[]} lines */
  #show(lines) {
    write(this.#status, lines.length > 0 ? `${plural(lines.length, "message")}, best matches first` : "No messages found.");
    const texts = messageTexts(lines);
    this.#list.replaceChildren(
      ...lines.map((line) => {
        const when = line.time ?? new Date(0);
        return el("li", "", sender(line.from, el("time", "", `${day(when)}, ${clock(when)}`)), texts.get(line) ?? "");
      }),
    );
    this.#list.scrollTop = 0;
  }
}
