// The status line: the state of the connection, in words.

/** @import { Chat } from "./chat.js" */
/** @import { Session } from "./session.js" */

/**
 * The seconds are separate from the text, so that screen readers do not announce each of them.
 * @typedef {{ state: string, text: string, seconds: number }} Status
 */

/** After this many failed tries the server counts as gone. */
const gone = 3;

/** The server's last lines, as users read them. Kicks and bans speak for themselves. @type {Record<string, string>} */
const farewells = {
  "address not allowed": "This server does not admit your address.",
  "token required": "This server needs an access token.",
  "wrong token": "The access token is wrong.",
  "token needs TLS": "This server needs an access token, and accepts it only over HTTPS.",
};

/**
 * @param {Session} session
 * @param {Chat} chat
 * @param {number} now
 * @returns {Status}
 */
export function status({ link, ready, wanted, nextLogin }, { me, blocked }, now = performance.now()) {
  const seconds = (/** @type {number} */ until) => Math.max(1, Math.ceil((until - now) / 1000));
  if (link.farewell) return { state: "refused", text: farewells[link.farewell] ?? `You were ${link.farewell}`, seconds: 0 };
  if (link.state === "waiting" && link.refusal) return { state: "refused", text: link.refusal, seconds: 0 };
  if (link.state === "waiting") return { ...lost(link), seconds: seconds(link.until) };
  if (link.state === "connecting" && link.tries > 0) return { state: "waiting", text: "reconnecting…", seconds: 0 };
  if (!ready) return { state: "connecting", text: "connecting…", seconds: 0 };
  if (blocked > now) return { state: "blocked", text: "blocked for spam,", seconds: seconds(blocked) };
  if (nextLogin > now)
    return { state: "claiming", text: `you are ${me.name}; ${wanted} is not available yet, next try in`, seconds: seconds(nextLogin) };
  if (me.authorized) return { state: "authorized", text: `logged in as ${me.name}`, seconds: 0 };
  if (!me.name) return { state: "anonymous", text: "connected", seconds: 0 }; // the server has refused `users`
  return { state: "anonymous", text: `you are ${me.name}${me.sure ? "" : ", most likely"}`, seconds: 0 };
}

/** @param {import("./wire.js").Link} link */
function lost({ code, tries }) {
  if (code === 1013) return { state: "gone", text: "the server is full, next try in" };
  // Only a reload lets the user accept a new self-signed certificate, and a page cannot see that one has come.
  const advice = tries >= gone && location.protocol === "https:" ? " (reload if it is back)" : "";
  if (code === 1001) return { state: "gone", text: `the server was stopped${advice}, next try in` };
  if (tries >= gone) return { state: "gone", text: `the server does not answer${advice}, next try in` };
  if (code === 1008) return { state: "waiting", text: "your connection was too slow, next try in" };
  return { state: "waiting", text: "reconnecting in" };
}
