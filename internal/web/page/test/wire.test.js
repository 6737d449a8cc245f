import assert from "node:assert/strict";
import { beforeEach, mock, test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Disconnected, Wire } from "../assets/wire.js";
import { FakeSocket, stopTime } from "./fake.js";

/** @type {FakeSocket[]} */
let sockets;
let received, links, wire;

beforeEach(() => {
  stopTime();
  sockets = [];
  received = [];
  links = [];
  const connect = () => {
    sockets.push(new FakeSocket());
    return sockets.at(-1);
  };
  const listener = { message: (l) => received.push(l.text), link: (l) => links.push(l), trace: () => {} };
  wire = new Wire("ws://there/ws", listener, { connect, getRefusal: async () => "" });
  wire.connect();
  sockets[0].open();
});

test("answers belong to the commands in order, also with messages between them (P-43, P-83)", async () => {
  const users = wire.request("users");
  const history = wire.request("history");
  const help = wire.request("help");
  sockets[0].receive("msg bob one", "users a b", "msg bob two", "history 2", "@1 2026-11-22T16:49:00.001Z msg bob three");
  sockets[0].receive("@2 2026-11-22T16:49:00.002Z msg bob four", "supported login", "msg bob five");
  assert.deepEqual((await users).line.words, ["a", "b"]);
  assert.deepEqual(
    (await history).block.map((l) => l.text),
    ["three", "four"],
  );
  assert.deepEqual((await help).line.words, ["login"]);
  assert.deepEqual(received, ["one", "two", "five"]);
});

test("a lost connection rejects all requests, and the pauses between tries grow", async () => {
  const request = wire.request("users");
  sockets[0].close();
  await assert.rejects(request, Disconnected);
  await assert.rejects(wire.request("users"), Disconnected);
  const pauses = [];
  for (let i = 0; i < 7; i++) {
    assert.equal(links.at(-1).state, "waiting");
    pauses.push(links.at(-1).until - performance.now());
    mock.timers.tick(36_000);
    assert.equal(sockets.length, i + 2);
    sockets.at(-1).close();
  }
  for (const [i, want] of [1, 2, 4, 8, 15, 30, 30].entries()) {
    assert.ok(Math.abs(pauses[i] - want * 1000) <= want * 200, `pause ${i}: ${pauses[i]}`);
  }
});

test("resetPauses starts with the shortest pause again", () => {
  for (let i = 0; i < 4; i++) {
    sockets.at(-1).close();
    mock.timers.tick(36_000);
  }
  sockets.at(-1).open();
  wire.resetPauses();
  sockets.at(-1).close();
  assert.ok(links.at(-1).until - performance.now() <= 1200);
});

test("the close code stays until the next connection is open", () => {
  sockets[0].close(1001);
  mock.timers.tick(1_200);
  sockets[1].close(1006);
  assert.equal(links.at(-1).code, 1001);
  mock.timers.tick(2_400);
  sockets[2].open();
  sockets[2].close(1006);
  assert.equal(links.at(-1).code, 1006);
});

test("a connection that does not open in time is lost", () => {
  sockets[0].close();
  mock.timers.tick(1_200);
  assert.equal(links.at(-1).state, "connecting");
  mock.timers.tick(9_000);
  mock.timers.tick(999);
  assert.equal(links.at(-1).state, "connecting");
  mock.timers.tick(1);
  assert.equal(links.at(-1).state, "waiting");
  mock.timers.tick(2_400);
  sockets[2].open();
  mock.timers.tick(60_000);
  assert.equal(links.at(-1).state, "open");
});

test("a connection without an answer is lost", async () => {
  const request = wire.request("users");
  mock.timers.tick(9_000);
  sockets[0].receive("msg bob still here");
  mock.timers.tick(9_000);
  assert.equal(links.at(-1).state, "open");
  mock.timers.tick(1_000);
  await assert.rejects(request, Disconnected);
  assert.equal(links.at(-1).state, "waiting");
});

test("a connection without any line after a request is lost", async () => {
  const request = wire.request("users");
  mock.timers.tick(9_000);
  mock.timers.tick(999);
  assert.equal(links.at(-1).state, "open");
  mock.timers.tick(1);
  await assert.rejects(request, Disconnected);
});

test("a short message does not keep the rest of its frame in memory", () => {
  setFlagsFromString("--expose-gc");
  const used = () => {
    runInNewContext("gc")();
    return process.memoryUsage().heapUsed;
  };
  const before = used();
  for (let i = 0; i < 1000; i++) sockets[0].receive(`joke ${"x".repeat(15_000)}`, `privmsg eve hello for the ${i}th time`);
  const each = (used() - before) / received.length;
  assert.ok(each < 5000, `${each} bytes for each message`);
});

test("after a pause of the page, an answer that has arrived still counts", async () => {
  const request = wire.request("users");
  mock.timers.tick(12_000);
  await sockets[0].receive("users bob");
  assert.deepEqual((await request).line.words, ["bob"]);
});

test("each greeting that times out gives the next one more time, up to a limit", () => {
  const waits = [];
  for (let i = 0; i < 6; i++) {
    wire.request("history").catch(() => {});
    const began = Date.now();
    while (links.at(-1).state === "open") mock.timers.tick(1000);
    waits.push((Date.now() - began) / 1000);
    wire.connect();
    sockets.at(-1).open();
  }
  assert.deepEqual(waits, [10, 10, 20, 30, 40, 40]);
});
