// Among all photos, a photo may have a turn or a date that only another album knows. The editor gives it to the album that it saves in.

import { allAlbums } from "../core/api.js";
import { filterOf, stepsOf } from "../editor/names.js";
import { loadTiles } from "./albums.js";

const QUARTER_DEGREES = 90;
/** What these make of a photo depends on how its album has turned it. */
const UPRIGHT_FILTERS = ["rotate", "background", "backdrop"];

/** @param {string} recipe */
export const dependsOnTurn = (recipe) => stepsOf(recipe).some((step) => UPRIGHT_FILTERS.includes(filterOf(step)));

/** The entry of a command's field `in_sight` for a tile. @param {import("../core/types.js").Tile} tile */
const seenAs = ({ turn, taken }) => ({ quarters: turn / QUARTER_DEGREES, taken });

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
  const hashes = photos.filter((photo) => photo.album_ids && dependsOnTurn(recipe)).map(({ hash }) => hash);
  const commands = await adoptFact(api, "turn", new Map(hashes.map((hash) => [hash, hash])));

  try {
    const answer = await makeVersions();
    return { ...answer, commands: [...answer.commands, ...commands] };
  } catch (error) {
    if (commands.length > 0) await api.run("undo", { commands });
    throw error;
  }
}
