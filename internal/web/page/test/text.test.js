import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { findCompletion, next } from "../assets/compose.js";
import { messageClasses } from "../assets/log.js";
import { day, hue, mentions, ordered, pieces, tamed, unfolded, visibleOf } from "../assets/text.js";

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
    "https://a.example@b.example/", // it seems to lead to the first host
  ]) {
    assert.deepEqual(links(text), [], text);
  }
  assert.deepEqual(links('<a href="https://a.example/">'), ["https://a.example/"]);
  assert.deepEqual(links("\u2066https://a.example/\u2069"), ["https://a.example/"]);
});

test("a link ends before a square bracket that it has not opened", () => {
  const link = "https://a.example/x?a[]";
  for (const around of ["[_]", "'_'", "([_])."]) {
    assert.deepEqual(links(around.replace("_", link)), [link], around);
  }
});

test("a link ends before typographic punctuation", () => {
  for (const link of [
    "https://blåbær.example",
    "https://a.example/L’Été",
    "https://a.example/Moore's_law",
    "https://a.example/N'_Roses_of_'09",
    "https://نامه\u200cای.example",
  ]) {
    for (const around of "“_” „_“ «_» ‘_’ _… _。谢谢 「_」 _，好 （_） 【_】 《_》 『_』 _；好".split(" ")) {
      assert.deepEqual(links(around.replace("_", link)), [link], around);
    }
  }
});

test("a symbol does not become part of a host", () => {
  for (const link of ["https://a.example", "http://[::1]:1380", "https://हिन्दी.example"]) {
    for (const after of ["—see", "😀", ",see", "...see", "’s"]) assert.deepEqual(links(link + after), [link], after);
  }
});

test("a word of another script does not continue a host", () => {
  for (const link of ["https://a.example", "http://10.0.0.1:8080", "https://한국.example", "https://blåbær.no"]) {
    // The last letter looks like a slash, so the text seems to lead to the first host.
    for (const after of ["입니다", "这个", "を見て", "\u141fx@b.example"]) assert.deepEqual(links(link + after), [link], after);
  }
  for (const link of ["https://www.한국.kr/x입니다", "https://www.blåbær.no", "https://例え.テスト"]) assert.deepEqual(links(link), [link]);
});

