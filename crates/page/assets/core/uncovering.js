// Before a command shows what a crop or a box has left out: says so, and asks. `system/uncovers.rs` has the same list for the shell.

import { confirm } from "./dialogs.js";
import { t, tn } from "./language.js";
import { listed } from "./text.js";

/** @import { Api } from "./api.js" */

const UNCOVERING_COMMANDS = ["set-top", "undo", "remove", "copy-image", "move-image"];
const LINK_COMMANDS = ["guest-link", "publish"];

/** @type {(command: string, fields: any, images: unknown[] | null | undefined) => boolean} */
function canUncover(command, fields, images) {
  // Only the editor sends a whole recipe, which replaces the edit.
  if (command === "filter") return images?.length === 1 && Boolean(fields.show || fields.separate);
  if (LINK_COMMANDS.includes(command)) return Boolean(images?.length);
  if (command === "purge") return Boolean(images) && !fields.consent;
  return UNCOVERING_COMMANDS.includes(command);
}

/**
 * Resolves to whether the command may be sent.
 * @param {Api} api
 * @param {string} command
 * @param {object} [fields]
 * @param {import("./types.js").ImageId[] | null} [images]
 * @returns {Promise<boolean>}
 */
export async function mayUncover(api, command, fields = {}, images = null) {
  if (!canUncover(command, fields, images)) return true;

  // All links to the same photos show the same pictures, whatever their terms.
  const question = LINK_COMMANDS.includes(command) ? { of: "guest-link", seconds: 0 } : { ...fields, of: command };

  // An older node does not know this question, and the command itself reports what else is wrong with it.
  const answer = await api.run("uncovers", question, images).catch((error) => (error.code === "usage" ? null : Promise.reject(error)));
  const photos = answer?.uncovered ?? [];
  if (!photos.length) return true;

  const title = photos.some(({ hides }) => hides) ? t("Show what was hidden?") : t("Show what was cut off?");
  const text =
    photos.length === 1
      ? t("An edit leaves out a part of {name}. If you go on, other people can see that part.", { name: photos[0].photo })
      : tn(photos.length, "Edits leave out parts of {n} photo. If you go on, other people can see those parts.", "Edits leave out parts of {n} photos. If you go on, other people can see those parts.");

  const albums = [...new Set(photos.flatMap(({ album }) => album ?? []))];
  const where = albums.length > 0 && t("It is hidden in {albums}.", { albums: listed(albums) });
  return confirm({ title, text: where ? `${text} ${where}` : text, yes: t("Show it anyway"), danger: true });
}
