// Adds photos to another album, or moves them there, and decides whose comments go along.

import { chooseAlbum } from "../albums/choose.js";
import { inEach, loadTiles } from "../all/albums.js";
import { albumApi, home } from "../core/api.js";
import { h } from "../core/dom.js";
import { change, toast, withProgress } from "../core/feedback.js";
import { tickBox } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { byOwnAlbum, named } from "./actions.js";

/** @typedef {import("./actions.js").Targets} Targets */

/**
 * Asks for the other album, and whether other people's comments go along. Resolves to null if the user cancels.
 * @param {Targets} targets @param {string} title
 */
async function askDestination({ api, images }, title) {
  const tick = tickBox(t("Take all comments along, also private ones and those of other people"));
  const note = [
    whatGoesAlong(images),
    images.some(({ comments, beneath }) => comments || beneath) && tick.element,
  ];
  const album = await chooseAlbum(api.id, `${title} · ${named(images)}`, note);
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

/**
 * The field `comments` of a copy or a move. What the user has written in a private album was meant for nobody else.
 * @type {(source: import("../core/api.js").Api, withAllComments: boolean) => Promise<string>}
 */
async function whoseComments(source, withAllComments) {
  if (withAllComments) return "all";

  const { albums } = await home.get("api/home");
  return albums.some(({ id, members }) => id === source.id && members.length > 1) ? "own" : "none";
}

/** @param {Targets} targets */
export async function copy(targets) {
  const wish = await askDestination(targets, t("Add to an album"));
  return wish && addToAlbum(targets, wish.album, wish.withAllComments);
}

/**
 * A photo that the album has already is left alone, since a copy would bring its words there.
 * @param {Targets} targets @param {{id: string, name: string}} album
 */
export function addToAlbum(targets, album, withAllComments = false) {
  const work = withProgress(t("Working…"), async (options) => {
    const present = new Set((await loadTiles(albumApi(album.id), targets.images)).map(({ hash }) => hash));
    const lacking = targets.images.filter(({ hash }) => !present.has(hash));

    return inEach(byOwnAlbum({ ...targets, images: lacking }), async ({ api, images }) => {
      const answer = await api.run("copy-image", { to: album.id, comments: await whoseComments(api, withAllComments) }, images, options);

      // The answer also names the files beneath the photos.
      const copied = new Set(answer.copied.map(({ hash }) => hash));
      return { ...answer, done: images.filter(({ hash }) => copied.has(hash)).length };
    });
  });
  return change(albumApi(album.id), work, ({ done }) => {
    if (!done) return t("{album} has them already", { album: album.name });
    return tn(done, "Copied {n} photo to {album}", "Copied {n} photos to {album}", { album: album.name });
  });
}

/** @param {Targets} targets */
export async function move(targets) {
  const wish = await askDestination(targets, t("Move to another album"));
  if (!wish) return;

  const { album, withAllComments } = wish;
  const groups = byOwnAlbum(targets).filter(({ api }) => api.id !== album.id);
  if (groups.length === 0) return toast(t("{album} has them already", { album: album.name }));

  const work = withProgress(t("Working…"), (options) =>
    inEach(groups, async ({ api, images }) => api.run("move-image", { to: album.id, comments: await whoseComments(api, withAllComments) }, images, options)),
  );
  return change(groups[0].api, work, ({ done }) => tn(done, "Moved {n} photo to {album}", "Moved {n} photos to {album}", { album: album.name }));
}
