// An album's timeline under its head, as members and guests see it. This file joins the parts.

import { button, emptyState, fill, h } from "../core/dom.js";
import { exactQuery } from "../core/editions.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { beforeLeaving } from "../core/memory.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { isAtLeast } from "../core/rights.js";
import { addressParts, closedByBack } from "../core/router.js";
import { sources } from "../core/sources.js";
import { month, monthName } from "../core/text.js";
import { chooseFiles } from "../upload/choose.js";
import { Choice } from "./choice.js";
import { ChoiceBar } from "./choice_bar.js";
import { Filter } from "./filter.js";
import { Grid } from "./grid.js";
import { listenToKeys, listenToPointer } from "./input.js";
import { keepPlace, loadAtKeptPlace } from "./kept_place.js";
import { onlyHereNote } from "./only_here.js";
import { PhotoAddress, listInAddress } from "./photo_address.js";
import { Scrubber } from "./scrubber.js";
import { TileList } from "./tiles.js";

const PICTURES_FIRST = 500; // ms for which the rest of the page waits for the first pictures
const PICTURES_EARLY = 5; // of a browser's six connections, the news take one
const RECOUNT = 20_000; // ms; no news tell that a photo has reached a second machine

/** `Jul 2019`. @param {string} name As `2019-07`, `1965` or `1960s`. */
function shortMonth(name) {
  const number = Number(name.slice(5));
  return number ? month(name).replace(monthName(number), monthName(number, "short")) : month(name);
}

/** `Jul 2019 – May 2024 · 214 photos`. @param {TileList} tiles @param {boolean} isFound */
function summary({ months, total }, isFound) {
  const dated = months.map((entry) => entry.month).filter((name) => name !== "none").sort();
  const ends = [...new Set([dated[0], dated.at(-1)])].flatMap((name) => (name ? [shortMonth(name)] : []));
  const photos = isFound ? tn(total, "{n} photo found", "{n} photos found") : tn(total, "{n} photo", "{n} photos");
  return [ends.join(" – "), photos].filter(Boolean).join(" · ");
}

/**
 * @param {HTMLElement} root
 * @param {import("../core/types.js").ViewContext} context
 * @param {string} base The timeline's address.
 * @param {{favourites?: boolean, person?: string, tag?: string, moreActions?: import("./actions.js").MoreActions,
 *   otherWayToAdd?: import("../core/dom.js").ButtonOptions}} [options] Whether it has only favourites, photos of some people, or those with
 *   a tag. With a tag, the caller says what an empty list means. An empty list offers `otherWayToAdd` beside the upload.
 */
