// The search dialog.
import { Dialog } from "./dialog.js";
import { byId, el, write } from "./dom.js";
import { messageTexts, sender } from "./log.js";
import { plural } from "./protocol.js";
import { clock, day } from "./text.js";

/** @typedef {import("./protocol.js").Line} Line */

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
