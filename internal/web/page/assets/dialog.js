// A modal dialog that the user opens with a button.
import { byId } from "./dom.js";

export class Dialog {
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
