// What steps and recipes are called on the page. Until `words.js` has loaded the labels, a filter is called as in a recipe.

import { t } from "../core/language.js";
import { backgroundOf, withBackgroundName } from "./backgrounds.js";
import { labelOf, translateLabel, words } from "./words.js";
import { withoutUprightTurns } from "./upright.js";

/** The filter that applies another one only to what is behind people, as it begins a step. */
export const BEHIND = "backdrop:";

/** A look at 0 % takes any look or style off the edit to which it is added. */
export const NO_LOOK = "look:classic,0";

/** @type {(step: string) => string} */
export const filterOf = (step) => step.split(":")[0].toLowerCase();
/** @type {(step: string) => string} */
export const withoutBehind = (step) => (step.startsWith(BEHIND) ? step.slice(BEHIND.length) : step);
/** @type {(word: string) => string} */
export const capitalize = (word) => word.charAt(0).toUpperCase() + word.slice(1).toLowerCase();
/** @type {(recipe: string) => boolean} Whether it is `algorithm:NAME:TEXT`, which only a job service can make. */
export const isAlgorithm = (recipe) => filterOf(recipe) === "algorithm";
/** @type {(recipe: string) => string[]} An algorithm is one step, also with a `+` in its text. */
export const stepsOf = (recipe) => (isAlgorithm(recipe) ? [recipe] : recipe.split("+").flatMap((step) => step.trim() || []));

/** @param {string} recipe */
function algorithmName(recipe) {
  const [, name = "", ...text] = recipe.split(":");
  return text.length ? `${capitalize(name)}: ${text.join(":")}` : capitalize(name);
}

/**
 * @param {string} step
 * @returns {string}
 */
export function stepName(step) {
  if (step.startsWith(BEHIND)) return t("{look} behind", { look: stepName(withoutBehind(step)) });
  if (isAlgorithm(step)) return algorithmName(step);
  if (step === NO_LOOK) return t("No filter");

  const background = backgroundOf(step);
  if (background) return t("Background: {name}", { name: background.name });

  const look = words.looks.find(({ recipe }) => recipe === step.split(",")[0]);
  if (look) return translateLabel(look.label);

  const filter = filterOf(step);
  // A longer word, or one with other signs, names or describes a photo.
  const word = /^\w+:([a-z]{1,12})$/.exec(step)?.[1];
  const choice = word && (labelOf(words.choices, word) ?? capitalize(word));
  if (choice && filter === "style") return choice;
  if (word && filter === "background") return word === "none" ? t("No background") : t("Background: {colour}", { colour: choice });
  return labelOf(words.filters, filter) ?? capitalize(filter);
}

/**
 * Many boxes in a row are named once.
 * @param {string} recipe
 */
export function recipeName(recipe) {
  const steps = stepsOf(withoutUprightTurns(recipe)).filter((step, index, all) => filterOf(step) !== "hide" || filterOf(all[index - 1] ?? "") !== "hide");
  return steps.map(stepName).join(" + ");
}

/**
 * A stored recipe as the prompt shows it.
 * @param {string} recipe
 */
export function recipeText(recipe) {
  const background = backgroundOf(recipe);
  return background ? withBackgroundName(recipe, background.name) : recipe;
}
