// The login button and its dialog.
import { Dialog } from "./dialog.js";
import { byId, write } from "./dom.js";
import { local, tab } from "./store.js";

/** @typedef {import("./chat.js").Chat} Chat */
/** @typedef {import("./session.js").Session} Session */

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
