// Asks into which album photos shall go, and says who will see them there.

import { albumApi, home } from "../core/api.js";
import { closed, dialog } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { thumbnail } from "../core/thumbnail.js";
import { seenByText } from "../sharing/audience.js";
import { askNewAlbum } from "./actions.js";
import { inOrder } from "./order.js";

/**
 * Offers the albums that the user may add to, and a new one. Resolves to null if they cancel.
 * @param {string | null} exceptId @param {string} title @param {import("../core/dom.js").Child} note Stands above the albums.
 * @param {string} [newName] Is suggested for a new album.
 * @param {import("../core/dom.js").ButtonOptions} [otherButton] Closes the dialog without an album.
 * @returns {Promise<{id: string, name: string} | null>}
 */
export async function chooseAlbum(exceptId, title, note, newName = "", otherButton) {
  const { albums } = await home.get("api/home");
  let [chosen, wantsNew] = [/** @type {import("../core/types.js").Album | null} */ (null), false];
  const offered = albums.filter((album) => album.id !== exceptId && !album.deleted && isAtLeast(album, "contributor"));
  const choices = inOrder(offered).map((album) => {
    const click = () => {
      chosen = album;
      element.close();
    };
    const facts = [tn(album.count, "{n} photo", "{n} photos"), seenByText(album)].join(" · ");
    const words = h("span", null, h("bdi", null, album.name), h("small", { class: "muted" }, facts));
    return h("button", { type: "button", class: "choice", on: { click } }, thumbnail(albumApi(album.id), album.cover), words);
  });
  const buttons = [{ label: t("New album"), icon: "plus", onClick: () => (wantsNew = true) }, otherButton ?? null];
  const element = dialog({ title, body: [typeof note === "string" ? h("p", { class: "muted" }, note) : note, h("div", null, choices)], buttons });
  // The members of an album get what goes there, so Enter alone must not choose one.
  /** @type {HTMLElement | null} */ (element.querySelector(".sheet-buttons button"))?.focus({ preventScroll: true });
  await closed(element);
  const made = wantsNew && (await askNewAlbum(newName));
  return made ? { id: made.album_id, name: made.album } : chosen;
}
