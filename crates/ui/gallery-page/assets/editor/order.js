// Where a step goes in an edit, and which step it replaces. The program has the rule (`filters/src/edit/roles.rs`), and tells the
// kind and the rank of each filter.

import { filterOf } from "./names.js";
import { words } from "./words.js";

/** @type {(step: string) => string} Steps of the same kind replace each other. */
export const kindOf = (step) => words.roles[filterOf(step)]?.kind ?? filterOf(step);

/** @type {(step: string) => number | null} Null if it moves pixels or names a part of the picture. */
const rankOf = (step) => words.roles[filterOf(step)]?.rank ?? null;

/**
 * Whether a saved edit runs `step` before `other`. Within a rank the kinds run from A to Z.
 * @param {string} step
 * @param {string} other
 */
function runsBefore(step, other) {
  const rank = rankOf(step);
  const otherRank = rankOf(other);
  if (rank === null || otherRank === null) return false;

  return rank === otherRank ? kindOf(step) < kindOf(other) : rank < otherRank;
}

/**
 * The steps with one more, which replaces none. It stands where the saved edit will have it, so that the preview shows that picture.
 * @param {string[]} steps
 * @param {string} step
 */
export function withFurtherStep(steps, step) {
  const later = steps.findIndex((other) => runsBefore(step, other));
  const place = later < 0 ? steps.length : later;
  return [...steps.slice(0, place), step, ...steps.slice(place)];
}

/**
 * The steps with one more, which takes the place of one of its kind.
 * @param {string[]} steps
 * @param {string} step
 */
export function withStep(steps, step) {
  const same = steps.findIndex((other) => kindOf(other) === kindOf(step));
  if (same < 0) return withFurtherStep(steps, step);

  return steps.map((other, index) => (index === same ? step : other));
}
