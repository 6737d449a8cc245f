import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { stopTime } from "./fake.js";

test("a mention takes no notification away from private messages", async () => {
  const shown = [];
  Object.assign(globalThis, {
    window: globalThis,
    isSecureContext: true,
    HTMLElement: Object,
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
});
