import assert from "node:assert/strict";
import { beforeEach, mock, test } from "node:test";
import { Chat, room } from "../assets/chat.js";
import { Session } from "../assets/session.js";
import { status } from "../assets/status.js";
import { noWebSocket } from "../assets/wire.js";
import { FakeSocket, line, settle, stopTime } from "./fake.js";

/** @type {FakeSocket} */
let socket;
let chat, session, refusal;

const texts = (name = room) => chat.conversation(name).messages.map((m) => m.text);
const states = (name = room) => chat.conversation(name).messages.map((m) => m.state);
const gaps = () => chat.room.messages.map((m) => m.gap);

beforeEach(() => {
  stopTime(Date.parse("2026-11-22T16:50:00Z"));
  chat = new Chat();
  const network = { connect: () => (socket = new FakeSocket()), getRefusal: async () => refusal };
  refusal = "";
  session = new Session(chat, { url: "ws://there/ws", trace: () => {}, network });
  session.connect();
});

/** Opens the connection and answers the page's first commands. */
async function greet(history, { users = "users Anonymous7", live = [] } = {}) {
  socket.open();
  socket.sent = [];
  await socket.receive("modeok", users, ...live, "supported login msg history search", ...history);
}

/** Loses the connection and opens a new one. */
async function greetAgain(...answers) {
  socket.close();
  session.wake();
  await greet(...answers);
}

test("the first connection shows the history, then messages that came meanwhile, each once", async () => {
  await greet(["history 2", line(11, "bob", "a"), line(12, "bob", "b")], { live: ["msg bob b", line(12, "bob", "b"), "privmsg bob psst"] });
  await socket.receive(line(13, "bob", "c"));
  assert.deepEqual(texts(), ["a", "b", "c"]);
  assert.deepEqual(texts("bob"), ["psst"]);
  assert.ok(session.ready && session.commands.has("search"));
});

test("a message with ID 0 is shown when it arrives (X-3)", async () => {
  await greet(["history 1", line(11, "bob", "a")], { live: ["msg bob a", line(0, "bob", "alone")] });
  await socket.receive(line(0, "bob", "still alone"));
  assert.deepEqual(texts(), ["a", "alone", "still alone"]);
});

test("after a reconnect no message is missing or shown twice (X-8)", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  socket.close();
  assert.equal(status(session, chat).state, "waiting");
  session.wake();
  socket.open();
  assert.deepEqual(socket.sent, ["stamp", "users", "help", "history since 11"]);
  await socket.receive("modeok", "users Anonymous9", "supported help", "history 2", line(12, "bob", "b"), line(13, "bob", "c"));
  await socket.receive(line(14, "bob", "d"));
  assert.equal(socket.sent.at(-1), "history since 13");
  await socket.receive("history 1", line(14, "bob", "d"), line(15, "bob", "e"));
  // In a busy room no block is empty, but message 14 has also arrived live.
  assert.equal(socket.sent.at(-1), "history since 13");
  assert.ok(session.ready);
  assert.deepEqual(texts(), ["a", "b", "c", "d", "e"]);
});

test("an own message with ID 0 may be in the history, and does not appear twice", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  session.send(chat.room, "late");
  await socket.receive("msgok 1 0 2026-11-22T16:49:00.012Z");
  socket.close();
  session.wake();
  socket.open();
  await socket.receive("modeok", "users Anonymous8", "supported help", "history 1", line(12, "Anonymous7", "late"));
  await socket.receive("history 0");
  assert.deepEqual(texts(), ["a", "late"]);
});

test("messages without an answer are found in the history, or can be sent again", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  session.send(chat.room, "arrived");
  session.send(chat.room, "lost");
  await socket.receive(line(13, "bob", "later than mine"));
  socket.close();
  assert.deepEqual(states(), ["sent", "unsure", "unsure", "sent"]);
  session.wake();
  socket.open();
  assert.equal(socket.sent.at(-1), "history since 11");
  await socket.receive(
    "modeok",
    "users Anonymous8",
    "supported help",
    "history 2",
    line(12, "Anonymous7", "arrived"),
    line(13, "bob", "later than mine"),
  );
  await socket.receive("history 0");
  assert.deepEqual(texts(), ["a", "arrived", "later than mine", "lost"]);
  assert.deepEqual(states(), ["sent", "sent", "sent", "refused"]);
});

