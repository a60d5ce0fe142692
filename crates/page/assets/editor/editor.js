// Edits one photo, and saves the result as the version that the album shows of it.

import { turnEverywhere } from "../all/corrections.js";
import { offerEdit } from "../all/edits.js";
import { change, progress, toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { resume } from "./resume.js";
import { openWorkbench } from "./workbench.js";

/** @import { Api } from "../core/api.js" */
/** @import { ImageId } from "../core/types.js" */
/** @typedef {{answer: {commands: string[]}, text: string, isOtherPicture: boolean}} Saved */

const QUARTER_TURN = /^rotate:(90|180|270)$/;

/**
 * Opens the editor.
 * @param {{api: Api, me: import("../core/types.js").Me, image: ImageId & {shows?: ImageId | null}}} options
 * @returns {Promise<boolean>} Whether the album shows another picture now.
 */
export async function openEditor({ api, me, image }) {
  const { photo, start } = image.shows ? await resume(api, image.shows) : { photo: image, start: "" };
  const saved = await openWorkbench(api, photo, {
    title: image.name,
    yes: t("Save"),
    mayCrop: true,
    start,
    finish: (draft, signal) => (start || !QUARTER_TURN.test(draft.recipe) ? save({ api, me }, draft, signal) : turn({ api, me }, draft)),
    saveAsNew: (draft, signal) => saveAsNew(api, draft, signal),
  });
  if (!saved) return false;

  // The edit is saved whatever becomes of this question.
  const offer = saved.isOtherPicture ? await offerEdit(api, image).catch(() => null) : null;
  await change(api, saved.answer, saved.text, offer);
  return saved.isOtherPicture;
}

/**
 * The album can show a photo turned, which costs no second file.
 * @param {import("../all/albums.js").Shown} album
 * @param {import("./draft.js").Draft} draft
 * @returns {Promise<Saved | null>}
 */
async function turn(album, { photo: { hash, name }, recipe }) {
  const answer = await turnEverywhere({ ...album, images: [{ hash, name }] }, Number(QUARTER_TURN.exec(recipe)?.[1]) / 90);
  return { answer, text: [t("Turned {name}", { name }), ...answer.remarks].join(" · "), isOtherPicture: false };
}

/**
 * @param {import("../all/albums.js").Shown} album
 * @param {import("./draft.js").Draft} draft
 * @param {AbortSignal} closed
 * @returns {Promise<Saved | null>}
 */
async function save({ api, me }, { photo, recipe }, closed) {
  if (!recipe) {
    return { answer: await api.run("set-top", {}, [photo]), text: t("The album now shows {name}", { name: photo.name }), isOtherPicture: true };
  }
  const answer = await runFilter(api, photo, { recipe, show: true }, closed);
  if (answer.images?.length) return { answer, text: t("Saved in {album}. The original is kept.", { album: me.album }), isOtherPicture: true };
  await change(api, answer);
  return null;
}

/**
 * @param {Api} api
 * @param {import("./draft.js").Draft} draft
 * @param {AbortSignal} closed
 */
async function saveAsNew(api, { photo, recipe }, closed) {
  const answer = await runFilter(api, photo, { recipe, separate: true }, closed);
  const name = answer.images?.[0]?.name;
  await change(api, answer, name && t("Saved as {name}", { name }));
  return !!name;
}

/**
 * Shows the progress, with a button that stops it.
 * @param {Api} api
 * @param {ImageId} photo
 * @param {{recipe: string, show?: boolean, separate?: boolean}} request
 * @param {AbortSignal} closed
 */
function runFilter(api, photo, request, closed) {
  const stop = new AbortController();
  closed.addEventListener("abort", () => stop.abort());
  const bar = progress(t("Saving the version"), () => {
    stop.abort();
    toast(t("Saving was stopped"));
  });
  /** @param {import("../core/types.js").Progress} report */
  const onProgress = ({ done, total }) => bar.set(done, total);
  return api.run("filter", request, [photo], { onProgress, signal: stop.signal }).finally(bar.end);
}
