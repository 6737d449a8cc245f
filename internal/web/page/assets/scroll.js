// A box that scrolls. It follows new content while the user is at its end.

/** Within this many pixels, the user counts as being at the end. */
const nearEnd = 30;

/** Browsers round positions in several ways. At the end, even a scroll downwards can move the box up by a pixel or two. */
const rounding = 3;

/** A mouse that moves by fewer pixels has rested on the scroll bar, for example on its arrow. */
const minDrag = 10;

/** Milliseconds for which a smooth scroll may continue after a key, a swipe or a turn of the wheel. */
const smooth = 1000;

/**
 * Browsers send the same event when the user scrolls and when the layout changes: a
 * higher box, or one with less content, cannot stay where it was. Only the user decides
 * whether the box follows. After a change of the layout, the box or its content has another
 * height than before.
 */
export class Scroll {
  /** Is the user at the end, so that the box follows? */
  following = true;
  /**
   * Does the user hold the scroll bar? The content must not change then: whenever it grows,
   * Chromium drops the next step of the drag.
   */
  held = false;
  /** The height at which the user has pressed the scroll bar. */
  #pressedAt = 0;
  /** Has the user scrolled since then? */
  #moved = false;
  #box;
  #listener;
  /** The position and sizes of the box when we last read them. */
  #last = { top: 0, height: 0, content: 0 };
  /** The distance from the end at which the box follows, so that the small steps of a slow scroll add up. */
  #distance = 0;
  /** The time until which a smooth scroll downwards may run. */
  #downUntil = 0;
  /** How far the end has moved away since that scroll began. */
  #grown = 0;

  /**
   * @param {HTMLElement} box
   * @param {object} listener
   * @param {(dragged: boolean, moved: boolean) => void} listener.released is called when the user no longer holds the scroll bar
   * @param {() => void} [listener.scrolled] is called after the user has scrolled, or pressed the scroll bar
   * @param {() => void} [listener.resized] is called after the layout has changed, and calls follow
   * @param {() => boolean} [listener.hasEnd] does the box contain the end of the content?
   */
  constructor(box, { released, scrolled = () => {}, resized = () => this.follow(), hasEnd = () => true }) {
    this.#box = box;
    this.#listener = { scrolled, resized, hasEnd };
    box.addEventListener("scroll", () => this.check(), { passive: true });
    new ResizeObserver(resized).observe(box);
    // Nobody scrolls a hidden page. It gets no events, so its heights may have changed and changed back.
    document.addEventListener("visibilitychange", () => {
      if (!document.hidden && box.scrollTop !== this.#last.top) resized();
    });
    box.addEventListener("wheel", ({ deltaY }) => this.#steered(deltaY > 0), { passive: true });
    box.addEventListener("touchend", () => this.#steered(!this.following), { passive: true }); // a swipe goes on by itself
    box.addEventListener("keydown", ({ key, shiftKey }) => this.#steered(!shiftKey && ["End", "PageDown", "ArrowDown", " "].includes(key)));
    box.addEventListener("pointerdown", ({ target, button, clientY, pointerType, offsetX }) => {
      // A click on the content does not stop a smooth scroll.
      if (target === box || button !== 0 || pointerType !== "mouse") this.#steered(false);
      this.#pressedAt = clientY;
      this.#moved = false;
      if (target !== box || button !== 0) return;
      if (pointerType === "touch" && offsetX < box.clientWidth) return; // between two rows
      this.held = true;
      scrolled(); // content that comes before the next frame is not seen either
    });
    // If a context menu takes the release, the next move shows it.
    for (const type of /** @type {const} */ (["pointerup", "pointercancel", "pointermove"])) {
      addEventListener(type, ({ buttons, clientY }) => {
        if (!this.held || buttons !== 0) return;
        this.check();
        this.held = false;
        const dragged = Math.abs(clientY - this.#pressedAt) >= minDrag;
        if (!dragged && !hasEnd()) {
          this.following = false;
          scrolled();
        }
        released(dragged, this.#moved);
      });
    }
  }

  /** @param {boolean} down does the user's latest input scroll downwards? */
  #steered(down) {
    this.#downUntil = down ? performance.now() + smooth : 0;
    this.#grown = 0;
  }

  /** Finds out why the position has changed, and calls the listener. */
  check() {
    const { top, height, content } = this.#last;
    const { scrollTop, clientHeight, scrollHeight } = this.#box;
    if (scrollTop === top) return;
    if (clientHeight !== height || scrollHeight !== content) return this.#listener.resized();
    // A smooth scroll aims at the end that it began with. After a new message, it pulls the box up or stops short.
    if (performance.now() < this.#downUntil) {
      const missed = Math.min(this.#grown, clientHeight); // a longer jump would skip content
      this.following ||= scrollTop > top && missed > 0 && this.#below() < missed + nearEnd && this.#listener.hasEnd();
      if (this.following) return this.#listener.resized();
    }
    this.#moved = true;
    this.accept();
    this.#listener.scrolled();
  }

  /**
   * Takes the present position as the user's choice. The first pixels upwards leave the end.
   * Otherwise each new message would undo a slow scroll.
   */
  accept() {
    const up = this.#box.scrollTop < this.#last.top;
    const mayFollow = this.held || this.#listener.hasEnd(); // only a drag of the bar may skip what is not drawn
    this.following = mayFollow && this.#below() < (up ? rounding : nearEnd);
    this.#distance = up && this.following ? this.#below() : 0;
    this.#remember();
  }

  /** After a change of the layout: scrolls to the end if the user was there. */
  follow() {
    const { top, height, content } = this.#last;
    this.#grown += this.#below() - (content - top - height);
    // In Firefox, setting the position would cancel a scroll of the user that has just begun.
    if (this.following) this.#box.scrollBy(0, this.#below() - this.#distance);
    this.#remember();
  }

  /** Is the end visible? A higher box can bring it into sight, and then the user cannot scroll there. */
  get atEnd() {
    return this.#below() < rounding;
  }

  /** The height of the content below the visible part. */
  #below() {
    const { scrollTop, clientHeight, scrollHeight } = this.#box;
    return scrollHeight - scrollTop - clientHeight;
  }

  #remember() {
    const { scrollTop, clientHeight, scrollHeight } = this.#box;
    this.#last = { top: scrollTop, height: clientHeight, content: scrollHeight };
  }
}