test("a gap in the history is marked (X-7)", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  await greetAgain(["history 1 gap", line(20, "bob", "z")]);
  await socket.receive("history 0");
  assert.deepEqual(gaps(), [false, true]);
});

test("if the server cannot answer a request for history, the gap is marked (X-10)", async () => {
  const refusal = "cmderr command not supported";
  await greet([refusal]);
  await socket.receive(line(11, "bob", "a"), line(12, "bob", "b"));
  session.send(chat.room, "mine");
  await greetAgain([refusal], { live: [line(21, "bob", "live")] });
  await socket.receive(line(22, "bob", "later"));
  assert.ok(session.ready);
  assert.deepEqual(
    chat.room.messages.map((m) => [m.text, m.gap]),
    [
      ["a", false],
      ["b", false],
      ["live", true],
      ["mine", false],
      ["later", false],
    ],
  );
  assert.match(chat.room.messages[3].why, /^perhaps not sent/);
  session.loadOlder();
  await socket.receive(refusal);
  assert.equal(chat.room.complete, false);
  const found = assert.rejects(session.search("a"));
  await socket.receive(refusal);
  await found;
});

test("if the server does not know our last message, the page loads the newest ones (X-7)", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  await greetAgain(["history 0 gap"]);
  await socket.receive("history 1", line(3, "bob", "c"));
  assert.equal(socket.sent.at(-1), "history since 3 1");
  await socket.receive("history 0");
  await socket.receive("history 1", line(3, "bob", "c"));
  assert.deepEqual(texts(), ["c"]);
  assert.ok(session.ready);
});

test("if the server has lost its newest messages, the page keeps them, and the gap follows them (X-7)", async () => {
  await greet(["history 2", line(11, "bob", "a"), line(12, "bob", "b")]);
  await greetAgain(["history 0 gap"]);
  await socket.receive("history 1", line(11, "bob", "a"));
  await socket.receive("history 0 gap");
  await socket.receive(line(20, "bob", "c"));
  assert.deepEqual(texts(), ["a", "b", "c"]);
  assert.deepEqual(gaps(), [false, false, true]);
});

test("the old connection may deliver a message after the catch-up", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  session.send(chat.room, "hi");
  await greetAgain(["history 0"]);
  chat.addOlder([{ id: 5, from: "Anonymous7", text: "hi", time: new Date(0) }]);
  assert.match(chat.room.messages[2].why, /^perhaps not sent/);
  await socket.receive(line(12, "Anonymous7", "hi"));
  assert.deepEqual(states(), ["sent", "sent", "sent"]);
});

test("a message without an answer may have arrived, also if its conversation was closed", async () => {
  await greet(["history 0"]);
  session.send(chat.conversation("bob"), "bye");
  chat.close("bob");
  await greetAgain(["history 0"]);
  assert.match(chat.conversation("bob").messages[0].why, /^perhaps not sent/);
});

test("after a restart with an earlier clock and no history, new messages follow the old ones (X-7)", async () => {
  await greet(["history 2", line(11, "bob", "a"), line(12, "bob", "b")]);
  await greetAgain(["history 0 gap"]);
  await socket.receive("history 0");
  await socket.receive("history 0", line(3, "bob", "c"));
  await socket.receive(line(4, "bob", "d"));
  assert.deepEqual(texts(), ["a", "b", "c", "d"]);
  await greetAgain(["history 1", line(5, "bob", "e")]);
  assert.deepEqual(socket.sent, ["history since 5"]);
  await socket.receive("history 0");
  assert.deepEqual(texts(), ["a", "b", "c", "d", "e"]);
});

