// The draft of a message. Each conversation has its own, and Tab completes names.
import { byId } from "./dom.js";
import { bytes, clean, isName, maxLine } from "./protocol.js";
import { tab } from "./store.js";

/** @import { Chat } from "./chat.js" */

export class ComposeView {
  #chat;
  #resized;
  #text = byId("text", HTMLTextAreaElement);
  #send = byId("send", HTMLButtonElement);
  /** The conversation whose draft is in the box. @type {string | null} */
  #conversation = null;
  /** @type {Completion | null} */
  #completion = null;
  /** Was the last edit rejected, because the draft would have been too long? */
  #rejected = false;

  /**
   * @param {Chat} chat
   * @param {{ send: (text: string) => void, resized: () => void }} listener resized is called after each change of the draft
   */
  constructor(chat, listener) {
    this.#resized = listener.resized;
    this.#chat = chat;
    const text = this.#text;
    const form = byId("compose", HTMLFormElement);
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      if (this.#send.disabled || clean(text.value) === "") return;
      listener.send(text.value);
      text.value = "";
      this.#changed();
      text.focus();
    });
    // On a phone, the first tap of two may close a list or a dialog that has covered the button.
    let aimed = false;
    const aim = (/** @type {MouseEvent} */ event) => {
      if (event.detail < 2) aimed = event.target === this.#send;
      else if (!aimed && event.target === this.#send) event.preventDefault();
    };
    document.addEventListener("click", aim, { capture: true });
    text.addEventListener("input", () => {
      this.#completion = null;
      this.#rejected = false;
      this.#changed();
    });
    // A click may open another conversation, and the next Tab would put this draft there.
    text.addEventListener("blur", () => {
      this.#completion = null;
    });
    text.addEventListener("beforeinput", (event) => {
      // Keyboards report Enter in different ways, but all of them insert a line break.
      const enter = event.inputType === "insertLineBreak";
      this.#rejected = this.#tooLong(event.data);
      if (enter || this.#rejected) event.preventDefault();
      if (enter) form.requestSubmit();
      if (this.#rejected) chat.onchange();
    });
    text.addEventListener("keydown", (event) => {
      if (event.isComposing) return; // the key belongs to an input method
      if (event.key === "Tab" && !event.shiftKey && this.#complete()) event.preventDefault();
      else if (event.key !== "Shift") this.#completion = null;
    });
    ignoreStrayEnter(text);
  }

  /**
   * Returns why the draft cannot be sent, if the reason is its length or a spam block.
   * @param {boolean} allowed does the conversation accept messages now?
   */
  draw(allowed) {
    const { current, blocked } = this.#chat;
    if (current !== this.#conversation) {
      this.#conversation = current;
      this.#text.value = tab.get(`draft ${current}`);
      forgetEdits(this.#text);
      this.#resize();
    }
    const wait = blocked > performance.now();
    const long = bytes(`privmsg ${current} ${clean(this.#text.value)}`) > maxLine;
    this.#send.disabled = !allowed || wait || long;
    this.#text.setAttribute("aria-invalid", String(long));
    if (this.#rejected) return `Not inserted: the message would be too long. The limit is ${maxLine} bytes.`;
    if (wait) return "Too many messages at once. Wait until the block ends.";
    if (long) return `Too long: the limit is ${maxLine} bytes.`;
    return "";
  }

  /**
   * Would this text make the draft too long? A browser takes many seconds to lay out a megabyte.
   * @param {string | null} inserted replaces the selected text
   */
  #tooLong(inserted) {
    const { value, selectionStart, selectionEnd } = this.#text;
    return inserted !== null && value.length - (selectionEnd - selectionStart) + inserted.length > maxLine;
  }

  #changed() {
    tab.set(`draft ${this.#conversation}`, this.#text.value);
    this.#resize();
    this.#chat.onchange();
  }

  /**
   * Makes the text area as high as the draft. The style sheet lays out a copy of the draft
   * for that, because to measure it here would change the log's height. 3,000 characters
   * reach the maximum height.
   */
  #resize() {
    if (this.#text.parentElement) this.#text.parentElement.dataset.draft = this.#text.value.slice(0, 3000);
    this.#resized();
  }

  /** Inserts the next matching name. Returns false if no name matches: then Tab moves the focus. */
  #complete() {
    const text = this.#text;
    const { people, me } = this.#chat;
    const names = people.filter((name) => name !== me.name);
    this.#completion ??= findCompletion(text.value, text.selectionStart, names);
    if (!this.#completion) return false;
    const { value, caret } = next(this.#completion);
    text.value = value;
    text.setSelectionRange(caret, caret);
    this.#changed();
    return true;
  }
}

/**
 * Keeps Undo from bringing back the text of another conversation. Chromium forgets the edits of
 * an element only when that leaves the document.
 * @param {HTMLElement} text
 */
function forgetEdits(text) {
  const focused = document.activeElement === text;
  text.replaceWith(text);
  if (focused) text.focus();
}

/** Two presses of a key within this many milliseconds may be one slip. */
const doublePress = 500;

/**
 * An Enter in a dialog or a list moves the focus to the draft. If the user holds it or presses
 * it twice, that must not send a draft which waits there.
 * @param {HTMLElement} text
 */
function ignoreStrayEnter(text) {
  let until = 0;
  text.addEventListener("input", () => {
    until = 0;
  });
  document.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || event.isComposing) return;
    if (event.target !== text) until = event.timeStamp + doublePress;
    else if (event.repeat || event.timeStamp < until) event.preventDefault();
  });
}

/** @typedef {{ before: string, after: string, names: string[], i: number }} Completion */

/**
 * Finds the names that begin with the letters before the caret.
 * @param {string} text
 * @param {number} caret
 * @param {string[]} names
 * @returns {Completion | null}
 */
export function findCompletion(text, caret, names) {
  let start = caret;
  while (start > 0 && isName(text.charAt(start - 1))) start--;
  if (start === caret) return null;
  const part = text.slice(start, caret).toLowerCase();
  const matching = names.filter((name) => name.toLowerCase().startsWith(part));
  if (matching.length === 0) return null;
  return { before: text.slice(0, start), after: text.slice(caret), names: matching, i: 0 };
}

/** Returns the text with the next matching name. @param {Completion} completion */
export function next(completion) {
  const { before, after, names } = completion;
  const name = names[completion.i++ % names.length];
  const start = before + name + (before === "" ? ": " : " ");
  return { value: start + after, caret: start.length };
}
