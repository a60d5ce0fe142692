// Gives each dropped folder a private album of its name.

import { ApiError, albumApi, home } from "../core/api.js";
import { t } from "../core/language.js";
import { isPrivate } from "../sharing/audience.js";

/** @typedef {import("./files.js").Chosen} Chosen */

/** @type {(file: Chosen) => string} The name of the dropped folder in which it lies. Empty if the file itself was dropped. */
export const droppedFolderOf = ({ folder = "" }) => folder.split("/").find(Boolean)?.trim() ?? "";

/**
 * Makes the albums that are missing. One that exists is used, so that a drop can be repeated after a break, unless others can see it.
 * @param {Chosen[]} chosen
 * @returns {Promise<import("./sending.js").Wish[]>}
 */
export async function inAlbumsOfFolders(chosen) {
  const names = [...new Set(chosen.map(droppedFolderOf))];
  const existing = (await home.get("api/home")).albums.filter((album) => names.includes(album.name));

  const shared = existing.find(({ audience }) => !isPrivate(audience));
  if (shared) {
    const message = t("Other people can see your album {album}, so nothing was added. Rename the folder.", { album: shared.name });
    throw new ApiError({ code: "", message });
  }

  const ids = new Map(existing.map(({ name, id }) => [name, id]));
  for (const name of names.filter((name) => !ids.has(name))) ids.set(name, (await home.run("create-album", { name })).album_id);

  return chosen.map((file) => ({ ...file, api: albumApi(ids.get(droppedFolderOf(file)) ?? ""), albumName: droppedFolderOf(file) }));
}