for (const first of ["bob", "we"]) {
  test(`if IDs fall and ${first} wrote next, that message is at the end, and the history loads again (X-2)`, async () => {
    await greet(["history 2", line(5, "bob", "restored"), line(90, "bob", "gone")]);
    if (first === "we") session.send(chat.room, "new");
    await socket.receive(first === "we" ? "msgok 1 7 2026-11-22T16:49:00.007Z" : line(7, "bob", "new"));
    session.loadOlder();
    assert.equal(socket.sent.at(-1), "history before 7 100");
    await socket.receive("history 1", line(5, "bob", "restored"));
    assert.deepEqual(texts(), ["restored", "new"]);
  });
}

test("a node that lags may deliver a known message again, which clears nothing", async () => {
  await greet(["history 2", line(11, "bob", "a"), line(12, "bob", "b")]);
  await socket.receive(line(11, "bob", "a"));
  assert.deepEqual(texts(), ["a", "b"]);
});

test("if the room was empty before a lost connection, all missed messages can load", async () => {
  await greet(["history 0"]);
  session.loadOlder();
  await socket.receive("history 0");
  await greetAgain(["history 1", line(12, "bob", "b")]);
  session.loadOlder();
  assert.equal(socket.sent.at(-1), "history before 12 100");
});

test("after a restart without history, the next message has the gap, whenever it comes (X-7)", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  await greetAgain(["history 0 gap"]);
  await socket.receive("history 0");
  await socket.receive("history 0");
  await greetAgain(["history 0"]);
  await greetAgain(["history 1", line(20, "bob", "b")]);
  await socket.receive("history 0", line(21, "bob", "c"));
  assert.deepEqual(gaps(), [false, true, false]);
});

test("after a restart without history, missed messages continue the old ones", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  await greetAgain(["history 0 gap"]);
  await socket.receive("history 0");
  await socket.receive("history 0");
  await greetAgain(["history 1 gap", line(20, "bob", "b")]);
  await socket.receive("history 0");
  assert.deepEqual(socket.sent, ["history since 20"]);
  assert.deepEqual(texts(), ["a", "b"]);
});

test("if the history returns after a restart without it, only its newest messages load", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  await greetAgain(["history 0 gap"]);
  await socket.receive("history 0");
  await socket.receive("history 0");
  chat.setSeen(false);
  await greetAgain(["history 1", line(1, "bob", "oldest")]);
  await socket.receive("history 1", line(11, "bob", "a"));
  assert.deepEqual(socket.sent, ["history 100"]);
  assert.deepEqual(texts(), ["a"]);
  assert.deepEqual(gaps(), [false]);
  assert.ok(chat.unread <= 1);
});

test("older history replaces the messages that have lost their IDs", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  await greetAgain(["history 0 gap"]);
  await socket.receive("history 0");
  await socket.receive("history 0", line(20, "bob", "b"));
  session.loadOlder();
  await socket.receive("history 1", line(11, "bob", "a"));
  assert.deepEqual(texts(), ["a", "b"]);
});

test("after too many missed messages, none without an ID hides that older ones can load", async () => {
  await greet(["history 0"], { live: [line(0, "bob", "alone")] });
  await greetAgain(["history 1", line(1, "bob", "missed")]);
  for (let from = 2; from < 5000; from += 1000) {
    await socket.receive("history 1000", ...Array.from({ length: 1000 }, (_, i) => line(from + i, "bob", "missed")));
  }
  await socket.receive("history 1", line(9999, "bob", "newest"));
  assert.deepEqual(texts(), ["newest"]);
});

test("the newest messages count once if they continue those that were missed", async () => {
  await greet(["history 1", line(1, "bob", "seen")]);
  chat.setSeen(false);
  const missed = (from, length) => [`history ${length}`, ...Array.from({ length }, (_, i) => line(from + i, "bob", "missed"))];
  await greetAgain(missed(2, 1000));
  for (let from = 1002; from < 5000; from += 1000) await socket.receive(...missed(from, 1000));
  await socket.receive(...missed(4903, 100));
  assert.deepEqual([chat.unread, chat.room.firstNew?.id], [5001, 2]);
});

