// Settings and drafts that survive a reload. If the browser does not store them, the page
// has them until it is closed.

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

/** For this tab only. */
export const tab = store(() => sessionStorage);
