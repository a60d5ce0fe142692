// The frame that is drawn over the photo to crop it. It is moved and resized by mouse, finger and arrow keys.

import { h } from "../core/dom.js";
import { t } from "../core/language.js";
import { clamp, moveInside } from "./geometry.js";

/** @import { Frame } from "./geometry.js" */

/**
 * Which edges a handle moves: -1 the left or upper one, 1 the right or lower one. With 0, 0 it moves the whole frame.
 * @typedef {[number, number]} Edges
 */

/** The shortest side of the frame, and what an arrow key moves (with Shift ten times as much), as fractions of the photo. */
const [SIDE_MIN, KEY_STEP] = [0.05, 0.01];
/** @type {[string, Edges, string?][]} Those with a name can be reached by keys. */
const HANDLES = [
  ["all", [0, 0], t("Move the frame")],
  ["top", [0, -1]],
  ["right", [1, 0]],
  ["bottom", [0, 1]],
  ["left", [-1, 0]],
  ["top left", [-1, -1], t("Upper left corner")], // untranslated
  ["top right", [1, -1], t("Upper right corner")], // untranslated
  ["bottom right", [1, 1], t("Lower right corner")], // untranslated
  ["bottom left", [-1, 1], t("Lower left corner")], // untranslated
];
/** @type {Record<string, [number, number] | undefined>} */
const ARROWS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

/**
 * @param {object} tool
 * @param {HTMLElement} tool.bounds The element whose size the frame is a fraction of.
 * @param {() => Frame} tool.frame
 * @param {() => number | null} tool.ratio The frame's width by its height, in fractions, if that is fixed.
 * @param {(frame: Frame, gesture: string) => void} tool.onChange
 */
export function cropHandles({ bounds, frame, ratio, onChange }) {
  return HANDLES.map(([place, edges, label]) => {
    const names = label ? { type: "button", "aria-label": label, "aria-describedby": "crop-keys" } : {};
    /** @type {HTMLElement} */
    const handle = h(label ? "button" : "div", { class: `crop-handle ${place}`, ...names });
    listenToMoves(handle, bounds, () => {
      const start = frame();
      return (by, gesture) => onChange(pull(start, edges, by, ratio()), gesture);
    });
    return handle;
  });
}

/**
 * Lets a handle be dragged, and moved by the arrow keys.
 * @param {HTMLElement} handle
 * @param {HTMLElement} bounds
 * @param {() => (by: number[], gesture: string) => void} begin Is called when a move begins. The function that it returns gets the
 *   way since then, in fractions of `bounds`.
 */
export function listenToMoves(handle, bounds, begin) {
  /** @type {((event: PointerEvent) => void) | null} */
  let drag = null;
  handle.addEventListener("pointerdown", (down) => {
    if (down.button !== 0) return;
    const [move, box] = [begin(), bounds.getBoundingClientRect()];
    handle.setPointerCapture(down.pointerId);
    drag = ({ clientX, clientY }) => move([(clientX - down.clientX) / box.width, (clientY - down.clientY) / box.height], `drag-${down.timeStamp}`);
  });
  handle.addEventListener("pointermove", (event) => drag?.(event));
  handle.addEventListener("lostpointercapture", () => (drag = null));

  handle.addEventListener("keydown", (event) => {
    const by = ARROWS[event.key]?.map((sign) => sign * KEY_STEP * (event.shiftKey ? 10 : 1));
    if (!by) return;
    event.preventDefault();
    begin()(by, `keys-${handle.getAttribute("aria-label")}`);
  });
}

/**
 * The largest frame of a ratio, around the middle of the present one.
 * @param {Frame} frame
 * @param {number} ratio
 */
export function withRatio(frame, ratio) {
  const [width, height] = [Math.min(1, ratio), Math.min(1, 1 / ratio)];
  return moveInside({ x: frame.x + (frame.width - width) / 2, y: frame.y + (frame.height - height) / 2, width, height });
}

/**
 * The frame after a handle was pulled. The edges opposite to it stay.
 * @param {Frame} frame
 * @param {Edges} edges
 * @param {number[]} by
 * @param {number | null} ratio
 * @returns {Frame}
 */
function pull(frame, [edgeX, edgeY], [byX, byY], ratio) {
  if (!edgeX && !edgeY) return moveInside({ ...frame, x: frame.x + byX, y: frame.y + byY });
  /** @type {(edge: number, start: number, length: number) => number} */
  const room = (edge, start, length) => [start + length, 1, 1 - start][edge + 1];
  const [roomX, roomY] = [room(edgeX, frame.x, frame.width), room(edgeY, frame.y, frame.height)];
  const [growX, growY] = [edgeX * byX, edgeY * byY];
  let width = clamp(frame.width + growX, SIDE_MIN, roomX);
  let height = clamp(frame.height + growY, SIDE_MIN, roomY);
  if (ratio) {
    const grow = Math.abs(growX) > Math.abs(growY * ratio) ? growX : growY * ratio;
    width = clamp(frame.width + grow, SIDE_MIN * Math.max(1, ratio), Math.min(roomX, roomY * ratio));
    height = width / ratio;
  }
  const x = frame.x + ((frame.width - width) * (1 - edgeX)) / 2;
  const y = frame.y + ((frame.height - height) * (1 - edgeY)) / 2;
  return moveInside({ x, y, width, height });
}
