// Takes out of the node's English what only a terminal's user can act on: commands, flags, and the file names of edits.

import { t } from "./language.js";

/** The program's commands, as `api/home` names them. A guest's page is not told, and takes all that looks like one for one. @type {string[] | null} */
let commands = null;

/** @param {string[]} names */
export function learnCommands(names) {
  commands = names;
}

/** The words with which the steps in an edit's name begin. wording.spec.js compares them with the program's filters and looks. */
export const FILTERS = [
  "auto", "autolevels", "backdrop", "background", "balance", "blur", "box", "brightness", "cartoon", "clahe", "classic", "contrast",
  "crop", "curve", "edges", "enhance", "equalize", "exposure", "flip", "gamma", "golden", "grayscale", "hide", "highlights", "invert",
  "kuwahara", "levels", "lightness", "look", "median", "oil", "pencil", "pixelate", "posterize", "resize", "rotate", "saturation",
  "sepia", "shadows", "sharpen", "soft", "straighten", "style", "threshold", "transfer", "unfade", "unskew", "vignette", "vivid",
  "warmth",
];

/** The node puts what a user has typed in quotes. An apostrophe, as in "Bob's", opens nothing. */
const QUOTED = /(^|[\s(=])("(?:[^"\\]|\\.)*"|'[^']*')/g;
/** `calotype add-image`, `/addImage`, a flag, or a page of the manual. A path such as `/backup/photos` is none of them. */
const CANDIDATE = /(?:^|[\s(`])(?:calotype ([a-z-]+)|\/([a-zA-Z]+)(?![\w/-]|\.\w)|--[a-z]|docs\/\S+\.md)/g;
/** `IMG_0012.shadows-20+contrast-8.jpg`, which the node may have cut short with an ellipsis. */
const VERSION_NAME = /([^\s"'(]+?)\.([a-z]+)(?:[-+][\w.+%#-]*?)?(?:\.(?:jpe?g|png|webp|gif|mp4)\b|…)/g;

/** The text at the same length, with nothing to find in its quotes. @param {string} text */
const masked = (text) => text.replace(QUOTED, (_, before, quoted) => before + "_".repeat(quoted.length));

/**
 * Where a text first names a command, a flag or a page of the manual; -1 if it does not.
 * @param {string} text
 */
function findTerminalTalk(text) {
  for (const found of masked(text).matchAll(CANDIDATE)) {
    const name = found[1] ?? found[2]?.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    if (!name || name.startsWith("--") || (commands?.includes(name) ?? true)) return found.index;
  }
  return -1;
}

/** The node joins its statements with semicolons and full stops. @param {string} text */
function clausesOf(text) {
  const clauses = [];
  let start = 0;
  for (const { index } of masked(text).matchAll(/; |\. (?=[A-Z])/g)) {
    clauses.push(text.slice(start, index));
    start = index + 2;
  }
  return [...clauses, text.slice(start)];
}

/**
 * What a clause says besides its command: "make a new code: /approveDevice" still says to make a new code.
 * @param {string} clause
 */
function withoutCommand(clause) {
  const position = findTerminalTalk(clause);
  if (position < 0) return clause;

  const statement = /^(.*)(?::|, and) /.exec(clause.slice(0, position + 1))?.[1] ?? "";
  // A short beginning, such as "for example", says nothing alone.
  return statement.split(" ").length > 2 ? statement : "";
}

/**
 * Names an edit after its photo, where the text has the file name that the edit got from its steps.
 * @param {string} text
 */
export const withoutRecipes = (text) =>
  text.replace(VERSION_NAME, (whole, name, filter) => (FILTERS.includes(filter) ? t("{name} (edited)", { name }) : whole));

/**
 * The advice of a hint that can be followed in the page. It may be empty.
 * @param {string} hint
 */
export function plainAdvice(hint) {
  const named = hint.replace(/ \(docs\/\S+\)/g, "").replace(/(^| )--url(?= must|,)/, "$1the address for browsers"); // untranslated
  const clauses = clausesOf(named).map(withoutCommand);
  return withoutRecipes(clauses.filter(Boolean).join("; "));
}

/**
 * A message or a warning. Its first clause is the cause and always stays, because what looks like a flag there is somebody's name
 * for a thing. Further clauses are advice.
 * @param {string} message
 */
export function plainMessage(message) {
  if (findTerminalTalk(message) < 0) return withoutRecipes(message);

  const [cause, ...advice] = clausesOf(message);
  return withoutRecipes([cause, ...advice.map(withoutCommand)].filter(Boolean).join("; "));
}
