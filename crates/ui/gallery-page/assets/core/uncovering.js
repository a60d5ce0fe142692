// The node's question before a command shows what a crop or a box has left out, in the page's words.

import { confirm } from "./dialogs.js";
import { t, tn } from "./language.js";
import { listed } from "./text.js";

/** @typedef {{photo: string, hides: boolean, album?: string, is_private?: boolean}[]} UncoveredPhotos */

/** Most photos that the question names. */
const NAMED_MAX = 5;

/** Where nobody else sees a photo, only a box is asked about. @param {UncoveredPhotos} photos */
function privateText(photos) {
  if (photos.length === 1) return t("An edit hides a part of {name}. If you go on, that part is shown again.", { name: photos[0].photo });
  return tn(photos.length, "Edits hide parts of {n} photo. If you go on, those parts are shown again.", "Edits hide parts of {n} photos. If you go on, those parts are shown again.");
}

/** @param {UncoveredPhotos} photos */
function sharedText(photos) {
  if (photos.length === 1) return t("An edit leaves out a part of {name}. If you go on, other people can see that part.", { name: photos[0].photo });
  return tn(photos.length, "Edits leave out parts of {n} photo. If you go on, other people can see those parts.", "Edits leave out parts of {n} photos. If you go on, other people can see those parts.");
}

/**
 * Resolves to whether the user agrees that these are uncovered.
 * @param {UncoveredPhotos} photos
 * @returns {Promise<boolean>}
 */
export async function confirmUncovering(photos) {
  const title = photos.some(({ hides }) => hides) ? t("Show what was hidden?") : t("Show what was cut off?");
  const text = photos.every((photo) => photo.is_private) ? privateText(photos) : sharedText(photos);

  const albums = [...new Set(photos.flatMap(({ album }) => album ?? []))];
  const where = albums.length > 0 && t("It is hidden in {albums}.", { albums: listed(albums) });

  // Whoever shares a whole album has to know which photos to look at.
  const names = photos.slice(0, NAMED_MAX).map(({ photo }) => photo);
  const which = photos.length > 1 && `(${names.join(", ")}${photos.length > NAMED_MAX ? ", …" : ""})`;
  return confirm({ title, text: [text, where, which].filter(Boolean).join(" "), yes: t("Show it anyway"), danger: true });
}
