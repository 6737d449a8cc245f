// The login button and its dialog.
import { byId, write } from "./dom.js";
import { local, tab } from "./store.js";

/** @typedef {import("./chat.js").Chat} Chat */
/** @typedef {import("./session.js").Session} Session */

export class LoginView {
  #show = byId("show-login");
  #dialog = byId("login", HTMLDialogElement);
  #name = byId("login-name", HTMLInputElement);
  #error = byId("login-error");
  #session;
  #chat;
  #done;
  /** After a click, the user may type on. With the keyboard, they expect the focus where it was. */
  #clicked = false;

  /**
   * @param {Session} session
   * @param {Chat} chat
   * @param {() => void} done focuses the draft
   */
  constructor(session, chat, done) {
    this.#done = done;
    this.#session = session;
    this.#chat = chat;
    this.#show.addEventListener("click", () => this.open());
    byId("login-cancel").addEventListener("click", (event) => {
      this.#clicked ||= event.detail > 0;
      this.#dialog.close();
    });
    this.#dialog.addEventListener("close", () => {
      if (!this.#clicked) return;
      /** @type {HTMLElement | null} */ (document.activeElement)?.blur(); // a narrow window may hide the draft
      done();
    });
    byId("login-form", HTMLFormElement).addEventListener("submit", (event) => {
      event.preventDefault();
      this.#logIn(this.#name.value.trim());
    });
  }

  open() {
    this.#clicked = !document.activeElement?.matches(":focus-visible");
    this.#name.value = this.#session.wanted || local.get("name");
    write(this.#error, "");
    this.#dialog.showModal();
    this.#name.select();
  }

  /** @param {string} name */
  async #logIn(name) {
    const why = await this.#session.logIn(name);
    write(this.#error, why);
    if (why) return this.#name.select();
    local.set("name", name);
    tab.set("name", name); // each tab is a user with its own name
    this.#clicked = false; // the event comes later, when the focus may have moved on
    this.#dialog.close();
    this.#done();
  }

  draw() {
    write(this.#show, this.#chat.me.authorized ? "Change name" : "Log in");
    this.#show.hidden = !this.#session.ready;
  }
}
