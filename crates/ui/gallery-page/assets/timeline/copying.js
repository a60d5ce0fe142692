// Adds photos to another album, or moves them there.

import { chooseAlbum } from "../albums/choose.js";
import { changePhotos } from "../all/albums.js";
import { h } from "../core/dom.js";
import { change, withProgress } from "../core/feedback.js";
import { tickBox } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { go } from "../core/router.js";
import { named } from "./actions.js";

/** @typedef {import("./actions.js").Targets} Targets */

/**
 * Asks for the other album, and whether other people's comments go along. Resolves to null if the user cancels.
 * @param {Targets} targets @param {string} title @param {import("../core/dom.js").ButtonOptions} [otherButton]
 */
async function askDestination({ api, images }, title, otherButton) {
  const tick = tickBox(t("Take all comments along, also private ones and those of other people"));
  const note = [
    whatGoesAlong(images),
    images.some(({ comments, beneath }) => comments || beneath) && tick.element,
  ];
  const album = await chooseAlbum(api.id, `${title} · ${named(images)}`, note, "", otherButton);
  return album && { album, withAllComments: tick.input.checked };
}

/**
 * The note that comes before photos go into another album.
 * @param {Targets["images"]} [images] It is left out while they are still to be chosen.
 */
export function whatGoesAlong(images) {
  const mayBeEdited = images?.some(({ shows }) => shows) ?? true;
  return [
    h("p", { class: "muted" }, t("Captions, tags, names and places go along. So do your own comments, except those in a private album.")),
    mayBeEdited && h("p", null, t("The original of an edited photo goes along too, and members can open it. To share only the edit, use “Save as a new photo” in the editor.")),
  ];
}

/** @param {Targets} targets */
export async function copy(targets) {
  const { api, me, images } = targets;
  let wantsChapter = false;
  // For the same people, a chapter keeps the photos apart without copies whose captions drift.
  const asChapter = { label: t("A chapter instead"), onClick: () => (wantsChapter = true) };

  const wish = await askDestination(targets, t("Add to an album"), !images[0].album_ids && isAtLeast(me, "contributor") ? asChapter : undefined);
  if (wantsChapter) return (await import("../chapters/dialogs.js")).putIntoChapter(api, images);
  if (!wish) return null;

  const open = { label: t("Open the album"), onClick: () => go(`#/album/${wish.album.id}`) };
  return addToAlbum(targets, wish.album, wish.withAllComments, { text: "", action: open });
}

/** @param {Targets} targets @param {{id: string, name: string}} album @param {boolean} [withAllComments] @param {Parameters<typeof change>[3]} [offer] */
export function addToAlbum(targets, { id, name: album }, withAllComments = false, offer = null) {
  const work = withProgress(t("Working…"), (options) => changePhotos(targets, "copy-image", { to: id, all_comments: withAllComments }, options));
  return change(targets.api, work, ({ done }) => (done ? tn(done, "Copied {n} photo to {album}", "Copied {n} photos to {album}", { album }) : t("{album} has them already", { album })), offer);
}

/** @param {Targets} targets */
export async function move(targets) {
  const wish = await askDestination(targets, t("Move to another album"));
  if (!wish) return;

  const { album: { id, name: album }, withAllComments } = wish;
  const work = withProgress(t("Working…"), (options) => changePhotos(targets, "move-image", { to: id, all_comments: withAllComments }, options));
  const answer = await change(targets.api, work, ({ done }) => (done ? tn(done, "Moved {n} photo to {album}", "Moved {n} photos to {album}", { album }) : t("{album} has them already", { album })));
  return answer?.done ? answer : null;
}
