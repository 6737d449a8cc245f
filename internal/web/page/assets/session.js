// The page's side of the protocol: it logs in, loads missed messages, sends ours, and
// handles the answers.
import { lost } from "./chat.js";
import { isName } from "./protocol.js";
import { Disconnected, pauseAfter, Wire } from "./wire.js";

/** @import { Line } from "./protocol.js" */
/** @import { Link } from "./wire.js" */
/** @import { Chat, Conversation, Message } from "./chat.js" */

/** Messages in one request for history. */
const pageSize = 100;

/** Further missed messages load only when the user scrolls up. */
const maxMissed = 5000;

/** Milliseconds until the next request for older messages, if the server has refused one. */
const refusedPause = 2000;

/** Milliseconds within which the server drops a broken connection, and frees its name (P-11). */
const ghostLife = 30_000;

/**
 * Returns for how many milliseconds a list of so many people is new enough. Everybody loads it, so the
 * traffic grows with the square of their number.
 * @param {number} people
 */
const listLife = (people) => Math.min(50 * (people - 100), 30_000);

/** The server's reasons, as users read them. @type {Record<string, string>} */
const reasons = {
  unauthorized: "not sent: log in to send private messages",
  "incorrect recipient": "not sent: nobody has this name now",
  "recipient busy": "not sent: the recipient is busy, try again later",
  "too many requests": "not sent: your address has sent too much, try again later",
  "line too long": "not sent: too long",
};

export class Session {
  /** @type {Link} */
  link = { state: "connecting", until: 0, tries: 0, code: 0, refusal: "", farewell: "" };
  /** Are we connected and up to date? */
  ready = false;
  /** The name for each login, also after a lost connection. */
  wanted = "";
  /** For a server that asks for one. */
  token = "";
  /** The time of the next login, while the wanted name is in use. */
  nextLogin = 0;
  /** The commands that the server knows. @type {Set<string>} */
  commands = new Set();
  /** Public messages that arrive while older ones are still missing. @type {Line[] | null} */
  #deferred = null;
  /** The time from which a poll loads the people again. */
  #listAt = 0;
  #polling = false;
  /** Until a refused request for the newest messages is repeated: the ID after which they are new. */
  #missedAfter = Infinity;
  #loading = false;
  #pausing = false;
  #failedLogins = 0;
  /** The time until which our previous connection may still have our name. Infinity before the next one opens. */
  #reclaimUntil = 0;
  /** Settles when the first login of this connection has its answer. @type {Promise<unknown>} */
  #firstLogin = Promise.resolve();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #loginTimer;
  #chat;
  #wire;

