// An edit is saved in one album. This file says which other albums show the photo differently, and offers to show the edit there too.

import { albumApi, allAlbums } from "../core/api.js";
import { change, withProgress } from "../core/feedback.js";
import { t } from "../core/language.js";
import { listed } from "../core/text.js";
import { filterOf, isAlgorithm, stepsOf } from "../editor/names.js";
import { changePhotos, changedAlbums, loadTiles } from "./albums.js";

/** @import { Api, ImageId, Tile } from "../core/types.js" */
/** @typedef {{text: string, action: {label: string, onClick: () => Promise<unknown>} | null}} Offer */
/** @typedef {import("../../replies.js").ChangedInAlbum} OtherAlbum */

/** The filters that leave a part of the picture out, as in the crate `versions`. */
const CUTTING_FILTERS = ["crop", "unskew", "straighten", "hide", "background"];

/** @type {(albums: OtherAlbum[]) => string} */
const namesOf = (albums) => listed(albums.map(({ name }) => name));

/** @type {(api: Api, tile: Tile) => Promise<string[]>} The steps of the edit that a tile shows. */
const loadSteps = async (api, { shows }) => (shows ? stepsOf((await api.get(`api/image/${shows.hash}`)).image.recipe ?? "") : []);

/**
 * The albums that have these photos, besides the one in which their edits are saved.
 * @type {(chosen: Parameters<typeof changePhotos>[0], recipe: string) => Promise<OtherAlbum[]>}
 */
const otherAlbums = async (chosen, recipe) => (await changePhotos(chosen, "filter", { recipe, elsewhere: true, dry_run: true })).albums;

/**
 * @param {OtherAlbum[]} others @param {Parameters<typeof changePhotos>[0]} chosen @param {object} fields Those of `filter`.
 * @returns {Offer["action"]} Null if the user may edit in none of them.
 */
function showThereToo(others, chosen, fields) {
  const albums = others.filter((album) => !album.is_read_only).map(({ id }) => id);
  if (albums.length === 0) return null;

  const onClick = () => {
    const work = withProgress(t("Working…"), (options) => changePhotos(chosen, "filter", { ...fields, elsewhere: true, albums }, options));
    return change(allAlbums, work, (answer) =>
      answer.done ? t("The edit is now shown in {albums} too. Members can still open the original.", { albums: changedAlbums(answer) }) : t("Nothing was changed."),
    );
  };
  return { label: t("Show it there too"), onClick };
}

/**
 * For the edit that the album of `api` shows of one photo. Null if there is none, or if all other albums show it too.
 * @param {Api} api @param {ImageId} photo
 * @returns {Promise<Offer | null>}
 */
export async function offerEdit(api, photo) {
  const id = { hash: photo.hash, name: photo.name };
  const shown = (await loadTiles(api, [id]))[0]?.shows;
  if (!shown) return null;
  const { image: { recipe }, source } = await api.get(`api/image/${shown.hash}`);

  const withTile = async (/** @type {OtherAlbum} */ album) => ({ ...album, tile: (await loadTiles(albumApi(album.id), [id]))[0] });
  const holders = await Promise.all((await otherAlbums({ api, images: [id] }, recipe ?? "")).map(withTile));
  const others = holders.filter(({ tile }) => tile && tile.shows?.hash !== shown.hash);
  if (others.length === 0) return null;

  const cuts = stepsOf(recipe ?? "").filter((step) => CUTTING_FILTERS.includes(filterOf(step)));
  /** @type {string[][]} */
  const stepsOfOthers = await Promise.all(others.map((album) => (cuts.length > 0 ? loadSteps(albumApi(album.id), album.tile) : [])));
  const uncovered = others.filter((_, index) => cuts.some((cut) => !stepsOfOthers[index].includes(cut)));

  const text = uncovered.length > 0
    ? t("What was cropped or hidden can still be seen in {albums}.", { albums: namesOf(uncovered) })
    : t("The edit is not shown in {albums}.", { albums: namesOf(others) });

  // Each album makes the picture again from its own entry of the photo, so no caption or comment goes along.
  if (!recipe || !source || isAlgorithm(recipe)) return { text, action: null };
  return { text, action: showThereToo(others, { api, images: [source] }, { recipe, show: true }) };
}

/**
 * For a recipe that was applied to many photos. In the other albums too it keeps what each of them has cropped.
 * @param {Parameters<typeof changePhotos>[0]} edited @param {string} recipe
 * @returns {Promise<Offer | null>}
 */
export async function offerRecipe(edited, recipe) {
  const others = await otherAlbums(edited, recipe);
  if (others.length === 0) return null;

  return { text: t("The edit is not shown in {albums}.", { albums: namesOf(others) }), action: showThereToo(others, edited, { recipe, on_shown: true }) };
}
