// What the viewer knows about one image, and about who looks at it.

import { turnInAddress } from "../core/api.js";
import { exactQuery } from "../core/editions.js";
import { isAtLeast } from "../core/rights.js";

/** @import { ImageDetails, ImageEntry } from "../../replies.js" */
/** @typedef {import("../core/types.js").Tile} Tile */
/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../core/types.js").Me} Me */
/** @typedef {{user: string, at: string, text: string, link?: string, is_answer?: boolean}} Comment */

/**
 * An image as `api/image/HASH` has it. A guest gets only a part of it.
 * @typedef {Pick<ImageEntry, "hash" | "name" | "width" | "height" | "taken"> & Partial<ImageEntry>} Entry
 */

/** @typedef {{image: Entry} & Partial<Omit<ImageDetails, "image">>} Details The answer of `api/image/HASH`. */

/**
 * The tile of a file that has none in the timeline, because it lies beneath the top of its stack.
 * @param {Entry} entry
 * @returns {Tile}
 */
export function tileOf({ hash, name, width, height, turn = 0, taken, media, local = true, copies = 0 }) {
  const kind = media?.startsWith("video/") ? "film" : media === "image/gif" ? "clip" : "photo";
  const shown = turn % 180 ? { width: height, height: width } : { width, height };
  return { hash, name, ...shown, turn, taken, kind, local, copies, isUnlisted: true };
}

/**
 * As `tileOf`; a top has the picture that the album shows for it.
 * @param {Entry} entry
 * @returns {Tile}
 */
export function shownTileOf(entry) {
  const shows = entry.stack?.part === "top" && entry.stack.shows;
  return { ...tileOf(entry), ...(shows && { shows, width: shows.width, height: shows.height }) };
}

/**
 * @param {Api} api
 * @param {"small" | "large"} size
 * @param {Tile} tile
 * @param {Record<string, string | number>} [query]
 */
export function pictureUrl(api, size, tile, query) {
  const ofTile = tile.isUnlisted ? { turn: turnInAddress(tile) } : exactQuery(tile);
  return api.url(`${size}/${(tile.shows ?? tile).hash}`, { ...ofTile, ...query });
}

/** Differs between two tiles if their pictures do. @param {Tile} tile */
export const pictureKey = ({ hash, turn, shows }) => [hash, turn, shows?.hash, shows?.turn].join();

/**
 * Whether the user has this role or a higher one. A guest's role says only whether they may add.
 * @param {Me} me
 * @param {Parameters<typeof isAtLeast>[1]} role
 */
export const isMember = (me, role) => !me.guest && isAtLeast(me, role);
