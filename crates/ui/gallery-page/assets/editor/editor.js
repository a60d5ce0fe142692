// Edits one photo, and saves the result as the version that the album shows of it.

import { changePhotos, withAlbums } from "../all/albums.js";
import { offerEdit } from "../all/edits.js";
import { requirePicture } from "../core/api.js";
import { change, progress, toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { withClashSettled } from "./clash.js";
import { resume } from "./resume.js";
import { openWorkbench } from "./workbench.js";

/** @import { Api } from "../core/api.js" */
/** @typedef {{answer: {commands: string[]}, text: string, isOtherPicture: boolean}} Saved */
/** @typedef {import("../all/albums.js").Shown} Place The album in which the edit is saved. */

/** A recipe needs a step, and an edit leaves this one out. */
const NO_STEP = "warmth:0";
const QUARTER_TURN = /^rotate:(90|180|270)$/;

/**
 * Opens the editor.
 * @param {Place & {image: import("../core/types.js").Tile}} options
 * @returns {Promise<boolean>} Whether the album shows another picture now.
 */
export async function openEditor({ image, ...place }) {
  const { api } = place;
  requirePicture(image);
  const { photo, start } = image.shows ? await resume(api, image.shows, image.album_ids) : { photo: image, start: "" };
  const saved = await openWorkbench(api, photo, {
    title: image.name,
    yes: t("Save"),
    mayCrop: true,
    start,
    finish: (draft, signal) => (start || !QUARTER_TURN.test(draft.recipe) ? save(place, draft, (image.shows ?? image).hash, signal) : turn(place, draft)),
    saveAsNew: (draft, signal) => saveAsNew(place, draft, signal),
  });
  if (!saved) return false;

  // The edit is saved whatever becomes of this question.
  const offer = saved.isOtherPicture ? await offerEdit(api, image).catch(() => null) : null;
  await change(api, saved.answer, saved.text, offer);
  return saved.isOtherPicture;
}

/**
 * The album can show a photo turned, which costs no second file.
 * @param {Place} album
 * @param {import("./draft.js").Draft} draft
 * @returns {Promise<Saved | null>}
 */
async function turn(album, { photo: { hash, name, album_ids }, recipe }) {
  const answer = await changePhotos({ ...album, images: [{ hash, name, album_ids }] }, "turn", { quarters: Number(QUARTER_TURN.exec(recipe)?.[1]) / 90 });
  return { answer, text: withAlbums(t("Turned {name}", { name }), answer), isOtherPicture: false };
}

/**
 * @param {Place} place
 * @param {import("./draft.js").Draft} draft
 * @param {string} beganFrom The hash of the picture that the photo showed when the editor was opened.
 * @param {AbortSignal} closed
 * @returns {Promise<Saved | null>}
 */
async function save({ api, me }, { photo, recipe }, beganFrom, closed) {
  const request = { recipe: recipe || NO_STEP, show: true, began_from: beganFrom };
  const answer = await withClashSettled((overrules) => runFilter(api, photo, { ...request, overrules }, closed));

  const isOriginal = !answer.images?.length && answer.done > 0;
  if (isOriginal) return { answer, text: t("The album now shows {name}", { name: photo.name }), isOtherPicture: true };
  if (answer.images?.length) return { answer, text: t("Saved in {album}. The original is kept.", { album: me.album }), isOtherPicture: true };
  await change(api, answer);
  return null;
}

/**
 * @param {Place} place
 * @param {import("./draft.js").Draft} draft
 * @param {AbortSignal} closed
 */
async function saveAsNew({ api }, { photo, recipe }, closed) {
  const answer = await runFilter(api, photo, { recipe, separate: true }, closed);
  const made = answer.images?.[0];

  await change(api, answer, made && t("Saved as {name}", { name: made.name }));
  return Boolean(made);
}

/**
 * Shows the progress, with a button that stops it.
 * @param {Api} api
 * @param {import("./photo.js").Photo} photo
 * @param {{recipe: string, show?: boolean, separate?: boolean, began_from?: string, overrules?: boolean}} request
 * @param {AbortSignal} closed
 */
function runFilter(api, photo, request, closed) {
  const stop = new AbortController();
  closed.addEventListener("abort", () => stop.abort());
  const bar = progress(t("Saving"), () => {
    stop.abort();
    toast(t("Saving was stopped"));
  });
  /** @param {import("../core/types.js").Progress} report */
  const onProgress = ({ done, total }) => bar.set(done, total);
  return changePhotos({ api, images: [photo] }, "filter", { ...request, albums: [api.id] }, { onProgress, signal: stop.signal }).finally(bar.end);
}