export async function showTimeline(root, { api, me, parts, signal }, base, { favourites = false, person, tag, moreActions, otherWayToAdd } = {}) {
  const tiles = new TileList(api, api.id ?? me.album);
  // Among all photos the upload asks for the album, which may be a new one.
  const hasRightToAdd = api.isAll ? Boolean(me.user) && !favourites : isAtLeast(me, "contributor");
  const mayAdd = me.guest ? me.may_add : hasRightToAdd && !person && !tag;
  const add = () => chooseFiles().then(async (files) => (await import("../upload/upload.js")).sendFiles(files, api)).catch(showError);
  const listAnew = () => {
    grid.startAt(0);
    return tiles.reload().catch(showError);
  };
  // An action must not reach photos that are chosen, but no longer listed.
  const listOthers = () => {
    choice?.clear();
    return listAnew();
  };
  const filter = new Filter({ api, me, base, favourites, person, tag, signal }, tiles, listOthers);
  if (!me.guest) filter.chips.append(onlyHereNote(tiles, root, signal));
  await filter.follow(parts);

  let listAddress = listInAddress(base);
  // A guest's address has the secret of the link, which is not to be stored.
  const placeKey = () => (me.guest ? `${me.album}${listAddress.slice(base.length)}` : listAddress);
  const { offset: start, y } = await loadAtKeptPlace(placeKey(), tiles);
  // These pictures load while the page is built.
  for (const tile of await tiles.range(start, start + PICTURES_EARLY).catch(() => [])) sources.show(new Image(), api.picture("small", tile, exactQuery(tile)));
  signal.throwIfAborted();

  const choice = me.guest && !me.may_download ? null : new Choice(tiles, () => showChoice());
  const setChoosing = closedByBack(() => choice?.end());
  signal.addEventListener("abort", () => setChoosing(false));
  const bar = choice && new ChoiceBar({ api, me, moreActions }, choice);
  const head = {
    title: h("h1", { dir: "auto" }, me.album),
    people: h("div", { class: "album-people" }),
    tools: h("div", { class: "album-tools" }),
    about: h("button", { type: "button", class: "album-about", dir: "auto", "aria-expanded": "false" }),
    notes: h("div", { class: "album-notes" }),
  };
  const facts = h("p", { class: "album-facts" });
  const titleBar = h("div", { class: "album-bar title-bar" }, head.title, head.people, facts, head.tools);
  const line = h("div", { class: "album-line" });
  const wide = matchMedia("(min-width: 1200px)");
  // What has no room in the bar scrolls away above the photos.
  const placeExtras = () => {
    const fitsBar = wide.matches && head.about.ariaExpanded === "false";
    if (fitsBar) facts.after(head.about, filter.chips);
    else line.append(head.about, filter.chips);
  };
  placeExtras();
  head.about.addEventListener("click", () => {
    head.about.ariaExpanded = String(head.about.ariaExpanded === "false");
    placeExtras();
    head.about.focus();
  });
  wide.addEventListener("change", placeExtras, { signal });
  const empty = h("div");
  const intro = h("div", { class: "album-intro" }, line, head.notes, empty);
  const scrubber = new Scrubber((offset) => grid.goTo(offset), signal);
  const onClose = async (/** @type {string} */ hash) => {
    const [offset] = await Promise.all([tiles.positionOf(hash).catch(() => null), grid.rebuilt]);
    grid.focus(offset ?? grid.place);
  };
  const address = new PhotoAddress({ api, me, tiles, base, onClose, signal });
  const linkOf = (/** @type {{hash: string}} */ { hash }) => address.of(hash);
  /** @type {import("./grid.js").Options["editChapter"]} */
  const editChapter = me.guest || !hasRightToAdd ? undefined : (chapter) => import("../chapters/dialogs.js").then((dialogs) => dialogs.editChapter(api, chapter)).catch(showError);
  /** @type {Grid} */
  const grid = new Grid({ api, tiles, intro, linkOf, choice, editChapter, onDraw: () => scrubber.show(grid.place, grid.isLong), signal });

  scrubber.element.addEventListener("wheel", ({ deltaY }) => grid.element.scrollBy(0, deltaY), { passive: true });
  grid.startAt(start, y);
  // Only a list that its address describes will be the same when the user comes back.
  const comesBack = () => listAddress !== base || (tiles.isByDay && !tiles.order && !filter.narrows);
  beforeLeaving(() => keepPlace(placeKey(), comesBack() ? grid.exactPlace : null), signal);

  function showChoice() {
    setChoosing(Boolean(choice?.isActive) && !signal.aborted);
    const hadFocus = [titleBar, bar?.element].some((element) => element?.contains(document.activeElement));
    const hasBegunOrEnded = titleBar.hidden !== Boolean(choice?.isActive);
    titleBar.hidden = grid.element.classList.toggle("choosing", Boolean(choice?.isActive));
    bar?.update();
    grid.draw();
    if (hadFocus && hasBegunOrEnded) grid.element.focus({ preventScroll: true });
  }

  function showCounts() {
    fill(facts, summary(tiles, filter.narrows));
    scrubber.setList(tiles);
    if (tiles.total) return fill(empty);
    const nothingFound = { icon: "search", title: t("Nothing found"), text: filter.nothingText };
    if (filter.narrows) return fill(empty, emptyState(nothingFound, button({ label: t("Show all"), onClick: () => filter.clear() })));
    if (tag) return fill(empty);
    if (person) return fill(empty, emptyState({ icon: "person", title: t("Nothing found") }));
    if (favourites) return fill(empty, emptyState({ icon: "heart", title: t("No favourites yet"), text: t("Open a photo and tap its heart.") }));
    const text = mayAdd || me.may_send ? t("Drop photos and videos here, or choose them.") : t("What the members add will appear here.");
    const first = mayAdd && button({ label: t("Add photos"), icon: "plus", kind: "primary", onClick: add });
    fill(empty, emptyState({ icon: "photo", title: t("No photos yet"), text }, first, mayAdd && otherWayToAdd && button(otherWayToAdd)));
  }

  const openFilter = () => filter.open();
  const search = button({ label: t("Search"), icon: "search", kind: "plain", onClick: openFilter });
  search.classList.add("album-search");
  head.tools.append(search);
  if (mayAdd) head.tools.append(button({ label: t("Add"), icon: "plus", kind: "primary", onClick: add }));
  root.classList.add("timeline");
  fill(root, titleBar, bar?.element, filter.form, h("div", { class: "timeline-body" }, grid.element, scrubber.element));
  showCounts();
  tiles.onChange(showCounts, signal);
  const controls = { grid, tiles, choice, bar, open: (/** @type {string} */ hash) => address.open(hash), openFilter, signal };
  listenToPointer(controls);
  listenToKeys(controls);
  const refresh = () => tiles.reload().then(() => grid.rebuilt);
  const recount = setInterval(() => document.hidden || !root.querySelector(".tile-safety") || refresh().catch(() => {}), RECOUNT);
  signal.addEventListener("abort", () => clearInterval(recount));
  keepCurrent(refresh, (notice) => isAbout(notice, { api, me }) && !/^(chat|stage-)/.test(notice.kind), signal);
  address.navigate(parts);

  /** Resolves when the first screen no longer needs the browser for itself. */
  const settled = new Promise((resolve) => setTimeout(resolve, tiles.total ? PICTURES_FIRST : 0));
  settled.then(async () => {
    if (mayAdd) (await import("../upload/upload.js")).acceptDrops(root, { api, me, signal });
    await import("../viewer/viewer.js");
  }).catch(() => {});
  const navigate = async (/** @type {string[]} */ parts) => {
    listAddress = listInAddress(base);
    if (await filter.follow(parts).catch(showError)) await listOthers();
    address.navigate(addressParts());
  };

  /** It begins with the first photo in sight. */
  async function startSlideshow() {
    const tile = await tiles.get(grid.place);
    if (tile) address.open(tile.hash, { asSlideshow: true });
  }

  /** Lists the oldest photos first, or the newest again. Members and guests both do it by this. */
  async function turnOrder() {
    tiles.isOldestFirst = !tiles.isOldestFirst;
    filter.followOrder();
    await listAnew();
    await grid.rebuilt;
  }

  /** Lists an arranged album by date, or any album in its own order. @param {TileList["order"]} order */
  async function listIn(order) {
    tiles.order = order;
    await listAnew();
    filter.followOrder();
  }

  return { head, tiles, grid, listIn, choice, settled, navigate, turnOrder, startSlideshow };
}