test("short blocks do not end a catch-up early (P-74)", async () => {
  await greet(["history 1", line(1, "bob", "seen")]);
  await greetAgain(["history 1", line(2, "bob", "missed")]);
  for (let id = 3; id <= 20; id++) await socket.receive("history 1", line(id, "bob", "missed"));
  await socket.receive("history 0");
  assert.equal(texts().length, 20);
});

test("short blocks reach the log together, with one mark for their gap (P-74)", async () => {
  await greet(["history 1", line(1, "bob", "seen")]);
  await greetAgain(["history 1 gap", line(3, "bob", "missed")]);
  const lengths = new Set();
  chat.onchange = () => lengths.add(texts().length);
  for (let id = 4; id <= 122; id++) await socket.receive(id < 50 ? "history 1 gap" : "history 1", line(id, "bob", "missed"));
  await socket.receive("history 0");
  assert.deepEqual([...lengths], [101, 121]);
  assert.deepEqual([gaps().indexOf(true), gaps().lastIndexOf(true)], [1, 1]);
});

test("short blocks stay if the connection is lost during the catch-up", async () => {
  await greet(["history 1", line(1, "bob", "seen")]);
  await greetAgain(["history 1", line(2, "bob", "missed")]);
  socket.close();
  await settle();
  assert.deepEqual(texts(), ["seen", "missed"]);
});

test("each gap between short blocks is marked at its place (X-7)", async () => {
  await greet(["history 1", line(1, "bob", "seen")]);
  await greetAgain(["history 1", line(2, "bob", "missed")]);
  await socket.receive("history 1 gap", line(9, "bob", "behind the gap"));
  await socket.receive("history 1 gap", line(20, "bob", "behind another"));
  await socket.receive("history 0");
  assert.deepEqual(gaps(), [false, false, true, true]);
});

test("a refusal behind short blocks marks the gap behind them", async () => {
  await greet(["history 1", line(1, "bob", "seen")]);
  await greetAgain(["history 1", line(2, "bob", "missed")]);
  await socket.receive("cmderr too many requests", line(9, "bob", "live"));
  assert.deepEqual(gaps(), [false, false, true]);
});

test("our own message can have the gap", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  await greetAgain(["cmderr too many requests"]);
  session.send(chat.room, "mine");
  await socket.receive("msgok 1 20 2026-11-22T16:49:00.020Z");
  await greetAgain(["history 0"]);
  assert.deepEqual(gaps(), [false, true]);
});

test("our own message has the gap, even if the next one comes in the same frame", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  await greetAgain(["cmderr too many requests"]);
  session.send(chat.room, "mine");
  await socket.receive(`msgok 1 20 2026-11-22T16:49:00.020Z\n${line(21, "bob", "b")}`);
  assert.deepEqual(gaps(), [false, true, false]);
});

test("after a restart, another person may have our old name and repeat our words", async () => {
  await greet(["history 0"]);
  session.send(chat.room, "hi");
  await socket.receive("msgok 1 11 2026-11-22T16:49:00.011Z");
  await greetAgain(["history 0 gap"], { users: "users Anonymous8" });
  await socket.receive("history 0");
  await socket.receive("history 0", line(20, "Anonymous7", "hi"));
  assert.deepEqual(texts(), ["hi", "hi"]);
});

test("after a reconnect the page logs in with the old name as soon as it is free", async () => {
  await greet(["history 0"]);
  session.logIn("alice");
  await socket.receive("loginok", "users alice");
  assert.equal(status(session, chat).text, "logged in as alice");
  socket.close();
  session.wake();
  socket.open();
  assert.equal(socket.sent[1], "login alice");
  await socket.receive("modeok", "loginerr username already in use", "users alice Anonymous9", "supported help", "history 0");
  assert.deepEqual([status(session, chat).state, status(session, chat).seconds], ["claiming", 1]);
  socket.close(); // after this the pauses start with the shortest one
  session.wake();
  socket.open();
  await socket.receive("modeok", "loginerr username already in use", "users alice Anonymous10", "supported help", "history 0");
  for (const pause of [1000, 2000]) {
    mock.timers.tick(pause);
    assert.equal(socket.sent.at(-1), "login alice");
    await socket.receive("loginerr username already in use");
  }
  mock.timers.tick(4000);
  await socket.receive("loginok", "users Anonymous9 alice");
  assert.equal(status(session, chat).state, "authorized");
});

