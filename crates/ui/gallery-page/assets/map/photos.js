// The photos of a cluster or a place, beside the map: the newest first. They open in the viewer.

import { mapAddress, timelineAddress } from "../all/albums.js";
import { button, fill, h, icon } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { go } from "../core/router.js";
import { year } from "../core/text.js";
import { listOfFiles } from "../search/listings.js";
import { listAddress } from "../search/wanted.js";
import { Grid } from "../timeline/grid.js";
import { listenToKeys, listenToPointer } from "../timeline/input.js";
import { PhotoAddress } from "../timeline/photo_address.js";
import { TileList } from "../timeline/tiles.js";
import { placeTitle } from "./names.js";

/** @typedef {import("../search/listings.js").Hits & {bounds: import("./world.js").Box | null}} Hits */

/**
 * @param {import("../core/types.js").ViewContext} context Its signal ends this list.
 * @param {import("../search/wanted.js").Wanted} wanted
 * @param {(hits: Hits) => void} onFound
 */
export function photoPanel({ api, me, signal }, wanted, onFound) {
  const album = timelineAddress(api);
  const base = mapAddress(api);
  const [title, facts] = [h("h2", { dir: "auto" }), h("p", { class: "muted", role: "status" })];
  const tiles = new TileList(api);
  const list = async () => {
    /** @type {Hits} */
    const hits = await api.run("find", { wanted, order: "newest" }, null, { signal });
    fill(title, placeTitle(hits));
    const years = (hits.months ?? []).flatMap(({ month }) => (month === "none" ? [] : year(month)));
    fill(facts, [tn(hits.total, "{n} photo", "{n} photos"), [...new Set([years.at(-1), years[0]])].join(" – ")].filter(Boolean).join(" · "));
    onFound(hits);
    // There is no room for the headings of days.
    return listOfFiles(api, { ...hits, months: null });
  };
  tiles.want({ source: { narrows: true, list } });
  const onClose = async (/** @type {string} */ hash) => grid.focus((await tiles.positionOf(hash)) ?? grid.place);
  const address = new PhotoAddress({ api, me, tiles, base, onClose, signal });
  /** @type {Grid} */
  const grid = new Grid({ api, tiles, intro: h("div"), linkOf: ({ hash }) => address.of(hash), choice: null, onDraw: () => {}, signal });
  const inTimeline = listAddress(album, wanted);
  const controls = { grid, tiles, choice: null, bar: null, open: (/** @type {string} */ hash) => address.open(hash), openFilter: () => go(inTimeline), signal };
  listenToPointer(controls);
  listenToKeys(controls);
  const back = button({ label: t("All places"), icon: "back", kind: "plain", iconOnly: true, onClick: () => go(base) });
  const wider = h("a", { class: "button plain icon-only", href: inTimeline, title: t("Show in the timeline"), "aria-label": t("Show in the timeline") }, icon("photo"));
  const head = h("header", { class: "map-photos-head" }, back, h("div", { class: "grows" }, title, facts), wider);
  const element = h("section", { class: "map-photos", "aria-label": t("Photos") }, head, h("div", { class: "timeline-body" }, grid.element));
  return { element, back, tiles, address };
}
