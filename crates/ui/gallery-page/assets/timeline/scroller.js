// A scrolling area of any height. The browser scrolls a canvas of limited height, which is a window on the whole.
//
// When heights above the screen change, the window is moved instead of the browser's position: setting that would stop the swing
// that a finger gave. The browser's position is put right when the scrolling rests, or comes near an end of the canvas.

const CANVAS_MAX = 1_000_000; // pixels; browsers allow 17 million or more, but place things inexactly long before
const REST = 200; // ms without scrolling
const EDGE = 1500; // pixels
const RUSH = 8; // pixels a millisecond; at that speed nobody sees the photos

export class Scroller {
  #area;
  #canvas;
  #onMove;
  #height = 0;
  /** The place in the whole at which the canvas begins. */
  #shift = 0;
  /** The browser's position as it was last set or seen here. */
  #known = 0;
  #restTimer = 0;
  #scrolledAt = 0;
  /** Whether the user scrolls faster than pictures are worth loading. */
  isRushing = false;

  /**
   * @param {HTMLElement} area @param {HTMLElement} canvas It lies in the area, below the album's head.
   * @param {(byUser: boolean) => void} onMove
   */
  constructor(area, canvas, onMove) {
    this.#area = area;
    this.#canvas = canvas;
    this.#onMove = onMove;
    area.addEventListener("scroll", () => this.#scrolled(), { passive: true });
  }

  /** The place in the whole that is at the top of the area. It is negative while the head is in sight. */
  get top() {
    return this.#area.scrollTop - this.#canvas.offsetTop + this.#shift;
  }

  get shift() {
    return this.#shift;
  }

  get isAtStart() {
    return this.#area.scrollTop < 1 && this.#shift === 0;
  }

  /** Sets the height of the whole, and what is at the top of the area, without disturbing a swing. @param {number} height @param {number} top */
  adjust(height, top) {
    this.#shift += Math.round(top - this.top);
    this.#height = height;
    if (this.#restTimer && !this.#isNearEdge()) this.#size();
    else this.jump(height, top);
  }

  /** The same, for a move that the user asked for. @param {number} height @param {number} top */
  jump(height, top) {
    this.#height = height;
    this.#shift = Math.round(Math.max(0, Math.min(top - CANVAS_MAX / 2, height - CANVAS_MAX)));
    this.#size();
    const position = top - this.#shift + this.#canvas.offsetTop;
    if (Math.abs(position - this.#area.scrollTop) >= 1) this.#area.scrollTop = position;
    this.#known = this.#area.scrollTop;
  }

  #size() {
    this.#canvas.style.height = `${Math.max(0, Math.min(CANVAS_MAX, this.#height - this.#shift))}px`;
  }

  /** Whether the canvas or the whole is about to end, while the other goes on. */
  #isNearEdge() {
    const position = this.#area.scrollTop;
    if (this.#shift !== 0 && Math.min(position, position + this.#shift) < EDGE) return true;
    return this.#height - this.#shift > CANVAS_MAX && position + this.#area.clientHeight > CANVAS_MAX - EDGE;
  }

  #scrolled() {
    if (this.#area.scrollTop === this.#known) return;
    const [distance, now] = [Math.abs(this.#area.scrollTop - this.#known), performance.now()];
    this.isRushing = this.#restTimer !== 0 && distance > RUSH * (now - this.#scrolledAt);
    [this.#known, this.#scrolledAt] = [this.#area.scrollTop, now];
    if (this.#isNearEdge()) this.jump(this.#height, this.top);
    clearTimeout(this.#restTimer);
    this.#restTimer = setTimeout(() => {
      [this.#restTimer, this.isRushing] = [0, false];
      if (this.#shift !== 0 || this.#height > CANVAS_MAX) this.jump(this.#height, this.top);
      this.#onMove(false);
    }, REST);
    this.#onMove(true);
  }
}
