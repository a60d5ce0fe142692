// Going back to an earlier album leaves behind the photos that the user may not add to it. This copies them to a new album first.

import { albumApi, home } from "../core/api.js";

/** @typedef {import("../../replies.js").FollowedAlbum} Offer */

/** With a date and a number, this much of an album's name still makes a valid one. */
const NAME_LETTERS_MAX = 30;
const COPIES_AT_ONCE = 2000;

/**
 * Makes an album that only the user sees, named after this one and today's date.
 * @param {string} album
 */
async function makeAlbumFor(album) {
  const stem = `${[...album].slice(0, NAME_LETTERS_MAX).join("").trim()} ${new Date().toISOString().slice(0, 10)}`;
  const { albums } = await home.get("api/home");

  let name = stem;
  for (let number = 2; albums.some((other) => other.name === name); number++) name = `${stem} (${number})`;
  return home.run("create-album", { name });
}

/** Returns the function that copies. If that fails and is called again, it fills the same new albums. */
export function photoKeeper() {
  /** By the id of the album to which the user goes back. @type {Map<string, {album: string, album_id: string}>} */
  const made = new Map();

  /** @type {(albumIds: string[], options: import("../core/api.js").PostOptions) => Promise<string[]>} Resolves to the new albums' names. */
  return async (albumIds, options) => {
    if (!albumIds.length) return [];

    // More photos may have come while the question was open.
    const { albums: offers } = await home.run("follow-albums", { albums: albumIds }, null, options);
    const { followed } = await home.get("api/successions");

    for (const { album, album_id: id, left_behind: photos = [] } of offers) {
      if (!photos.length) continue;
      const target = made.get(id) ?? (await makeAlbumFor(album));
      made.set(id, target);

      for (let start = 0; start < photos.length; start += COPIES_AT_ONCE) {
        await albumApi(followed[id]).run("copy-image", { to: target.album_id, comments: "all" }, photos.slice(start, start + COPIES_AT_ONCE), options);
      }
    }
    return [...made.values()].map(({ album }) => album);
  };
}
