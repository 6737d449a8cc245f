// Links, times, names and control characters.

// A browser would take a dash or an emoji for a part of the host, and the link would lead elsewhere.
const inHost = /[\p{L}\p{M}\p{N}\u200c_:@%[\]-]|\.(?!\.)/u;

// Chinese puts no space after a link, and some letters without a case look like a slash.
const lastLabel = /\.[a-z\d:-]+(?=[\p{Lo}\p{Lm}])/u;
const host = `(?:(?!${lastLabel.source})(?:${inHost.source}))+(?:${lastLabel.source})?`;

// Characters that change the text direction could make a link look like another one. Phones type
// typographic quotes, and no space follows Chinese punctuation. An apostrophe has more of the path after it.
const inPath = /[^\s<>"'`\p{Bidi_Control}\p{Pi}\p{Pf}。、，；！？「」『』（）【】《》]|['’](?=[\p{L}\p{N}_])/u;

const url = new RegExp(`https?://${host}(?:[/?#](?:${inPath.source})*)?`, "giu");

/** Longer and further addresses stay plain text. Even an invalid one costs the browser far more time than text. */
const longestLink = 2048;
const maxLinks = 100;

/** No host has such a long name, and encoding one takes quadratic time. */
const longHost = /^https?:[/\\]*[^/\\?#]{300}/i;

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

/** Visible characters of a long text. */
const folded = 1000;

/** Long texts in one view share this many characters, but each gets minFolded (decision 54). */
const foldedTogether = 200_000;
const minFolded = 250;

/** The scripts in wide use (UAX #31, table 5), and the characters that all scripts share. */
const scripts =
  "Zyyy Arab Armn Beng Bopo Cyrl Deva Ethi Geor Grek Gujr Guru Hang Hani Hebr Hira Kana Khmr Knda Laoo Latn Mlym Mymr Orya Sinh Taml Telu Thaa Thai Tibt"
    .split(" ")
    .map((script) => `\\p{scx=${script}}`)
    .join("");
/** The browser looks for a font for each new character, and these are too many. */
const rareHan = String.raw`\u3400-\u4dbf\u{20000}-\u{3ffff}`;
/** This sign can take a line for itself. A log full of them would exceed the browser's greatest height. */
const widest = String.raw`\ufdfd`;
/** This sign is slow in the Noto fonts. */
const slowest = String.raw`\u0f00`;
const letter = String.raw`(?![\p{M}\p{Emoji_Modifier}${rareHan}${widest}${slowest}])[${scripts}\p{Extended_Pictographic}]`;
const mark = String.raw`[\u0300-\u036f\u200c\u200d]|(?=\p{M})[${scripts}]`;
const emoji = String.raw`(?:\p{Emoji_Modifier_Base}\p{Emoji_Modifier}|\p{Emoji}\ufe0f)[\u200d\u20e3]?`;
/** Matches ordinary text, or captures one unusual character. Those can take a thousand times as long to lay out. */
const ordinary = new RegExp(`(?:${emoji}|${letter}(?:${mark}){0,5})+|(.)`, "gsu");
const maxUnusual = 20;
/** A click shows this many more. */
const unusualPerClick = 1000;
/** And at most as much as a line has by default. The time for the layout grows faster than the length. */
const perClick = /^.{0,16384}/su;
/** The same with a stamp and a name. */
const usualLine = /^.{0,16500}/su;

/**
 * Returns the beginning of a text that has few unusual characters.
 * @param {string} text
 * @param {number} [most] unusual characters
 */
function ordinaryPart(text, most = maxUnusual) {
  if (/^[ -~]*$/.test(text)) return text; // the browser needs milliseconds to compile the pattern
  let unusual = 0;
  for (const match of text.matchAll(ordinary)) {
    if (match[1] && ++unusual > most) return text.slice(0, match.index);
  }
  return text;
}

/** For each run of a script, a browser may look for a font (decision 54). */
const runs = /[\u4e00-\u9fff]+|[\uac00-\ud7a3]+|[^ -\u06ff]/gu;
/** Characters of the latest runs. Each run adds at most one, because the browser still knows no font for the others. */
const familiar = new Set();
const maxFamiliar = 3000;

/** Returns the beginning of a text that has few new characters. @param {string} text @param {{ left: number }} all */
function familiarPart(text, all) {
  let few = maxUnusual;
  for (const { 0: run, index } of text.matchAll(runs)) {
    const fresh = [...run].find((c) => !(familiar.delete(c) && familiar.add(c))); // the others become the newest
    if (!fresh) continue;
    if (familiar.size === maxFamiliar) {
      if (few-- === 0 || all.left-- <= 0) return text.slice(0, index);
      const [oldest] = familiar;
      familiar.delete(oldest);
    }
    familiar.add(fresh);
  }
  return text;
}

/** Unicode's blocks for writing from right to left. */
const rtl = String.raw`\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}`;
/** Each of these can begin a new box in the layout, which is slow with a screen reader. */
const boxing = String.raw`${rtl}\t\u200c\p{Bidi_C}`;
/** In such a text, a pair of brackets takes its direction from what it encloses. And a modifier letter may have none. */
const edge = String.raw`${boxing}\p{Ps}\p{Pe}`;
const box = String.raw`\d+|[\u0660-\u0669]+|[\u06f0-\u06f9]+|[${rtl}][[[${rtl}]&&[\p{L}\p{M}]] -'*-\/:-@]*|[\p{L}--\p{Lm}][^${edge}]*|[^\p{L}\p{N}${edge}]+|.`;
const fewBoxes = new RegExp(`^(?:[^${boxing}]*$|(?:${box}){0,50})`, "sv");

/** Returns the beginning of a text that has few boxes. Links are boxes too. @param {string} text */
const simplePart = (text) => (fewBoxes.exec(text)?.[0] ?? "").split(/(?=https?:\/\/)/i, 11).join("");

/**
 * Returns how many characters each long text gets among these texts.
 * @param {string[]} texts
 */
export function shareOf(texts) {
  const long = texts.filter((text) => text.length > minFolded);
  if (long.reduce((sum, text) => sum + Math.min(text.length, folded), 0) <= foldedTogether) return folded;
  return Math.max(minFolded, Math.floor(foldedTogether / long.length));
}

/**
 * Returns the visible length of each of the texts that appear at once. Every view of messages
 * must ask, or the messages of one sender can freeze the page (decision 54).
 * @param {string[]} texts exactly as the view shows them
 * @param {number} [most] characters of each
 */
export function visibleOf(texts, most = folded) {
  const share = new RegExp(`^.{0,${Math.min(most, shareOf(texts))}}`, "su"); // slice would count an emoji twice
  const all = { left: 2000 };
  return texts.map((text) => familiarPart(simplePart(ordinaryPart(share.exec(text)?.[0] ?? "")), all).length);
}

/**
 * Returns the visible length of a folded text after the user has asked for the rest.
 * @param {string} text
 * @param {number} visible its visible length before
 */
export function unfolded(text, visible) {
  return visible + ordinaryPart(perClick.exec(text.slice(visible))?.[0] ?? "", unusualPerClick).length;
}

/**
 * Splits a text into strings of at most about 100 characters, between words if possible.
 * To break a long word into lines, browsers shape the rest of its text node again for each line.
 * @param {string} text
 */
export const chunks = (text) => text.match(/.{1,99}(?:\s|$)|.{100}\p{M}{0,100}/gsu) ?? [];

/**
 * Removes what does not belong to a link: the punctuation at the end of a sentence, and a
 * bracket that was opened before the link.
 * @param {string} link
 */
function trimLink(link) {
  let [round, square] = [0, 0]; // closing brackets without an opening one
  for (const c of link) {
    round += c === ")" ? 1 : c === "(" ? -1 : 0;
    square += c === "]" ? 1 : c === "[" ? -1 : 0;
  }
  let end = link.length;
  for (; end > 0; end--) {
    const last = link[end - 1];
    if (last === ")" && round > 0) round--;
    else if (last === "]" && square > 0) square--;
    else if (!".,;:!?…".includes(last)) break;
  }
  return link.slice(0, end);
}

/** @param {string} link */
function address(link) {
  if (link.length > longestLink || longHost.test(link)) return "";
  try {
    const { href, username, password } = new URL(link);
    return username || password ? "" : href; // these can look like a host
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

const rightToLeft = /[[\p{L}\p{N}]&&[\p{sc=Hebrew}\p{sc=Arabic}\p{sc=Syriac}\p{sc=Thaana}\p{sc=Nko}\p{sc=Adlam}]]/v;
/** Only ASCII and visible letters separate words. Any other character may have no width, such as U+FFFC. */
const gap = String.raw`(?:(?![ -~])[\P{L}\p{DI}])`;
/** A long gap may hide a word. */
const wordContinues = new RegExp(String.raw`^(?:${gap}{0,19}[\w\p{LC}]|${gap}{20})`, "u");

/**
 * Is a mark inside a word? It reads only around the marks, because a whole text would take
 * milliseconds. A lookbehind is no alternative: WebKit's fails on characters beyond U+FFFF.
 * @param {string} text
 */
function splitsWord(text) {
  return [...text.matchAll(directions)].some(({ index }) => {
    const [before, after] = [text.slice(Math.max(index - 40, 0), index), text.slice(index + 1, index + 41)];
    return wordContinues.test(after) && wordContinues.test([...before].reverse().join(""));
  });
}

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
  return marks > 0 && marks <= maxDirections && rightToLeft.test(text) && !splitsWord(text) ? text : without;
}

const code = (/** @type {string} */ c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`;

/**
 * Replaces invisible characters, and those that change the text direction, with their codes.
 * @param {string} text
 */
export const spelled = (text) => text.replace(controls, code).replace(directions, code);

/**
 * Returns all of a text in a form that is fast to lay out. After too many unusual characters,
 * or beyond the longest usual line, it has codes for everything but ASCII.
 * @param {string} text
 */
export function tamed(text) {
  const beginning = ordinaryPart(usualLine.exec(text)?.[0] ?? "");
  return beginning + text.slice(beginning.length).replace(/[^\t -~]/g, code);
}

/** Returns one of twelve hues, always the same one for a name. @param {string} name */
export function hue(name) {
  let hash = 2166136261; // FNV-1a
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 16777619);
  return (hash >>> 0) % 12;
}

/** Only letters with a case count. Many other scripts put no space next to a name. */
const wordCharacter = /[\p{LC}\d]|[\u0300-\u036f]/u;

/**
 * Does the text contain the name as a word?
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

/** @param {Date} t */
export const clock = (t) => time.format(t);

/** @param {Date} t */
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