for (const [outcome, wait] of [
  ["until the name is back", () => socket.receive("loginok", "users alice")],
  ["for 30 s if somebody else has the name", () => mock.timers.tick(29_000)],
]) {
  test(`after a reconnect no message leaves without our name ${outcome}`, async () => {
    await greet(["history 0"]);
    session.logIn("alice");
    await socket.receive("loginok", "users alice");
    for (const outage of [60_000, 60_000]) {
      socket.close();
      mock.timers.setTime(Date.now() + outage);
      session.wake();
      socket.open();
      session.send(chat.room, "too early");
      await socket.receive("modeok", "loginerr username already in use", "users alice Anonymous9", "supported help", "history 0");
    }
    mock.timers.tick(1000);
    session.send(chat.room, "hi");
    await settle();
    assert.deepEqual([states(), socket.sent.at(-1)], [["refused", "refused", "refused"], "login alice"]);
    await wait();
    session.resend(chat.room, chat.room.messages[2]);
    assert.equal(socket.sent.at(-1), "msg hi");
  });
}

test("a message right after a reconnect leaves as soon as the name is back", async () => {
  await greet(["history 0"]);
  session.logIn("alice");
  await socket.receive("loginok", "users alice");
  socket.close();
  session.wake();
  socket.open();
  session.send(chat.room, "hi");
  await socket.receive("modeok", "loginok");
  assert.deepEqual([states(), socket.sent.at(-1), chat.room.messages[0].from], [["waiting"], "msg hi", "alice"]);
});

test("a message that is refused for spam can be sent again", async () => {
  await greet(["history 0"]);
  session.send(chat.room, "too much");
  await socket.receive("msgerr spam, blocked for 10 s");
  assert.deepEqual(states(), ["refused"]);
  assert.deepEqual([status(session, chat).state, status(session, chat).seconds], ["blocked", 10]);
  mock.timers.tick(10_001);
  session.resend(chat.room, chat.room.messages[0]);
  await socket.receive("msgok 1 21 2026-11-22T16:49:00.021Z");
  assert.deepEqual([texts(), states()], [["too much"], ["sent"]]);
});

test("a block for spam ends in time, even if somebody sets the clock back", async () => {
  await greet(["history 0"]);
  session.send(chat.room, "too much");
  await socket.receive("msgerr spam, blocked for 10 s");
  mock.method(Date, "now", () => 0);
  assert.equal(status(session, chat).seconds, 10);
  mock.timers.tick(10_001);
  assert.equal(status(session, chat).state, "anonymous");
});

test("a new connection is not blocked for spam", async () => {
  await greet(["history 0"]);
  session.send(chat.room, "too much");
  await socket.receive("msgerr spam, blocked for 10 s");
  await greetAgain(["history 0"]);
  assert.equal(status(session, chat).state, "anonymous");
});

test("a refused message is sent again only once, even if the button is pressed twice", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  session.send(chat.room, "too much");
  await socket.receive("msgerr spam, blocked for 10 s");
  const [, refused] = chat.room.messages;
  socket.sent = [];
  session.resend(chat.room, refused);
  session.resend(chat.room, refused);
  chat.discard(chat.room, refused);
  assert.deepEqual([texts(), socket.sent], [["a", "too much"], ["msg too much"]]);
});

test("private messages are shown at once, even if the connection is lost before the page is up to date", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  socket.close();
  session.wake();
  socket.open();
  await socket.receive("modeok", "@0 2026-11-22T16:49:00.012Z privmsg bob psst");
  socket.close();
  assert.deepEqual(texts("bob"), ["psst"]);
});

