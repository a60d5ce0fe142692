// What steps and recipes are called on the page. A filter that is not listed here is called as in a recipe.

/** The filter that applies another one only to what is behind people, as it begins a step. */
export const BEHIND = "backdrop:";

/** @type {Map<string, string>} */
const NAMES = new Map(
  Object.entries({
    grayscale: "Black and white",
    invert: "Negative",
    gamma: "Midtones",
    autolevels: "Auto levels",
    clahe: "Local contrast",
    posterize: "Few colours",
    threshold: "Two tones",
    transfer: "Colours of a photo",
    style: "Style of a photo",
    box: "Box blur",
    median: "Remove specks",
    oil: "Oil paint",
    kuwahara: "Flat strokes",
    flip: "Mirror",
    rotate: "Turn",
    background: "Other background",
  }),
);

/** @type {(step: string) => string} */
export const filterOf = (step) => step.split(":")[0].toLowerCase();
/** @type {(step: string) => string} */
export const withoutBehind = (step) => (step.startsWith(BEHIND) ? step.slice(BEHIND.length) : step);
/** @type {(word: string) => string} */
export const capitalize = (word) => word.charAt(0).toUpperCase() + word.slice(1).toLowerCase();
/** @type {(recipe: string) => string[]} */
export const stepsOf = (recipe) => recipe.split("+").flatMap((step) => step.trim() || []);

/**
 * @param {string} step
 * @returns {string}
 */
export function stepName(step) {
  if (step.startsWith(BEHIND)) return `${stepName(withoutBehind(step))} behind`;
  const filter = filterOf(step);
  // A longer word, or one with other signs, names or describes a photo.
  const word = /^\w+:([a-z]{1,12})$/.exec(step)?.[1];
  if (word && filter === "style") return capitalize(word);
  if (word && filter === "background") return `${word === "none" ? "No" : capitalize(word)} background`;
  return NAMES.get(filter) ?? capitalize(filter);
}

/** @type {(recipe: string) => string} */
export const recipeName = (recipe) => stepsOf(recipe).map(stepName).join(" + ");