test("an address with an impossibly long host is no link", () => {
  const long = "漢".repeat(990);
  for (const start of ["http://", "HTTP:////"]) assert.deepEqual(links(start + long), []);
  for (const end of "/?#") assert.equal(links(`http://a.example${end}${long}`).length, 1);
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
  assert.deepEqual(
    ["jeg kjøper", "perë", "e\u0301per", "«per»", "你好per你好"].map((text) => mentions(text, "per")),
    [false, false, false, true, true], // Chinese has no spaces between words
  );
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

const sentences = [
  "Does it work now? Yes — “almost” (99 %) ¯\\_(ツ)_/¯ ",
  "Tiếng Việt có nhiều dấu ".normalize("NFD"),
  "Почему сервер не отвечает? Γιατί δεν απαντά; ",
  "مَرْحَبًا، لماذا لا يستجيب socket؟ ",
  "نمی\u200cدانم چرا کار نمی\u200cکند ",
  "שָׁלוֹם, למה השרת לא עונה? ",
  "नमस्ते, सर्वर जवाब क्यों नहीं देता हूँ। ",
  "র\u200d্যাব কেন উত্তর দিচ্ছে না ",
  "வணக்கம் నమస్కారం ನಮಸ್ಕಾರ നമസ്കാരം ශ්\u200dරී ",
  "สวัสดีครับมีใครรู้ไหมว่าที่นี่ ",
  "ကျွန်တော် လျှော့ပေးပါ ",
  "សួស្តី\u200bអ្នក\u200bទាំងអស់\u200bគ្នា ",
  "ሰላም ነው። გამარჯობა Բարեւ བསྒྲུབས་ ",
  "你好，为什么socket没有响应？",
  "サーバーが応答しません。「なぜ」〜",
  "서버가 응답하지 않아요 ㅋㅋㅋ ",
  "😀",
  "👍🏽❤️👩🏽‍💻👨‍👩‍👧🇧🇷1️⃣🏳️‍🌈🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}",
];

test("an ordinary message is never folded, whatever the other texts are", () => {
  const different = (i) => String.fromCodePoint(...Array.from({ length: 10 }, (_, k) => 0x4e00 + 10 * i + k));
  const others = Array.from({ length: 980 }, (_, i) => different(i).repeat(100));
  const messages = sentences.map((sentence) => [...sentence.repeat(250)].slice(0, 250).join(""));
  const visible = visibleOf([...messages, ...others]);
  for (const [i, message] of messages.entries()) assert.equal(visible[i], message.length, message);
  assert.equal(visible.at(-1), 250);
});

test("a text is folded after 20 unusual characters", () => {
  for (const [unit, visible] of [
    ["\u1a5e\u1954", 20], // rare scripts
    ["\u13a0 ", 40],
    ["\u3400", 20],
    ["\ufdfd", 20], // as wide as a line
    ["\u0f00", 20], // slow with the Noto fonts
    ["\u0685\u1dde\ufe03", 31], // variation selectors
    ["a\ufe0f", 41],
    ["\u{1f3fb}", 40], // skin tones without a person
    ["\u0301", 20], // marks without a letter
    [`a${"\u0301".repeat(99)}`, 26],
    ["\u0378", 20], // not assigned
  ]) {
    assert.deepEqual(visibleOf([unit.repeat(500)]), [visible], unit);
  }
});

test("a text is folded before it needs many boxes in the layout", () => {
  for (const [text, visible] of [
    ["אa".repeat(500), 50],
    [`${"1 ".repeat(400)}א`, 50], // that letter makes the spaces run from right to left
    ["ب٣".repeat(500), 50],
    ["1٣".repeat(500), 50],
    ["a\u08e2".repeat(500), 50],
    ["a\u{1ec71}".repeat(500), 75],
    ["ب٫".repeat(500), 99],
    [`א${"1\u02b9".repeat(400)}`, 50], // a letter without a direction
    [`א${"a(".repeat(60)}א${")a".repeat(60)}`, 50], // a pair of brackets takes its direction from what it encloses
    [`a${"א(".repeat(60)}a${")א".repeat(60)}`, 50],
    ["a\t".repeat(500), 50],
    ["a\u200c".repeat(500), 50],
    ["HTTP://a ".repeat(100), 99],
    ["1 ".repeat(400), 800],
    ["שלום, מה נשמע? ".repeat(60), 900],
  ]) {
    assert.deepEqual(visibleOf([text]), [visible], text.slice(0, 20));
  }
});

test("a link directly behind an Indic word is not folded", () => {
  const text = `देखो:https://example.org/${"a".repeat(80)}`;
  assert.deepEqual(visibleOf([text]), [text.length]);
});

test("a tamed text has codes beyond the length of a usual line", () => {
  assert.ok(tamed("aא".repeat(8251)) === `${"aא".repeat(8250)}a\\u05d0`);
});

test("a tamed text has codes after 20 unusual characters", () => {
  assert.equal(tamed(`${"\u13a0".repeat(21)} é!`), `${"\u13a0".repeat(20)}\\u13a0 \\u00e9!`);
  assert.equal(tamed("é".repeat(5000)), "é".repeat(5000));
});

test("texts that fit together are not folded earlier, however many they are", () => {
  assert.equal(visibleOf([...Array(950).fill("x".repeat(112)), "x".repeat(900)]).at(-1), 900);
});

test("marks of direction cannot reverse a word with the help of other invisible characters", () => {
  for (const gap of ["", "\ufff9", "\u200a", "\ufffc", "\u202f", "\u0300", "\u3164", "\u200a".repeat(100)]) {
    for (const word of ["exe", "да"]) assert.doesNotMatch(ordered(`א ${[...word].join(`\u200f${gap}`)}`), /\u200f/);
  }
});

test("characters beyond U+FFFF hide no mark of direction, also in WebKit", () => {
  for (const n of [1, 19, 20, 21]) assert.doesNotMatch(ordered(`א \u{10428}${"\u{e0020}".repeat(n)}\u200fx`), /\u200f/);
  const source = readFileSync(new URL("../assets/text.js", import.meta.url), "utf8");
  assert.ok(!/\(\?<[=!]/.test(source), "WebKit's lookbehind fails on such characters");
});

test("a click shows only a part of a huge text, and splits no character", () => {
  assert.equal(unfolded("aא".repeat(80_000), 1000), 1000 + 16384);
  assert.equal(unfolded(`a${"😀".repeat(20_000)}`, 0), 1 + 2 * 16383);
});

// The last test of this file, because it uses up what the page allows for new characters.
test("after thousands of different characters, a text may change its script only to a few new ones", () => {
  const han = (i) => String.fromCharCode(0x6000 + i);
  const mixed = Array.from({ length: 20 }, (_, n) => Array.from({ length: 400 }, (_, i) => `a${han(400 * n + i)}`).join(""));
  const visible = visibleOf(mixed);
  assert.deepEqual([visible[0], visible.at(-1)], [800, 41]);
  const chinese = Array.from({ length: 400 }, (_, i) => han(9000 + i) + (i % 25 ? "" : "，")).join("");
  const others = [mixed[0], chinese, "Съешь же ещё этих мягких французских булок, да выпей чаю"];
  assert.deepEqual(
    visibleOf(others),
    others.map((text) => text.length),
  );
  const many = Array.from({ length: 1000 }, (_, n) => [0, 1, 2].map((i) => `a${String.fromCharCode(0xac00 + 3 * n + i)}`).join(""));
  const shown = visibleOf(many);
  assert.deepEqual([shown[0], shown.at(-1)], [6, 1], "texts that appear at once share the new characters");
  for (let i = 10_000; i < 13_000; i++) visibleOf([han(i)]);
  assert.equal(visibleOf([mixed[0]])[0], 41, "a sender cannot make all characters familiar, a few at a time");
  visibleOf(["一"]);
  for (const [n, end] of ["\u0301", "a", "一a"].entries()) {
    const hidden = Array.from({ length: 200 }, (_, i) => `一${han(13_000 + 200 * n + i)}${end}`).join("");
    assert.equal(visibleOf([hidden])[0], 20 * (2 + end.length), "a new letter counts anywhere in its run");
  }
  const letters = Array.from({ length: 400 }, (_, i) => han(14_000 + i));
  visibleOf([letters.join("")]);
  assert.equal(visibleOf([letters.join("a")])[0], 42, "a run makes only one letter familiar");
});
