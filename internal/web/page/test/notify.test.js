import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { stopTime } from "./fake.js";

test("a mention takes no notification away from private messages", async () => {
  const shown = [];
  let body = "";
  let tag = "";
  Object.assign(globalThis, {
    window: globalThis,
    isSecureContext: true,
    HTMLElement: Object,
    addEventListener() {},
    location: { pathname: "/" },
    localStorage: { getItem: () => "yes" },
    document: { hasFocus: () => false, getElementById: () => ({ addEventListener() {} }) },
    Notification: class {
      static permission = "granted";
      constructor(from, options) {
        shown.push(from);
        ({ body, tag } = options);
      }
    },
  });
  const { Notifier } = await import("../assets/notify.js");
  stopTime();
  const chat = { me: { name: "alice" } };
  new Notifier(chat, { wanted: "alice" }, () => {});
  for (const from of ["amy", "bob", "carol", "dave"]) chat.onunread({ name: from, unread: 1 }, { from, text: "psst" });
  chat.onunread({ name: "", unread: 1 }, { from: "eve", text: "alice!" });
  mock.timers.tick(1000);
  assert.deepEqual(shown, ["amy", "eve", "bob", "carol", "dave"]);

  // Mentions do not lengthen the pause of private messages.
  for (let i = 0; i < 70; i++) {
    chat.onunread({ name: "", unread: 1 }, { from: "eve", text: "alice!" });
    mock.timers.tick(900);
  }
  chat.onunread({ name: "amy", unread: 1 }, { from: "amy", text: "psst" });
  assert.equal(shown.at(-1), "amy");
  for (let i = 0; i < 2; i++) mock.timers.tick(60_000);

  // An ordinary conversation does not lengthen the pause.
  mock.timers.tick(2000);
  const start = Date.now();
  for (const at of [0, 800, 2500, 6000, 13_000, 28_000, 55_000, 70_000]) {
    while (Date.now() < start + at) mock.timers.tick(100);
    shown.length = 0;
    chat.onunread({ name: "bob", unread: 1 }, { from: "bob", text: "psst" });
  }
  assert.deepEqual(shown, ["bob"]);

  // Strangers do not displace somebody to whom we have written.
  chat.onunread({ name: "bob", unread: 1, ours: true }, { from: "bob", text: "psst" });
  for (const from of ["x", "y", "z"]) chat.onunread({ name: from, unread: 1 }, { from, text: "psst" });
  mock.timers.tick(60_000);
  assert.deepEqual(shown, ["bob", "bob", "y", "z"]);

  // A Hebrew letter that a notification does not show permits no changes of direction.
  chat.onunread({ name: "eve", unread: 1 }, { from: "eve", text: `\u2067evil\u2069${" ".repeat(200)}\u05d0` });
  mock.timers.tick(60_000);
  assert.equal(body.trim(), "evil");

  // A noncharacter would end Chromium on Linux, with all its tabs.
  chat.onunread({ name: "eve", unread: 1 }, { from: "eve", text: "a\uffff\ufdd0\u{1fffe}b" });
  mock.timers.tick(60_000);
  assert.equal(body, "a\ufffd\ufffd\ufffdb");

  // WebKit on Linux passes markup on to the desktop.
  chat.onunread({ name: "eve", unread: 1 }, { from: "eve", text: "<b>&#x202e;" });
  mock.timers.tick(60_000);
  assert.doesNotMatch(body, /<b|&#/);

  // Another chat under the same host does not replace it.
  const ours = tag;
  location.pathname = "/other/";
  chat.onunread({ name: "eve", unread: 1 }, { from: "eve", text: "psst" });
  mock.timers.tick(60_000);
  assert.notEqual(tag, ours);

  // A mention that the user has read meanwhile gets none, even if other messages are unread.
  const room = { name: "", unread: 1 };
  chat.onunread(room, { from: "eve", text: "alice!" }); // begins a pause
  chat.onunread(room, { from: "eve", text: "alice, read this" });
  chat.onread(room);
  mock.timers.tick(60_000);
  assert.doesNotMatch(body, /read this/);
  chat.onunread(room, { from: "eve", text: "alice!" }); // begins a pause

  // Neither does one that waits while the user switches notifications off.
  chat.onunread(room, { from: "eve", text: "alice, too late" });
  localStorage.getItem = () => "";
  mock.timers.tick(60_000);
  assert.doesNotMatch(body, /too late/);
  localStorage.getItem = () => "yes";
  chat.onunread(room, { from: "eve", text: "alice!" });

  // A pause keeps no message in memory that the next round will not show.
  const flood = Array.from({ length: 5 }, (_, i) => {
    const m = { from: `eve${i}`, text: "psst" };
    chat.onunread({ name: m.from, unread: 1 }, m);
    return new WeakRef(m);
  });
  await new Promise(setImmediate); // a new WeakRef holds its target until then
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  assert.equal(flood.filter((m) => m.deref()).length, 3);
});
