// An edit is saved in one album. This file says which other albums show the photo differently, and offers to show the edit there too.

import { change, withProgress } from "../core/feedback.js";
import { t } from "../core/language.js";
import { listed } from "../core/text.js";
import { filterOf, isAlgorithm, stepsOf } from "../editor/names.js";
import { findInLibrary, inEach, mayEditIn } from "./albums.js";

/** @import { Api, ImageId, Tile } from "../core/types.js" */
/** @typedef {{text: string, action: {label: string, onClick: () => Promise<unknown>} | null}} Offer */
/** @typedef {Awaited<ReturnType<typeof findInLibrary>>[number]} Holder */

/** The filters that leave a part of the picture out, as in the crate `versions`. */
const CUTTING_FILTERS = ["crop", "unskew", "straighten", "hide", "background"];

/** @type {(holders: Holder[]) => string} */
const namesOf = (holders) => listed(holders.map(({ album }) => album));

/** @type {(api: Api, tile: Tile) => Promise<string[]>} The steps of the edit that a tile shows. */
const loadSteps = async (api, { shows }) => (shows ? stepsOf((await api.get(`api/image/${shows.hash}`)).image.recipe ?? "") : []);

/**
 * @param {Holder[]} others
 * @param {(holder: Holder, options: import("../core/api.js").PostOptions) => Promise<import("../core/types.js").Commands["filter"]>} edit
 * @returns {Offer["action"]} Null if the user may edit in none of them.
 */
function showThereToo(others, edit) {
  const editable = others.filter(mayEditIn);
  if (editable.length === 0) return null;

  const onClick = () => {
    const work = withProgress(t("Working…"), (options) => inEach(editable, (holder) => edit(holder, options)));
    return change(editable[0].api, work, ({ succeeded }) => t("The edit is now shown in {albums} too. Members can still open the original.", { albums: namesOf(succeeded) }));
  };
  return { label: t("Show it there too"), onClick };
}

/**
 * For the edit that the album of `api` shows of one photo. Null if there is none, or if all other albums show it too.
 * @param {Api} api @param {ImageId} photo
 * @returns {Promise<Offer | null>}
 */
export async function offerEdit(api, photo) {
  const holders = await findInLibrary([photo]);
  const shown = holders.find((holder) => holder.api.id === api.id)?.images[0]?.shows;
  const others = holders.filter(({ images: [tile] }) => tile && tile.shows?.hash !== shown?.hash);
  if (!shown || others.length === 0) return null;

  const { image: { recipe }, source } = await api.get(`api/image/${shown.hash}`);
  const cuts = stepsOf(recipe ?? "").filter((step) => CUTTING_FILTERS.includes(filterOf(step)));
  /** @type {string[][]} */
  const stepsOfOthers = await Promise.all(others.map((holder) => (cuts.length > 0 ? loadSteps(holder.api, holder.images[0]) : [])));
  const uncovered = others.filter((_, index) => cuts.some((cut) => !stepsOfOthers[index].includes(cut)));

  const text = uncovered.length > 0
    ? t("What was cropped or hidden can still be seen in {albums}.", { albums: namesOf(uncovered) })
    : t("The edit is not shown in {albums}.", { albums: namesOf(others) });

  // Each album makes the picture again from its own entry of the photo, so no caption or comment goes along.
  if (!recipe || !source || isAlgorithm(recipe)) return { text, action: null };
  return { text, action: showThereToo(others, (holder, options) => holder.api.run("filter", { recipe, show: true }, [source], options)) };
}

/**
 * For a recipe that was applied to many photos. In the other albums too it keeps what each of them has cropped.
 * @param {{api: Api, images: ImageId[]}[]} edited The photos by the albums in which it was applied.
 * @param {string} recipe
 * @returns {Promise<Offer | null>}
 */
export async function offerRecipe(edited, recipe) {
  const done = new Set(edited.flatMap(({ api, images }) => images.map(({ hash }) => `${api.id} ${hash}`)));
  const holders = await findInLibrary(edited.flatMap(({ images }) => images));

  const lacking = holders.map((holder) => ({ ...holder, images: holder.images.filter(({ hash }) => !done.has(`${holder.api.id} ${hash}`)) }));
  const others = lacking.filter(({ images }) => images.length > 0);
  if (others.length === 0) return null;

  const action = showThereToo(others, ({ api, images }, options) => api.run("filter", { recipe, on_shown: true }, images.map((tile) => tile.shows ?? tile), options));
  return { text: t("The edit is not shown in {albums}.", { albums: namesOf(others) }), action };
}
