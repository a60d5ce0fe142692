// A photo may be in several albums, which are its audiences. This file finds them, and makes one change in several of them.

import { albumApi, allAlbums, home } from "../core/api.js";
import { isAtLeast } from "../core/rights.js";
import { tilesOf } from "../timeline/tiles.js";

/** @import { Api, ImageId, Me, Tile } from "../core/types.js" */
/** @typedef {{api: Api, me: Me}} Shown The list in sight: an album, or all photos. */
/** @typedef {{api: Api, album: string, role?: string}} Holder An album that has a photo, with the user's role in it. */

/** As `TILES_MAX` of the node. */
const TILES_MAX = 500;
/** The keys of an answer that say what people without an account see after the change. */
const AUDIENCE_KEYS = ["still_shown", "links_of_others", "replacement_seen_by"];

/** The address of a timeline. @param {Api} api */
export const timelineAddress = (api) => (api.isAll ? "#/all" : `#/album/${api.id}`);

/** @param {Api} api */
export const mapAddress = (api) => (api.isAll ? "#/map" : `#/album/${api.id}/map`);

/**
 * A deleted album allows nothing.
 * @type {(me: Pick<Me, "cards" | "user">, id: string) => Holder}
 */
function holderWithId({ cards = [], user }, id) {
  const card = cards.find((album) => album.id === id);
  return { api: albumApi(id), album: card?.name ?? "", role: user && card && !card.deleted ? card.role : "none" };
}

/**
 * The albums through which a list has a photo. The first is the photo's own: the list shows its picture and its caption.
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
 * Sorts photos by albums.
 * @template Image
 * @template {{api: Api}} Album
 * @param {Image[]} images @param {(image: Image) => Album[]} albumsOf
 */
export function byAlbum(images, albumsOf) {
  /** @type {Map<string | null, Album & {images: Image[]}>} */
  const groups = new Map();
  for (const image of images) {
    for (const album of albumsOf(image)) {
      if (!groups.has(album.api.id)) groups.set(album.api.id, { ...album, images: [] });
      groups.get(album.api.id)?.images.push(image);
    }
  }
  return [...groups.values()];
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

/**
 * Asks which of the user's albums have these photos, whichever list is in sight. Each album comes with its own tiles, because it may
 * show a photo turned or edited in its own way.
 * @param {ImageId[]} images
 * @returns {Promise<(Holder & {images: Tile[]})[]>}
 */
export async function findInLibrary(images) {
  const [{ albums: cards, user }, tiles] = await Promise.all([home.get("api/home"), loadTiles(allAlbums, images)]);
  const groups = byAlbum(tiles, (tile) => (tile.album_ids ?? []).map((id) => holderWithId({ cards, user }, id)));

  return Promise.all(groups.map(async (group) => ({ ...group, images: await loadTiles(group.api, group.images) })));
}

/** @type {(holder: Holder) => boolean} */
export const mayEditIn = (holder) => isAtLeast(holder, "contributor");

/**
 * Makes a change in several albums, and answers as if it were one. If a part fails or is stopped, the rest can still be undone. It
 * fails only if all parts do.
 * @template {{api: Api, images: {name: string}[]}} Group
 * @template {{commands: string[], failed?: unknown[], done?: number}} Answer
 * @param {Group[]} groups @param {(group: Group) => Promise<Answer>} run
 */
export async function inEach(groups, run) {
  /** @type {{commands: string[], failed: unknown[], done: number, answers: Answer[], succeeded: Group[]}} */
  const whole = { commands: [], failed: [], done: 0, answers: [], succeeded: [] };
  const errors = [];

  for (const group of groups) {
    try {
      const answer = await run(group);
      whole.commands.unshift(...answer.commands);
      whole.failed.push(...(answer.failed ?? []));
      whole.done += answer.done ?? group.images.length;
      whole.answers.push(answer);
      whole.succeeded.push(group);
    } catch (error) {
      errors.push(error);
      const { code, message, reason } = /** @type {import("../core/api.js").ApiError} */ (error);
      whole.failed.push(...group.images.map(({ name }) => ({ name, code, message, reason })));
    }
  }
  if (errors.length > 0 && whole.answers.length === 0) throw errors[0];

  for (const key of AUDIENCE_KEYS) {
    const links = whole.answers.flatMap((answer) => Reflect.get(answer, key) ?? []);
    if (links.length > 0) Object.assign(whole, { [key]: links });
  }
  return whole;
}
