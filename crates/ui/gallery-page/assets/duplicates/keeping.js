// Keeps one copy of each group. In Photos the copies may be in several albums, and each of these gets the one that stays.

import { changePhotos, holderWithId, mayEditIn } from "../all/albums.js";
import { audienceNote } from "../all/audience.js";
import { albumApi, allAlbums } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { t } from "../core/language.js";
import { whatGoesAlong } from "../timeline/copying.js";

/** @typedef {import("../viewer/image.js").Entry & {album_ids?: string[]}} Copy */
/** @typedef {{groups: {name: string, removed: unknown[]}[], left: string[], edited?: string[], with_more?: string[], may_join_links?: boolean, commands: string[], failed?: unknown[]}} Kept */

/**
 * @param {import("../core/types.js").Api} api That of an album.
 * @param {Copy[][]} groups In each the copy that stays comes first.
 * @returns {Promise<Kept>}
 */
export function keepInAlbum(api, groups) {
  // Only names tell two entries of one file apart.
  const named = groups.map((copies) => copies.map(({ hash, name }) => (copies.filter((other) => other.hash === hash).length > 1 ? name : hash)));
  return api.run("keep-best", { groups: named });
}

/**
 * What has to happen in each album that has a further copy, and in which the user may remove it.
 * @param {import("../core/types.js").Me} me @param {Copy[][]} groups
 */
function partsOf(me, groups) {
  const albumIds = new Set(groups.flatMap((copies) => copies.slice(1).flatMap((copy) => copy.album_ids ?? [])));

  return [...albumIds].filter((id) => mayEditIn(holderWithId(me, id))).map((id) => {
    const isHere = (/** @type {Copy} */ copy) => Boolean(copy.album_ids?.includes(id));
    const here = groups.map(([kept, ...others]) => [kept, ...others.filter(isHere)]).filter((copies) => copies.length > 1);
    return { id, groups: here, lacking: here.map(([kept]) => kept).filter((kept) => !isHere(kept)) };
  });
}

/**
 * Asks if an album would get a photo that it does not have. Resolves to whether the user has agreed, or need not.
 * @param {import("../core/types.js").Me} me @param {Copy[][]} groups
 */
export async function askAboutAlbums(me, groups) {
  const albumIds = partsOf(me, groups).filter(({ lacking }) => lacking.length > 0).map(({ id }) => id);
  if (albumIds.length === 0) return true;

  const text = [audienceNote(me, albumIds), whatGoesAlong()];
  return confirm({ title: t("Put the copy that stays in the place of the others?"), text, yes: t("Replace the copies") });
}

/**
 * Stops at the first album that refuses. No copy has left an album that lacks the one that stays.
 * @param {import("../core/types.js").Me} me @param {Copy[][]} groups
 * @returns {Promise<Kept>}
 */
export async function keepInAllAlbums(me, groups) {
  const mayRemove = (/** @type {Copy} */ copy) => copy.album_ids?.every((id) => mayEditIn(holderWithId(me, id)));
  const left = groups.flatMap((copies) => copies.slice(1)).filter((copy) => !mayRemove(copy)).map(({ name }) => name);

  /** @type {Kept[]} */
  const answers = [];
  /** The newest first, as an undo needs them. @type {string[]} */
  const commands = [];
  const failed = [];
  try {
    for (const part of partsOf(me, groups)) {
      if (part.lacking.length > 0) {
        const copied = await changePhotos({ api: allAlbums, images: part.lacking }, "copy-image", { to: part.id });
        commands.unshift(...copied.commands);
      }
      const answer = await keepInAlbum(albumApi(part.id), part.groups);
      commands.unshift(...answer.commands);
      answers.push(answer);
    }
  } catch (error) {
    // What is done has to be told, and can be undone.
    if (commands.length === 0) throw error;
    failed.push(error);
  }

  return {
    groups: answers.flatMap((answer) => answer.groups),
    left: [...new Set([...left, ...answers.flatMap((answer) => answer.left)])],
    edited: answers.flatMap((answer) => answer.edited ?? []),
    with_more: answers.flatMap((answer) => answer.with_more ?? []),
    may_join_links: answers.some((answer) => answer.may_join_links),
    commands,
    failed,
  };
}
