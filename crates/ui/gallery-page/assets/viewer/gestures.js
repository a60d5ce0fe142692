// Tells from fingers, mouse and wheel what the user does with the picture.

/** Pixels that a pointer may move and still tap. */
const TAP_DISTANCE = 8;
/** Most milliseconds, and pixels, between the two taps of a double tap. */
const DOUBLE_TAP_MS = 300;
const DOUBLE_TAP_DISTANCE = 40;
const HOLD_MS = 350;
/** A drag counts if it is this long, in pixels, or a third of it and quicker than `FLICK_MS`. */
const DRAG_DISTANCE = 90;
const FLICK_MS = 250;

/** @typedef {import("./zoom.js").Point} Point */
/** @typedef {"left" | "right" | "up" | "down"} Direction */

/**
 * @typedef {object} Gestures
 * @property {(isMouse: boolean) => void} onTap
 * @property {(isHeld: boolean) => void} onHold
 * @property {(x: number, y: number) => void} onDrag the whole picture is dragged; x or y is 0
 * @property {(direction: Direction | null) => void} onDrop null if the drag was too short to count
 */

/** @type {(a: Point, b: Point) => number} */
const distance = (a, b) => Math.hypot(a.x - b.x, a.y - b.y);
/** @type {(a: Point, b: Point) => Point} */
const middle = (a, b) => ({ x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 });
/** @type {(event: MouseEvent) => Point} */
const pointOf = (event) => ({ x: event.clientX, y: event.clientY });

/**
 * @param {HTMLElement} surface
 * @param {import("./zoom.js").Zoom} zoom
 * @param {Gestures} gestures
 */
export function followGestures(surface, zoom, { onTap, onHold, onDrag, onDrop }) {
  /** @type {Map<number, Point>} */
  const pointers = new Map();
  /** @type {"tap" | "pan" | "sideways" | "upright"} */
  let gesture = "tap";
  let start = { x: 0, y: 0, time: 0 };
  let lastTap = { x: 0, y: 0, time: -Infinity };
  let [holdTimer, tapTimer] = [0, 0];

  /** @param {Direction | null} direction */
  function endGesture(direction) {
    clearTimeout(holdTimer);
    onHold(false);
    if (gesture === "sideways" || gesture === "upright") onDrop(direction);
    gesture = "pan";
  }

  /** @param {PointerEvent} event */
  function tap(event) {
    const point = pointOf(event);
    clearTimeout(tapTimer);
    if (event.timeStamp - lastTap.time < DOUBLE_TAP_MS && distance(point, lastTap) < DOUBLE_TAP_DISTANCE) {
      lastTap.time = -Infinity;
      return zoom.toggle(point);
    }
    lastTap = { ...point, time: event.timeStamp };
    tapTimer = setTimeout(() => onTap(false), DOUBLE_TAP_MS);
  }

  /**
   * @param {PointerEvent} event
   * @returns {Direction | null}
   */
  function directionOf(event) {
    const way = gesture === "sideways" ? event.clientX - start.x : event.clientY - start.y;
    if (Math.abs(way) < DRAG_DISTANCE / (event.timeStamp - start.time < FLICK_MS ? 3 : 1)) return null;
    if (gesture === "sideways") return way < 0 ? "left" : "right";
    return way < 0 ? "up" : "down";
  }

  const isOnControl = (/** @type {Event} */ { target }) => target instanceof Element && target.closest("button, a, input");
  let isMouse = false;
  surface.addEventListener("pointerdown", (event) => {
    if (event.button !== 0 || isOnControl(event)) return;
    isMouse = event.pointerType === "mouse";
    surface.setPointerCapture(event.pointerId);
    pointers.set(event.pointerId, pointOf(event));
    if (pointers.size > 1) return endGesture(null);
    gesture = "tap";
    start = { ...pointOf(event), time: event.timeStamp };
    holdTimer = setTimeout(() => onHold(true), HOLD_MS);
  });

  surface.addEventListener("pointermove", (event) => {
    const [before, point] = [pointers.get(event.pointerId), pointOf(event)];
    if (!before) return;
    pointers.set(event.pointerId, point);
    const other = [...pointers].find(([id]) => id !== event.pointerId)?.[1];
    if (other) {
      const [from, to] = [middle(before, other), middle(point, other)];
      zoom.by(distance(point, other) / Math.max(1, distance(before, other)), from);
      return zoom.pan(to.x - from.x, to.y - from.y);
    }
    const [x, y] = [point.x - start.x, point.y - start.y];
    if (gesture === "tap" && distance(point, start) > TAP_DISTANCE) {
      endGesture(null);
      gesture = zoom.isZoomed ? "pan" : Math.abs(x) > Math.abs(y) ? "sideways" : "upright";
    }
    if (gesture === "pan") zoom.pan(point.x - before.x, point.y - before.y);
    if (gesture === "sideways") onDrag(x, 0);
    if (gesture === "upright") onDrag(0, y);
  });

  for (const name of /** @type {const} */ (["pointerup", "pointercancel"])) {
    surface.addEventListener(name, (event) => {
      if (!pointers.delete(event.pointerId) || pointers.size) return;
      const counts = name === "pointerup";
      if (counts && gesture === "tap" && event.timeStamp - start.time < HOLD_MS) {
        if (isMouse) onTap(true);
        else tap(event);
      }
      endGesture(counts ? directionOf(event) : null);
    });
  }

  // The system knows how quickly this user clicks twice.
  surface.addEventListener("dblclick", (event) => isMouse && !isOnControl(event) && zoom.toggle(pointOf(event)));
  // A finger that rests plays a Live Photo.
  surface.addEventListener("contextmenu", (event) => pointers.size && !isMouse && event.preventDefault());
  surface.addEventListener(
    "wheel",
    (event) => {
      event.preventDefault();
      // Browsers report a pinch on a touchpad as the wheel with Ctrl, in much smaller steps.
      const speed = event.deltaMode ? 0.06 : event.ctrlKey ? 0.01 : 0.002;
      zoom.by(Math.exp(Math.min(0.5, Math.max(-0.5, -event.deltaY * speed))), pointOf(event));
    },
    { passive: false },
  );
}
