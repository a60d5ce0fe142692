// Where the user left each timeline. Back and a reload return there, for as long as the browser's tab is open.

import { recallInTab, rememberInTab } from "../core/memory.js";

/** @typedef {{offset: number, y: number, hash?: string}} Place A photo, and how far below the top of the screen its row begins. */

/** @type {Place} */
const TOP = { offset: 0, y: 0 };

/** @type {(list: string, place: Place | null) => void} Null stands for the top. */
export const keepPlace = (list, place) => rememberInTab(`place.${list}`, place);

/**
 * Loads the list, and finds the place at which it was left.
 * @param {string} list Names the list.
 * @param {import("./tiles.js").TileList} tiles
 * @returns {Promise<Place>}
 */
export async function loadAtKeptPlace(list, tiles) {
  /** @type {Place} */
  const kept = recallInTab(`place.${list}`) ?? TOP;
  await tiles.reload(kept.offset);
  if (!kept.hash) return kept;

  const tile = await tiles.get(kept.offset).catch(() => null);
  if (tile?.hash === kept.hash) return kept;

  // Photos were added or removed meanwhile. If this one is gone, its neighbours are about where it was.
  const offset = await tiles.positionOf(kept.hash, kept.offset).catch(() => null);
  return { offset: offset ?? Math.max(0, Math.min(kept.offset, tiles.total - 1)), y: kept.y };
}
