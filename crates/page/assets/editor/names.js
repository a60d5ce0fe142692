// What steps and recipes are called on the page. A filter that is not listed here is called as in a recipe.

import { t } from "../core/language.js";
import { backgroundOf, withBackgroundName } from "./backgrounds.js";
import { withoutUprightTurns } from "./upright.js";

/** The filter that applies another one only to what is behind people, as it begins a step. */
export const BEHIND = "backdrop:";

/** @type {Map<string, string>} */
const NAMES = new Map(
  Object.entries({
    enhance: t("Enhance"),
    balance: t("White balance"),
    exposure: t("Exposure"),
    unfade: t("Old print"),
    straighten: t("Straighten"),
    unskew: t("Perspective"),
    hide: t("Hide|a face"),
    auto: t("Auto"),
    brightness: t("Brightness"),
    contrast: t("Contrast"),
    saturation: t("Saturation"),
    warmth: t("Warmth"),
    shadows: t("Shadows"),
    highlights: t("Highlights|light parts"),
    levels: t("Levels"),
    equalize: t("Equalize"),
    vignette: t("Vignette"),
    sharpen: t("Sharpen"),
    blur: t("Blur"),
    sepia: t("Sepia"),
    cartoon: t("Cartoon"),
    pencil: t("Pencil"),
    edges: t("Edges"),
    pixelate: t("Pixelate"),
    crop: t("Crop"),
    resize: t("Resize"),
    grayscale: t("Black and white"),
    invert: t("Negative"),
    gamma: t("Midtones"),
    autolevels: t("Auto levels"),
    clahe: t("Local contrast"),
    posterize: t("Few colours"),
    threshold: t("Two tones"),
    transfer: t("Colours of a photo"),
    style: t("Style of a photo"),
    box: t("Box blur"),
    median: t("Remove specks"),
    oil: t("Oil paint"),
    kuwahara: t("Flat strokes"),
    flip: t("Mirror"),
    rotate: t("Turn"),
    background: t("Other background"),
  }),
);

/** The words that `style` and `background` take. */
const CHOICES = new Map(
  Object.entries({
    pastel: t("Pastel"),
    poster: t("Poster"),
    ink: t("Ink"),
    neon: t("Neon"),
    canvas: t("Canvas"),
    fresco: t("Fresco"),
    cells: t("Cells"),
    velvet: t("Velvet"),
    watercolor: t("Watercolour"),
    leaves: t("Leaves"),
    copper: t("Copper"),
    woodcut: t("Woodcut"),
    haze: t("Haze"),
    jungle: t("Jungle"),
    frost: t("Frost"),
    glass: t("Glass"),
    crayon: t("Crayon"),
    weave: t("Weave"),
    sand: t("Sand"),
    starry: t("Starry"),
    ember: t("Ember"),
    patches: t("Patches"),
    charcoal: t("Charcoal"),
    dusk: t("Dusk"),
    wave: t("Wave"),
    mosaic: t("Mosaic"),
    white: t("White"),
    gray: t("Grey"),
    black: t("Black"),
    red: t("Red"),
    orange: t("Orange"),
    yellow: t("Yellow"),
    green: t("Green"),
    blue: t("Blue"),
    purple: t("Purple"),
    pink: t("Pink"),
  }),
);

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

  const background = backgroundOf(step);
  if (background) return t("Background: {name}", { name: background.name });

  const filter = filterOf(step);
  // A longer word, or one with other signs, names or describes a photo.
  const word = /^\w+:([a-z]{1,12})$/.exec(step)?.[1];
  const choice = word && (CHOICES.get(word) ?? capitalize(word));
  if (choice && filter === "style") return choice;
  if (word && filter === "background") return word === "none" ? t("No background") : t("Background: {colour}", { colour: choice });
  return NAMES.get(filter) ?? capitalize(filter);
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
