// What the editor must know of the photo that it works on.

import { loadTiles } from "../all/albums.js";
import { allAlbums } from "../core/api.js";

/**
 * @typedef {object} Photo
 * @property {string} hash
 * @property {string} name
 * @property {number} width In pixels, as the list in sight shows it: after the turn.
 * @property {number} height
 * @property {number} turn Degrees by which that list shows the file turned, clockwise.
 * @property {boolean} local Whether the file is on this machine.
 * @property {string[]} [album_ids] Among all photos: the albums that have it.
 * @property {boolean} [own_boxes] Whether its recipes are whole edits. The program adds the photo's boxes to all others.
 */

/**
 * Asks for the photo's size and turn as they are now: a crop is counted in them.
 * @param {import("../core/api.js").Api} api
 * @param {{hash: string, name: string, album_ids?: string[]}} image
 * @returns {Promise<Photo>}
 */
export async function loadPhoto(api, { hash, name, album_ids }) {
  const { image } = await api.get(`api/image/${hash}`);
  const [amongAll] = album_ids ? await loadTiles(allAlbums, [image]) : [];

  const turn = (amongAll ?? image).turn ?? 0;
  const [width, height] = turn % 180 ? [image.height, image.width] : [image.width, image.height];
  return { hash, name, width: width ?? 0, height: height ?? 0, turn, local: image.local, album_ids };
}
