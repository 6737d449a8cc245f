// Notifications of private messages, and of messages that contain our name.
import { byId, inFront } from "./dom.js";
import { local, nameOf } from "./store.js";
import { mentions, ordered } from "./text.js";

/** @import { Chat, Conversation, Message } from "./chat.js" */
/** @import { Session } from "./session.js" */

const supported = "Notification" in window && isSecureContext;

/**
 * Milliseconds between two rounds of notifications. Each round lengthens the pause, up to the
 * longest one. After a pause without new messages, the next round comes at once.
 */
const firstPause = 1000;
const longestPause = 60_000;
/** If the pause doubled, seven messages of an ordinary conversation could reach the longest one. */
const growth = 1.25;

/** Notifications in one round, for the newest private conversations. Strangers can start any number of them. */
const maxPerRound = 3;

/** On Linux, Chromium crashes with all its tabs if a notification has one of these, such as U+FFFF. */
const noncharacters = /\p{Noncharacter_Code_Point}/gu;

export class Notifier {
  #button = byId("notify");
  #chat;
  #open;
  /** The newest message of each conversation for the next round. @type {Map<Conversation, Message>} */
  #waiting = new Map();
  /** Has true while the room pauses, and false while private conversations do. */
  #pausing = new Set();

  /**
   * @param {Chat} chat
   * @param {Session} session
   * @param {(name: string) => void} open
   */
  constructor(chat, session, open) {
    this.#chat = chat;
    this.#open = open;
    this.#button.hidden = !supported;
    this.#button.addEventListener("click", () => this.#toggle());
    addEventListener("storage", () => this.#draw()); // all tabs share the setting
    chat.onunread = (c, m) => {
      // After a lost connection, the server may still reserve our name for the old one.
      const forUs = c.name || mentions(m.text, chat.me.name) || mentions(m.text, session.wanted);
      if (!this.#on || inFront() || !forUs) return;
      this.#waiting.delete(c);
      this.#waiting.set(c, m);
      this.#limitWaiting();
      if (!this.#pausing.has(!c.name)) this.#round(!c.name, firstPause);
    };
    chat.onread = (c) => this.#waiting.delete(c);
    this.#draw();
  }

  get #on() {
    return supported && Notification.permission === "granted" && local.get("notify") === "yes";
  }

  async #toggle() {
    const on = !this.#on && (await Notification.requestPermission()) === "granted";
    local.set("notify", on ? "yes" : "");
    this.#draw();
  }

  #draw() {
    this.#button.ariaPressed = String(this.#on);
    const denied = supported && Notification.permission === "denied";
    this.#button.title = denied
      ? "Your browser blocks notifications; allow them in its settings"
      : "Notify me of private messages and of my name";
  }

  /** Drops the oldest private conversation, a stranger's first. Until the next round, a flood would fill the memory. */
  #limitWaiting() {
    const all = [...this.#waiting.keys()].filter((c) => c.name);
    if (all.length > maxPerRound) this.#waiting.delete(all.find((c) => !c.ours) ?? all[0]);
  }

  /**
   * @param {boolean} isRoom
   * @param {number} pause
   */
  #round(isRoom, pause) {
    const unread = [...this.#waiting].filter(([c]) => !c.name === isRoom);
    for (const [c] of unread) this.#waiting.delete(c);
    this.#pausing.delete(isRoom);
    if (unread.length === 0 || inFront() || !this.#on) return;
    this.#pausing.add(isRoom);
    setTimeout(() => this.#round(isRoom, Math.min(growth * pause, longestPause)), pause);
    for (const [c, m] of unread) this.#show(c, m);
  }

  /**
   * Shows a notification, which replaces the last one of the same conversation. The tag has
   * our name, because another tab is another user with separate conversations.
   * @param {Conversation} c
   * @param {Message} m
   */
  #show(c, m) {
    const text = ordered(m.text.slice(0, 200)).toWellFormed().replace(noncharacters, "\ufffd");
    const body = text.replace(/<(?=[\w/])|&(?=#|\w+;)/g, "$&\u2060"); // WebKit on Linux passes markup on to the desktop
    const options = { body, tag: nameOf(`${this.#chat.me.name} ${c.name}`), renotify: true };
    try {
      const shown = new Notification(m.from, options);
      shown.onclick = () => {
        window.focus();
        this.#open(c.name);
        shown.close();
      };
    } catch {
      this.#button.hidden = true; // some phones allow notifications only for installed pages
    }
  }
}
