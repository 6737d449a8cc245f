// The connection: a WebSocket that carries lines (P-90). It reconnects after each
// loss, unless the server does not want us (P-75).
// Every command has one answer, in order (P-43, P-83).
import { parse } from "./protocol.js";

/** @import { Line } from "./protocol.js" */
/** @typedef {{ line: Line, block: Line[] }} Answer the first line of an answer, and the lines that follow it */

/**
 * The state of the connection. While it waits, `until` is the time of the next try.
 * `refusal` is the server's reason if it refuses this page (P-91).
 * `farewell` is the text of its last line if we are unwelcome: then only the user tries again.
 * @typedef {{ state: "connecting" | "open" | "waiting", until: number, tries: number, code: number, refusal: string, farewell: string }} Link
 */

/**
 * @typedef {object} Listener
 * @property {(line: Line) => void} message gets each message from others
 * @property {(link: Link) => void} link gets each change of the connection
 * @property {(direction: "in" | "out" | "note", line: string) => void} trace gets each line, sent or received
 */

/** Seconds between tries; the last one repeats. */
const pauses = [1, 2, 4, 8, 15, 30];

/** Returns the seconds to wait after so many failed tries. @param {number} tries */
export const pauseAfter = (tries) => pauses[Math.min(tries, pauses.length - 1)];

/** Seconds after a refusal: it lasts until the server is restarted with another setting. */
const refusedPause = 60;

export const noWebSocket = "The server answers, but WebSockets do not reach it.";

/** Milliseconds that an answer or a connection may take. After that the connection is lost. */
const timeout = 10_000;

/** On a slow link, the timeout grows up to this. A page sees nothing of a long line until it is complete. */
const maxTimeout = 40_000;

/** The end of a timeout has its own timer. After a pause, Firefox runs timers before it delivers what has arrived. */
const lastLook = 1000;

/** The connection was lost before the answer. */
export class Disconnected extends Error {}

/**
 * What the browser provides.
 * @typedef {object} Network
 * @property {(url: string) => WebSocket} connect
 * @property {(url: string) => Promise<string>} getRefusal returns the server's reason if it refuses this page, else ""
 */

/** @type {Network} */
const browser = {
  connect: (url) => new WebSocket(url, "parley.v1"),
  // Browsers do not tell a page why a WebSocket was refused, so the page asks. They send its
  // origin (P-91) with a POST, but not with a GET.
  async getRefusal(url) {
    const answer = await fetch(url.replace(/^ws/, "http"), { method: "POST", signal: AbortSignal.timeout(timeout) });
    if (answer.status === 426) return noWebSocket;
    const ours = answer.status === 403 && answer.headers.get("Content-Type")?.startsWith("text/plain");
    return ours ? (await answer.text()).slice(0, 500).trim() : "";
  },
};

export class Wire {
  /** @type {WebSocket | null} */
  #socket = null;
  /** Commands without an answer yet. @type {{ resolve: (answer: Answer) => void, reject: (why: Error) => void }[]} */
  #pending = [];
  /** The answer whose block is not complete yet. @type {Answer | null} */
  #partial = null;
  #tries = 0;
  /** Tries in a row after which HTTP worked. One may be the end of an outage. */
  #blocked = 0;
  /** Close events since a connection was open. After many, Firefox delays a try beyond our timeout. */
  #failures = 0;
  #until = 0;
  #patience = timeout;
  /** The close code of the last connection that was open; failed tries do not change it. */
  #code = 0;
  /** Has the present connection been open? */
  #opened = false;
  #refusal = "";
  #farewell = "";
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timeout;
  #url;
  #listener;
  #network;

  /**
   * @param {string} url
   * @param {Listener} listener
   * @param {Network} network
   */
  constructor(url, listener, network = browser) {
    this.#url = url;
    this.#listener = listener;
    this.#network = network;
  }

