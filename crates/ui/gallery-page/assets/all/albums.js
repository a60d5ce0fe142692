// A photo may be in several albums, which are its audiences. The page only names photos: the node finds the albums to change.

import { albumApi, allAlbums } from "../core/api.js";
import { t } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { listed } from "../core/text.js";
import { tilesOf } from "../timeline/tiles.js";

/** @import { Api, ChangedPhotos, ImageId, Me, Tile } from "../core/types.js" */
/** @typedef {{api: Api, me: Me}} Shown The list in sight: an album, or all photos. */
/** @typedef {{api: Api, album: string, role?: string}} Holder An album that has a photo, with the user's role in it. */

/** As `TILES_MAX` of the node. */
const TILES_MAX = 500;

/** The address of a timeline. @param {Api} api */
export const timelineAddress = (api) => (api.isAll ? "#/all" : `#/album/${api.id}`);

/** @param {Api} api */
export const mapAddress = (api) => (api.isAll ? "#/map" : `#/album/${api.id}/map`);

/**
 * A deleted album allows nothing.
 * @type {(me: Pick<Me, "cards" | "user">, id: string) => Holder}
 */
export function holderWithId({ cards = [], user }, id) {
  const card = cards.find((album) => album.id === id);
  return { api: albumApi(id), album: card?.name ?? "", role: user && card && !card.deleted ? card.role : "none" };
}

/**
 * The albums through which a list has a photo. The first is the photo's own: the list shows its picture.
 * @type {(shown: Shown, image: {album_ids?: string[]}) => Holder[]}
 */
export const holdersOf = ({ api, me }, image) => image.album_ids?.map((id) => holderWithId(me, id)) ?? [{ api, album: me.album, role: me.role }];

/**
 * The routes and the user's standing in a tile's own album.
 * @type {(shown: Shown, tile?: {album_ids?: string[]}) => Shown}
 */
export function inAlbumOf(shown, tile = {}) {
  const [{ api, ...standing }] = holdersOf(shown, tile);
  return { api, me: { ...shown.me, ...standing } };
}

/**
 * The tiles that an album, or all photos, has of these photos now.
 * @type {(api: Api, images: {hash: string}[]) => Promise<Tile[]>}
 */
export async function loadTiles(api, images) {
  const tiles = [];
  for (let first = 0; first < images.length; first += TILES_MAX) {
    const files = images.slice(first, first + TILES_MAX).map(({ hash }) => hash);
    tiles.push(...tilesOf(await api.run("tiles", { files })));
  }
  return tiles;
}

/** @type {(holder: Holder) => boolean} */
export const mayEditIn = (holder) => isAtLeast(holder, "contributor");

/**
 * Makes one change to photos of a list. With the field `dry_run` the answer only says which albums would get it.
 * @param {{api: Api, images: (ImageId & {album_ids?: string[]})[]}} chosen In the viewer, `api` is that of the photo's own album.
 * @param {keyof import("../core/types.js").Commands} command @param {object} [fields] @param {import("../core/api.js").PostOptions} [options]
 * @returns {Promise<ChangedPhotos>}
 */
export function changePhotos({ api, images }, command, fields, options) {
  const list = api.isAll || images[0]?.album_ids ? undefined : api.id;
  return /** @type {Promise<any>} */ (allAlbums.run(command, { ...fields, list }, images, options));
}

/** The albums in which photos were changed. @param {ChangedPhotos} answer */
export const changedAlbums = ({ albums }) => listed(albums.filter(({ photos }) => photos > 0).map(({ name }) => name));

/**
 * Adds which albums got a change, and which did not, unless there is only one.
 * @param {string} text @param {ChangedPhotos} answer
 */
export function withAlbums(text, answer) {
  const readOnly = answer.albums.filter((album) => album.is_read_only).map(({ name }) => name);
  const remarks = [
    answer.albums.length > 1 && answer.done > 0 && t("This counts in {albums}", { albums: changedAlbums(answer) }),
    readOnly.length > 0 && t("Unchanged in {albums}, where you can only look", { albums: listed(readOnly) }),
  ];
  return [text, ...remarks].filter(Boolean).join(" · ");
}
