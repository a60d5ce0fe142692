// Where the album's photos were taken: the map, and beside it the places, or the photos of the one that the address names.

import { mapAddress } from "../all/albums.js";
import { home } from "../core/api.js";
import { emptyState, fill, fillList, h, useStyle } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { addressParts, go } from "../core/router.js";
import { thumbnail } from "../core/thumbnail.js";
import { runReading } from "../search/indexing.js";
import { listAddress, placeName, wantedAt } from "../search/wanted.js";
import { PhotoMap } from "./map.js";
import { countryName } from "./names.js";
import { photoPanel } from "./photos.js";
import { loadWorld } from "./world.js";

/**
 * @typedef {import("../search/wanted.js").Place & {count: number, cover: {hash: string, turn: number}}} Place
 * @typedef {object} Overview The answer of the page's command `map-places`.
 * @property {Place[]} places Those with the most photos first.
 * @property {number} total Number of places.
 * @property {number} placed Number of photos with a position.
 * @property {number} unread Number of photos of which this machine does not know yet whether they have one.
 * @property {import("./world.js").Box | null} bounds
 */

const PLACES_STEP = 100;
/** No news tell of positions that were read meanwhile, so the node is asked again after this time, in milliseconds. */
const LOOK_AGAIN = 5000;
const EDGE = 60; // pixels; a chosen mark that is closer to the edge moves to the middle

/** Where the user left each album's map. @type {Map<string | null, import("./camera.js").Position>} */
const lastPositions = new Map();

/** @param {HTMLElement} root @param {import("../core/types.js").ViewContext} context */
export async function show(root, context) {
  const { api, signal } = context;
  const base = mapAddress(api);
  let limit = PLACES_STEP;
  /** @type {() => Promise<Overview>} */
  const loadOverview = () => runReading(api, "map-places", { limit }, signal);
  const style = useStyle(import.meta.url, "map.css");
  const [world, first] = await Promise.all([loadWorld(home, signal), loadOverview(), style]);
  signal.throwIfAborted();
  let overview = first;
  /** @type {(ReturnType<typeof photoPanel> & {key: string, end: AbortController}) | null} */
  let photos = null;
  /** Whether the user has chosen the photos on the map, which then stays where it is. */
  let isChosenOnMap = false;
  /** @type {Element | null} */
  let opener = null;
  let timer = 0;

  const showAll = (glides = true) => overview.bounds && map.camera.fit(overview.bounds, glides);
  const onChoose = (/** @type {{hash: string, level: number}} */ cluster) => {
    isChosenOnMap = true;
    go(listAddress(base, { cluster }), { replace: photos !== null });
  };
  /** @type {PhotoMap} */
  const map = new PhotoMap({ api, world, onChoose, showAll: () => showAll(), signal });
  const summary = h("p", { class: "muted" });
  const list = h("ul", { "aria-label": t("Places") });
  const none = emptyState({ icon: "place", title: t("No places yet"), text: t("Photos appear here if their camera noted where they were taken.") });
  const showMore = () => {
    limit += PLACES_STEP;
    reload().catch(showError);
  };
  const more = h("button", { type: "button", class: "button", on: { click: showMore } }, t("Show more"));
  const places = h("section", { class: "map-places scrolls" }, h("header", null, h("h1", null, t("Map")), summary), list, none, more);
  const side = h("div", { class: "map-side" }, places);

  /** @param {Place} place */
  function placeRow(place) {
    const words = h("span", { class: "grows" }, h("bdi", null, place.town), h("small", { class: "muted" }, countryName(place.country)));
    const number = h("small", { class: "muted" }, tn(place.count, "{n} photo", "{n} photos"));
    return h("li", null, h("a", { class: "choice", href: listAddress(base, { place: placeName(place) }) }, thumbnail(api, place.cover), words, number));
  }

  function showPlaces() {
    const { placed, total, unread } = overview;
    const known = placed && tn(total, "{photos} in {n} place", "{photos} in {n} places", { photos: tn(placed, "{n} photo", "{n} photos") });
    fill(summary, [known, unread && tn(unread, "{n} photo not read yet", "{n} photos not read yet")].filter(Boolean).join(" · "));
    fillList(list, overview.places, placeRow);
    [none.hidden, more.hidden] = [placed > 0, overview.places.length >= total];
    clearTimeout(timer);
    if (unread) timer = setTimeout(() => reload().catch(() => {}), LOOK_AGAIN);
  }

  async function reload() {
    const wasEmpty = !overview.bounds;
    overview = await loadOverview();
    showPlaces();
    if (wasEmpty) showAll();
    await Promise.all([map.load(), photos?.tiles.reload()]);
  }

  /** @param {import("../search/wanted.js").Wanted | null} wanted @param {boolean} glides */
  async function showPhotos(wanted, glides) {
    const [hadFocus, stays] = [side.contains(document.activeElement), isChosenOnMap];
    if (!photos) opener = document.activeElement;
    isChosenOnMap = false;
    photos?.end.abort();
    photos?.element.remove();
    photos = null;
    places.hidden = root.classList.toggle("shows-photos", wanted !== null);
    if (!wanted) {
      map.choose([]);
      if (hadFocus) (opener instanceof HTMLElement && root.contains(opener) ? opener : map.surface).focus();
      return;
    }
    let hasMoved = false;
    const onFound = (/** @type {import("./photos.js").Hits} */ { files, bounds }) => {
      map.choose(files);
      if (hasMoved || !bounds) return;
      hasMoved = true;
      map.measure();
      if (!stays) return map.camera.fit(bounds, glides);
      // On a phone the photos take a part of the map's room.
      const [, y] = map.camera.onScreen({ x: bounds.left, y: (bounds.top + bounds.bottom) / 2 });
      if (y < EDGE || y > map.camera.height - EDGE) map.camera.pan(0, map.camera.height / 2 - y, true);
    };
    const end = new AbortController();
    photos = { ...photoPanel({ ...context, signal: end.signal }, wanted, onFound), key: listAddress("", wanted), end };
    side.append(photos.element);
    if (hadFocus) photos.back.focus();
    await photos.tiles.reload().catch((error) => {
      if (end.signal.aborted) return;
      showError(error);
      go(base, { replace: true });
    });
  }

  /** @param {string[]} parts */
  async function navigate(parts, glides = true) {
    const wanted = ["place", "cluster"].includes(parts[0]) ? wantedAt(parts) : null;
    if (listAddress("", wanted) !== (photos?.key ?? "")) await showPhotos(wanted, glides);
    photos?.address.navigate(addressParts());
  }

  root.classList.add("map-view");
  fill(root, side, map.element);
  root.addEventListener("keydown", ({ key }) => key === "Escape" && photos && go(base));
  showPlaces();
  map.measure();
  const last = lastPositions.get(api.id);
  if (last) map.camera.moveTo(last);
  else showAll(false);
  signal.addEventListener("abort", () => {
    if (overview.bounds) lastPositions.set(api.id, map.camera.goal);
    photos?.end.abort();
    clearTimeout(timer);
  });
  keepCurrent(reload, (notice) => isAbout(notice, context) && !/^(chat|peer-|stage-)/.test(notice.kind), signal);
  await navigate(context.parts, false);
  return { navigate };
}
