// Settings and drafts that survive a reload, and the theme. If the browser does not store them,
// the page has them until it is closed.

/**
 * Returns the name of a value in the browser. A proxy may have several chats under one host, each at a path.
 * @param {string} key
 */
export function nameOf(key) {
  return `parley${location.pathname.replace(/\/[^/]*$/, "")} ${key}`;
}

/** @param {() => Storage} storage */
function store(storage) {
  /** Values that the browser does not store. @type {Map<string, string>} */
  const fallback = new Map();
  return {
    /** @param {string} key */
    get(key) {
      try {
        return fallback.get(key) ?? storage().getItem(nameOf(key)) ?? "";
      } catch {
        return "";
      }
    },
    /**
     * @param {string} key
     * @param {string} value
     */
    set(key, value) {
      fallback.delete(key);
      try {
        if (value) storage().setItem(nameOf(key), value);
        else storage().removeItem(nameOf(key));
      } catch {
        fallback.set(key, value);
      }
    },
  };
}

/** Shared by all tabs of this browser. */
export const local = store(() => localStorage);

export const tab = store(() => sessionStorage);

/** @param {string} theme "light", "dark", or "" for the system's */
function show(theme) {
  if (theme) document.documentElement.dataset.theme = theme;
  else delete document.documentElement.dataset.theme;
}

/** Changes to the other theme. If that is the system's, the page follows the system again. */
export function toggleTheme() {
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  const now = document.documentElement.dataset.theme || system;
  const next = now === "dark" ? "light" : "dark";
  const theme = next === system ? "" : next;
  local.set("theme", theme);
  show(theme);
}

if ("matchMedia" in globalThis) show(local.get("theme")); // unit tests have no page
