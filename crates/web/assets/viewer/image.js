// What the viewer knows about one image, and about who looks at it.

import { isAtLeast } from "../core/rights.js";

/** @typedef {import("../core/types.js").Tile} Tile */
/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../core/types.js").Me} Me */
/** @typedef {{user: string, at: string, text: string}} Comment */

/**
 * An image as `api/image/HASH` has it. A guest gets only a part of it.
 * @typedef {object} Entry
 * @property {string} hash
 * @property {string} name
 * @property {number} [size]
 * @property {number | null} width of the file, before the turn
 * @property {number | null} height
 * @property {number} [turn]
 * @property {string | null} [media]
 * @property {string | null} taken
 * @property {string} [author]
 * @property {string} [restored_by]
 * @property {string} [added]
 * @property {{mean: number | null, count: number, mine: number | null}} [rating]
 * @property {{part: "top" | "raw" | "film" | "version"}} [stack]
 * @property {string | null} [recipe]
 * @property {boolean | null} [verified]
 * @property {boolean} [damaged]
 * @property {boolean} [local]
 * @property {number} [copies]
 * @property {string | null} [caption]
 * @property {string[]} [tags]
 * @property {Comment[]} [comments]
 */

/**
 * The answer of `api/image/HASH`.
 * @typedef {object} Details
 * @property {Entry} image
 * @property {Entry | null} [source]
 * @property {Entry[]} [versions]
 * @property {Entry[]} [others]
 * @property {{user: string, stars: number}[]} [ratings]
 * @property {boolean} [is_date_mended]
 */

/**
 * The tile of a file that has none in the timeline, because it lies beneath the top of its stack.
 * @param {Entry} entry
 * @returns {Tile}
 */
export function tileOf({ hash, name, width, height, turn = 0, taken, media, local = true, copies = 0 }) {
  const kind = media?.startsWith("video/") ? "film" : media === "image/gif" ? "clip" : "photo";
  const shown = turn % 180 ? { width: height, height: width } : { width, height };
  return { hash, name, ...shown, turn, taken, kind, local, copies };
}

/**
 * @param {Api} api
 * @param {"small" | "large"} size
 * @param {{hash: string, turn?: number}} image
 * @param {Record<string, string | number>} [query]
 */
export const pictureUrl = (api, size, { hash, turn }, query) => api.url(`${size}/${hash}`, { turn: turn || null, ...query });

/**
 * Whether the user has this role or a higher one. A guest's role says only whether they may add.
 * @param {Me} me
 * @param {Parameters<typeof isAtLeast>[1]} role
 */
export const isMember = (me, role) => !me.guest && isAtLeast(me, role);
