// What the mouse, fingers and keys do on the map.

const DRAG_MIN = 5; // pixels; less is a click
const KEY_STEP = 120; // pixels
const WHEEL_STEP = 160; // pixels of scrolling that double the scale
/** A map that is let go while it moves goes on for as far as it would in this time, in milliseconds. */
const THROW_MS = 110;
/** A pointer that has rested for this long throws nothing, in milliseconds. */
const REST_MS = 60;

/** The middle of the pointers, and how far the first lies from it. @param {Map<number, number[]>} pointers */
function grip(pointers) {
  const [[x1, y1], [x2, y2] = [x1, y1]] = pointers.values();
  return { x: (x1 + x2) / 2, y: (y1 + y2) / 2, spread: Math.hypot(x2 - x1, y2 - y1) };
}

/** @param {HTMLElement} surface @param {import("./camera.js").Camera} camera @param {() => void} showAll */
export function followInput(surface, camera, showAll) {
  /** @type {Map<number, number[]>} */
  const pointers = new Map();
  let isDragging = false;
  let speed = { x: 0, y: 0, time: 0 };
  const pixelOf = (/** @type {MouseEvent} */ { clientX, clientY }) => {
    const { left, top } = surface.getBoundingClientRect();
    return [clientX - left, clientY - top];
  };

  surface.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    if (event.isPrimary) pointers.clear();
    pointers.set(event.pointerId, pixelOf(event));
    isDragging = pointers.size > 1;
    camera.stop();
  });
  surface.addEventListener("pointermove", (event) => {
    const [last, now] = [pointers.get(event.pointerId), pixelOf(event)];
    if (!last || !event.buttons || (!isDragging && Math.hypot(now[0] - last[0], now[1] - last[1]) < DRAG_MIN)) return;
    // Only now, as a click on a mark would else go to the map.
    surface.setPointerCapture(event.pointerId);
    isDragging = surface.classList.toggle("dragging", true);
    const from = grip(pointers);
    const to = grip(pointers.set(event.pointerId, now));
    const elapsed = pointers.size > 1 ? Infinity : Math.max(8, event.timeStamp - speed.time);
    speed = { x: (to.x - from.x) / elapsed, y: (to.y - from.y) / elapsed, time: event.timeStamp };
    camera.pan(to.x - from.x, to.y - from.y);
    if (from.spread && to.spread) camera.zoomBy(Math.log2(to.spread / from.spread), [to.x, to.y]);
  });
  const lift = (/** @type {PointerEvent} */ event) => {
    if (!pointers.delete(event.pointerId) || pointers.size) return;
    surface.classList.remove("dragging");
    if (isDragging && event.timeStamp - speed.time < REST_MS) camera.pan(speed.x * THROW_MS, speed.y * THROW_MS, true);
  };
  surface.addEventListener("pointerup", lift);
  surface.addEventListener("pointercancel", lift);
  surface.addEventListener("dblclick", (event) => camera.zoomBy(event.shiftKey ? -1 : 1, pixelOf(event), true));

  const onWheel = (/** @type {WheelEvent} */ event) => {
    event.preventDefault();
    // Two fingers that pinch on a touchpad come as a slow wheel with Ctrl.
    const pixels = event.deltaY * (event.deltaMode ? 40 : 1) * (event.ctrlKey ? 3 : 1);
    camera.zoomBy(Math.max(-1, Math.min(1, -pixels / WHEEL_STEP)), pixelOf(event), Math.abs(event.deltaY) >= 50);
  };
  surface.addEventListener("wheel", onWheel, { passive: false });

  /** @type {Record<string, () => void>} */
  const keys = {
    ArrowLeft: () => camera.pan(KEY_STEP, 0, true),
    ArrowRight: () => camera.pan(-KEY_STEP, 0, true),
    ArrowUp: () => camera.pan(0, KEY_STEP, true),
    ArrowDown: () => camera.pan(0, -KEY_STEP, true),
    "+": () => camera.zoomBy(1, undefined, true),
    "=": () => camera.zoomBy(1, undefined, true),
    "-": () => camera.zoomBy(-1, undefined, true),
    0: showAll,
  };
  surface.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || !Object.hasOwn(keys, event.key)) return;
    event.preventDefault();
    keys[event.key]();
  });
}