test("after a long absence the newest messages load first, and others when the user scrolls up", async () => {
  await greet(["history 1", line(11, "bob", "seen")]);
  await greetAgain(["history 1", line(12, "bob", "12")]);
  for (let id = 13; id <= 17; id++) await socket.receive("history 1", line(id, "bob", "x".repeat(1_000_000)));
  assert.equal(socket.sent.at(-1), "history 100");
  await socket.receive("history 2", line(98, "bob", "98"), line(99, "bob", "99"));
  assert.ok(session.ready && !chat.room.complete);
  assert.deepEqual(
    chat.room.messages.map((m) => [m.text, m.gap]),
    [
      ["98", false],
      ["99", false],
    ],
  );
  assert.equal(chat.room.firstNew?.text, "98");
  session.loadOlder();
  assert.equal(socket.sent.at(-1), "history before 98 100");
  await socket.receive("history 3", line(11, "bob", "seen"), line(12, "bob", "12"), line(97, "bob", "97"));
  assert.deepEqual(texts(), ["seen", "12", "97", "98", "99"]);
  assert.equal(chat.room.firstNew?.text, "12");
});

test("each absence marks its first message, in however many blocks they come", async () => {
  await greet(["history 1", line(11, "bob", "seen")]);
  for (const id of [20, 30]) {
    chat.setSeen(true);
    await greetAgain(["history 1", line(id, "bob", "first")]);
    chat.setSeen(false, true);
    await socket.receive("history 1", line(id + 1, "bob", "second"));
    await socket.receive("history 0");
    assert.equal(chat.room.firstNew?.id, id);
  }
});

test("the first new message may be in older history", async () => {
  session.lastRead = 10;
  await greet(["history 1", line(12, "bob", "c")]);
  assert.equal(chat.room.firstNew?.text, "c");
  session.loadOlder();
  await socket.receive("history 3", line(9, "bob", "old"), line(10, "bob", "read"), line(11, "bob", "b"));
  assert.equal(chat.room.firstNew?.text, "b");
  assert.equal(chat.unread, 0);
});

test("missed messages are new, even if the first request for them is refused (P-76)", async () => {
  session.lastRead = 10;
  await greet(["cmderr too many requests"]);
  session.loadOlder();
  await socket.receive("history 2", line(10, "bob", "read"), line(11, "bob", "b"));
  assert.equal(chat.room.firstNew?.text, "b");
});

test("after a refusal, missed messages come before live ones, and leave the next gap alone", async () => {
  session.lastRead = 10;
  chat.setSeen(false);
  await greet(["cmderr too many requests", line(12, "bob", "c")]);
  await greetAgain(["cmderr too many requests"]);
  session.loadOlder();
  await socket.receive("history 1", line(11, "bob", "b"));
  await socket.receive(line(20, "bob", "d"));
  assert.deepEqual([chat.room.firstNew?.text, chat.unread, gaps()], ["b", 3, [false, false, true]]);
});

test("our own message gets the position that the server gave it", async () => {
  await greet(["history 0"]);
  session.send(chat.room, "mine");
  await socket.receive(line(12, "bob", "after it"), "msgok 1 11 2026-11-22T16:49:00.011Z");
  assert.deepEqual(texts(), ["mine", "after it"]);
});

test("the page finds out its name before a login", async () => {
  await greet(["history 0"], { users: "users Anonymous3 bob Anonymous7 Anonymous8" });
  assert.equal(status(session, chat).text, "you are Anonymous8, most likely");
  await socket.receive(line(11, "Anonymous8", "it is not you"));
  assert.equal(chat.me.name, "Anonymous7");
  session.send(chat.room, "who am I?");
  await socket.receive("msgok 3 12 2026-11-22T16:49:00.012Z");
  assert.equal(socket.sent.at(-1), "history since 11 1");
  await socket.receive("history 1", line(12, "Anonymous7", "who am I?"));
  assert.equal(status(session, chat).text, "you are Anonymous7");
  assert.deepEqual(texts(), ["it is not you", "who am I?"]);
});

test("messages that the user does not see are unread, and the first one is marked", async () => {
  await greet(["history 1", line(11, "bob", "seen")]);
  chat.setSeen(false);
  chat.leave();
  await socket.receive(line(12, "bob", "one"), line(13, "bob", "two"), "privmsg bob three");
  assert.deepEqual([chat.room.unread, chat.conversation("bob").unread, chat.unread], [2, 1, 3]);
  chat.setSeen(true);
  assert.deepEqual([chat.room.unread, chat.room.firstNew?.text], [0, "one"]);
});

