// An edit's file is named after its steps. The page names it after its photo.

import { t } from "./language.js";

/** The words with which the steps in an edit's name begin. wording.spec.js compares them with the program's filters and looks. */
export const FILTERS = [
  "auto", "autolevels", "backdrop", "background", "balance", "blur", "box", "brightness", "cartoon", "clahe", "classic", "contrast",
  "crop", "curve", "edges", "enhance", "equalize", "exposure", "flip", "gamma", "golden", "grayscale", "hide", "highlights", "invert",
  "kuwahara", "levels", "lightness", "look", "median", "oil", "pencil", "pixelate", "posterize", "resize", "rotate", "saturation",
  "sepia", "shadows", "sharpen", "soft", "straighten", "style", "threshold", "transfer", "unfade", "unskew", "vignette", "vivid",
  "warmth",
];

/** `IMG_0012.shadows-20+contrast-8.jpg` */
const EDIT_NAME = /^(.+?)\.([a-z]+)(?:[-+][\w.+%#-]*?)?\.(?:jpe?g|png|webp|gif|mp4)(?:~[0-9a-f]+)?$/;

/** @param {string} fileName */
export function shownName(fileName) {
  const [, name, filter] = EDIT_NAME.exec(fileName) ?? [];
  return FILTERS.includes(filter) ? t("{name} (edited)", { name }) : fileName;
}
