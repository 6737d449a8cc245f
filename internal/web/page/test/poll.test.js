import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { Chat } from "../assets/chat.js";
import { Session } from "../assets/session.js";
import { FakeSocket, stopTime } from "./fake.js";

/** Returns the commands of a page in seven polls, among so many people. */
async function polls(people, { instead = "", current = "" } = {}) {
  stopTime();
  const [chat, socket] = [new Chat(), new FakeSocket()];
  const answers = { users: `users${" bob".repeat(people)}`, help: "supported msg" };
  const session = new Session(chat, { url: "", trace: () => {}, network: { connect: () => socket } });
  session.connect();
  socket.open();
  await socket.receive("modeok", answers.users, answers.help, "history 0");
  [socket.sent, chat.current] = [[], current];
  for (let i = 0; i < 7; i++) {
    mock.timers.tick(5000);
    session.wake();
    await socket.receive(instead || answers[socket.sent.at(-1)]);
  }
  return socket.sent.join(" ");
}

test("a long list of people is loaded less often", async () => {
  assert.equal(await polls(150), "users users users users users users users");
  assert.equal(await polls(350), "help help users help help users help");
  assert.equal(await polls(5000), "help help help help help users help");
});

test("the page soon learns that the other person of a conversation has come", async () => {
  assert.doesNotMatch(await polls(350, { current: "carol" }), /help/);
});

test("polls do not pile up on a slow link", async () => {
  assert.equal(await polls(1, { instead: "msg bob hi" }), "users");
});

test("a refused list is requested again in the next poll", async () => {
  assert.match(await polls(5000, { instead: "cmderr too many requests" }), /users users$/);
});
