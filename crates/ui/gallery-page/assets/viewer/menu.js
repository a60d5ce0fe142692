// What the user can do with the image in sight.

import { menu } from "../core/dialogs.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { go } from "../core/router.js";
import { listAddress } from "../search/wanted.js";
import { actionsFor } from "../timeline/actions.js";
import { rename } from "./facts.js";
import { isMember } from "./image.js";

/** @typedef {{id: string, label: string, icon: string, onClick: () => unknown}} Action */

/** The actions that the menu begins with, and those under "Change…". */
const FIRST = ["download", "original", "copy", "slideshow"];
const CHANGES = ["turn", "turn-left", "date", "place", "tag", "rename"];
/** A menu with more entries is folded. */
const UNFOLDED_MAX = 7;

/**
 * @param {import("./image.js").Me} me
 * @param {import("./image.js").Tile} tile
 */
export const mayEdit = (me, { kind }) => isMember(me, "contributor") && (kind === "photo" || kind === "clip");

/**
 * For a file beneath the top of its stack, which has no tile of the node.
 * @type {(me: import("./image.js").Me, image: import("./image.js").Entry) => boolean}
 */
const isProtected = (me, { author, restored_by: restorer }) => !isMember(me, "curator") && (restorer ?? author) !== me.user;

/**
 * The timeline's actions, and those that only make sense for one image.
 * @param {import("./talk.js").Subject} subject
 * @param {import("./image.js").Tile} tile
 * @param {import("./image.js").Details | null} details
 * @returns {Action[]}
 */
export function imageActions(subject, tile, details) {
  const { api, me } = subject;
  const image = { ...tile, ...subject.image(), ...(details && !tile.author && { is_protected: isProtected(me, details.image) }) };
  // The editor does all that the filter does.
  const shared = actionsFor({ api, me, images: [image] }).filter(({ id }) => id !== "filter");
  if (me.guest) return shared;
  const stage = () => import("../stage/open.js").then(({ putOnStage }) => putOnStage({ api, me, image: tile.shows ?? image })).catch(showError);
  const mayStage = tile.kind !== "other" && isMember(me, tile.kind === "film" ? "contributor" : "viewer");
  const showSimilar = () => go(listAddress(tile.album_ids ? "#/all" : `#/album/${api.id}`, { similar: tile.hash }));
  const own = [
    tile.kind !== "other" && { id: "similar", label: t("Similar photos"), icon: "search", onClick: showSimilar },
    mayStage && { id: "stage", label: t("Edit together"), icon: "stage", onClick: stage },
    isMember(me, "contributor") && { id: "rename", label: t("Rename"), icon: "pencil", onClick: () => rename(subject) },
  ].flatMap((action) => action || []);
  const isDownload = (/** @type {Action} */ { id }) => id.startsWith("download");
  return [...shared.filter(isDownload), ...own, ...shared.filter((action) => !isDownload(action))];
}

/**
 * Opens a menu that a phone shows whole: what is rarely needed is one tap further.
 * @param {Element} anchor
 * @param {(Action | false)[]} offered
 */
export function shortMenu(anchor, offered) {
  const actions = offered.flatMap((action) => action || []);
  if (actions.length <= UNFOLDED_MAX) return menu(anchor, actions);
  const [first, changes, last] = [FIRST, CHANGES, ["remove"]].map((ids) => ids.flatMap((id) => actions.filter((action) => action.id === id)));
  const rest = actions.filter((action) => ![...first, ...changes, ...last].includes(action));
  /** @param {string} label @param {string} icon @param {Action[]} entries */
  const folded = (label, icon, entries) => entries.length > 0 && { label, icon, onClick: () => menu(anchor, entries) };
  return menu(anchor, [...first, folded(t("Change…"), "pencil", changes), folded(t("More…"), "more", rest), ...last]);
}
