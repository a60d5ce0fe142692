// A style's strokes have a fixed size, and on a large photo they leave only a tint. So a step `resize` comes and goes with the style.

import { filterOf, withoutBehind } from "./names.js";
import { words } from "./words.js";

/** @type {(step: string) => boolean} */
export const isStyle = (step) => filterOf(withoutBehind(step)) === "style";

const shrinkStep = () => `resize:${words.style_side}`;

/** @type {(steps: string[]) => number} The index of the step that makes the photo small for a style, or -1. */
const findShrink = (steps) => steps.findIndex((step, index) => step === shrinkStep() && steps.slice(index + 1).some(isStyle));

/**
 * The steps with `resize` before a style that is new, and without the one whose style has gone. If the user has removed that step,
 * it stays away as long as the recipe has a style.
 * @param {string[]} before The steps before the change.
 * @param {string[]} steps
 * @param {number} side The long side in pixels of the photo, after the crop.
 */
export function withSizeForStyle(before, steps, side) {
  const style = steps.findIndex(isStyle);
  const isLarge = side > words.style_side;

  if (findShrink(before) >= 0 && (style < 0 || !isLarge)) return steps.filter((step) => step !== shrinkStep());
  if (style < 0 || !isLarge) return steps;

  const isNew = !before.some(isStyle);
  const hasSize = steps.some((step) => filterOf(step) === "resize");
  const countsPixelsLater = steps.slice(style).some((step) => ["crop", "hide", "unskew"].includes(filterOf(step)));
  return isNew && !hasSize && !countsPixelsLater ? [...steps.slice(0, style), shrinkStep(), ...steps.slice(style)] : steps;
}

/**
 * The recipe for photos of any size: the program makes only the large ones smaller.
 * @param {string[]} steps
 * @param {number} side Of the photo on which they were tried.
 */
export function forAnySize(steps, side) {
  const [shrink, style] = [findShrink(steps), steps.findIndex(isStyle)];
  if (shrink >= 0) return steps.map((step, index) => (index === shrink ? "resize:auto" : step));

  const wasNotNeeded = style >= 0 && side <= words.style_side && steps.every((step) => !["resize", "crop", "hide", "unskew"].includes(filterOf(step)));
  return wasNotNeeded ? [...steps.slice(0, style), "resize:auto", ...steps.slice(style)] : steps;
}
