import assert from "node:assert/strict";
import { test } from "node:test";
import { status } from "../assets/status.js";

test("over HTTPS, a server that stays away may have a new certificate", () => {
  for (const [protocol, code, tries, advises] of [
    ["https:", 1001, 3, true],
    ["https:", 1006, 3, true],
    ["https:", 1001, 1, false],
    ["http:", 1001, 3, false],
  ]) {
    globalThis.location = { protocol };
    const { text } = status({ link: { state: "waiting", until: 0, code, tries } }, {});
    assert.equal(text.includes("reload"), advises, text);
  }
});
