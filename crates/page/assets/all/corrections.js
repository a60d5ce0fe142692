// A turn and a date are facts about the photo, and not about one of its audiences. So they go to every album in which the user may
// change the photo, with one Undo.

import { allAlbums } from "../core/api.js";
import { t } from "../core/language.js";
import { listed } from "../core/text.js";
import { filterOf, stepsOf } from "../editor/names.js";
import { findInLibrary, inEach, loadTiles, mayEditIn } from "./albums.js";

/** @typedef {import("../timeline/actions.js").Targets} Targets */
/** @typedef {Awaited<ReturnType<typeof findInLibrary>>} Holders */

const QUARTER_DEGREES = 90;
/** What these make of a photo depends on how its album has turned it. */
const UPRIGHT_FILTERS = ["rotate", "background", "backdrop"];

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

/** The entry of a command's field `in_sight` for a tile. @param {import("../core/types.js").Tile} tile */
const seenAs = ({ turn, taken }) => ({ quarters: turn / QUARTER_DEGREES, taken });

/**
 * Makes a correction in every album. It starts from the turn or the date in sight, also in an album that has another one.
 * @param {Targets} targets @param {"turn" | "set-date"} command @param {object} fields
 */
async function correctEverywhere(targets, command, fields) {
  const list = targets.images[0].album_ids ? allAlbums : targets.api;
  const [holders, tilesInSight] = await Promise.all([findInLibrary(targets.images), loadTiles(list, targets.images)]);

  const fact = command === "turn" ? "turn" : "taken";
  const tileInSight = new Map(tilesInSight.map((tile) => [tile.hash, tile]));
  const differing = holders.flatMap(({ images }) => images.filter((tile) => tile[fact] !== tileInSight.get(tile.hash)?.[fact]));
  const disputed = new Set(differing.map(({ hash }) => hash));

  const starts = tilesInSight.filter(({ hash }) => disputed.has(hash)).map((tile) => [tile.hash, seenAs(tile)]);
  const inSight = starts.length > 0 ? Object.fromEntries(starts) : undefined;

  const asked = albumsToCorrect(targets, holders);
  const answer = await inEach(asked, ({ api, images }) => api.run(command, { ...fields, in_sight: inSight }, images));
  return { ...answer, remarks: remarksOn(holders, asked, answer.succeeded) };
}

/** @param {Targets} targets @param {number} quarters Clockwise. */
export const turnEverywhere = (targets, quarters) => correctEverywhere(targets, "turn", { quarters });

/** @param {Targets} targets @param {object} fields Those of `set-date`. */
export const setDateEverywhere = (targets, fields) => correctEverywhere(targets, "set-date", fields);

/**
 * Gives photos of one album the turn or the date that their models have among all photos, unless they have that already.
 * @param {import("../core/api.js").Api} api @param {"turn" | "taken"} fact
 * @param {Map<string, string>} models The hash of each photo, with that of its model.
 * @returns {Promise<string[]>} The ids for an undo.
 */
export async function adoptFact(api, fact, models) {
  const asImages = (/** @type {Iterable<string>} */ hashes) => [...hashes].map((hash) => ({ hash }));
  const [own, seen] = await Promise.all([loadTiles(api, asImages(models.keys())), loadTiles(allAlbums, asImages(models.values()))]);
  const seenByHash = new Map(seen.map((tile) => [tile.hash, tile]));

  /** @type {Record<string, ReturnType<typeof seenAs>>} */
  const in_sight = {};
  for (const tile of own) {
    const model = seenByHash.get(models.get(tile.hash) ?? "");
    if (model && model[fact] !== tile[fact]) in_sight[tile.hash] = seenAs(model);
  }

  const differing = own.filter(({ hash }) => hash in in_sight);
  if (differing.length === 0) return [];

  const answer = await (fact === "turn" ? api.run("turn", { quarters: 0, in_sight }, differing) : api.run("set-date", { shift: "0s", in_sight }, differing));
  return answer.commands;
}

/**
 * Makes versions of photos that were chosen among all photos, where they may have a turn that only another album has. If the result
 * depends on the turn, the album of the versions gets it first.
 * @template {{commands: string[]}} Answer
 * @param {import("../core/api.js").Api} api @param {{hash: string, album_ids?: string[]}[]} photos @param {string} recipe
 * @param {() => Promise<Answer>} makeVersions
 */
export async function filterAsSeen(api, photos, recipe, makeVersions) {
  const dependsOnTurn = stepsOf(recipe).some((step) => UPRIGHT_FILTERS.includes(filterOf(step)));
  const hashes = photos.filter((photo) => photo.album_ids && dependsOnTurn).map(({ hash }) => hash);
  const commands = await adoptFact(api, "turn", new Map(hashes.map((hash) => [hash, hash])));

  try {
    const answer = await makeVersions();
    return { ...answer, commands: [...answer.commands, ...commands] };
  } catch (error) {
    if (commands.length > 0) await api.run("undo", { commands });
    throw error;
  }
}
