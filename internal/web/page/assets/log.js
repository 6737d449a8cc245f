// The log of the current conversation. Each message is one element, whose classes depend
// on the message and on the one before it. While the user reads, the position stays.
import { arrange, button, byId, el, face, inFront, write } from "./dom.js";
import { isAnonymous } from "./protocol.js";
import { Scroll } from "./scroll.js";
import { chunks, clock, day, fullTime, hue, mentions, ordered, pieces, sameDay, shareOf, unfolded, visibleOf } from "./text.js";

/** @import { Chat, Conversation, Message } from "./chat.js" */
/** @import { Session } from "./session.js" */

/** Messages from one person share a head if they are not further apart, in milliseconds. */
const together = 5 * 60_000;

/** If more messages than this appear at once, they are history, not news. */
const maxAnnounced = 5;

/** Older messages load when the user is this near to the top, in pixels. */
const nearTop = 600;

/** The log has elements for this many messages, because each one slows down every frame. */
const maxDrawn = 1000;
/** It draws another part of the conversation when the user is within this many messages of an edge. */
const nearEdge = 150;
/** A message is at least this high, in pixels. */
const minHeight = 26;

export class LogView {
  /** @type {Map<Message, { element: HTMLElement, classes: string }>} */
  #drawn = new Map();
  /** @type {Conversation | null} */
  #conversation = null;
  /** Our name when the log was last drawn. */
  #me = "";
  /** The first new message when the log was last drawn. @type {Message | null} */
  #firstNew = null;
  /** Has the log been on the screen since it last drew its conversation? */
  #inSight = false;
  /**
   * The first visible message, with the position and the height of its text, unless the user is at the end.
   * @type {{ message: Message, top: number, height: number } | null}
   */
  #position = null;
  /** The newest message when the log was last drawn. @type {Message | undefined} */
  #newest;
  #box = byId("log");
  #latest = byId("latest");
  #empty = byId("empty");
  /** It covers the log while it is open. */
  #search = byId("search", HTMLDialogElement);
  #scroll = new Scroll(this.#box, {
    released: (dragged, moved) => {
      if (moved) this.#firstNew = this.#conversation?.firstNew ?? null; // a drag to the end does not stop there
      if (dragged) this.#updateSeen();
      this.#chat.onchange();
    },
    scrolled: () => this.#scrolled(),
    resized: () => this.#resized(),
    hasEnd: () => !this.#newest || this.#drawn.has(this.#newest),
  });
  #chat;
  #session;
  #focusText;

  /**
   * @param {Chat} chat
   * @param {Session} session
   * @param {() => void} focusText is called when a button that had the focus disappears
   */
  constructor(chat, session, focusText) {
    this.#focusText = focusText;
    this.#chat = chat;
    this.#session = session;
    this.#latest.addEventListener("click", () => {
      this.toEnd();
      this.#moveFocus();
    });
    this.#box.addEventListener("keydown", (event) => {
      if (event.key === "Home" && !event.shiftKey && !event.altKey) this.#toStart();
      if (event.key !== "End" || event.shiftKey) return;
      event.preventDefault(); // the browser's smooth scroll would miss messages that arrive meanwhile
      this.toEnd();
    });
    document.addEventListener("visibilitychange", () => {
      this.#inSight &&= !document.hidden;
      if (document.hidden) this.#updateSeen();
      else this.draw();
    });
    for (const event of ["focus", "blur"]) window.addEventListener(event, () => this.#updateSeen());
    new MutationObserver(() => this.draw()).observe(this.#search, { attributeFilter: ["open"] });
  }

  /** Tells the chat whether the user sees the end of the log, or reads older messages. */
  #updateSeen() {
    const following = this.#scroll.following && !this.#scroll.held;
    this.#chat.setSeen(following && inFront() && !this.#search.open && !this.#isCramped(), !following);
  }

  /** The padding grows with the font. */
  #isCramped() {
    return this.#box.clientHeight <= (minHeight * parseFloat(getComputedStyle(this.#box).fontSize)) / 16;
  }

  /** Moves the focus away from a button that disappears. */
  #moveFocus() {
    this.#box.focus({ preventScroll: true });
    this.#focusText();
  }

  /** Shows the first message if it is not drawn. The browser scrolls only to the first one that is. */
  #toStart() {
    const message = this.#conversation?.messages[0];
    if (!message || this.#drawn.has(message)) return;
    this.#scroll.check();
    this.#scroll.following = false;
    this.#position = { message, top: this.#box.clientHeight, height: 0 }; // the box stops at its top
    this.draw();
    this.#savePosition();
  }

  toEnd() {
    this.#scroll.following = true;
    this.#position = null;
    this.#follow();
    this.draw(); // after the next truncation, the log would stop at a first new message that it has never drawn
  }

  /**
   * Follows the end after a change of heights. If the first new message would then be
   * above the visible part, scrolls to it instead.
   * @param {Message} [firstNew]
   */
  #follow(firstNew) {
    const box = this.#box;
    this.#scroll.follow();
    const top = (firstNew && this.#drawn.get(firstNew)?.element.offsetTop) ?? Infinity;
    if (firstNew && this.#scroll.following && top < box.scrollTop) {
      this.#chat.setUnreadFrom(firstNew);
      box.scrollTop = top - box.clientHeight / 4;
      this.#scroll.accept();
      this.#savePosition();
    }
    this.#updateSeen();
    this.#drawLatest();
  }

  /**
   * Handles a possible change of the log's height at once. If the height changed twice before
   * the browser's event, that would look as if the user had scrolled.
   */
  checkHeight() {
    this.#scroll.check();
    this.#resized();
  }

  #resized() {
    if (this.#scroll.following) this.#position = null;
    this.#restorePosition();
    this.#follow();
    if (!this.#inSight) this.#chat.onchange(); // without room, the log has drawn nothing
  }

  #scrolled() {
    this.#savePosition();
    this.#updateSeen();
    this.#drawLatest();
    this.#loadMore();
  }

  /** Asks for the messages that the user will see next: for a frame that draws them, or for history. */
  #loadMore() {
    const c = this.#conversation;
    if (!c || this.#box.clientHeight === 0) return;
    const [first] = this.#drawn.keys();
    if (c.messages[this.#start(c, this.#position?.message)] !== first) this.#chat.onchange();
    else if (this.#box.scrollTop < nearTop && !c.complete) {
      this.#savePosition(); // a refused message may have come to stand before all history
      this.#session.loadOlder();
    }
  }

  /**
   * Returns the index of the first message to draw. It changes seldom, because the scroll bar jumps then.
   * @param {Conversation} c
   * @param {Message} [shown] the message that the user must see, instead of the end
   */
  #start({ messages }, shown) {
    const [first] = this.#drawn.keys();
    const at = shown && messages.includes(shown) ? messages.indexOf(shown) : messages.length;
    let start = messages.indexOf(first);
    const inView = Math.min(this.#box.clientHeight / minHeight, maxDrawn / 3);
    if (at < start + nearEdge || at + inView > start + maxDrawn - nearEdge) start = at - maxDrawn / 2;
    return Math.max(0, Math.min(start, messages.length - maxDrawn));
  }

  draw() {
    // A narrow window shows another area, or a keyboard leaves no room. Then the log could not stop at the first new message.
    const cramped = this.#box.classList.toggle("cramped", this.#isCramped());
    this.#inSight &&= !cramped && !this.#search.open;
    if (cramped && this.#box.contains(document.activeElement)) this.#box.focus({ preventScroll: true }); // a hidden link loses the focus
    if (cramped) return;
    const c = this.#chat.conversation(this.#chat.current);
    const switched = c !== this.#conversation;
    if (!switched) this.#scroll.check();
    if (switched) {
      this.#drawn.clear();
      this.#box.replaceChildren();
      this.#conversation = c;
      this.#scroll.following = true;
      this.#position = this.#firstNew = null;
    }
    if ((this.#scroll.held || this.#search.open) && !switched) return this.#wait();
    if (this.#position && this.#scroll.atEnd && this.#isNewestNext(c)) {
      this.#scroll.following = true;
      this.#position = null;
    }
    const before = this.#drawn;
    const focused = this.#box.contains(document.activeElement);
    const firstNew = this.#firstMissed(c);
    this.#firstNew = c.firstNew;
    const elements = this.#elements(c, this.#start(c, this.#position?.message ?? firstNew));
    // A screen reader announces new messages, but not a whole history.
    const many = [...this.#drawn.keys()].filter((m) => !before.has(m)).length > maxAnnounced;
    this.#box.ariaBusy = String(switched || many);
    this.#box.classList.toggle("gap", c.name === "" && this.#chat.gapNext);
    arrange(this.#box, elements);
    if (focused && !this.#box.contains(document.activeElement)) this.#box.focus({ preventScroll: true });
    this.#restorePosition();
    // A log in sight stops only for many missed messages. Without the focus it may be on a projector, where nobody clicks.
    this.#follow(switched || !this.#inSight || (many && inFront()) ? firstNew : undefined);
    // A page that returns from the background may have to connect before it has the missed messages.
    this.#inSight = (c.complete || c.messages.length > 0) && (this.#inSight || this.#session.ready);
    this.#drawEmpty(c);
    this.#newest = c.messages.at(-1);
    this.#loadMore();
  }

  /**
   * Returns the first new message that the log has not shown, if the log may stop there.
   * @param {Conversation} c
   */
  #firstMissed({ firstNew, unread, messages }) {
    // After a truncation, the first new message is one that has long been in the log. Older history only moves the mark.
    const isLater = firstNew && firstNew !== this.#firstNew && firstNew.at >= (this.#firstNew?.at ?? 0);
    if (isLater && !this.#drawn.has(firstNew)) return firstNew;
    if (this.#inSight || unread === 0 || this.#drawn.size === 0) return undefined;
    // A window without the focus has shown the first unread messages, and was then hidden.
    return messages[messages.findLastIndex((m) => this.#drawn.has(m)) + 1];
  }

  /**
   * Have messages arrived behind a log that has drawn all earlier ones?
   * @param {Conversation} c
   */
  #isNewestNext({ messages }) {
    const before = this.#newest;
    return before !== undefined && before !== messages.at(-1) && this.#drawn.has(before);
  }

  /** Only counts new messages, while the user holds the scroll bar or searches. */
  #wait() {
    this.#updateSeen();
    this.#drawLatest();
  }

  /**
   * @param {Conversation} c
   * @param {number} start
   */
  #elements(c, start) {
    const messages = c.messages.slice(start, start + maxDrawn);
    const drawn = new Map();
    const me = this.#chat.me.name;
    const renamed = me !== this.#me;
    this.#me = me;
    const fresh = messages.filter((m) => !this.#drawn.has(m));
    // Earlier messages count too, because a new width lays all of them out again.
    const texts = messageTexts(fresh, () => this.#expanded(), shareOf(messages.map((m) => m.text)));
    let before = c.messages[start - 1] ?? null;
    for (const m of messages) {
      let known = this.#drawn.get(m);
      // A search for our name in all texts would take too long for one frame.
      const mentioned = renamed ? undefined : known?.classes.endsWith("mention");
      const classes = messageClasses(m, before, c.firstNew === m, me, mentioned);
      known ??= { element: el("div", "", texts.get(m) ?? ""), classes: "" };
      if (known.classes !== classes) known = { element: this.#fill(known.element, c, m, classes), classes };
      this.#update(known.element, m);
      drawn.set(m, known);
      before = m;
    }
    this.#drawn = drawn;
    return [...drawn.values()].map(({ element }) => element);
  }

  /**
   * Updates what can change although the classes stay.
   * @param {HTMLElement} e
   * @param {Message} m
   */
  #update(e, m) {
    e.classList.toggle("waiting", m.state === "waiting");
    const resend = m.state === "refused" && /** @type {HTMLButtonElement | null} */ (e.querySelector(".why button"));
    if (resend) resend.disabled = !this.#session.ready || performance.now() < this.#chat.blocked;
    const date = e.classList.contains("day") && e.querySelector(".day span");
    if (date) write(date, day(m.time)); // "Today" becomes "Yesterday" at midnight
  }

  /**
   * Gives a message's element its classes, and all that they need around its text. The text itself
   * stays: if it moved, the browser would lay it out again.
   * @param {HTMLElement} e
   * @param {Conversation} c
   * @param {Message} m
   * @param {string} classes
   */
  #fill(e, c, m, classes) {
    e.className = `message ${classes}`;
    const has = new Set(classes.split(" "));
    const parts = [];
    if (has.has("day")) parts.push(el("div", "rule day", el("span")));
    if (has.has("gap")) parts.push(el("div", "rule gap", el("span", "", "Some messages before this one are missing")));
    if (has.has("new")) parts.push(el("div", "rule new", el("span", "", "New since you left")));
    const time = el("time", "", clock(m.time));
    time.dateTime = m.time.toISOString();
    time.title = fullTime(m.time);
    if (has.has("head")) parts.push(face(m.from), sender(m.from, has.has("mine") ? el("span", "you", "you") : "", time));
    else parts.push(time, el("span", "hidden", `${m.from}: `));
    parts.push(/** @type {HTMLElement} */ (e.querySelector(".text")));
    if (has.has("refused")) parts.push(this.#refusal(c, m));
    arrange(e, parts);
    return e;
  }

  /** After "Show all" the user is no longer at the end. */
  #expanded() {
    this.#scroll.accept();
    this.#scrolled();
  }

  /**
   * @param {Conversation} c
   * @param {Message} m
   */
  #refusal(c, m) {
    const keepPlace = () => {
      const next = c.messages[c.messages.indexOf(m) + 1];
      if (next && this.#position?.message === m) this.#position = this.#positionOf(next);
    };
    const resend = button("small", "Send again", () => {
      keepPlace();
      this.#session.resend(c, m);
      this.#moveFocus();
    });
    const discard = button("small", "Discard", () => {
      keepPlace();
      this.#chat.discard(c, m);
      this.#moveFocus();
    });
    return el("p", "why", m.why, resend, discard);
  }

  #savePosition() {
    const message = this.#scroll.following ? undefined : this.#firstVisible();
    this.#position = message ? this.#positionOf(message) : null;
  }

  /** Scrolls so that the saved message is where it was. */
  #restorePosition() {
    if (!this.#position || this.#box.clientHeight === 0) return;
    const { message, top, height } = this.#position;
    const now = this.#positionOf(message);
    // With another width, the part of a long text above the box has another height.
    const moved = now.top - (top < 0 && height > 0 ? (top * now.height) / height : top);
    if (!this.#drawn.has(message)) this.#scroll.following = true;
    else if (Math.abs(moved) >= 0.5) this.#box.scrollTop += moved; // in WebKit, even adding 0 ends a smooth scroll
  }

  /**
   * Returns the first message whose beginning is visible. If one long message fills the
   * box, returns that. It passes over messages without an answer, because they may move to the end.
   * It also passes over refused ones before the oldest ID, because older history will come behind them.
   * @returns {Message | undefined}
   */
  #firstVisible() {
    const messages = [...this.#drawn.keys()];
    const elements = /** @type {HTMLCollectionOf<HTMLElement>} */ (this.#box.children);
    const { scrollTop, clientHeight } = this.#box;
    let low = 0;
    let high = elements.length - 1;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (elements[middle].offsetTop >= scrollTop) high = middle;
      else low = middle + 1;
    }
    if (low > 0 && elements[low].offsetTop > scrollTop + clientHeight) low--;
    const oldest = this.#conversation?.complete === false ? this.#conversation.oldest : 0;
    const stays = (/** @type {Message} */ { state, at }) => state === "sent" || (state === "refused" && at >= oldest);
    return messages.slice(low).find(stays) ?? messages.findLast(stays) ?? messages[low];
  }

  /**
   * Returns the position of a message's text in the box. The lines above the text may change.
   * @param {Message} message
   */
  #positionOf(message) {
    const text = this.#drawn.get(message)?.element.querySelector(".text")?.getBoundingClientRect();
    return { message, top: (text?.top ?? 0) - this.#box.getBoundingClientRect().top, height: text?.height ?? 0 };
  }

  #drawLatest() {
    const unread = this.#conversation?.unread ?? 0;
    this.#latest.hidden = this.#scroll.following;
    write(this.#latest, unread > 0 ? `${unread} new ↓` : "Latest messages ↓");
  }

  /** @param {Conversation} c */
  #drawEmpty(c) {
    this.#empty.hidden = c.messages.length > 0 || !c.complete;
    for (const text of /** @type {NodeListOf<HTMLElement>} */ (this.#empty.querySelectorAll("[data-for]"))) {
      text.hidden = (text.dataset.for === "room") !== (c.name === "");
    }
  }
}

/**
 * @param {Message} m
 * @param {Message | null} before
 * @param {boolean} firstNew
 * @param {string} me
 * @param {boolean} [mentioned] does the text contain our name?
 */
export function messageClasses(m, before, firstNew, me, mentioned = mentions(m.text, me)) {
  const newDay = !before || !sameDay(before.time, m.time);
  const head = newDay || firstNew || m.gap || before.from !== m.from || m.time.getTime() - before.time.getTime() > together;
  const mine = m.mine || (m.from === me && !isAnonymous(me)); // each start of the server gives these names out again
  const classes = [m.state === "refused" || m.state === "unsure" ? m.state : "sent"];
  if (newDay) classes.push("day");
  if (m.gap) classes.push("gap");
  if (firstNew) classes.push("new");
  if (head) classes.push("head");
  if (mine) classes.push("mine");
  if (!mine && mentioned) classes.push("mention");
  return classes.join(" ");
}

/**
 * @param {string} name
 * @param {...(Node | string)} more
 */
export const sender = (name, ...more) => el("div", "sender", el("bdi", `name hue-${hue(name)}`, name), ...more);

/**
 * Makes the texts of messages that appear at once, or the beginnings of long ones.
 * @param {{ text: string }[]} messages
 * @param {() => void} [expanded] is called after "Show all"
 * @param {number} [most] visible characters of each
 */
export function messageTexts(messages, expanded = () => {}, most = undefined) {
  const texts = messages.map((m) => ordered(m.text));
  const visible = visibleOf(texts, most);
  return new Map(messages.map((m, i) => [m, messageText(texts[i], visible[i], expanded)]));
}

/**
 * @param {string} all
 * @param {number} visible characters before "Show all"
 * @param {() => void} expanded
 */
function messageText(all, visible, expanded) {
  const e = el("p", "text");
  e.dir = "auto";
  e.append(...parts(all, visible));
  if (e.textContent !== all) {
    const more = button("small", "Show all", () => {
      visible = unfolded(all, visible);
      more.textContent = "Show more";
      e.replaceChildren(...parts(all, visible), ...(visible < all.length ? [more] : []));
      e.tabIndex = -1;
      e.focus({ preventScroll: true });
      expanded();
    });
    e.append(more);
  }
  return e;
}

/**
 * Makes the links and strings of a text. If that fails, the text is shown without links.
 * @param {string} text
 * @param {number} [visible] characters at the beginning
 */
function parts(text, visible) {
  try {
    return pieces(text, visible).map(piece);
  } catch (error) {
    console.warn("a message is shown without links:", error);
    return chunks(text.slice(0, visible));
  }
}

/** @param {{ text: string, href?: string }} piece */
function piece({ text, href }) {
  if (!href) return text;
  const a = el("a", "", ...chunks(text));
  a.href = href;
  a.dir = "ltr"; // otherwise a Hebrew letter could move the path in front of the host
  a.target = "_blank";
  a.rel = "noopener noreferrer";
  return a;
}
