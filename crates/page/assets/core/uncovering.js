// Before a command shows what a crop or a box has left out: says so, and asks. `page_command/uncovering.rs` finds it out.

import { confirm } from "./dialogs.js";
import { t, tn } from "./language.js";
import { listed } from "./text.js";

/** @import { Api } from "./api.js" */
/** @import { ImageId } from "./types.js" */
/** @typedef {NonNullable<import("./types.js").Commands["uncovers"]["uncovered"]>} UncoveredPhotos */

/** Most photos that the question names. */
const NAMED_MAX = 5;
const UNCOVERING_COMMANDS = ["set-top", "undo", "remove", "copy-image", "move-image"];
/** These show new members what only another album hides. */
const SHARING_COMMANDS = ["invite", "invite-link"];

/** @type {(command: string, fields: any, images: unknown[] | null | undefined) => boolean} */
function canUncover(command, fields, images) {
  // Only the editor sends a whole recipe, which replaces the edit.
  if (command === "filter") return images?.length === 1 && Boolean(fields.show || fields.separate);
  if (command === "purge") return Boolean(images) && !fields.consent;
  return UNCOVERING_COMMANDS.includes(command) || SHARING_COMMANDS.includes(command);
}

/** @type {(api: Api, question: object, images: ImageId[] | null) => Promise<UncoveredPhotos>} */
async function findUncovered(api, question, images) {
  // The command itself reports what is wrong with it.
  const answer = await api.run("uncovers", question, images).catch((error) => (error.code === "usage" ? null : Promise.reject(error)));
  return answer?.uncovered ?? [];
}

/**
 * Resolves to whether the command may be sent.
 * @param {Api} api
 * @param {string} command
 * @param {object} [fields]
 * @param {ImageId[] | null} [images]
 * @returns {Promise<boolean>}
 */
export async function mayUncover(api, command, fields = {}, images = null) {
  if (!canUncover(command, fields, images)) return true;
  return confirmUncovering(await findUncovered(api, { ...fields, of: command }, images));
}

/**
 * Resolves to whether this picture may be handed to another app.
 * @type {(api: Api, hash: string) => Promise<boolean>}
 */
export const mayShare = async (api, hash) => confirmUncovering(await findHiddenElsewhere(api, [hash]));

/**
 * Those of an album's files that show what another album hides.
 * @type {(api: Api, hashes: string[]) => Promise<UncoveredPhotos>}
 */
export const findHiddenElsewhere = (api, hashes) => findUncovered(api, { of: "download" }, hashes.map((hash) => ({ hash, name: "" })));

/**
 * Resolves to whether the user agrees that these are uncovered. Nobody is asked about an empty list.
 * @param {UncoveredPhotos} photos
 * @returns {Promise<boolean>}
 */
async function confirmUncovering(photos) {
  if (!photos.length) return true;

  const title = photos.some(({ hides }) => hides) ? t("Show what was hidden?") : t("Show what was cut off?");
  const text =
    photos.length === 1
      ? t("An edit leaves out a part of {name}. If you go on, other people can see that part.", { name: photos[0].photo })
      : tn(photos.length, "Edits leave out parts of {n} photo. If you go on, other people can see those parts.", "Edits leave out parts of {n} photos. If you go on, other people can see those parts.");

  const albums = [...new Set(photos.flatMap(({ album }) => album ?? []))];
  const where = albums.length > 0 && t("It is hidden in {albums}.", { albums: listed(albums) });

  // Whoever shares a whole album has to know which photos to look at.
  const names = photos.slice(0, NAMED_MAX).map(({ photo }) => photo);
  const which = photos.length > 1 && `(${names.join(", ")}${photos.length > NAMED_MAX ? ", …" : ""})`;
  return confirm({ title, text: [text, where, which].filter(Boolean).join(" "), yes: t("Show it anyway"), danger: true });
}
