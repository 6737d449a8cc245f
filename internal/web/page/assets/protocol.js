// Parses the lines of the protocol and, for the wire view, explains them.
import { client, server } from "./lines.js";
import { harmless, plain } from "./text.js";

/** @import { Form } from "./lines.js" */

/** The longest line that a client may send, in bytes before its LF (P-8). */
export const maxLine = 16384;

/**
 * A parsed line from the server. Properties that its kind does not have are empty.
 * @typedef {object} Line
 * @property {string} kind
 * @property {boolean} privately is it a private message?
 * @property {number} id of a public message, else 0
 * @property {Date | null} time of a stamped message
 * @property {string} from the name of the sender
 * @property {string} text of a message, or the reason of an error
 * @property {number} count of recipients, or of the lines of a block
 * @property {boolean} gap the server no longer has all requested messages
 * @property {string[]} words the names in `users`, the commands in `help`
 * @property {number} seconds until the end of a spam block (P-61)
 */

/** @typedef {Record<string, string | undefined>} Parts */

/** @param {string | undefined} words */
const list = (words) => (words ?? "").split(" ").filter(Boolean);

/**
 * @param {string | number | undefined} n
 * @param {string} noun
 */
export const plural = (n, noun) => `${n} ${noun}${Number(n) === 1 ? "" : "s"}`;

/**
 * @param {Form[]} forms
 * @param {string} line
 * @returns {[Form, Parts] | null}
 */
function match(forms, line) {
  for (const form of forms) {
    const found = form.form.exec(line);
    if (found) return [form, found.groups ?? {}];
  }
  return null;
}

/**
 * Parses a line from the server. All texts from other users pass through here, so no other
 * function meets a control character.
 * @param {string} raw
 * @returns {Line}
 */
export function parse(raw) {
  const line = harmless(raw);
  const [form, parts] = match(server, line) ?? [{ kind: "unknown" }, /** @type {Parts} */ ({ text: line })];
  const time = new Date(parts.time ?? "");
  return {
    kind: form.kind,
    privately: Boolean(parts.privately),
    id: Number(parts.id ?? 0),
    time: Number.isNaN(time.getTime()) ? null : time,
    from: plain(parts.from ?? ""),
    text: parts.text ?? "",
    count: Number(parts.count ?? 0),
    gap: Boolean(parts.gap),
    words: list(plain(parts.words ?? "")),
    seconds: Number(parts.seconds ?? 0),
  };
}

/**
 * @param {"out" | "in"} direction
 * @param {string} line
 */
export function explain(direction, line) {
  const found = match(direction === "in" ? server : client, line);
  if (!found) return { means: "not a line of the protocol", rules: "P-30" };
  const [form, parts] = found;
  const means = form.means.replace(/\{(\w+)(?::(\w+))?\}/g, (_, name, noun) => (noun ? plural(parts[name], noun) : (parts[name] ?? "")));
  return { means, rules: form.rules };
}

/**
 * Returns a text as the server will deliver it (P-4, P-9). A message is one line, so line
 * breaks become spaces.
 * @param {string} text
 */
export function clean(text) {
  const line = text.replace(/\r\n|[\n\v\f\r\u0085\u2028\u2029]/g, " ");
  let end = line.length;
  while (end > 0 && line.charCodeAt(end - 1) <= 0x20) end--;
  return harmless(line.slice(0, end)).toWellFormed();
}

/** @param {string} line */
export const bytes = (line) => new TextEncoder().encode(line).length;

/** Is this a valid name (P-21)? @param {string} name */
export const isName = (name) => /^[A-Za-z0-9]{1,32}$/.test(name);

/** Is this a name that the server gives to new users (P-20)? @param {string} name */
export const isAnonymous = (name) => /^Anonymous\d+$/.test(name);
