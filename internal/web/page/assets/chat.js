// The state of the chat: conversations and their messages, the people, and our own
// name. It has no view and no connection.
import { clean, isAnonymous } from "./protocol.js";

/** @import { Line } from "./protocol.js" */

/**
 * - sent: the server has it
 * - waiting: the server has not answered yet
 * - unsure: the connection was lost before the answer
 * - refused: it was not sent, and the user can send it again
 * @typedef {"sent" | "waiting" | "unsure" | "refused"} State
 */

/**
 * @typedef {object} Message
 * @property {number} id in the order of all public messages, else 0
 * @property {number} at its position: its own ID, or the newest one when it was made
 * @property {Date} time
 * @property {string} from
 * @property {string} text
 * @property {boolean} mine written on this page
 * @property {State} state
 * @property {string} why it was refused
 * @property {boolean} gap messages before it are missing
 */

/** The name of the public room; no user can have it (P-21). */
export const room = "";

/** Why a message has no answer. The old connection may deliver it even after the next one has caught up. */
export const lost = "perhaps not sent: the connection was lost";

/** If the room has more messages than this... */
const maxRoom = 1000;
/** ...it is truncated to this many. Older ones load again when the user scrolls up. */
const truncatedRoom = 500;
/** The limits while the user reads older messages: their number, and their size in characters. */
const maxWhileReading = 20_000;
const maxSizeWhileReading = 60_000_000;
/**
 * The most characters in all private conversations together; only this page stores
 * them. Each message and each conversation has a base size.
 */
const maxPrivate = 12_000_000;
const perMessage = 600;
const perConversation = 6000;
/** Smaller conversations count as equal, so a flood of tiny ones cannot keep a new one out. */
const smallPrivate = 30_000;

/** @param {Message} m */
const sizeOf = (m) => m.text.length + perMessage;

/** Others decide how many messages it has, so the work for a new one must not depend on that. */
export class Conversation {
  /** In the order of `at`. Only insert and keep may change the list. @type {Message[]} */
  messages = [];
  /** Those of them that the user has written. Only they can have another state than sent. @type {Message[]} */
  mine = [];
  /** Its size in characters, for the limits. */
  size = perConversation;
  unread = 0;
  /** The first message that was new when the user came back. @type {Message | null} */
  firstNew = null;
  /** All messages with a greater ID were new then. */
  newAfter = 0;
  /** Have all older messages been loaded? */
  complete;

  /** @param {string} name */
  constructor(name) {
    this.name = name;
    this.complete = name !== room; // the server stores no private messages
  }

  /** The newest ID. */
  get newest() {
    return this.messages.at(-1)?.at ?? 0;
  }

  /** Has the user written in it? Strangers cannot bring that about. */
  get ours() {
    return this.mine.length > 0;
  }

  /** The oldest ID. */
  get oldest() {
    return this.messages.find((m) => m.id > 0)?.id ?? 0;
  }

  /** @param {Message} message */
  insert(message) {
    let i = this.messages.length;
    while (i > 0 && this.messages[i - 1].at > message.at) i--;
    this.messages.splice(i, 0, message);
    if (message.mine) this.mine.push(message);
    this.size += sizeOf(message);
  }

  /** @param {(m: Message, index: number) => boolean} stays */
  keep(stays) {
    this.messages = this.messages.filter(stays);
    this.mine = this.messages.filter((m) => m.mine);
    this.size = this.messages.reduce((size, m) => size + sizeOf(m), perConversation);
  }

  /** @param {Message} message */
  remove(message) {
    this.keep((m) => m !== message);
  }

  /** @param {number} id */
  has(id) {
    return id > 0 && id <= this.newest && this.messages.some((m) => m.id === id);
  }
}