  /** Does not wait for the next try. */
  connect() {
    if (this.#socket) return;
    clearTimeout(this.#retry);
    this.#farewell = "";
    this.#report("connecting");
    const socket = this.#network.connect(this.#url);
    this.#socket = socket;
    this.#opened = false;
    this.#setTimeout(true);
    socket.onopen = () => {
      this.#setTimeout(false);
      this.#opened = true;
      this.#code = this.#blocked = this.#failures = 0;
      this.#refusal = "";
      this.#listener.trace("note", `connected to ${this.#url}`);
      this.#report("open");
    };
    socket.onmessage = (event) => this.#receive(event.data);
    socket.onclose = (event) => this.#disconnected(event.code, event.reason);
  }

  /** After the next loss, the pauses start with the shortest one again. */
  resetPauses() {
    this.#tries = 0;
  }

  /**
   * Sends a command and returns its answer.
   * @param {string} line
   * @returns {Promise<Answer>}
   */
  request(line) {
    const socket = this.#socket;
    if (socket?.readyState !== 1) return Promise.reject(new Disconnected("not connected"));
    this.#listener.trace("out", line.replace(/^token .*/, "token ********"));
    socket.send(line);
    return new Promise((resolve, reject) => {
      this.#pending.push({ resolve, reject });
      if (this.#pending.length === 1) this.#setTimeout(true);
    });
  }

  /**
   * Starts the time limit again, or stops it if we wait for nothing.
   * @param {boolean} waiting
   */
  #setTimeout(waiting) {
    clearTimeout(this.#timeout);
    if (!waiting) return;
    const limit = this.#opened ? this.#patience : timeout;
    this.#timeout = setTimeout(() => {
      this.#timeout = setTimeout(() => this.#timedOut(), lastLook);
    }, limit - lastLook);
  }

  /** If even a new connection was too slow, the same time may never be enough. */
  #timedOut() {
    if (this.#opened && this.#tries > 0) this.#patience = Math.min(this.#patience + timeout, maxTimeout);
    this.disconnect("no answer");
  }

  /** @param {string} frame */
  #receive(frame) {
    const lines = structuredClone(frame.split("\n")); // or a short message would keep its whole frame in memory
    if (lines.at(-1) === "") lines.pop();
    for (const line of lines) {
      this.#listener.trace("in", line);
      const parsed = parse(line);
      if (parsed.kind === "unwelcome") {
        this.#farewell = parsed.text;
        return this.disconnect(parsed.text);
      }
      this.#take(parsed);
    }
    this.#setTimeout(this.#pending.length > 0);
  }

  /** @param {Line} line */
  #take(line) {
    if (this.#partial) this.#partial.block.push(line);
    else if (line.kind === "message") return this.#listener.message(line);
    else this.#partial = { line, block: [] };
    const { line: first, block } = this.#partial;
    if (first.kind === "block" && block.length < first.count) return;
    this.#pending.shift()?.resolve(this.#partial);
    this.#partial = null;
  }

  /**
   * Ends the connection. After the computer has slept, it is often lost without a close event.
   * @param {string} why
   */
  disconnect(why) {
    this.#socket?.close();
    this.#disconnected(0, why);
  }

  /**
   * @param {number} code
   * @param {string} reason
   */
  #disconnected(code, reason) {
    if (!this.#socket) return;
    this.#socket.onopen = this.#socket.onmessage = this.#socket.onclose = null;
    this.#socket = this.#partial = null;
    this.#code ||= code;
    if (code) this.#failures++;
    this.#setTimeout(false);
    this.#listener.trace("note", `connection lost${code ? `, code ${code}` : ""}${reason ? `: ${reason}` : ""}`);
    for (const { reject } of this.#pending.splice(0)) reject(new Disconnected("connection lost"));
    if (this.#farewell) return this.#report("waiting");
    this.#wait(pauseAfter(this.#tries++));
    if (!this.#opened) this.#checkRefusal(code);
  }

  /** @param {number} seconds until the next try */
  #wait(seconds) {
    clearTimeout(this.#retry);
    // Random pauses spread the load when many pages reconnect at once.
    const pause = seconds * (800 + 400 * Math.random());
    this.#retry = setTimeout(() => this.connect(), pause);
    this.#until = performance.now() + pause;
    this.#report("waiting");
  }

  /** If the server refuses this page, frequent tries are useless. @param {number} code */
  async #checkRefusal(code) {
    const tries = this.#tries;
    const refusal = await this.#network.getRefusal(this.#url).catch(() => "");
    if (this.#socket || this.#tries !== tries) return; // the next try has started
    if (refusal !== noWebSocket) this.#blocked = 0;
    else if (code || this.#failures < 5) this.#blocked++;
    this.#refusal = refusal === noWebSocket && this.#blocked < 3 ? "" : refusal;
    if (refusal && refusal !== noWebSocket) this.#wait(refusedPause);
    else this.#report("waiting");
  }

  /** @param {Link["state"]} state */
  #report(state) {
    const until = state === "waiting" ? this.#until : 0;
    this.#listener.link({ state, until, tries: this.#tries, code: this.#code, refusal: this.#refusal, farewell: this.#farewell });
  }
}
