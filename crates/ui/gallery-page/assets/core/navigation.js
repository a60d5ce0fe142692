// The bar of places, which is the same in every view: at the left, and below on a phone. An album has its tabs above its view.

import { menu } from "./dialogs.js";
import { fill, h, icon } from "./dom.js";
import { t } from "./language.js";
import { ALBUM_PLACES, HOME_PLACES, addressOf } from "./places.js";
import { go } from "./router.js";

/** @typedef {{count: number, text: string}} Unread How much is unread, and a sentence that says what. */

/** A larger number would not fit into its mark. */
const UNREAD_SHOWN_MAX = 99;

const main = /** @type {HTMLElement} */ (document.querySelector("main"));
const bar = /** @type {HTMLElement} */ (document.querySelector("nav"));
const links = HOME_PLACES.filter(({ label }) => label).map((place) => h("a", { href: addressOf(place, null) }, icon(place.icon ?? ""), h("span", null, place.label)));
bar.setAttribute("aria-label", t("Views"));
fill(bar, h("img", { src: "icon.svg", alt: "", width: 32, height: 32 }), links);

const albumName = h("p", { class: "album-frame-name", dir: "auto" });
const tabs = h("nav", { class: "album-tabs", "aria-label": t("This album") });
const albumFrame = h("div", { class: "album-frame" }, albumName, tabs);
/** The album whose tabs are shown. @type {string | null} */
let framedAlbum = null;
/** Tells what is unread in an album, or with null in all of them. @type {(albumId: string | null) => Unread | null} */
let unreadIn = () => null;

/** @param {string} albumId */
function fillTabs(albumId) {
  const listed = ALBUM_PLACES.filter(({ label }) => label);
  const ownTabs = listed.filter(({ isInMenu }) => !isInMenu).map((place) => h("a", { href: addressOf(place, albumId) }, h("span", null, place.label)));

  const others = listed.filter(({ isInMenu }) => isInMenu);
  const items = others.map((place) => ({ label: place.label ?? "", icon: place.icon, onClick: () => go(addressOf(place, albumId)) }));
  const props = { type: "button", "aria-label": t("More of this album"), "aria-haspopup": "menu", on: { click: () => menu(more, items) } };
  /** @type {HTMLElement} */
  const more = h("button", props, h("span", null, t("More")), icon("down"));

  fill(tabs, ownTabs, more);
}

/**
 * Marks the place in the bar. The tabs of another album go away.
 * @param {{name: string, albumId: string | null, under?: string}} place
 */
export function showNavigation({ name, albumId, under }) {
  bar.hidden = !albumId && name === "welcome";

  const parent = albumId ? "albums" : under;
  for (const link of links) {
    const isMarked = link.hash === `#/${parent ?? name}`;
    link.setAttribute("aria-current", isMarked && !parent ? "page" : String(isMarked));
  }

  if (albumId !== framedAlbum) hideAlbumTabs();
}

/**
 * Shows an album's name and tabs above its view.
 * @param {string} albumId
 * @param {string} name The album's.
 * @param {string} placeName That of the place which is shown.
 */
export function showAlbumTabs(albumId, name, placeName) {
  // The tabs stay while the album does, so that the focus stays too.
  if (albumId !== framedAlbum) {
    framedAlbum = albumId;
    fillTabs(albumId);
    main.prepend(albumFrame);
  }

  const place = ALBUM_PLACES.find((other) => other.name === placeName) ?? ALBUM_PLACES[0];
  fill(albumName, name);
  main.dataset.frame = place.showsName ? "tabs" : "name";

  for (const tab of tabs.querySelectorAll("a")) tab.setAttribute("aria-current", tab.hash === addressOf(place, albumId) ? "page" : "false");
  tabs.querySelector("button")?.setAttribute("aria-current", String(Boolean(place.isInMenu)));
  drawUnread();
}

export function hideAlbumTabs() {
  framedAlbum = null;
  albumFrame.remove();
  delete main.dataset.frame;
}

/** A number in a disc. Whoever shows it must also give its meaning in words. @param {number} count */
export const unreadMark = (count) =>
  h("span", { class: "unread", "aria-hidden": "true", "data-count": count > UNREAD_SHOWN_MAX ? `${UNREAD_SHOWN_MAX}+` : count });

/** @type {(link: Element | null, unread: Unread | null) => void} */
function markLink(link, unread) {
  if (!link || link.getAttribute("title") === (unread?.text ?? null)) return;

  link.querySelector(".unread")?.remove();
  link.removeAttribute("title");
  if (!unread) return;

  link.append(unreadMark(unread.count));
  link.setAttribute("title", unread.text);
}

function drawUnread() {
  markLink(bar.querySelector("[href='#/albums']"), unreadIn(null));
  if (framedAlbum) markLink(tabs.querySelector("[href$='/activity']"), unreadIn(framedAlbum));
}

/** Marks Albums in the bar, and Activity among the tabs, while something is unread there. @param {typeof unreadIn} tellUnread */
export function showUnread(tellUnread) {
  unreadIn = tellUnread;
  drawUnread();
}
