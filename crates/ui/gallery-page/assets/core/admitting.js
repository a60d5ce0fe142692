// The node's question before photos enter an album that others see, in the page's words.

import { confirm } from "./dialogs.js";
import { t } from "./language.js";

/** @typedef {{kind: string, photo: string, album: string, user: string}} Doubt */

/** Most photos that the question names. */
const NAMED_MAX = 5;

/** @param {Doubt} doubt */
function sentenceOf({ kind, photo: name, album, user: who }) {
  if (kind === "removed-heir") return t("{who} is no longer a member under the former owner, but gets what you add to {albums}.", { who, albums: album });
  if (kind === "covered") return t("A part of {name} is hidden in {album}. The members would see that part.", { name, album });
  if (kind === "removed-apart") return t("{name} would return to a shared album, and not to {album}.", { name, album });
  return t("{name} may tell where it was taken.", { name });
}

/**
 * Resolves to whether the user agrees that others get these photos. A page cannot add a library, so it gets no question about one.
 * @param {Doubt[]} doubts
 * @returns {Promise<boolean>}
 */
export function confirmAdmitting(doubts) {
  const sentences = doubts.slice(0, NAMED_MAX).map(sentenceOf);
  if (doubts.length > NAMED_MAX) sentences.push("…");
  return confirm({ title: t("Share these photos?"), text: sentences.join(" "), yes: t("Share anyway"), danger: true });
}
