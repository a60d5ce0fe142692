// An album as a book, to print or to save as a PDF. The browser does both.

import { home } from "../core/api.js";
import { button, emptyState, fill, h, useStyle } from "../core/dom.js";
import { exactQuery } from "../core/editions.js";
import { t, tn } from "../core/language.js";
import { TileList } from "../timeline/tiles.js";
import { bookElement } from "./pages.js";

/** A browser holds all pictures of a book in its memory while it prints. */
const PHOTOS_MAX = 1000;

/** @type {(root: HTMLElement, context: import("../core/types.js").ViewContext) => Promise<void>} */
export async function show(root, { api, me, signal }) {
  const tiles = new TileList(api);
  tiles.order = "album";
  const [{ albums }] = await Promise.all([home.get("api/home", {}, signal), tiles.reload(), useStyle(import.meta.url, "pages.css"), useStyle(import.meta.url, "book.css")]);
  root.classList.add("scrolls");

  if (tiles.total === 0) return fill(root, emptyState({ icon: "print", title: t("No photos yet") }));
  if (tiles.total > PHOTOS_MAX) return fill(root, emptyState({ icon: "print", title: t("A book can have at most {most} photos", { most: PHOTOS_MAX }) }));

  const photos = (await tiles.range(0, tiles.total)).map((tile) => ({
    source: api.picture(tile.kind === "film" ? "small" : "large", tile, exactQuery(tile)),
    ratio: tile.width && tile.height ? tile.width / tile.height : 4 / 3,
    caption: tile.caption,
  }));
  const book = bookElement({ name: me.album, description: albums.find(({ id }) => id === api.id)?.description }, tiles.chapters, photos, "eager", t("More photos"));

  const state = h("p", { class: "muted", role: "status" });
  const printButton = button({ label: t("Print"), icon: "print", kind: "primary", onClick: () => print() });
  root.append(h("div", { class: "page book-view" }, h("header", { class: "page-head" }, h("div", null, h("h1", null, t("Book")), state), printButton), book));

  // A page that is printed too early would have holes.
  let [waitingCount, missingCount] = [photos.length, 0];
  function showState() {
    printButton.disabled = waitingCount > 0;
    if (waitingCount > 0) fill(state, t("{done} of {total}", { done: photos.length - waitingCount, total: photos.length }));
    else fill(state, missingCount > 0 ? tn(missingCount, "{n} photo is not here yet, and is left out.", "{n} photos are not here yet, and are left out.") : tn(photos.length, "{n} photo", "{n} photos"));
  }

  /** @param {Event} event */
  function countPicture({ type, target }) {
    waitingCount--;
    if (type === "error" && target instanceof Element) {
      missingCount++;
      target.closest("figure")?.remove();
    }
    showState();
  }

  for (const type of ["load", "error"]) book.addEventListener(type, countPicture, { capture: true });
  showState();
}
