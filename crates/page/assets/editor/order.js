// The order of the steps that correct light and colour. It is fixed, so the result does not depend on the order of the clicks, and
// no step clips what a later one should bring back.

import { filterOf } from "./names.js";
import { isBox, isGeometry } from "./placing.js";

/** `*` stands for all other filters. */
const ORDER = ["balance", "unfade", "enhance", "exposure", "highlights", "shadows", "contrast", "warmth", "saturation", "*", "sharpen", "vignette"];

/** @type {(step: string) => boolean} */
export const hasFixedPlace = (step) => ORDER.includes(filterOf(step));

/** @param {string} step */
function rankOf(step) {
  if (isBox(step) || isGeometry(step)) return -1;
  return ORDER.indexOf(hasFixedPlace(step) ? filterOf(step) : "*");
}

/**
 * The steps with one more, which takes the place of one with the same filter.
 * @param {string[]} steps
 * @param {string} step
 */
export function withStep(steps, step) {
  const result = [...steps];
  const same = steps.findIndex((other) => filterOf(other) === filterOf(step));
  const later = steps.findIndex((other) => rankOf(other) > rankOf(step));

  if (same >= 0) result[same] = step;
  else result.splice(later < 0 ? steps.length : later, 0, step);
  return result;
}
