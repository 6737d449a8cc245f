// The dialog that asks for the server's access token.
import { byId, write } from "./dom.js";
import { tab } from "./store.js";

export class TokenView {
  #dialog = byId("token", HTMLDialogElement);
  #secret = byId("token-secret", HTMLInputElement);
  /** The link at the last draw: the dialog opens once for each refusal. @type {unknown} */
  #drawn;
  #session;

  /** @param {import("./session.js").Session} session */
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