export class Chat {
  /** @type {Map<string, Conversation>} */
  conversations = new Map([[room, new Conversation(room)]]);
  current = room;
  /** Names in order of connecting. @type {string[]} */
  people = [];
  /** Our name. Before a login the server does not tell us, so we may not be sure. */
  me = { name: "", sure: false, authorized: false };
  /** Our possible names while we are not sure, the most likely one last. @type {string[]} */
  #candidates = [];
  /**
   * The time until which the server refuses our messages. Like all times that end a wait, it is
   * one of performance.now(), which continues if somebody sets the clock.
   */
  blocked = 0;
  /** Does the user see the end of the current conversation? */
  seen = true;
  /** Does the user read older messages of it? */
  reading = false;
  /** Are messages missing before the next public one? */
  gapNext = false;
  /** Called for each message that the user does not see. @type {(c: Conversation, m: Message) => void} */
  onunread = () => {};
  /** Called when the user has seen or dismissed the unread messages. @type {(c: Conversation) => void} */
  onread = () => {};
  onchange = () => {};

  get room() {
    return this.conversation(room);
  }

  get unread() {
    let n = 0;
    for (const c of this.conversations.values()) n += c.unread;
    return n;
  }

  /** Is there a message that only this page may have? */
  get unsent() {
    return [...this.conversations.values()].some((c) => c.mine.some((m) => m.state !== "sent"));
  }

  /** @param {string} name */
  conversation(name) {
    const c = this.conversations.get(name) ?? new Conversation(name);
    this.conversations.set(name, c);
    return c;
  }

  /** @param {string} name */
  open(name) {
    this.leave();
    this.current = name;
    this.conversation(name);
    this.onchange();
  }

  /** @param {string} name */
  close(name) {
    this.onread(this.conversation(name));
    this.conversations.delete(name);
    if (this.current === name) this.current = room;
    this.onchange();
  }

  /** The user leaves the current conversation: what has been read is no longer new. */
  leave() {
    const c = this.conversation(this.current);
    if (c.unread === 0) c.firstNew = null;
  }

  /** The user has written in the current conversation: nothing before that is new. */
  unmark() {
    this.conversation(this.current).firstNew = null;
  }

  /**
   * @param {boolean} seen
   * @param {boolean} reading
   */
  setSeen(seen, reading = false) {
    this.seen = seen;
    this.reading = reading;
    const c = this.conversation(this.current);
    if (!seen || c.unread === 0) return;
    c.unread = 0;
    this.onread(c);
    this.onchange();
  }

  /**
   * The log has stopped at a message of the current conversation, so the user has not seen the rest.
   * @param {Message} m
   */
  setUnreadFrom(m) {
    const c = this.conversation(this.current);
    c.unread = Math.max(c.unread, c.messages.length - c.messages.indexOf(m));
    this.onchange();
  }

  /** @param {Line} line a message that has just arrived */
  receive(line) {
    if (line.from === this.me.name && !line.privately && !this.me.sure) this.#notMe(line.from);
    const c = this.conversation(line.privately ? line.from : room);
    const m = this.#add(c, line);
    if (m && c.name === room) this.#takeGap(m);
    if (m) this.#markNew(c, m);
    this.#limit(c);
    this.onchange();
  }

