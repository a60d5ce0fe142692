// Words what the node says for the page: failures, warnings and reports. No view shows a text of the node except through these.

import { shownName } from "./edit_names.js";
import { isEnglish, t } from "./language.js";
import { sentence } from "./text.js";

/** @typedef {{code?: string, message?: string, hint?: string, reason?: Reason}} Failure */
/** @typedef {import("./known_failures.js").Reason} Reason */

/** What each code of a failure means. @type {Record<string, string>} */
const CODE_MEANINGS = {
  usage: t("That does not work. Check what you entered."),
  auth: t("The password, code or name is not right."),
  not_found: t("That was not found. It may have been removed, or not have arrived yet."),
  denied: t("That is not allowed."),
  unreachable: t("The other side cannot be reached. Try again later."),
  partial: t("Only a part was done."),
  ambiguous: t("Several have this name."),
  not_an_image: t("That is not a photo or video that calotype can use."),
  too_large: t("That is too large."),
  damaged: t("The file is damaged."),
  disk_full: t("There is no space left on the disk."),
  busy: t("The computer is busy. Try again in a moment."),
  exists: t("That exists already."),
  internal: t("Something went wrong."),
  refused: t("That is not allowed."),
  ended: t("This browser is no longer connected."),
};

/** @type {(reason: Reason) => string | undefined} */
let knownFailure = () => undefined;

/**
 * Sets how common failures are recognised. A published page talks to no node, and is smaller without their texts.
 * @param {typeof knownFailure} lookUp
 */
export function recogniseFailuresBy(lookUp) {
  knownFailure = lookUp;
}

/**
 * A warning, a hint or a report of the node, as a sentence. It stays English.
 * @param {string} message
 */
export const nodeText = (message) => sentence(message);

/**
 * The cause of a failure, and the way out. The cause of a rare failure stays English, so in another language the meaning of its code
 * comes first.
 * @param {Failure} failure
 */
export function failureText({ code = "", message = "", hint, reason }) {
  const known = reason && knownFailure(reason);
  if (known) return known;

  const details = [nodeText(message), nodeText(hint ?? "")].filter(Boolean).join(" ");
  return isEnglish || !CODE_MEANINGS[code] ? details : `${CODE_MEANINGS[code]} (${details})`;
}

/**
 * Why one of several photos was not changed.
 * @param {Failure & {name: string}} failure The name is empty if the failure is about no photo.
 */
export function failedPhotoText({ name, code, message, reason }) {
  const why = failureText({ code, message, reason });
  return name ? `${shownName(name)}: ${why}` : why;
}

/**
 * Says what an undo has come to.
 * @param {Pick<import("../../replies.js").ChangeReport, "effect" | "lacks_originals">} answer
 * @param {string} [doneText] What the page said when the change was made.
 */
export function undoneText({ effect, lacks_originals: lacksOriginals }, doneText) {
  const undone = (/** @type {string | undefined} */ what) => (what ? `${t("Undone")}: ${what}` : t("Undone"));
  const unchanged = `${undone(doneText)} · ${t("The album shows the same as before.")}`;
  const texts = {
    nothing: t("Nothing was left to undo"),
    "shows-the-same": unchanged,
    "taken-back": undone(doneText),
    "picture-stays": unchanged,
    "earlier-picture": undone(t("The album shows the earlier picture again.")),
    "taken-out-of-edit": undone(t("Your edits are gone. Those of others stay.")),
  };
  return [texts[effect ?? "nothing"], lacksOriginals && t("No computer is known to have the originals of some of these photos.")].filter(Boolean).join(" · ");
}
