// Helpers for elements. Texts become text nodes; no function here accepts HTML.
import { hue } from "./text.js";

/**
 * @template {HTMLElement} [T=HTMLElement]
 * @param {string} id
 * @param {new () => T} type
 * @returns {T}
 */
export function byId(id, type = /** @type {any} */ (HTMLElement)) {
  const found = document.getElementById(id);
  if (!(found instanceof type)) throw new Error(`the page has no ${type.name} #${id}`);
  return found;
}

/** May the user look at the page? A covered window can count as visible, and one behind a screen lock as focused. */
export const inFront = () => document.hasFocus() && !document.hidden;

/**
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} tag
 * @param {string} className
 * @param {...(Node | string)} children
 */
export function el(tag, className = "", ...children) {
  const e = document.createElement(tag);
  if (className) e.className = className;
  e.append(...children);
  return e;
}

/**
 * Makes a button that ignores a double click which began elsewhere. The first click may remove a
 * row, and the second would remove the one that takes its place.
 * @param {string} className
 * @param {string} text
 * @param {() => void} press
 */
export function button(className, text, press) {
  const b = el("button", className, text);
  b.type = "button";
  let aimed = false;
  b.addEventListener("click", (event) => {
    aimed ||= event.detail < 2;
    if (aimed) press();
  });
  return b;
}

/** Makes the coloured square with the first letter of a name. @param {string} name */
export function face(name) {
  const e = el("span", `face hue-${hue(name)}`, name.slice(0, 1).toUpperCase());
  e.ariaHidden = "true";
  return e;
}

/**
 * Gives a box these children. It moves as few elements as possible, because an element
 * that moves loses the focus.
 * @param {HTMLElement} box
 * @param {HTMLElement[]} children
 */
export function arrange(box, children) {
  const wanted = new Set(children);
  for (const child of [...box.children]) if (!wanted.has(/** @type {HTMLElement} */ (child))) child.remove();
  let at = box.firstElementChild;
  for (const child of children) {
    if (child === at) at = at.nextElementSibling;
    else box.insertBefore(child, at);
  }
}

/**
 * Sets a text if it differs, because screen readers announce each change.
 * @param {Element} e
 * @param {string} text
 */
export function write(e, text) {
  if (e.textContent !== text) e.textContent = text;
}
