import assert from "node:assert/strict";
import { test } from "node:test";
import { Chat } from "../assets/chat.js";

test("a refusal brings a closed conversation back", () => {
  const chat = new Chat();
  const m = chat.addOwn("bob", "bye");
  const closed = chat.conversation("bob");
  chat.close("bob");
  chat.refuse(closed, m, "not sent");
  assert.equal(chat.unread, 1);
  assert.deepEqual(chat.conversation("bob").messages, [m]);
});
