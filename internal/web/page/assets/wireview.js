// The wire view: the raw lines of our own connection, and what they mean.
import { byId, el, write } from "./dom.js";
import { explain } from "./protocol.js";
import { Scroll } from "./scroll.js";
import { chunks, spelled, tamed, visibleOf } from "./text.js";

/** @typedef {"in" | "out" | "note"} Direction */

const maxLines = 500;

/**
 * The view shows at most this many characters of a line until its row has the focus. Some
 * long lines, such as alternating Hebrew and Latin letters, take the browser a tenth of a second.
 */
const folded = 500;

const time = new Intl.DateTimeFormat(undefined, { timeStyle: "medium" });

/** @param {EventTarget | null} target */
const rowOf = (target) => /** @type {HTMLElement | null} */ (target)?.closest("li");

export class WireView {
  /** Lines that are not drawn yet. @type {{ at: Date, direction: Direction, line: string }[]} */
  #pending = [];
  #drawer = byId("wire");
  #list = byId("wire-lines");
  #means = byId("wire-means");
  #hold = byId("wire-hold", HTMLInputElement);
  /** The row that keeps the focus while the user is in another window. @type {EventTarget | null} */
  #kept = null;
  /** Does the view follow again when the focus leaves it? A row that unfolds is no scroll of the user. */
  #resumes = false;
  #scroll = new Scroll(this.#list, {
    released: () => this.draw(),
    scrolled: () => {
      this.#resumes = false;
    },
  });

  constructor() {
    const list = this.#list;
    list.tabIndex = -1;
    list.addEventListener("mouseover", ({ target }) => this.#explain(rowOf(target)));
    list.addEventListener("focusin", ({ target }) => {
      if (target === this.#kept) return;
      const row = rowOf(target);
      this.#resumes ||= this.#scroll.following;
      show(row, "line");
      this.#select(row);
      this.#explain(row);
    });
    list.addEventListener("focusout", ({ target, relatedTarget }) => {
      this.#kept = target === document.activeElement ? target : null;
      if (this.#kept) return;
      show(rowOf(target), "beginning");
      if (this.#resumes && !this.#drawer.contains(/** @type {Node | null} */ (relatedTarget))) this.#scroll.following = true;
      this.#scroll.follow();
    });
    list.addEventListener("keydown", (event) => this.#move(event));
    this.#hold.addEventListener("change", () => this.draw());
  }

  /**
   * Adds a line that was sent or received, or a note about the connection.
   * @param {Direction} direction
   * @param {string} line
   */
  add(direction, line) {
    this.#pending.push({ at: new Date(), direction, line });
    if (this.#pending.length > maxLines) this.#pending.shift();
  }

  /**
   * @param {{ at: Date, direction: Direction }} pending
   * @param {string} whole the line
   * @param {number} visible characters of it
   */
  #row({ at, direction }, whole, visible) {
    const sign = el("span", "sign", { in: "←", out: "→", note: "·" }[direction]);
    sign.ariaLabel = { in: "from the server", out: "to the server", note: "connection" }[direction];
    sign.role = "img";
    const beginning = whole.length > visible ? `${whole.slice(0, visible)}…` : whole;
    const raw = el("bdi", "raw", beginning);
    raw.dir = "ltr";
    const row = el("li", direction, el("time", "", time.format(at)), sign, raw);
    row.dataset.direction = direction;
    row.dataset.line = whole;
    row.dataset.beginning = beginning;
    row.tabIndex = -1;
    return row;
  }

  draw() {
    const list = this.#list;
    if (this.#drawer.hidden || this.#hold.checked || this.#scroll.held || this.#pending.length === 0) return;
    const focused = list.contains(document.activeElement);
    this.#scroll.following ||= this.#scroll.atEnd;
    const lines = this.#pending.map(({ line }) => spelled(line));
    const visible = visibleOf(lines, folded);
    list.append(...this.#pending.splice(0).map((pending, i) => this.#row(pending, lines[i], visible[i])));
    while (list.children.length > maxLines) list.firstElementChild?.remove();
    // Tab reaches one row; the arrow keys reach the others. At an old row, the view would stop.
    if (!focused && this.#scroll.following) list.querySelector('[tabindex="0"]')?.setAttribute("tabindex", "-1");
    if (!list.querySelector('[tabindex="0"]')) {
      const row = /** @type {HTMLElement} */ (focused && !this.#scroll.following ? list.firstElementChild : list.lastElementChild);
      row.tabIndex = 0;
      if (focused) list.focus({ preventScroll: true }); // not the row: only the user may unfold it or scroll to it
    }
    this.#scroll.follow();
  }

  /** @param {HTMLElement | null | undefined} row */
  #explain(row) {
    const { line, direction } = row?.dataset ?? {};
    if (!row || line === undefined) return;
    this.#list.querySelector(".explained")?.classList.remove("explained");
    row.classList.add("explained");
    if (direction !== "in" && direction !== "out") return write(this.#means, line);
    const { means, rules } = explain(direction, line);
    this.#means.replaceChildren(el("span", "", means), " ", el("span", "rules", rules));
  }

  /** @param {KeyboardEvent} event */
  #move(event) {
    const row = rowOf(event.target);
    const selected = this.#list.querySelector('[tabindex="0"]');
    const to = {
      ArrowUp: row ? row.previousElementSibling : selected,
      ArrowDown: row ? row.nextElementSibling : selected,
      Home: this.#list.firstElementChild,
      End: this.#list.lastElementChild,
    }[event.key];
    if (!(to instanceof HTMLElement)) return;
    event.preventDefault();
    to.focus();
    this.#resumes = false;
  }

  /** Makes a row the one that Tab reaches. @param {HTMLElement | null | undefined} row */
  #select(row) {
    const old = /** @type {HTMLElement | null} */ (this.#list.querySelector('[tabindex="0"]'));
    if (!row || !old) return;
    old.tabIndex = -1;
    row.tabIndex = 0;
    row.scrollIntoView({ block: "nearest" }); // its whole line is visible now
    this.#scroll.accept();
  }
}

/**
 * Shows a row's whole line, or its beginning.
 * @param {HTMLElement | null | undefined} row
 * @param {"line" | "beginning"} part
 */
function show(row, part) {
  const raw = row?.querySelector(".raw");
  const text = tamed(row?.dataset[part] ?? "");
  if (raw && raw.textContent !== text) raw.replaceChildren(...chunks(text));
}
