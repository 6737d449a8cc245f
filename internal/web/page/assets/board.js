// The class board: every three seconds it draws what the server has seen of its connections.
import { byId, el, write } from "./dom.js";
import { toggleTheme } from "./store.js";

/**
 * @typedef {{ rule: string, text: string }} Fault
 * @typedef {{ name?: string, alias: string, steps: number }} Student
 * @typedef {Student & { service: string, sync?: boolean, last?: string, silent: number, faults?: Fault[], ended?: string }} Tile
 * @typedef {{ steps: string[], tiles: Tile[], students: Student[], faults: (Fault & { connections: number })[] }} State
 */

const services = new Map([
  ["web", "web page"],
  ["sum", "warm-up"],
]);
const names = byId("names", HTMLButtonElement);
/** @type {State} */
let state = { steps: [], tiles: [], students: [], faults: [] };

/** The name, or the pseudonym for the projector. @param {Student} of */
const label = (of) => (names.ariaPressed === "true" && of.name) || of.alias;

/** @template {Student} T @param {T[]} all */
const sorted = (all) => all.toSorted((a, b) => label(a).localeCompare(label(b), "en", { numeric: true }));

/** The connections, those that have ended last: a program that connects again and again has many. */
const tiles = () => {
  const all = sorted(state.tiles);
  return [...all.filter((tile) => !tile.ended), ...all.filter((tile) => tile.ended)];
};

/** @param {number} seconds */
const time = (seconds) => (seconds < 60 ? `${seconds} s` : `${Math.floor(seconds / 60)} min`);

/** @param {Fault} fault */
const explained = ({ rule, text }) => [el("span", "rules", rule), ` ${text}`];

/** @param {Tile} tile */
function drawTile(tile) {
  const mode = services.get(tile.service) ?? (tile.sync ? "sync" : "async");
  const doing = tile.ended
    ? `ended ${time(tile.silent)} ago: ${tile.ended}`
    : `${tile.last ? `${tile.last} · ` : ""}silent for ${time(tile.silent)}`;
  const shown = state.steps.filter((_, i) => (tile.steps >> i) & 1);
  const dots = el("p", "dots", ...state.steps.map((_, i) => el("span", (tile.steps >> i) & 1 ? "done" : "")));
  dots.role = "img";
  dots.ariaLabel = `steps: ${shown.join(", ")}`;
  dots.hidden = shown.length === 0; // it is not a student's program
  const fault = tile.faults?.at(-1);
  return el(
    "li",
    `${tile.ended ? "ended" : ""} ${fault ? "wrong" : ""}`,
    el("h3", "", label(tile), el("span", "mode", mode)),
    el("p", "", doing),
    dots,
    ...(fault ? [el("p", "fault", ...explained(fault))] : []),
  );
}

/** @param {Student} student */
function drawStudent(student) {
  const name = el("th", "", label(student));
  name.scope = "row";
  return el("tr", "", name, ...state.steps.map((_, i) => el("td", "", (student.steps >> i) & 1 ? "✓" : "")));
}

function draw() {
  const here = state.tiles.filter((tile) => !tile.ended).length;
  write(byId("status", HTMLElement), `${here} connected`);
  byId("faults", HTMLElement).replaceChildren(
    ...state.faults.map((fault) => el("li", "", el("b", "", `${fault.connections} × `), ...explained(fault))),
  );
  byId("tiles", HTMLElement).replaceChildren(...tiles().map(drawTile));
  byId("steps", HTMLElement).replaceChildren(el("tr", "", ...["name", ...state.steps].map((step) => el("th", "", step))));
  byId("students", HTMLElement).replaceChildren(...sorted(state.students).map(drawStudent));
}

async function update() {
  try {
    const answer = await fetch("state.json", { signal: AbortSignal.timeout(10_000) });
    if (answer.ok) {
      state = await answer.json();
      draw();
    } else write(byId("status", HTMLElement), "The server was restarted. Open the new address that it prints.");
  } catch {
    write(byId("status", HTMLElement), "The server does not answer.");
  }
  setTimeout(update, 3000);
}

names.addEventListener("click", () => {
  names.ariaPressed = String(names.ariaPressed !== "true");
  document.body.classList.toggle("projector", names.ariaPressed !== "true");
  draw();
});
byId("theme", HTMLElement).addEventListener("click", toggleTheme);
update();
