import assert from "node:assert/strict";
import { test } from "node:test";
import { tab } from "../assets/store.js";

test("two chats behind one proxy do not share their token", () => {
  const stored = new Map();
  const open = (pathname) => Object.assign(globalThis, { location: { pathname } });
  Object.assign(globalThis, { sessionStorage: { getItem: (key) => stored.get(key), setItem: (key, value) => stored.set(key, value) } });
  open("/a/");
  tab.set("token", "secret");
  open("/b/");
  assert.equal(tab.get("token"), "");
  open("/a/index.html");
  assert.equal(tab.get("token"), "secret");
});
