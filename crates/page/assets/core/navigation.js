// The bar of places: at the left, and below on a phone.

import { menu } from "./dialogs.js";
import { fill, h, icon } from "./dom.js";
import { showKeys } from "./keys.js";
import { t } from "./language.js";
import { ALBUM_PLACES, HOME_PLACES, addressOf } from "./places.js";
import { go } from "./router.js";

/** With more places than this, the last in a phone's bar is a menu of the others. */
const PHONE_PLACES_MAX = 5;

const bar = /** @type {HTMLElement} */ (document.querySelector("nav"));
bar.setAttribute("aria-label", t("Views"));
/** @type {string | null | undefined} */
let shownAlbum;

/** @type {(label: string, iconName: string) => Element[]} */
const face = (label, iconName) => [icon(iconName), h("span", null, label)];

/** @param {string | null} albumId */
function fillBar(albumId) {
  const first = HOME_PLACES.filter(({ name, atEnd }) => (albumId ? name === "albums" : !atEnd));
  const places = [...first, ...(albumId ? ALBUM_PLACES : []), ...HOME_PLACES.filter(({ atEnd }) => atEnd)].filter(({ label }) => label);
  const folded = places.length > PHONE_PLACES_MAX ? places.slice(PHONE_PLACES_MAX - 1) : [];
  const links = places.map((place) => {
    const link = h("a", { href: addressOf(place, albumId) }, face(place.label ?? "", place.icon ?? ""));
    link.classList.toggle("wide-only", folded.includes(place));
    link.classList.toggle("at-end", place === places.find(({ atEnd }) => atEnd));
    return [place === ALBUM_PLACES[0] && h("hr"), link];
  });
  const items = folded.map((place) => ({ label: place.label ?? "", icon: place.icon, onClick: () => go(addressOf(place, albumId)) }));
  const click = () => menu(more, items);
  /** @type {HTMLElement} */
  const more = h("button", { type: "button", class: "more-places", "aria-haspopup": "menu", on: { click } }, face(t("Menu"), "more"));
  const keys = h("button", { type: "button", class: "wide-only", on: { click: showKeys } }, face(t("Keys"), "keyboard"));
  fill(bar, h("img", { src: "icon.svg", alt: "", width: 32, height: 32 }), links, folded.length > 0 && more, keys);
}

/**
 * @param {string | null} albumId The album whose places are listed.
 * @param {string} current The address of the place that is shown.
 */
export function showNavigation(albumId, current) {
  // The links stay while the album does, so that the focus stays too.
  if (albumId !== shownAlbum) fillBar(albumId);
  shownAlbum = albumId;
  bar.hidden = current === "#/welcome";
  for (const place of bar.querySelectorAll("a")) {
    place.setAttribute("aria-current", place.hash === current ? "page" : "false");
    if (place.hash === current) place.querySelector(".unread")?.remove();
  }
  bar.querySelector(".more-places")?.setAttribute("aria-current", bar.querySelector(".wide-only[aria-current=page]") ? "page" : "false");
}

/** Puts a dot on Activity, until it is opened. */
export function markUnread() {
  const place = bar.querySelector("a[href$='/activity'][aria-current=false]:not(:has(.unread))");
  place?.append(h("span", { class: "unread", role: "img", "aria-label": t("new messages") }));
}
