// If every photo is only on this computer, the timeline says so once, and not on each tile.

import { h, icon } from "../core/dom.js";
import { t } from "../core/language.js";
import { isOnlyHere } from "./tile.js";

/**
 * The note that stands for the tiles' marks. The marks come back as soon as one photo is loaded that does not have it.
 * @param {import("./tiles.js").TileList} tiles It has not loaded anything yet.
 * @param {HTMLElement} root The timeline's element.
 * @param {AbortSignal} signal
 */
export function onlyHereNote(tiles, root, signal) {
  const title = t("Only the copy on this computer counts for these photos.");
  const note = h("a", { class: "chip", href: "#/safety", title, hidden: true }, icon("laptop"), t("Only here"));
  let hasOthers = false;

  tiles.onPage((page) => {
    if (page.length === 0) return;

    hasOthers ||= !page.every(isOnlyHere);
    note.hidden = hasOthers;
    root.classList.toggle("says-only-here", !hasOthers);
  }, signal);
  tiles.onChange(() => tiles.total === 0 && (note.hidden = true), signal);
  return note;
}
