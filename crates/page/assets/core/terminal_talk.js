// Takes out of the node's English what only a terminal's user can act on: commands, flags, and the file names of edits.

import { t } from "./language.js";

/** The program's commands. wording.spec.js compares this list and the next with the program's own. */
export const COMMANDS = [
  "add-image", "add-user", "add-vault", "answers", "apply", "approve-device", "backup", "block", "browse", "browsers", "caption",
  "central", "change-password", "chat", "comment", "comments", "compare", "completions", "config", "confirm-words", "connect",
  "connections", "continue-album", "copy-image", "create-album", "delete-album", "delete-set-aside", "demo", "describe-album",
  "devices", "doctor", "duplicates", "empty-trash", "enter-album", "escrow", "export", "faces", "filter", "filters", "forbid-faces",
  "forget-person", "free-space", "fsck", "gallery", "get-images", "get-metadata", "get-or-set", "guest-link", "guest-links",
  "guest-proxy", "held", "help", "hide-person", "holders", "household", "index", "info", "invite", "invites", "join", "keep-best",
  "leave-album", "link", "list", "log", "login", "logout", "man", "members", "merge-people", "move-image", "name-faces", "name-person",
  "net", "notices", "offline", "online", "open", "peers", "people", "pin", "places", "preview", "publish", "published", "purge",
  "purges", "quit-album", "rate-image", "recover", "recovery-words", "register", "rehearse", "remove-image", "remove-user", "remove-vault",
  "rename-album", "rename-image", "rename-person", "restore", "restore-backup", "revoke-device", "save", "say", "search", "service",
  "set-cover", "set-date", "set-name", "set-place", "set-role", "set-top", "show", "similar", "split-person", "stage", "status",
  "storage", "sync", "tag", "tags", "timeline", "trash", "turn", "tv", "unblock", "undo", "unname-person", "unpin", "untag", "up",
  "vaults", "verify", "verify-user", "watch", "watch-folder", "web-space", "why",
];

export const FILTERS = [
  "auto", "autolevels", "backdrop", "background", "balance", "blur", "box", "brightness", "cartoon", "clahe", "contrast", "crop",
  "edges", "enhance", "equalize", "exposure", "flip", "gamma", "grayscale", "hide", "highlights", "invert", "kuwahara", "levels",
  "median", "oil", "pencil", "pixelate", "posterize", "resize", "rotate", "saturation", "sepia", "shadows", "sharpen", "straighten",
  "style", "threshold", "transfer", "unfade", "unskew", "vignette", "warmth",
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
    if (!name || name.startsWith("--") || COMMANDS.includes(name)) return found.index;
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
