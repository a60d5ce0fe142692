// A drag with the mouse, or with a finger that has rested for a moment. It knows nothing of what is dragged.

/**
 * @typedef {object} Drag
 * @property {HTMLElement} scroller Scrolls while the pointer is near its upper or lower edge.
 * @property {() => HTMLElement} begin Returns what follows the pointer.
 * @property {(x: number, y: number) => void} over Is called for each frame, since the page may change beneath a resting pointer.
 * @property {(isDropped: boolean) => void} end
 * @property {boolean} [isAtOnce] A finger need not rest, because it is on a handle with which nobody scrolls.
 */

const HOLD_TIME = 350; // ms
const SLACK = 6; // pixels that the pointer may move without dragging
const EDGE_REACH = 72; // pixels
const EDGE_SPEED = 0.3; // pixels a frame, for each pixel within the edge

/** @type {(scroller: HTMLElement, y: number) => void} */
function scrollAtEdges(scroller, y) {
  const { top, bottom } = scroller.getBoundingClientRect();
  const depth = Math.max(0, y - bottom + EDGE_REACH) - Math.max(0, top + EDGE_REACH - y);
  if (depth) scroller.scrollBy(0, depth * EDGE_SPEED);
}

/** Lifting the pointer after a drag is a click too, which would open or choose something. */
function swallowClick() {
  const swallow = (/** @type {Event} */ click) => {
    click.preventDefault();
    click.stopPropagation();
  };
  addEventListener("click", swallow, { capture: true, once: true, signal: AbortSignal.timeout(50) });
}

/**
 * Follows a pointer that has gone down. If it does not become a drag, nothing of `drag` is called.
 * @param {PointerEvent} down @param {Drag} drag
 */
export function followDrag(down, drag) {
  const life = new AbortController();
  const options = { signal: life.signal, capture: true, passive: false };
  const needsRest = down.pointerType === "touch" && !drag.isAtOnce;
  let [x, y] = [down.clientX, down.clientY];
  /** @type {HTMLElement | null} */
  let ghost = null;

  function drawFrame() {
    if (!ghost || life.signal.aborted) return;
    Object.assign(ghost.style, { left: `${x}px`, top: `${y}px` });
    scrollAtEdges(drag.scroller, y);
    drag.over(x, y);
    requestAnimationFrame(drawFrame);
  }

  function begin() {
    if (life.signal.aborted) return;
    ghost = drag.begin();
    ghost.classList.add("drag-ghost");
    (drag.scroller.closest("dialog") ?? document.body).append(ghost);
    drawFrame();
  }

  /** @param {boolean} isDropped */
  function end(isDropped) {
    life.abort();
    if (!ghost) return;
    ghost.remove();
    if (isDropped) drag.over(x, y);
    swallowClick();
    drag.end(isDropped);
  }

  /** @param {{clientX: number, clientY: number}} point */
  function move({ clientX, clientY }) {
    [x, y] = [clientX, clientY];
    if (ghost || Math.hypot(x - down.clientX, y - down.clientY) <= SLACK) return;
    if (needsRest) end(false);
    else begin();
  }

  /** @param {KeyboardEvent} event */
  function onKey(event) {
    if (event.key !== "Escape" || !ghost) return;
    event.preventDefault();
    end(false);
  }

  addEventListener("keydown", onKey, options);
  if (down.pointerType !== "touch") {
    addEventListener("pointermove", move, options);
    addEventListener("pointerup", () => end(true), options);
    addEventListener("pointercancel", () => end(false), options);
    return;
  }

  // A touch stays with the element on which it began, also when that has left the page.
  const target = /** @type {HTMLElement} */ (down.target);
  const onTouchMove = (/** @type {TouchEvent} */ event) => {
    move(event.touches[0]);
    if (ghost && event.cancelable) event.preventDefault();
  };
  target.addEventListener("touchmove", onTouchMove, options);
  target.addEventListener("touchend", () => end(true), options);
  target.addEventListener("touchcancel", () => end(false), options);
  if (needsRest) setTimeout(begin, HOLD_TIME);
}
