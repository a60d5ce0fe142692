// What the editor must know of the photo that it works on.

/**
 * @typedef {object} Photo
 * @property {string} hash
 * @property {string} name
 * @property {number} width In pixels, as the album shows it: after the turn.
 * @property {number} height
 * @property {number} turn Degrees by which the album shows the file turned, clockwise.
 * @property {boolean} local Whether the file is on this machine.
 */

/**
 * Asks for the photo's size and turn as they are now: a crop is counted in them.
 * @param {import("../core/api.js").Api} api
 * @param {{hash: string, name: string}} image
 * @returns {Promise<Photo>}
 */
export async function loadPhoto(api, { hash, name }) {
  const { image } = await api.get(`api/image/${hash}`);
  const turn = image.turn ?? 0;
  const [width, height] = turn % 180 ? [image.height, image.width] : [image.width, image.height];
  return { hash, name, width: width ?? 0, height: height ?? 0, turn, local: image.local };
}
