// A turn and a date are facts about the photo, and not about one of its audiences. So they go to every album in which the user may
// change the photo, with one Undo.

import { t } from "../core/language.js";
import { listed } from "../core/text.js";
import { findInLibrary, inEach, mayEditIn } from "./albums.js";

/** @typedef {import("../timeline/actions.js").Targets} Targets */
/** @typedef {Awaited<ReturnType<typeof findInLibrary>>} Holders */

const QUARTER_DEGREES = 90;

/**
 * The albums that got a correction, and those that did not. It is empty for a photo that is in one album.
 * @type {(holders: Holders, asked: {album: string}[], changed: {album: string}[]) => string[]}
 */
function remarksOn(holders, asked, changed) {
  const namesOf = (/** @type {{album: string}[]} */ parts) => [...new Set(parts.map(({ album }) => album))];
  const albums = namesOf(changed);
  const missed = namesOf(asked.filter((part) => !changed.includes(part)));
  const readOnly = holders.filter((holder) => !mayEditIn(holder)).map(({ album }) => album);

  return [
    ...(holders.length > 1 && albums.length > 0 ? [t("This counts in {albums}", { albums: listed(albums) })] : []),
    ...(missed.length > 0 ? [t("Not changed in {albums}. Undo this, and try again.", { albums: listed(missed) })] : []),
    ...(readOnly.length > 0 ? [t("Unchanged in {albums}, where you can only look", { albums: listed(readOnly) })] : []),
  ];
}

/**
 * The albums in which the user may correct the photos. If there is none, the node is asked all the same, and says why not.
 * @type {(targets: Targets, holders: Holders) => (Omit<Holders[number], "images"> & {images: Targets["images"]})[]}
 */
function albumsToCorrect({ api, me, images }, holders) {
  const editable = holders.filter(mayEditIn);
  return editable.length > 0 ? editable : [{ api: api.of(images[0]), album: me.album, images }];
}

/**
 * Afterwards every album shows a photo turned as the list in sight does, also one that had it turned differently.
 * @param {Targets} targets @param {number} quarters Clockwise.
 */
export async function turnEverywhere(targets, quarters) {
  const holders = await findInLibrary(targets.images);

  const albumInSight = new Map(targets.images.map((image) => [image.hash, targets.api.of(image).id]));
  const tilesInSight = holders.flatMap(({ api, images }) => images.filter(({ hash }) => albumInSight.get(hash) === api.id));
  const turnInSight = new Map(tilesInSight.map(({ hash, turn }) => [hash, turn]));

  /** @param {Targets["images"][number]} tile */
  const quartersFor = ({ hash, turn = 0 }) => (quarters + ((turnInSight.get(hash) ?? turn) - turn) / QUARTER_DEGREES + 4) % 4;
  const parts = albumsToCorrect(targets, holders).flatMap((holder) =>
    [1, 2, 3].map((count) => ({ ...holder, count, images: holder.images.filter((tile) => quartersFor(tile) === count) })));

  const asked = parts.filter(({ images }) => images.length > 0);
  const answer = await inEach(asked, ({ api, count, images }) => api.run("turn", { quarters: count }, images));
  return { ...answer, remarks: remarksOn(holders, asked, answer.succeeded) };
}

/** @param {Targets} targets @param {object} fields Those of `set-date`. */
export async function setDateEverywhere(targets, fields) {
  const holders = await findInLibrary(targets.images);

  const asked = albumsToCorrect(targets, holders);
  const answer = await inEach(asked, ({ api, images }) => api.run("set-date", fields, images));
  return { ...answer, remarks: remarksOn(holders, asked, answer.succeeded) };
}