test("at the end the room is truncated, and older messages load again", async () => {
  await greet(["history 0"]);
  await socket.receive(...Array.from({ length: 1001 }, (_, i) => line(i + 1, "bob", `${i}`)));
  assert.equal(chat.room.messages.length, 500);
  session.loadOlder();
  assert.equal(socket.sent.at(-1), "history before 502 100");
  await socket.receive("history 1", line(501, "bob", "500"));
  assert.deepEqual([chat.room.messages.length, texts()[0]], [501, "500"]);
  await settle();
});

test("a mark of new messages that were read goes away with its message", async () => {
  await greet(["history 0"]);
  chat.setSeen(false);
  await socket.receive(line(1, "bob", "new"));
  chat.setSeen(true);
  await socket.receive(...Array.from({ length: 1001 }, (_, i) => line(i + 2, "bob", `${i}`)));
  assert.equal(chat.room.firstNew, null);
});

test("the room is truncated while the page is hidden, but refused messages stay", async () => {
  await greet(["history 0"]);
  session.send(chat.room, "too much");
  await socket.receive("msgerr spam, blocked for 10 s");
  chat.setSeen(false);
  await socket.receive(...Array.from({ length: 1500 }, (_, i) => line(i + 1, "bob", `${i}`)));
  assert.equal(chat.room.messages.length, 501);
  assert.deepEqual(states().slice(0, 2), ["refused", "sent"]);
  assert.deepEqual([chat.unread, chat.room.firstNew?.text], [1500, texts()[1]]);
  chat.setSeen(false, true);
  await socket.receive(...Array.from({ length: 1500 }, (_, i) => line(i + 2001, "bob", `${i}`)));
  assert.equal(chat.room.messages.length, 2001);
});

test("while the user reads older messages, long new ones do not fill the memory", async () => {
  await greet(["history 0"]);
  chat.setSeen(false, true);
  const long = "long ".repeat(3000);
  for (let i = 0; i < 5000; i += 100) await socket.receive(...Array.from({ length: 100 }, (_, k) => line(i + k + 1, "eve", long)));
  assert.ok(chat.room.size < 61_000_000 && chat.room.messages.length > 3000);
  assert.equal(chat.room.newest, 5000);
});

test("private conversations are limited, and those with our messages stay", async () => {
  await greet(["history 0"]);
  await socket.receive("privmsg bob hi");
  session.send(chat.conversation("bob"), "hi");
  await socket.receive("msgok 1 0 2026-11-22T16:49:00.012Z");
  const size = () => [...chat.conversations.values()].reduce((sum, c) => sum + c.size, 0);
  const most = 13_000_000;
  for (let i = 0; i < 2500; i += 100) await socket.receive(...Array.from({ length: 100 }, (_, k) => `privmsg eve${i + k} hi`));
  assert.ok(chat.conversations.size > 1000 && chat.conversations.size < 2000 && size() < most);
  assert.deepEqual([texts("bob"), texts("eve2499")], [["hi", "hi"], ["hi"]]);
  const long = "long ".repeat(3000);
  await socket.receive("privmsg carol hello", `privmsg carol ${long}`);
  assert.ok(texts("carol").length === 2 && size() <= 12_010_000, "a new conversation replaces old ones");
  for (const name of ["eve", "bob"]) {
    for (let i = 0; i < 1000; i += 100) await socket.receive(...Array.from({ length: 100 }, () => `privmsg ${name} ${long}`));
    assert.ok(size() < most);
  }
  assert.ok(chat.conversations.size > 1000 && texts("bob").length > 9);
  assert.ok(chat.conversation("bob").messages[0].gap);
});