  /** @param {Message} m the next public message */
  #takeGap(m) {
    m.gap ||= this.gapNext;
    this.gapNext = false;
  }

  /**
   * Adds a block of history. Messages with an ID greater than after are new to the user.
   * @param {Line[]} lines
   * @param {number} after
   */
  addHistory(lines, after) {
    for (const line of lines) {
      const m = this.#add(this.room, line);
      if (m) this.#takeGap(m);
      if (m && m.id > after) this.#markNew(this.room, m, after);
    }
    this.onchange();
  }

  /**
   * Adds history before the oldest message. The first new message may be in it.
   * @param {Line[]} lines
   * @param {number} after messages with a greater ID count as unread
   */
  addOlder(lines, after = Infinity) {
    const c = this.room;
    c.complete = lines.length === 0;
    // Messages that have lost their IDs would stay above all history, and hold the reader at the top.
    if (!c.complete) c.keep((m) => m.at > 0 || m.state !== "sent");
    for (const line of lines) {
      const m = this.#add(c, line);
      if (m && m.id > after) {
        this.#markNew(c, m, after);
        c.newAfter = after;
      }
      if (m && c.firstNew && m.id > c.newAfter && m.at < c.firstNew.at) c.firstNew = m;
    }
    this.onchange();
  }

  /**
   * @param {Conversation} c
   * @param {Line} line
   * @returns {Message | null} null if the message is already there
   */
  #add(c, line) {
    if (c.has(line.id)) return null;
    // The server got this message of ours before the connection was lost, or answered with ID 0.
    const lacksID = (/** @type {Message} */ m) => {
      if (m.state === "sent") return m.id === 0 && m.time.getTime() === line.time?.getTime();
      return m.state === "unsure" || (m.why === lost && line.id > m.at); // an older line only has the same text
    };
    const own = line.id > 0 && c.mine.find((m) => lacksID(m) && m.from === line.from && m.text === line.text);
    if (own) {
      this.confirm(c, own, line);
      return null;
    }
    const message = this.#make(c, line.from, line.text, { id: line.id, time: line.time });
    c.insert(message);
    return message;
  }

  /**
   * @param {Conversation} c
   * @param {string} from
   * @param {string} text
   * @param {{ id?: number, time?: Date | null, mine?: boolean, state?: State }} more
   * @returns {Message}
   */
  #make(c, from, text, { id = 0, time = null, mine = false, state = "sent" }) {
    return { id, at: id || c.newest, time: time ?? new Date(), from, text, mine, state, why: "", gap: false };
  }

  /**
   * @param {Conversation} c
   * @param {Message} m
   * @param {number} [after] the ID before the missed messages, if m is one of them
   */
  #markNew(c, m, after) {
    const visible = c.name === this.current && this.seen;
    if (visible && after === undefined) return;
    if (!c.firstNew || (c.unread === 0 && after !== c.newAfter)) {
      c.firstNew = m;
      c.newAfter = after ?? m.id - 1;
    }
    if (visible) return;
    c.unread++;
    this.onunread(c, m);
  }

  /** @param {Conversation} c */
  #limit(c) {
    if (c.name !== room) return this.#limitPrivate();
    const { length } = c.messages;
    // An old message of ours stays. With its ID, it would hide that those behind it are missing.
    const waits = c.mine.some((m) => m.state === "waiting" && !c.messages.includes(m, -truncatedRoom));
    if (!waits && (!this.reading || this.current !== room)) {
      if (length > maxRoom) this.#truncate(c, truncatedRoom);
    } else if (length > maxWhileReading || c.size > maxSizeWhileReading) this.#truncate(c, length - truncatedRoom);
  }

  /**
   * If the private conversations exceed their limit, the oldest of the largest loses its older half.
   * Strangers can start any number of them, so a conversation in which we have written
   * counts as a hundred times smaller.
   */
  #limitPrivate() {
    let total = 0;
    let largest = { c: this.room, size: 0 };
    for (const c of this.conversations.values()) {
      if (c.name === room) continue;
      total += c.size;
      const ours = c.name === this.current || c.ours;
      const size = Math.max(c.size, smallPrivate) / (ours ? 100 : 1);
      if (size > largest.size) largest = { c, size };
    }
    if (total <= maxPrivate) return;
    const { c } = largest;
    const before = c.size;
    this.#truncate(c, c.messages.length >> 1);
    if (c.messages.length === 0 && c.name !== this.current) this.conversations.delete(c.name);
    if (c.size < before) this.#limitPrivate();
  }

  /**
   * Removes all but the newest messages, and those that were not sent: only this page has them.
   * @param {Conversation} c
   * @param {number} count
   */
  #truncate(c, count) {
    const end = c.messages.length - count;
    if (c.name !== room && count > 0) c.messages[end].gap = true; // private messages cannot load again
    c.keep((m, i) => i >= end || m.state !== "sent");
    if (c.firstNew && !c.messages.includes(c.firstNew)) c.firstNew = c.messages.find((m) => c.unread > 0 && m.id > 0) ?? null;
    c.complete = c.name !== room;
  }

  /**
   * Adds a message of our own, before it is sent.
   * @param {string} name of the conversation
   * @param {string} text
   */
  addOwn(name, text) {
    const c = this.conversation(name);
    const m = this.#make(c, this.me.name, clean(text), { mine: true, state: "waiting" });
    c.insert(m);
    this.#limit(c);
    this.onchange();
    return m;
  }

  /**
   * The server has a message of ours, and has given it this ID and time.
   * @param {Conversation} c
   * @param {Message} m
   * @param {{ id: number, time: Date | null }} stamp
   */
  confirm(c, m, { id, time }) {
    c.remove(m);
    m.id = id;
    m.at = id || m.at;
    m.time = time ?? m.time;
    m.state = "sent";
    if (id > 0) this.#takeGap(m);
    const next = id > 0 && c.messages.find((n) => n.gap && n.id === id + 1); // from the same frame as the answer
    if (next) [m.gap, next.gap] = [true, false];
    c.insert(m);
    this.onchange();
  }

  /**
   * Moves a message that was not sent to the end, where the user sees it.
   * @param {Conversation} conversation
   * @param {Message} m
   * @param {string} why
   */
  refuse({ name }, m, why) {
    const c = this.conversation(name); // the user may have closed it
    c.remove(m);
    m.at = c.newest;
    m.state = "refused";
    m.why = why;
    if (c.name !== this.current) c.unread++; // nothing else would lead the user there
    c.insert(m);
    this.onchange();
  }

  /**
   * @param {Conversation} c
   * @param {Message} m
   */
  discard(c, m) {
    c.remove(m);
    this.onchange();
  }

  /** The connection is lost, and with it all answers that we were waiting for. */
  disconnected() {
    for (const [, m] of this.#own("waiting")) m.state = "unsure";
    this.me = { ...this.me, sure: false, authorized: false };
    this.blocked = 0; // only the old connection was blocked (P-60)
    this.onchange();
  }

  /** The room is up to date, and unsure messages are not in it. */
  caughtUp() {
    for (const [c, m] of this.#own("unsure")) this.refuse(c, m, lost);
  }

  /** The ID after which history continues. An unsure message of ours may come before the newest one. */
  get last() {
    const unsure = this.room.messages.filter((m) => m.state === "unsure");
    return Math.min(this.room.newest, ...unsure.map((m) => m.at));
  }

  /**
   * @param {State} state
   * @returns {[Conversation, Message][]}
   */
  #own(state) {
    return [...this.conversations.values()].flatMap((c) =>
      c.messages.filter((m) => m.state === state).map((m) => /** @type {[Conversation, Message]} */ ([c, m])),
    );
  }

  /**
   * Takes the list of users. Before a login, the server does not say which name is ours.
   * We were the last to connect when we asked. If others have connected since, their
   * messages or our own first one will show who is who.
   * @param {string[]} names
   */
  setPeople(names) {
    this.people = names;
    if (this.me.authorized) this.me.sure = true;
    else if (!this.me.sure) this.#guess(names.filter(isAnonymous));
    this.onchange();
  }

  /** @param {string[]} anonymous */
  #guess(anonymous) {
    // Only the first list counts: names that appear later belong to people who connected after us.
    const present = new Set(anonymous);
    const left = this.#candidates.filter((name) => present.has(name));
    this.#candidates = left.length > 0 ? left : anonymous;
    this.me.name = this.#candidates.at(-1) ?? this.me.name;
    this.me.sure = this.#candidates.length === 1;
  }

  /** @param {string} name */
  #notMe(name) {
    this.#candidates = this.#candidates.filter((n) => n !== name);
    this.#guess(this.#candidates);
  }

  /** Removes all sent messages, because the next ones do not continue them. One without an ID would hide that. */
  clearHistory() {
    this.room.keep((m) => m.state !== "sent");
    this.room.firstNew = null;
    for (const m of this.room.messages) m.at = 0;
    this.room.complete = false;
  }

  /**
   * The server has none of these messages any more. After a restart with an earlier clock, the
   * next ones have smaller IDs, and still belong after them.
   */
  forgetIDs() {
    for (const m of this.room.messages) m.id = m.at = 0;
  }

  /** A new connection has a new name, which we do not know yet. */
  connected() {
    this.#candidates = [];
    this.me = { name: "", sure: false, authorized: false };
    this.onchange();
  }

  /** @param {string} name */
  setName(name, authorized = true) {
    this.me = { name, sure: true, authorized };
    this.onchange();
  }

  /** @param {number} seconds */
  setBlocked(seconds) {
    this.blocked = performance.now() + seconds * 1000;
    this.onchange();
  }
}
