// Downloads the photos that a member has chosen.

import { undecidedText } from "../core/api.js";
import { showError, toast, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { listed } from "../core/text.js";
import { asShown, named } from "./actions.js";

/** @import { Image, Targets } from "./actions.js" */

const idsOf = (/** @type {Image[]} */ images) => images.map(({ hash, name }) => ({ hash, name }));

/**
 * Gives one file or one archive, also for the photos of several albums.
 * @param {Targets} targets
 * @param {{finished?: boolean, stacks?: boolean, jpegs?: object, strip_gps?: boolean, credit?: boolean, names?: string | null}} form
 *   One finished file for each photo, or all its files as stored.
 */
export async function download(targets, form) {
  const undecided = targets.images.filter((image) => !form.stacks && image.shows?.undecided);
  if (undecided.length > 0) {
    toast(`${listed(undecided.map(({ name }) => name))}: ${undecidedText()}`);
    const images = targets.images.filter((image) => !undecided.includes(image));
    if (images.length === 0) return;
    targets = { ...targets, images };
  }

  // Each file comes from the album whose picture the list shows.
  const api = targets.api.of(targets.images[0]);
  /** @type {Record<string, Image[]>} */
  const files = {};
  for (const image of targets.images) (files[String(targets.api.of(image).id)] ??= []).push(...idsOf([form.stacks ? image : asShown(image)]));
  const { [String(api.id)]: images, ...others } = files;

  const wish = { ...form, images, others: Object.keys(others).length > 0 ? others : undefined, among_all: Boolean(targets.images[0].album_ids) };
  const answer = await withProgress(t("Working…"), ({ signal }) => api.post("api/download", wish, { signal })).catch(showError);
  if (!answer) return;
  Object.assign(document.createElement("a"), { href: api.url(answer.path), download: "" }).click();

  const { missing, uncorrected } = answer;
  const some = (/** @type {string[]} */ names) => (names.length > 3 ? tn(names.length, "{n} file", "{n} files") : listed(names));
  const remarks = [
    missing.length > 0 && t("Not here yet, so left out: {names}", { names: some(missing) }),
    uncorrected.length > 0 && t("Without the album’s rotation, date or place, because of the file type: {names}", { names: some(uncorrected) }),
  ].filter(Boolean);
  if (remarks.length > 0) toast(remarks.join(" · "));
  return { missing };
}

/** @param {Targets} targets */
export async function downloadJpegs(targets) {
  const { askJpegSize } = await import("./questions.js");
  const wishes = await askJpegSize(named(targets.images));
  return wishes && download(targets, { finished: true, ...wishes });
}
