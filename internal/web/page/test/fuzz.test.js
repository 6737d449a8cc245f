// All functions for texts from other users. With any text up to the longest line, none of
// them throws, loses characters or takes long.
import assert from "node:assert/strict";
import { test } from "node:test";
import { findCompletion, next } from "../assets/compose.js";
import { messageClasses } from "../assets/log.js";
import { clean, explain, maxLine, parse } from "../assets/protocol.js";
import { chunks, harmless, hue, mentions, ordered, pieces, plain, spelled } from "../assets/text.js";

/** Milliseconds of CPU time for one function and one text. Other programs do not count. */
const limit = 50;

/** The texts consist of these parts. Each has a special meaning for one of the functions. */
const parts =
  "http:// https://a HTTP://b/ http://a.b/?q=1# a. .a .a\u4e00 ( ) ()) [ ] . , ;:!? … a A alice alice: ALICE 0 é e\u0301 ß \u4e00 \u05d0 \ud83d\ude00 \u200d xn-- % %ff @1 @0 msg privmsg msgok users history gap msgerr < > & \" ' ` \\ //"
    .split(" ")
    .concat(
      " ",
      "  ",
      "\t",
      "\r",
      "\n",
      "\v",
      "\f",
      "\x00",
      "\x1b[",
      "\x1c",
      "\x7f",
      "\x85",
      "\u2028",
      "\u2029",
      "\u202e",
      "\u2066",
      "\u061c",
      "\ud800",
      "\udc00",
    );

/** Returns a generator of pseudo-random numbers, the same in each run. @param {number} seed */
const random = (seed) => () => {
  seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
  return seed / 2 ** 32;
};

function* texts() {
  const fill = (part, end) => part.repeat((maxLine - 8 - end.length) / part.length);
  for (const part of parts) {
    for (const beginning of ["", "http://a", "alice", "msg a "]) for (const end of ["", "x", " "]) yield beginning + fill(part, end) + end;
  }
  const number = random(17);
  const any = () => parts[Math.floor(number() * parts.length)];
  for (let i = 0; i < 1500; i++) {
    const length = maxLine * number() ** 3;
    const some = Array.from({ length: 1 + 4 * number() }, any);
    let text = "";
    while (text.length < length) text += number() < 0.1 ? any() : some[Math.floor(number() * some.length)];
    yield text.slice(0, maxLine);
  }
}

/** Each function gets any text. @type {Record<string, (text: string) => void>} */
const functions = {
  pieces: (text) => {
    const found = pieces(text);
    assert.equal(found.map((p) => p.text).join(""), text);
    for (const { text, href } of found) {
      assert.match(href ?? "http:", /^https?:/);
      for (const part of href ? chunks(text) : [text]) assert.ok(part.replace(/\p{M}*$/u, "").length <= 200);
    }
  },
  mentions: (text) => assert.equal(mentions(text, "alice"), text.split(/(?![\u0300-\u036f])[^\p{LC}\d]/u).includes("alice")),
  messageClasses: (text) => messageClasses({ from: "bob", text, time: new Date(0), state: "sent" }, null, false, "alice"),
  hue: (text) => assert.ok(hue(text) < 12),
  harmless: (text) => assert.doesNotMatch(harmless(text), /[^\P{Cc}\t]|\p{Zl}|\p{Zp}/u),
  plain: (text) => assert.doesNotMatch(plain(text), /[\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/),
  ordered: (text) => assert.equal(plain(ordered(`\u200f\u05d0${text}`)), `\u05d0${plain(text)}`),
  spelled: (text) => assert.equal(harmless(plain(spelled(text))), spelled(text)),
  clean: (text) => assert.equal(clean(clean(text)), clean(text)),
  complete: (text) => {
    const completion = findCompletion(text, text.length, ["alice", "Albert"]);
    if (completion) assert.ok(next(completion).value.startsWith(completion.before));
  },
  parse: (text) => {
    for (const line of [text, `msg bob ${text}`, `@1 ${text}`, `@1 ${text.replaceAll(" ", "")} msg bob hi`, `users ${text}`]) {
      const { from, text: body, time, words } = parse(line);
      assert.equal(harmless(body), body);
      for (const name of [from, ...words]) assert.equal(plain(name), name);
      time?.toISOString();
    }
  },
  explain: (text) => {
    for (const direction of ["in", "out"]) explain(direction, text);
  },
};

/** Returns the milliseconds of CPU time that the process needs for a call. @param {() => void} call */
function cost(call) {
  const before = process.cpuUsage();
  call();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

for (const [name, work] of Object.entries(functions)) {
  test(`${name} handles any text quickly`, () => {
    for (const text of texts()) {
      const describe = () => `${text.length} characters, ${JSON.stringify(text.slice(0, 60))}…${JSON.stringify(text.slice(-20))}`;
      let took = Number.POSITIVE_INFINITY;
      try {
        // One call may pay for the compiler or the garbage collector. A slow function is slow each time.
        for (let tries = 0; tries < 10 && took >= limit; tries++) {
          took = cost(() => work(text));
        }
      } catch (error) {
        assert.fail(`${describe()}: ${error instanceof Error ? error.message.slice(0, 300) : error}`);
      }
      assert.ok(took < limit, `${describe()}: ${took} ms`);
    }
  });
}

/**
 * Asserts that a call costs less than a multiple of another. They run in pairs, because the speed
 * of a shared processor changes. A slow call loses most pairs.
 * @param {number} factor
 * @param {() => void} call
 * @param {() => void} other
 */
function assertCostWithin(factor, call, other) {
  const often = (once) => cost(() => Array.from({ length: 100 }, once));
  const ratios = Array.from({ length: 9 }, () => often(call) / (often(other) + 5)).sort((a, b) => a - b);
  assert.ok(ratios[4] < factor, `ratios of the costs: ${ratios.map((r) => r.toFixed(1)).join(" ")}`);
}

test("a mark of direction costs about one search of the text", () => {
  for (const unit of ["a", "\t"]) {
    const text = `a\u200e${unit.repeat(16_000)} \u05d0`;
    const search = () => /[\p{sc=Hebrew}\p{sc=Arabic}]/u.test(text);
    assertCostWithin(3, () => ordered(text), search);
  }
});

test("many marks of direction cost no search for each", () => {
  const order = (marks) => {
    const text = `a${"\u200f".repeat(marks)}${"¡".repeat(8000)} \u05d0`;
    return () => ordered(text);
  };
  assertCostWithin(7, order(50), order(1));
});
