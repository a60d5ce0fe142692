// The trash: deleted albums, files that are set aside, and the removed photos of all albums, each with Restore.
// At `#/trash/ID`, and at `#/album/ID/trash`, it shows only what belongs to that album.

import { albumApi, allAlbums, home } from "../core/api.js";
import { button, emptyState, fill, h, useStyle } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { number, t, tn } from "../core/language.js";
import { keepCurrent } from "../core/news.js";
import { isAtLeast } from "../core/rights.js";
import { go } from "../core/router.js";
import { listed } from "../core/text.js";
import { deletedAlbums } from "./albums.js";
import { choiceBar } from "./choice.js";
import { photoGrid } from "./photos.js";
import { emptyTrash, expiryText, purgeList } from "./purges.js";
import { setAsideFiles } from "./set_aside.js";

/** @typedef {import("../../replies.js").TrashOfAlbum & {card: import("../core/types.js").Album}} TrashedAlbum */

/** News that cannot change the trash. */
const OTHER_NEWS = /^(chat|peer-|stage-|rated|bytes-)/;

/** @param {TrashedAlbum[]} albums Those whose trash has photos. */
function howLongText(albums) {
  const periods = new Set(albums.map((album) => album.expires_after));
  const [period] = periods;
  if (periods.size === 1) return period ? expiryText(period) : t("Photos stay here until somebody deletes them permanently.");

  const names = albums.filter((album) => album.expires_after).map(({ name }) => name);
  return t("The photos of {albums} are deleted permanently after some time.", { albums: listed(names) });
}

/** @param {TrashedAlbum} album */
const mayChange = ({ card }) => !card.deleted && isAtLeast(card, "contributor");

/** @type {(root: HTMLElement, context: import("../core/types.js").ViewContext) => Promise<void>} */
export async function show(root, { api, me, parts, signal }) {
  const only = api.id ?? parts[0] ?? null;
  /** The albums whose photos are shown. @type {TrashedAlbum[]} */
  let shown = [];
  let isEmptyOfAlbums = true;

  const reload = () => load().catch(showError);
  const photos = photoGrid({ only, moved: false, label: t("Removed photos"), me, signal }, reload);
  const moved = photoGrid({ only, moved: true, label: t("Moved photos"), me, signal }, reload);
  const bar = choiceBar(only ? albumApi(only) : allAlbums, [photos, moved], reload, signal);
  const albums = deletedAlbums(reload);
  const setAside = setAsideFiles(reload, signal);
  const purges = purgeList(me, reload, signal);

  const summary = h("p", { class: "muted" });
  const editsLine = h("p", { class: "muted" });
  const isFilled = (/** @type {TrashedAlbum} */ album) => album.removed > 0 || album.earlier_edits > 0;
  /** @type {HTMLSelectElement} */
  const filter = h("select", { "aria-label": t("Show the trash of"), on: { change: () => go(filter.value ? `#/trash/${filter.value}` : "#/trash") } });
  const empty = () => emptyTrash(shown.filter((album) => isFilled(album) && mayChange(album)), photos.labels()).then(reload);
  const forAll = h(
    "div",
    { class: "row" },
    button({ label: t("Choose all"), onClick: bar.chooseAll }),
    button({ label: t("Empty the trash"), kind: "danger", onClick: empty }),
  );
  const photosHead = h("header", { class: "page-head" }, h("div", null, h("h2", null, t("Photos")), summary, editsLine), forAll);
  const photosSection = h("section", { class: "column" }, photosHead, photos.element);

  const movedCount = h("summary");
  const movedText = t("They are not deleted. The members of the album that they have left still see them in its trash, until you delete them permanently there.");
  const movedSection = h("details", { class: "trash-moved", on: { toggle: reload } }, movedCount, h("div", { class: "column" }, h("p", { class: "muted" }, movedText), moved.element));

  const none = emptyState({ icon: "trash", title: t("The trash is empty"), text: t("Deleted photos and albums wait here, and can be restored.") });
  const showWhetherEmpty = () => (none.hidden = !isEmptyOfAlbums || !setAside.element.hidden);

  /** @param {TrashedAlbum[]} all */
  function drawFilter(all) {
    const offered = all.filter((album) => album.id === only || (album.removed > 0 && !album.card.deleted));
    const options = offered.map(({ id, name, removed }) => h("option", { value: id }, `${name} (${number(removed)})`));
    fill(filter, h("option", { value: "" }, t("All albums")), options);
    filter.value = only ?? "";
    filter.hidden = !only && offered.length < 2;
  }

  /** @param {import("../../replies.js").TrashContents} contents */
  function drawPhotos({ removed: total, moved: movedTotal }) {
    const filled = shown.filter(isFilled);
    const isChangeable = filled.some(mayChange);
    const rights = isChangeable ? "" : t("Only members who can add and edit can restore them.");
    fill(summary, total > 0 && `${tn(total, "{n} photo", "{n} photos")} · ${howLongText(filled)} ${rights}`);
    const editCount = filled.reduce((sum, album) => sum + album.earlier_edits, 0);
    fill(editsLine, editCount > 0 && tn(editCount, "{n} earlier edit", "{n} earlier edits"));
    editsLine.hidden = !editCount;
    photosSection.hidden = !filled.length;
    forAll.hidden = !isChangeable;
    photos.draw(total, shown);

    fill(movedCount, tn(movedTotal, "{n} photo was moved to another album", "{n} photos were moved to other albums"));
    movedSection.hidden = !movedTotal;
    moved.draw(movedTotal, shown);
    bar.update();
  }

  let lastLoad = 0;

  async function load() {
    const thisLoad = ++lastLoad;
    const [contents, known] = await Promise.all([photos.load(), home.get("api/home", {}, signal), movedSection.open ? moved.load() : moved.clear()]);
    if (thisLoad !== lastLoad) return;

    const cards = new Map(known.albums.map((card) => [card.id, card]));
    const all = contents.albums.flatMap((album) => {
      const card = cards.get(album.id);
      return card ? [{ ...album, card }] : [];
    });
    const wanted = all.filter((album) => !only || album.id === only);
    shown = wanted.filter((album) => only || !album.card.deleted);

    drawFilter(all);
    drawPhotos(contents);
    albums.draw(wanted.filter((album) => album.card.deleted));
    isEmptyOfAlbums = Boolean(photosSection.hidden && albums.element.hidden);

    // The photos do not wait for these two: one may read files, and the other asks the members.
    const loadedSetAside = only ? Promise.resolve() : setAside.load(known.local);
    if (!isEmptyOfAlbums) showWhetherEmpty();
    loadedSetAside.then(showWhetherEmpty);
    purges.load(shown, Boolean(only)).catch(showError);
  }

  none.hidden = true;
  await Promise.all([useStyle(import.meta.url, "trash.css"), load()]);
  const head = h("header", { class: "page-head" }, h("h1", null, t("Trash")), filter);
  root.classList.add("scrolls");
  root.append(h("div", { class: "page trash", tabindex: 0 }, head, none, albums.element, setAside.element, photosSection, movedSection, purges.element, bar.element));
  keepCurrent(load, ({ kind, album_id: id }) => !OTHER_NEWS.test(kind) && (!only || !id || id === only), signal);
}
