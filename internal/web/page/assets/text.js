// Functions for texts: links, times, names and control characters.

// Characters that change the text direction could make a link look like another one.
const url = /https?:\/\/[^\s<>"'`\p{Bidi_Control}]+/giu;

/** Longer and further addresses stay plain text. Even an invalid one costs the browser far more time than text. */
const longestLink = 2048;
const maxLinks = 100;

/**
 * Splits a text into links and the short strings between them.
 * @param {string} text
 * @param {number} [visible] characters at the beginning; the rest is left out, and half a link is plain text
 * @returns {{ text: string, href?: string }[]}
 */
export function pieces(text, visible = text.length) {
  /** @type {{ text: string, href?: string }[]} */
  const found = [];
  const between = (/** @type {number} */ from, /** @type {number} */ to) => {
    for (const part of chunks(text.slice(from, to))) found.push({ text: part });
  };
  let end = 0;
  let links = 0;
  for (const match of text.matchAll(url)) {
    const link = trimLink(match[0]);
    if (++links > maxLinks || match.index + link.length > visible) break;
    const href = address(link);
    if (!href) continue;
    between(end, match.index);
    found.push({ text: link, href });
    end = match.index + link.length;
  }
  const inPair = (text.codePointAt(visible - 1) ?? 0) > 0xffff;
  between(end, inPair ? visible + 1 : visible);
  return found;
}

/** A text is folded after one of these numbers of characters. The first needs no measurement. */
const folds = [10, 30, 60, 125, 250, 500, 1000];
/** The milliseconds that one text may take. A new width lays out all texts of a view again. */
const maxEach = 2;
/** A slow measurement is repeated, because the browser may have loaded a font or been interrupted. */
const attempts = 4;
/** The milliseconds after which measuring stops. */
const maxTogether = 1000;

/**
 * Returns how many characters are visible of each of the texts that appear at once. Every view
 * of messages must ask, or the messages of one sender can freeze the page (decision 53).
 * The texts grow in turns, so that slow ones cannot use up the time before the others have a turn.
 * @param {string[]} texts exactly as the view shows them
 * @param {(text: string, visible: number) => number} measure returns the milliseconds for a text's beginning
 */
export function visibleOf(texts, measure) {
  const all = texts.map((text) => ({ text, fold: 0, failed: 0 }));
  const queue = [...all];
  let spent = 0;
  for (const t of queue) {
    if (spent > maxTogether) break;
    if (t.text.length <= folds[t.fold] || t.fold === folds.length - 1 || t.failed === attempts) continue;
    const took = measure(t.text, folds[t.fold + 1]);
    spent += Math.min(took, maxTogether / 5); // one long pause must not fold all texts
    if (took > maxEach) t.failed++;
    else [t.fold, t.failed] = [t.fold + 1, 0];
    queue.push(t);
  }
  return all.map((t) => folds[t.fold]);
}

/**
 * Splits a text into strings of at most about 100 characters, between words if possible.
 * To break a long word into lines, browsers shape the rest of its text node again for each
 * line. 16 KiB without a space in a single node would take a second.
 * @param {string} text
 */
export const chunks = (text) => text.match(/.{1,99}(?:\s|$)|.{100}\p{M}{0,100}/gsu) ?? [];

/**
 * Removes what does not belong to a link: the punctuation at the end of a sentence, and a
 * bracket that was opened before the link.
 * @param {string} link
 */
function trimLink(link) {
  let closers = 0; // closing brackets without an opening one
  for (const c of link) closers += c === ")" ? 1 : c === "(" ? -1 : 0;
  let end = link.length;
  for (; end > 0; end--) {
    const last = link[end - 1];
    if (last === ")" && closers > 0) closers--;
    else if (!".,;:!?…".includes(last)) break;
  }
  return link.slice(0, end);
}

/** @param {string} link */
function address(link) {
  if (link.length > longestLink) return "";
  try {
    return new URL(link).href;
  } catch {
    return "";
  }
}

const controls = /[^\P{Cc}\t]|[\p{Zl}\p{Zp}\u202d\u202e]/gu;
const directions = /\p{Bidi_Control}/gu;

/**
 * Replaces control characters and all line separators with "?" (P-9). It also replaces
 * direction overrides: with them, a reader sees one text and copies another.
 * @param {string} text
 */
export const harmless = (text) => text.replace(controls, "?");

/**
 * Removes changes of the text direction. Invisible marks between letters reverse them just like
 * an override.
 * @param {string} text
 */
export const plain = (text) => text.replace(directions, "");

const rightToLeft = /(?=[\p{L}\p{N}])[\p{sc=Hebrew}\p{sc=Arabic}\p{sc=Syriac}\p{sc=Thaana}\p{sc=Nko}\p{sc=Adlam}]/u;
const splitWord = /\w\p{Default_Ignorable_Code_Point}+\w/u;

/** Within more than 60 nested changes of direction, browsers ignore the direction of a link. */
const maxDirections = 50;

/**
 * Removes changes of the text direction, unless a text needs them. Between Hebrew or Arabic
 * words, a phone number or "C++" would appear in the wrong order without them.
 * @param {string} text
 */
export function ordered(text) {
  const without = plain(text);
  const marks = text.length - without.length;
  return marks > 0 && marks <= maxDirections && rightToLeft.test(text) && !splitWord.test(text) ? text : without;
}

/**
 * Replaces invisible characters, and those that change the text direction, with their codes.
 * @param {string} text
 */
export function spelled(text) {
  const code = (/** @type {string} */ c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return text.replace(controls, code).replace(directions, code);
}

/** Returns one of twelve hues, always the same one for a name. @param {string} name */
export function hue(name) {
  let hash = 2166136261; // FNV-1a
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 16777619);
  return (hash >>> 0) % 12;
}

const wordCharacter = /[A-Za-z0-9]/;

/**
 * Reports whether the text contains the name as a word.
 * @param {string} text
 * @param {string} name
 */
export function mentions(text, name) {
  if (name === "") return false;
  const outside = (/** @type {number} */ i) => !wordCharacter.test(text.charAt(i));
  for (let i = text.indexOf(name); i >= 0; i = text.indexOf(name, i + name.length)) {
    if (outside(i - 1) && outside(i + name.length)) return true;
  }
  return false;
}

const time = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit" });
const moment = new Intl.DateTimeFormat(undefined, { dateStyle: "full", timeStyle: "medium" });
const date = new Intl.DateTimeFormat(undefined, { weekday: "long", day: "numeric", month: "long", year: "numeric" });

/** Returns the time of day. @param {Date} t */
export const clock = (t) => time.format(t);

/** Returns the date and the time. @param {Date} t */
export const fullTime = (t) => moment.format(t);

/**
 * Returns the date, or "Today" or "Yesterday".
 * @param {Date} t
 * @param {Date} now
 */
export function day(t, now = new Date()) {
  const yesterday = new Date(now);
  yesterday.setDate(now.getDate() - 1);
  if (sameDay(t, now)) return "Today";
  if (sameDay(t, yesterday)) return "Yesterday";
  return date.format(t);
}

/**
 * @param {Date} a
 * @param {Date} b
 */
export const sameDay = (a, b) => a.getDate() === b.getDate() && a.getMonth() === b.getMonth() && a.getFullYear() === b.getFullYear();