  /**
   * @param {Chat} chat
   * @param {object} options
   * @param {string} options.url
   * @param {import("./wire.js").Listener["trace"]} options.trace
   * @param {number} [options.lastRead] the ID of the last message that the user has read
   * @param {import("./wire.js").Network} [options.network]
   */
  constructor(chat, { url, trace, lastRead = Infinity, network }) {
    this.#chat = chat;
    this.lastRead = lastRead;
    const listener = { message: this.#receive.bind(this), link: this.#linkChanged.bind(this), trace };
    this.#wire = new Wire(url, listener, network);
  }

  connect() {
    this.#wire.connect();
  }

  /** @param {Line} line */
  #receive(line) {
    if (this.#deferred && !line.privately) return void this.#deferred.push(line);
    this.#noticeFall(line.id, this.#chat.room.newest);
    this.#chat.receive(line);
  }

  /**
   * A new message with a lower ID shows that the server has an older history now. The catch-up
   * cannot see that if nobody has written since, or if the connection has stayed open.
   * @param {number} id
   * @param {number} earlier the ID of a message before it
   */
  #noticeFall(id, earlier) {
    if (id > 0 && id < earlier && !this.#chat.room.has(id)) this.#chat.clearHistory();
  }

  /** @param {Link} link */
  #linkChanged(link) {
    this.link = link;
    if (link.farewell.startsWith("banned")) this.wanted = ""; // the name may be the cause
    if (link.state === "open") this.#greet().catch(ignoreDisconnect);
    if (link.state === "waiting") {
      this.#stopLogins();
      this.ready = false;
      if (this.#chat.me.authorized || this.#isReclaiming) this.#reclaimUntil = Infinity;
      this.#chat.disconnected();
    }
    this.#chat.onchange();
  }

  /** Sends all first commands at once. */
  async #greet() {
    this.#deferred = [];
    this.#reclaimUntil = Math.min(this.#reclaimUntil, performance.now() + ghostLife);
    this.#chat.connected();
    const token = this.token && this.#wire.request(`token ${this.token}`);
    const stamp = this.#wire.request("stamp");
    const login = this.wanted && this.#logIn(this.wanted);
    this.#firstLogin = Promise.allSettled([login]);
    const users = this.loadPeople();
    const help = this.#wire.request("help");
    await Promise.all([token, stamp, login, users, help, this.#catchUp()]);
    this.commands = new Set((await help).line.words);
    this.#wire.resetPauses();
    this.ready = true;
    this.#chat.onchange();
  }

  /** Loads the missed public messages, each of them once. */
  async #catchUp() {
    const chat = this.#chat;
    const from = chat.last;
    let last = from;
    // Only the newest messages would leave a hole behind those without an ID.
    const shown = chat.room.messages.findLast((m) => m.state === "sent");
    const first = chat.room.newest === 0 && !shown;
    /** The log would take short blocks for news, and scroll past them. @type {Line[]} */
    const held = [];
    const show = () => chat.addHistory(held.splice(0), from);
    for (let more = !first, missed = 0; more;) {
      if (missed >= maxMissed) {
        last = await this.#loadNewest(from, last);
        break;
      }
      const { line, block } = await this.#wire.request(`history since ${last}`).catch((error) => {
        show();
        throw error;
      });
      // The server has had these for a long time, for example in a file that one start did not use.
      if (chat.room.newest === 0 && shown && block[0]?.time && block[0].time <= shown.time) {
        chat.gapNext = false;
        last = await this.#loadNewest(0, 0);
        break;
      }
      if (block.length === 0 || (line.gap && block[0].id > last + 1)) show();
      chat.gapNext &&= last === 0 || held.length > 0; // else the answer tells
      chat.gapNext ||= line.gap || line.kind !== "block"; // the server may have no time for this request
      held.push(...block);
      last = block.at(-1)?.id ?? last;
      for (const { text } of block) missed += Math.max(1, text.length / 1000);
      // In a busy room there is always another one, but soon the live messages continue the block.
      more = block.length > 0 && !this.#deferred?.some(({ id }) => id > 0 && id <= last);
      if (!more || held.length >= pageSize || missed >= maxMissed) show();
      if (block.length === 0 && line.gap && (await this.#wentBack(last))) last = await this.#loadNewest(last);
    }
    if (first) last = await this.#loadNewest(0);
    const deferred = this.#deferred ?? [];
    this.#deferred = null;
    // A public message without a stamp came before the answer to `stamp`, so it is in the
    // history. One with ID 0 is in no history.
    for (const line of deferred) if (line.id > last || (line.id === 0 && line.time)) chat.receive(line);
    chat.caughtUp();
  }

  /**
   * Tells the two meanings of an empty block with a gap apart. Either the server's IDs have
   * begun again below last, or it has only lost the messages behind its newest one.
   * @param {number} last
   */
  async #wentBack(last) {
    const [newest] = (await this.#wire.request("history 1")).block;
    return !newest || (newest.id < last && !(await this.#wire.request(`history since ${newest.id} 1`)).line.gap);
  }

  /**
   * Loads the newest messages, if the server does not know our last one or if we have
   * missed too many.
   * @param {number} last
   * @param {number} upTo a later block replaces ours
   */
  async #loadNewest(last, upTo = Infinity) {
    const { line, block } = await this.#wire.request(`history ${pageSize}`);
    this.#missedAfter = line.kind === "block" ? Infinity : last || this.lastRead;
    if (line.kind === "block" && block.length === 0) {
      this.#chat.forgetIDs();
      this.lastRead = 0; // all messages that the server will have are new
      return 0;
    }
    const newest = block.at(-1)?.id ?? last;
    if ((block[0]?.id ?? Infinity) > upTo || newest < last) this.#chat.clearHistory();
    this.#chat.room.complete = false; // there may be more than one block, even if the room was empty before
    this.#chat.addHistory(block, last || this.lastRead);
    return newest;
  }

  async loadPeople() {
    const { line } = await this.#wire.request("users");
    if (line.kind !== "users") return;
    this.#chat.setPeople(line.words);
    this.#listAt = performance.now() + listLife(line.words.length);
  }

  /** Any answer shows that the connection works. On a slow link, further polls would pile up behind it. */
  async #poll() {
    if (this.#polling) return;
    this.#polling = true;
    try {
      const { current, people } = this.#chat;
      const due = performance.now() >= this.#listAt || (current && !people.includes(current));
      await (due ? this.loadPeople() : this.#wire.request("help"));
    } finally {
      this.#polling = false;
    }
  }

  /** Connects now, or checks whether the connection still works. */
  wake() {
    if (this.link.farewell) return;
    if (this.link.state === "waiting") this.#wire.connect();
    else if (this.ready) this.#poll().catch(ignoreDisconnect);
  }

  /**
   * Leaves the chat until the next wake. The browser freezes hidden pages, mainly on phones, and
   * then loses what arrives. So others must see that private messages do not reach us.
   */
  freeze() {
    this.#wire.disconnect("the browser froze the page");
  }

  /**
   * Logs in, and returns why that failed, or "".
   * @param {string} name
   */
  async logIn(name) {
    if (!isName(name)) return "A name has 1 to 32 letters and digits, no spaces.";
    if (this.#chat.me.authorized && name === this.#chat.me.name) return "";
    try {
      const why = await this.#logIn(name);
      if (!why) await this.loadPeople();
      return why;
    } catch (error) {
      ignoreDisconnect(error);
      return "Not connected.";
    }
  }

  /** @param {string} name */
  async #logIn(name) {
    const { line } = await this.#wire.request(`login ${name}`);
    if (line.kind === "loginok") {
      this.wanted = name;
      this.#stopLogins();
      this.#chat.setName(name);
      return "";
    }
    const taken = line.text === "username already in use";
    // The server may not have noticed yet that our old connection is lost.
    const temporary = taken || line.text === "too many requests" || line.text === "not possible at the moment";
    if (temporary && name === this.wanted && !this.#chat.me.authorized) this.#logInLater();
    return taken ? "This name is already in use." : `The login failed: ${line.text}.`;
  }

  #logInLater() {
    const pause = pauseAfter(this.#failedLogins++) * 1000;
    this.nextLogin = performance.now() + pause;
    clearTimeout(this.#loginTimer);
    this.#loginTimer = setTimeout(() => this.logIn(this.wanted), pause);
    this.#chat.onchange();
  }

  get #isReclaiming() {
    return this.wanted !== "" && !this.#chat.me.authorized && performance.now() < this.#reclaimUntil;
  }

  #stopLogins() {
    clearTimeout(this.#loginTimer);
    this.#failedLogins = this.nextLogin = 0;
  }

  /**
   * Sends a message to everybody, or to the other person in a private conversation.
   * @param {Conversation} c
   * @param {string} text
   */
  async send(c, text) {
    const m = this.#chat.addOwn(c.name, text);
    if (m.text === "") return this.#chat.discard(c, m);
    const leaves = this.link.state === "open";
    if (leaves && this.#isReclaiming) {
      await this.#firstLogin;
      // It would leave under another name than its author expects.
      if (this.#isReclaiming) return this.#chat.refuse(c, m, "not sent: you do not have your name back yet");
      m.from = this.#chat.me.name;
    }
    try {
      const { line } = await this.#wire.request(c.name ? `privmsg ${c.name} ${m.text}` : `msg ${m.text}`);
      if (line.kind !== "msgok") return this.#refused(c, m, line);
      this.#noticeFall(line.id, m.at);
      this.#chat.confirm(c, m, line);
      if (!this.#chat.me.sure && m.id > 0) await this.#findName(m.id);
    } catch (error) {
      ignoreDisconnect(error);
      if (m.state === "waiting") this.#chat.refuse(c, m, leaves ? lost : "not sent: not connected");
    }
  }

  /**
   * @param {Conversation} c
   * @param {Message} m
   * @param {Line} line
   */
  #refused(c, m, line) {
    if (line.seconds > 0) this.#chat.setBlocked(line.seconds);
    this.#chat.refuse(c, m, line.seconds > 0 ? "not sent: too many messages at once" : (reasons[line.text] ?? `not sent: ${line.text}`));
  }

  /**
   * Sends a refused message again, as the newest one.
   * @param {Conversation} c
   * @param {Message} m
   */
  async resend(c, m) {
    if (!c.messages.includes(m)) return; // the button was pressed twice
    this.#chat.discard(c, m);
    return this.send(c, m.text);
  }

  /**
   * Finds out our name: the history has the sender of our message.
   * @param {number} id
   */
  async #findName(id) {
    const { block } = await this.#wire.request(`history since ${id - 1} 1`);
    if (block[0]?.id === id && !this.#chat.me.authorized) this.#chat.setName(block[0].from, false);
  }

  /** Loads public messages before the oldest one. */
  async loadOlder() {
    const c = this.#chat.room;
    const oldest = c.oldest;
    if (c.complete || this.#loading || this.#pausing || !this.ready) return;
    this.#loading = true;
    try {
      const { line, block } = await this.#wire.request(oldest ? `history before ${oldest} ${pageSize}` : `history ${pageSize}`);
      if (line.kind !== "block") this.#pauseLoading();
      else if (c.oldest === oldest) this.#addOlder(block); // after a truncation, messages would be missing
    } catch (error) {
      ignoreDisconnect(error);
    } finally {
      this.#loading = false;
    }
  }

  /** @param {Line[]} block */
  #addOlder(block) {
    const recent = this.#chat.room.messages.length < pageSize; // else the log may have had these already
    this.#chat.addOlder(block, recent ? this.#missedAfter : Infinity);
    this.#missedAfter = Infinity;
  }

  /** The log asks for older messages in each frame. That would use up the requests of our whole address (P-76). */
  #pauseLoading() {
    this.#pausing = true;
    setTimeout(() => {
      this.#pausing = false;
      this.#chat.onchange();
    }, refusedPause);
  }

  /** @param {string} words */
  async search(words) {
    const { line, block } = await this.#wire.request(`search ${words}`);
    if (line.kind !== "block") throw new Error(line.text);
    return block;
  }
}

/** The link reports a lost connection. @param {unknown} error */
function ignoreDisconnect(error) {
  if (!(error instanceof Disconnected)) throw error;
}
