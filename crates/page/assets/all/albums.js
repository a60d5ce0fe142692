// Among all photos, each photo is looked at and changed in an album of its own. This file finds that album.

import { albumApi } from "../core/api.js";
import { isAtLeast } from "../core/rights.js";

/** @import { Api, Me } from "../core/types.js" */

/** The address of a timeline. @param {Api} api */
export const timelineAddress = (api) => (api.isAll ? "#/all" : `#/album/${api.id}`);

/** @param {Api} api */
export const mapAddress = (api) => (api.isAll ? "#/map" : `#/album/${api.id}/map`);

/** The user's role in an album; a deleted one allows nothing. @param {Me} me @param {string} id */
export function standingIn({ cards = [], user }, id) {
  const card = cards.find((album) => album.id === id);
  return { album: card?.name ?? "", role: user && card && !card.deleted ? card.role : "none" };
}

/** The names of those of these albums that are not the one of `api`. @param {{api: Api, me: Me}} shown @param {(string | null)[]} ids */
export const namesOfOthers = ({ api, me }, ids) => ids.flatMap((id) => (id && id !== api.id ? [standingIn(me, id).album] : []));

/**
 * The routes and the user's standing in the album that a tile is of. Within an album they stay as they are.
 * @param {{api: Api, me: Me}} shown @param {{album_ids?: string[]}} [tile]
 * @returns {{api: Api, me: Me}}
 */
export function inAlbumOf({ api, me }, tile) {
  if (!tile?.album_ids) return { api, me };
  return { api: api.of(tile), me: { ...me, ...standingIn(me, tile.album_ids[0]), holders: tile.album_ids } };
}

/** The ids of the albums that have a photo. @type {(image: {album_ids?: string[]}, me: Me) => string[]} */
export const albumsWith = (image, me) => image.album_ids ?? me.holders ?? [];

/**
 * Whether the user may remove the photo from one of its albums. The node knows which photos are a contributor's own.
 * @param {{me: Me, images: {album_ids?: string[]}[]}} targets
 */
export const mayRemoveFromAlbums = ({ me, images }) => images.some((image) => albumsWith(image, me).some((id) => isAtLeast(standingIn(me, id), "contributor")));

/**
 * Sorts photos by albums.
 * @template Image
 * @param {Image[]} images @param {(image: Image) => (string | null)[]} albumsOf
 */
export function byAlbum(images, albumsOf) {
  /** @type {Map<string | null, Image[]>} */
  const groups = new Map();
  for (const image of images) {
    for (const id of albumsOf(image)) {
      if (!groups.has(id)) groups.set(id, []);
      groups.get(id)?.push(image);
    }
  }
  return [...groups].map(([id, images]) => ({ api: albumApi(id), images }));
}

/**
 * Makes a change in several albums, and answers as if it were one. If a part fails or is stopped, the rest can still be undone.
 * @template {{api: Api, images: {name: string}[]}} Group
 * @param {Group[]} groups @param {(group: Group) => Promise<{commands: string[], failed?: unknown[], done?: number, still_shown?: unknown[]}>} run
 */
export async function inEach(groups, run) {
  /** @type {{commands: string[], failed: unknown[], done: number, still_shown: unknown[]}} */
  const whole = { commands: [], failed: [], done: 0, still_shown: [] };
  for (const group of groups) {
    try {
      const { commands, failed = [], done = group.images.length, still_shown: stillShown = [] } = await run(group);
      whole.commands.unshift(...commands);
      whole.failed.push(...failed);
      whole.still_shown.push(...stillShown);
      whole.done += done;
    } catch (error) {
      if (groups.length === 1) throw error;
      const { code, message } = /** @type {import("../core/api.js").ApiError} */ (error);
      whole.failed.push(...group.images.map(({ name }) => ({ name, code, message })));
    }
  }
  return whole;
}