test("the page shows the server's reason for a refusal, and seldom tries again (P-91)", async () => {
  refusal = "use --web-origin there";
  socket.close();
  await settle();
  const shown = () => [status(session, chat).state, status(session, chat).text];
  assert.deepEqual(shown(), ["refused", "use --web-origin there"]);
  const refused = socket;
  mock.timers.tick(47_000);
  assert.equal(socket, refused);
  mock.timers.tick(25_000);
  assert.notEqual(socket, refused);
  refusal = ""; // from now on the connection fails for another reason
  socket.close();
  assert.equal(shown()[0], "refused");
  await settle();
  assert.deepEqual(shown(), ["waiting", "reconnecting in"]);
  session.wake();
  socket.open();
  refusal = "the page must not ask for this";
  socket.close(); // a connection that was open was not refused
  await settle();
  assert.equal(session.link.refusal, "");
});

test("the page says if only its WebSocket fails, and tries as often as before", async () => {
  refusal = noWebSocket;
  for (const state of ["waiting", "waiting", "refused"]) {
    const failed = socket;
    socket.close();
    await settle();
    assert.equal(status(session, chat).state, state);
    mock.timers.tick(5000);
    assert.notEqual(socket, failed);
  }
  socket.close(0); // after many failures, Firefox delays a try until the page gives up
  await settle();
  assert.equal(session.link.refusal, noWebSocket);
});

test("the page says so too if a proxy closes a connection, and never answers again", async () => {
  refusal = noWebSocket;
  socket.open();
  socket.close();
  for (let i = 0; i < 3; i++) {
    session.wake();
    socket.close(0);
    await settle();
  }
  assert.equal(session.link.refusal, noWebSocket);
});

test("the end of an outage does not look like that, even if the browser delays the next tries", async () => {
  for (const [answer, code] of [...Array(5).fill(["", 1006]), [noWebSocket, 1006], ...Array(3).fill([noWebSocket, 0])]) {
    refusal = answer;
    socket.close(code); // 0: the page has given up
    await settle();
    assert.equal(session.link.refusal, "");
    session.wake();
  }
});

test("the page ignores the reason for the refusal of an earlier try", async () => {
  refusal = "no";
  socket.close();
  session.wake();
  await settle();
  assert.equal(session.link.state, "connecting");
  socket.open();
  assert.equal(session.link.refusal, "");
});

for (const [last, shown] of [
  ["kicked: too loud", "You were kicked: too loud"],
  ["banned until 2027-01-31T12:00:00Z", "You were banned until 2027-01-31T12:00:00Z"],
  ["wrong token", "The access token is wrong."],
]) {
  test(`after "${last}" only the user reconnects (P-75, X-13)`, async () => {
    await greet(["history 0"]);
    const ended = socket;
    await socket.receive(`cmderr ${last}`);
    mock.timers.tick(3_600_000);
    session.wake();
    assert.equal(socket, ended);
    assert.equal(status(session, chat).text, shown);
    session.connect();
    await greet(["history 0"]);
    assert.equal(status(session, chat).state, "anonymous");
  });
}

test("a refused request does not empty the list of people (P-76)", async () => {
  await greet(["history 0"]);
  session.wake();
  await socket.receive("cmderr too many requests");
  assert.deepEqual(chat.people, ["Anonymous7"]);
});

test("after a refusal, older messages load only after a pause (P-76)", async () => {
  await greet(["history 1", line(11, "bob", "a")]);
  session.loadOlder();
  await socket.receive("cmderr too many requests");
  socket.sent = [];
  chat.onchange = () => session.loadOlder(); // as the log does near its top
  chat.onchange();
  assert.deepEqual(socket.sent, []);
  mock.timers.tick(2000);
  assert.deepEqual(socket.sent, ["history before 11 100"]);
});

test("the page logs in again when its node is no longer partitioned (P-27)", async () => {
  session.wanted = "alice";
  socket.open();
  await socket.receive("modeok", "loginerr not possible at the moment", "users Anonymous7", "supported help", "history 0");
  mock.timers.tick(1000);
  assert.equal(socket.sent.at(-1), "login alice");
});

test("a closed conversation counts as read, so that it gets no notification", () => {
  const read = [];
  chat.onread = (c) => read.push(c.name);
  chat.conversation("bob");
  chat.close("bob");
  assert.deepEqual(read, ["bob"]);
});
