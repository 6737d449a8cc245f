import assert from "node:assert/strict";
import { test } from "node:test";
import { Chat } from "../assets/chat.js";
import { messageClasses } from "../assets/log.js";
import { status } from "../assets/status.js";

test("a refusal brings a closed conversation back", () => {
  const chat = new Chat();
  const m = chat.addOwn("bob", "bye");
  const closed = chat.conversation("bob");
  chat.close("bob");
  chat.refuse(closed, m, "not sent");
  assert.equal(chat.unread, 1);
  assert.deepEqual(chat.conversation("bob").messages, [m]);
});

test("the status has no name until the page can guess one", () => {
  assert.equal(status({ link: { state: "open" }, ready: true }, new Chat()).text, "connected");
});

test("an old message under our anonymous name is not ours", () => {
  const classes = (name) => messageClasses({ from: name, text: "hi", time: new Date(), state: "sent" }, null, false, name);
  assert.doesNotMatch(classes("Anonymous1"), /mine/);
  assert.match(classes("alice"), /mine/);
});

test("a message that is sent again leaves the mark of new messages", () => {
  const chat = new Chat();
  chat.setSeen(false, true);
  chat.receive({ id: 1, from: "bob", text: "unread" });
  chat.addOwn("", "sent again");
  assert.equal(chat.room.firstNew?.text, "unread");
  chat.unmark();
  assert.equal(chat.room.firstNew, null);
});

test("a flood before our answer leaves no hole behind our message", () => {
  const chat = new Chat();
  const m = chat.addOwn("", "mine");
  for (let id = 2; id <= 1200; id++) chat.receive({ id, from: "bob", text: "flood" });
  chat.confirm(chat.room, m, { id: 1, time: null });
  assert.equal(chat.room.messages.length, chat.room.newest - chat.room.oldest + 1);
  chat.receive({ id: 1201, from: "bob", text: "flood" });
  assert.equal(chat.room.messages.length, 500);
});

for (const privately of [false, true]) {
  test(`a new ${privately ? "private" : "public"} message does not walk through the stored ones`, () => {
    const chat = new Chat();
    const c = chat.conversation(privately ? "bob" : "");
    const receive = (n) => chat.receive({ id: privately ? 0 : n, time: null, from: "bob", text: "x", privately });
    chat.setSeen(false, true);
    for (let n = 1; n <= 3000; n++) receive(n);
    let reads = 0;
    const get = (list, key) => {
      reads++;
      return list[key];
    };
    c.messages = new Proxy(c.messages, { get });
    receive(3001);
    assert.ok(!chat.unsent && reads < 100, `${reads} reads`);
    assert.equal(c.messages.length, 3001);
  });
}
