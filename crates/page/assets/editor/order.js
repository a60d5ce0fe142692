// Where a step goes in an edit, and which step it replaces. The program has the rule (`filters/src/edit/roles.rs`), and tells the
// kind and the rank of each filter.

import { filterOf } from "./names.js";
import { words } from "./words.js";

/** @type {(step: string) => string} Steps of the same kind replace each other. */
export const kindOf = (step) => words.roles[filterOf(step)]?.kind ?? filterOf(step);

/** @type {(step: string) => number | null} Null if it moves pixels or names a part of the picture. */
const rankOf = (step) => words.roles[filterOf(step)]?.rank ?? null;

/**
 * The steps with one more, which takes the place of one of its kind.
 * @param {string[]} steps
 * @param {string} step
 */
export function withStep(steps, step) {
  const result = [...steps];
  const rank = rankOf(step) ?? Infinity;
  const same = steps.findIndex((other) => kindOf(other) === kindOf(step));
  const later = steps.findIndex((other) => (rankOf(other) ?? -1) > rank);

  if (same >= 0) result[same] = step;
  else result.splice(later < 0 ? steps.length : later, 0, step);
  return result;
}
