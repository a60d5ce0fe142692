// Lists of photos besides the timeline's own: files that are named one by one, as the hits of a search, and the album in another order.

import { loadTiles } from "../all/albums.js";
import { tilesOf } from "../timeline/tiles.js";

/**
 * @typedef {import("../core/types.js").Api} Api
 * @typedef {import("../core/types.js").Tile} Tile
 * @typedef {import("../timeline/tiles.js").Listing} Listing
 * @typedef {import("../core/types.js").Commands["find"]} Hits
 */

const IMAGES_MAX = 200; // in one answer of `api/images`
/** The query of `api/images` for each order. @type {Record<string, import("../core/api.js").Query>} */
const ORDERS = { added: { reverse: "true" }, name: { sort: "name" }, rating: { sort: "rating" } };

/**
 * The list stays as it was found, however the search would answer while the user scrolls.
 * @param {Api} api @param {Pick<Hits, "files" | "months">} hits @returns {Listing}
 */
export const listOfFiles = (api, { files, months }) => ({
  total: files.length,
  months,
  load: async (offset, limit) => tilesOf(await api.run("tiles", { files: files.slice(offset, offset + limit) })),
  positionOf: async (hash) => (files.includes(hash) ? files.indexOf(hash) : null),
});

/**
 * The whole album, or the photos with a name.
 * @param {Api} api @param {string} order A key of `ORDERS`. @param {string} [name] @returns {Promise<Listing>}
 */
export async function listInOrder(api, order, name) {
  // This route compares whole names.
  const pattern = name && (/[*?[]/.test(name) ? name : `*${name}*`);
  /** @type {(offset: number, limit: number) => Promise<import("../core/types.js").Routes["api/images"]>} */
  const list = (offset, limit) => api.get("api/images", { ...ORDERS[order], name: pattern, stacks: "true", offset, limit });
  /** The server knows positions only in the order of the days. @type {Map<string, number>} */
  const positions = new Map();
  /** @type {Listing["load"]} */
  async function load(offset, limit) {
    const images = [];
    for (let done = 0; done < limit; done += IMAGES_MAX) images.push(...(await list(offset + done, Math.min(IMAGES_MAX, limit - done))).images);
    images.forEach(({ hash }, index) => positions.set(hash, offset + index));
    return loadTiles(api, images);
  }
  return {
    total: (await list(0, 1)).total,
    months: null,
    load,
    async positionOf(hash, near) {
      if (!positions.has(hash)) await load(Math.max(0, Math.floor(near) - IMAGES_MAX), 2 * IMAGES_MAX);
      return positions.get(hash) ?? null;
    },
  };
}
