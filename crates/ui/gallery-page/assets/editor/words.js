// The program's vocabulary of recipes: what filters are called, the built-in looks, and which numbers count pixels.

import { t } from "../core/language.js";

/** @typedef {import("../core/types.js").RecipeWords} RecipeWords */

/** @type {RecipeWords} It is empty until {@link loadWords} has finished. */
export const words = { filters: {}, choices: {}, looks: [], roles: {}, lengths: {}, sliders: {}, example_side: Infinity, style_side: Infinity };

/** @type {Promise<unknown> | null} */
let loading = null;

/**
 * Asks the program once, or again after a failure.
 * @param {import("../core/api.js").Api} api
 */
export function loadWords(api) {
  loading ??= api.get("api/recipe-words").then(
    (answer) => Object.assign(words, answer),
    (error) => {
      loading = null;
      throw error;
    },
  );
  return loading;
}

/** Translates a label of the vocabulary. `scripts/lint/texts.js` finds these texts in the program's source. */
export const translateLabel = t;

/**
 * The label of a filter or of one of its words, in the page's language.
 * @param {Record<string, string>} labels
 * @param {string} name
 */
export const labelOf = (labels, name) => (Object.hasOwn(labels, name) ? translateLabel(labels[name]) : undefined);
