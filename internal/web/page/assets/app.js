// The page: creates all parts, and draws changes at most once per frame.
import { Chat, room } from "./chat.js";
import { ComposeView } from "./compose.js";
import { LoginView, SearchView, TokenView } from "./dialogs.js";
import { byId, inFront, write } from "./dom.js";
import { ConversationsView, PeopleView } from "./lists.js";
import { LogView } from "./log.js";
import { Notifier } from "./notify.js";
import { Session } from "./session.js";
import { status } from "./status.js";
import { local, tab, toggleTheme } from "./store.js";
import { WireView } from "./wireview.js";

/**
 * Milliseconds between two polls, usually for the list of users, while the page is visible and
 * while it is hidden. A request without an answer also shows that the connection is lost.
 */
const pollVisible = 5000;
const pollHidden = 60_000;

const chat = new Chat();
const wire = new WireView();
const session = new Session(chat, {
  url: new URL("ws", location.href).href.replace(/^http/, "ws"), // relative, because a proxy may add a path
  lastRead: Number(local.get("read")) || Infinity,
  trace(direction, line) {
    wire.add(direction, line);
    chat.onchange();
  },
});
session.wanted = tab.get("name");

const text = byId("text", HTMLTextAreaElement);
const login = new LoginView(session, chat, focusText);
const token = new TokenView(session);
const log = new LogView(chat, session, focusText);
const conversations = new ConversationsView(chat, open, focusText);
const people = new PeopleView(chat, (name) => {
  if (name === chat.me.name) login.open();
  else open(name);
});
const compose = new ComposeView(chat, {
  send(draft) {
    session.send(chat.conversation(chat.current), draft);
    chat.unmark();
    log.toEnd();
  },
  resized: () => log.checkHeight(),
});
new SearchView((words) => session.search(words), focusText);
new Notifier(chat, session, open);

/** @param {string} name */
function open(name) {
  view("log");
  chat.open(name);
  focusText();
}

/** Focuses the draft, except on devices where that opens a keyboard. */
function focusText() {
  if (!matchMedia("(pointer: coarse)").matches) text.focus();
}

const switches = /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("#switcher button"));
for (const b of switches) b.addEventListener("click", () => view(b.dataset.view ?? "log"));

/** Selects the area that a narrow window shows. @param {string} name */
function view(name) {
  document.body.dataset.view = name;
  for (const b of switches) b.ariaPressed = String(b.dataset.view === name);
  chat.onchange();
}

/** @param {boolean} shown */
function showWire(shown) {
  byId("wire").hidden = !shown;
  byId("show-wire").ariaPressed = String(shown);
  local.set("wire", shown ? "yes" : "");
  log.checkHeight();
  chat.onchange();
}

byId("show-wire").addEventListener("click", () => showWire(Boolean(byId("wire").hidden)));
byId("hide-wire").addEventListener("click", () => {
  showWire(false);
  byId("show-wire").focus();
});
byId("theme").addEventListener("click", toggleTheme);
// After a click, the user may type on. On the button, their first space would undo the click.
for (const id of ["notify", "theme", "show-wire", "hide-wire", "retry"]) {
  byId(id).addEventListener("click", (event) => event.detail > 0 && focusText());
}
byId("retry").addEventListener("click", () => session.connect());

/** A try hides the button. Its focus must not go to the draft, which a late Enter would send. */
function drawRetry() {
  const hidden = session.link.state !== "waiting";
  if (hidden && document.activeElement === byId("retry")) byId("status").focus();
  byId("retry").hidden = hidden;
}

let due = false;
/** The conversation that was last drawn. */
let drawn = chat.current;
chat.onchange = () => {
  // If Enter came before the next frame, it would send the old conversation's draft to the new one.
  if (chat.current !== drawn) return draw();
  if (document.hidden) drawTitle(); // the timer below can take a minute then
  if (due) return;
  due = true;
  // A hidden page gets no frames.
  if (document.hidden) setTimeout(draw);
  else requestAnimationFrame(draw);
};

function drawTitle() {
  const { unread } = chat;
  document.title = unread > 0 ? `(${unread}) parley` : "parley";
}

function draw() {
  due = false;
  const now = status(session, chat);
  const { current, me, people: present, unread } = chat;
  drawn = current;
  drawTitle();
  document.body.dataset.state = now.state;
  write(byId("status-text"), now.text);
  write(byId("status-seconds"), now.seconds > 0 ? ` ${now.seconds} s${now.state === "blocked" ? " left" : ""}` : "");
  drawRetry();
  login.draw();
  token.draw();
  conversations.draw();
  people.draw();
  if (!document.hidden) log.draw();
  write(byId("title"), current || "Everybody");
  const away = current !== room && session.ready && !present.includes(current);
  write(byId("subtitle"), current === room ? "public messages" : away ? "not connected" : "private messages");
  byId("show-search").hidden = !session.commands.has("search");
  text.placeholder = current ? `Private message to ${current}` : "Message to everybody";
  const hint = !session.ready
    ? "Not connected. You can send your draft later."
    : current !== room && !me.authorized
      ? "Log in at the top to send private messages."
      : away
        ? `${current} is not connected.`
        : "";
  write(byId("hint"), compose.draw(session.ready && (current === room || me.authorized)) || hint);
  write(byId("switch-conversations"), unread > 0 ? `Chats (${unread})` : "Chats");
  write(byId("switch-log"), current ? `@${current}` : "Everybody");
  write(byId("switch-people"), present.length > 0 ? `People ${present.length}` : "People");
  wire.draw();
  if (now.seconds > 0) tick();
}

/** @type {ReturnType<typeof setTimeout> | undefined} */
let ticking;
function tick() {
  clearTimeout(ticking);
  ticking = setTimeout(() => chat.onchange(), 250);
}

let polled = performance.now();
setInterval(() => {
  if (!session.ready || (document.hidden && performance.now() - polled < pollHidden)) return;
  polled = performance.now();
  session.wake();
}, pollVisible);
addEventListener("online", () => session.wake());
document.addEventListener("freeze", () => session.freeze());
document.addEventListener("resume", () => session.wake());
document.addEventListener("visibilitychange", () => {
  if (!document.hidden) return session.wake();
  leave();
  draw(); // a hidden page does not get the frame that was due
});
addEventListener("pagehide", leave);
addEventListener("beforeunload", (event) => {
  if (chat.unsent) event.preventDefault(); // the browser asks
});

/** Stores what the user has read, because a hidden page may be closed without another event. */
function leave() {
  chat.leave();
  const { unread, firstNew, newAfter, newest } = chat.room;
  if (newest > 0) local.set("read", String(unread > 0 && firstNew ? newAfter : newest)); // otherwise nothing has loaded
}

// A phone's keyboard covers a part of the page, and only the visual viewport reports the
// height that is left. Zooming makes that smaller too, but must not shrink the page.
const viewport = window.visualViewport;
viewport?.addEventListener("resize", () => {
  document.documentElement.style.setProperty("--height", `${Math.round(viewport.height * viewport.scale)}px`);
  if (viewport.scale < 1.01) window.scrollTo(0, 0);
});

chat.setSeen(inFront()); // a tab that opens in the background gets no frames
showWire(local.get("wire") === "yes");
session.connect();
focusText();
document.body.classList.add("started");
