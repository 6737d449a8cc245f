import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { stopTime } from "./fake.js";

test("a mention takes no notification away from private messages", async () => {
  const shown = [];
  Object.assign(globalThis, {
    window: globalThis,
    isSecureContext: true,
    HTMLElement: Object,
    addEventListener() {},
    localStorage: { getItem: () => "yes" },
    document: { hasFocus: () => false, getElementById: () => ({ addEventListener() {} }) },
    Notification: class {
      static permission = "granted";
      constructor(from) {
        shown.push(from);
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
  assert.deepEqual(shown, ["bob", "y", "z", "bob"]);
});
