import assert from "node:assert/strict";
import { test } from "node:test";
import { findCompletion, next } from "../assets/compose.js";
import { messageClasses } from "../assets/log.js";
import { day, hue, mentions, pieces, visibleOf } from "../assets/text.js";

const links = (text) => pieces(text).flatMap((p) => (p.href ? [p.text] : []));

test("only http and https become links", () => {
  assert.deepEqual(links("see https://a.example/x?y=1#z. And (http://b.example/q_(r))!"), [
    "https://a.example/x?y=1#z",
    "http://b.example/q_(r)",
  ]);
  for (const text of [
    "javascript:alert(1)",
    "javascript://a.example/%0aalert(1)",
    "data:text/html,x",
    "ftp://a.example",
    "www.a.example",
    "https://",
    "http:///",
  ]) {
    assert.deepEqual(links(text), [], text);
  }
  assert.deepEqual(links('<a href="https://a.example/">'), ["https://a.example/"]);
  assert.deepEqual(links("\u2066https://a.example/\u2069"), ["https://a.example/"]);
});

test("only a limited number of visible addresses is parsed", (t) => {
  const { mock } = t.mock.method(globalThis, "URL");
  pieces("http://[ ".repeat(1800));
  assert.equal(mock.callCount(), 100);
  pieces("http://a ".repeat(1800), 20);
  assert.equal(mock.callCount(), 102);
});

test("the beginning of a text has no half of a link or a character", () => {
  assert.deepEqual(pieces("http://a.example", 9), [{ text: "http://a." }]);
  assert.deepEqual(pieces("a😀b", 2), [{ text: "a😀" }]);
});

test("no part of a text is lost", () => {
  for (const text of ["", "a", "https://a.example", "x https://a.example, https://b.example. y", "https:// https://[ x"]) {
    assert.equal(
      pieces(text)
        .map((p) => p.text)
        .join(""),
      text,
    );
  }
});

test("each name has one of twelve hues", () => {
  const seen = new Set(Array.from({ length: 500 }, (_, i) => hue(`Anonymous${i}`)));
  assert.deepEqual(
    [...seen].sort((a, b) => a - b),
    [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11],
  );
  // A new version of the page must not change anyone's colour.
  assert.deepEqual(["alice", "bob", "Anonymous7"].map(hue), [11, 8, 3]);
});

test("messages from one person within five minutes share a head", () => {
  const at = (time, more = {}) => ({ from: "bob", text: "hi", time: new Date(`2026-11-22T${time}`), state: "sent", ...more });
  for (const [m, before, want] of [
    [at("10:00:00"), null, "sent day head"],
    [at("10:05:00"), at("10:00:00"), "sent"],
    [at("10:05:01"), at("10:00:00"), "sent head"],
    [at("10:00:01"), at("10:00:00", { from: "eve" }), "sent head"],
    [at("00:00:00"), at("23:59:59", { time: new Date("2026-11-21T23:59:59") }), "sent day head"],
    [at("10:00:01", { gap: true }), at("10:00:00"), "sent gap head"],
    [at("10:00:01", { state: "refused", mine: true }), at("10:00:00"), "refused mine"],
    [at("10:00:01", { text: "hi alice!" }), at("10:00:00"), "sent mention"],
  ]) {
    assert.equal(messageClasses(m, before, false, "alice"), want);
  }
  assert.equal(messageClasses(at("10:00:01"), at("10:00:00"), true, ""), "sent new head");
  assert.equal(messageClasses(at("10:00:01"), at("10:00:00"), false, "bob"), "sent mine");
});

test("a name counts as mentioned if it is a word of the text", () => {
  assert.deepEqual(
    ["bob: hi", "hi (bob)", "bobby", "Bob", ""].map((text) => mentions(text, "bob")),
    [true, true, false, false, false],
  );
  assert.equal(mentions("hi", ""), false);
});

test("day returns Today, Yesterday or the date", () => {
  const now = new Date(2026, 10, 22, 1);
  assert.equal(day(new Date(2026, 10, 22, 0), now), "Today");
  assert.equal(day(new Date(2026, 10, 21, 23), now), "Yesterday");
  assert.match(day(new Date(2026, 10, 20), now), /2026/);
});

test("completion goes through all matching names", () => {
  const c = findCompletion("al", 2, ["alice", "bob", "Albert"]);
  assert.deepEqual(
    [next(c), next(c), next(c)],
    [
      { value: "alice: ", caret: 7 },
      { value: "Albert: ", caret: 8 },
      { value: "alice: ", caret: 7 },
    ],
  );
  assert.deepEqual(next(findCompletion("hi b, you", 4, ["bob"])), { value: "hi bob , you", caret: 7 });
  assert.equal(findCompletion("hi ", 3, ["bob"]), null);
  assert.equal(findCompletion("x", 1, ["bob"]), null);
});

/** Pretends that each "#" takes a tenth of a millisecond, and that all else is free. */
const hashes = (text, visible) => (text.slice(0, visible).split("#").length - 1) / 10;

test("a text is folded before it becomes slow", () => {
  const texts = ["x".repeat(5000), "#".repeat(5000), "x".repeat(300) + "#".repeat(300), "#".repeat(20)];
  assert.deepEqual(visibleOf(texts, hashes), [1000, 10, 250, 30]);
});

test("a few slow measurements at each length do not fold a text", () => {
  let calls = 0;
  const interrupted = () => (++calls % 4 === 0 ? 0.1 : 20);
  assert.deepEqual(visibleOf(["x".repeat(1000)], interrupted), [1000]);
});

test("one long pause does not fold the texts", () => {
  const times = [5000];
  const paused = () => times.pop() ?? 0.1;
  assert.deepEqual(visibleOf(["x".repeat(100), "y".repeat(100)], paused), [125, 125]);
});

test("measuring stops after a second, and the texts have had equal turns", () => {
  let spent = 0;
  const measure = (text, visible) => {
    spent += hashes(text, visible);
    return hashes(text, visible);
  };
  const visible = visibleOf([...Array(100).fill("#".repeat(1000)), "x".repeat(100)], measure);
  assert.ok(spent < 1010, `${spent} ms`);
  assert.deepEqual(visible.slice(-2), [10, 125]);
});
