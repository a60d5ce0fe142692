// Enlarges the photo in a tool's area, which then scrolls: by a slider, by two fingers, or by Ctrl and the wheel.

import { t } from "../core/language.js";
import { clamp } from "./geometry.js";
import { slider } from "./slider.js";

/** @typedef {{x: number, y: number}} Point In the window's coordinates. */

const ZOOM_MAX = 6;
const ZOOMS = Array.from({ length: 10 * ZOOM_MAX - 9 }, (_, index) => (10 + index) / 10);
/** So many pixels of the wheel double the zoom. */
const WHEEL_TO_DOUBLE = 200;

/** The middle between two fingers, and their distance. @param {TouchList} touches */
function pinchOf(touches) {
  const [one, other] = [touches[0], touches[1]];
  const distance = Math.hypot(one.clientX - other.clientX, one.clientY - other.clientY);
  return { x: (one.clientX + other.clientX) / 2, y: (one.clientY + other.clientY) / 2, distance };
}

/**
 * @param {HTMLElement} area
 * @param {HTMLElement} photo Its size follows the area's `--zoom`.
 * @returns {HTMLElement} The slider.
 */
export function magnifier(area, photo) {
  let zoom = 1;

  /** @type {(wanted: number, from: Point, to?: Point) => void} The spot of the photo at `from` comes to lie at `to`. */
  const zoomTo = (wanted, from, to = from) => {
    const before = photo.getBoundingClientRect();
    zoom = clamp(wanted, 1, ZOOM_MAX);
    area.style.setProperty("--zoom", String(zoom));
    area.classList.toggle("zoomed", zoom > 1);
    show(Number(zoom.toFixed(1)));

    const after = photo.getBoundingClientRect();
    const growth = after.width / before.width;
    area.scrollBy(after.left + (from.x - before.left) * growth - to.x, after.top + (from.y - before.top) * growth - to.y);
  };

  /** @param {number} wanted */
  const onInput = (wanted) => {
    const { left, top, width, height } = area.getBoundingClientRect();
    zoomTo(wanted, { x: left + width / 2, y: top + height / 2 });
  };
  const { element, show } = slider({ label: t("Zoom"), stops: ZOOMS, unit: "×", onInput });
  show(zoom);

  // A touchpad sends its pinch as this event too.
  area.addEventListener("wheel", (event) => {
    if (!event.ctrlKey) return;
    event.preventDefault();
    zoomTo(zoom * 2 ** (-event.deltaY / WHEEL_TO_DOUBLE), event);
  });

  /** @type {ReturnType<typeof pinchOf> | null} */
  let lastPinch = null;
  /** @param {TouchEvent} event */
  const followFingers = ({ type, touches }) => {
    const pinch = touches.length === 2 ? pinchOf(touches) : null;
    if (type === "touchmove" && pinch && lastPinch?.distance) zoomTo((zoom * pinch.distance) / lastPinch.distance, lastPinch, pinch);
    lastPinch = pinch;
  };
  area.addEventListener("touchstart", followFingers, { passive: true });
  area.addEventListener("touchmove", followFingers, { passive: true });
  return element;
}
