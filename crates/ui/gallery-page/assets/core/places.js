// The views of the page, in the order of the bar and of an album's tabs.

import { t } from "./language.js";

/**
 * @typedef {object} Place
 * @property {string} name Its part of the address.
 * @property {string} folder Where its `view.js` is.
 * @property {string} [label] Without one it is neither in the bar nor among the tabs.
 * @property {string} [icon]
 * @property {string} [under] The name of the place in the bar that is marked while this one is shown.
 * @property {boolean} [isInMenu] It is not a tab of its own, but in the menu at the end of the tabs.
 * @property {boolean} [showsName] Its view has a bar with the album's name.
 */

/** At `#/NAME`. @type {Place[]} */
export const HOME_PLACES = [
  { name: "all", folder: "all", label: t("Photos"), icon: "photo" },
  { name: "albums", folder: "albums", label: t("Albums"), icon: "albums" },
  { name: "favourites", folder: "all", label: t("Favourites"), icon: "heart" },
  { name: "map", folder: "all", label: t("Map"), icon: "place" },
  { name: "duplicates", folder: "duplicates", under: "all" },
  { name: "trash", folder: "trash", label: t("Trash"), icon: "trash" },
  { name: "settings", folder: "settings", label: t("Settings"), icon: "settings" },
  { name: "safety", folder: "safety", under: "settings" },
  { name: "account", folder: "account", under: "settings" },
  { name: "browsers", folder: "sharing", under: "settings" },
  { name: "phone", folder: "household", under: "settings" },
  { name: "welcome", folder: "welcome" },
];

/** At `#/album/ID/NAME`. The first takes all other addresses in an album. @type {Place[]} */
export const ALBUM_PLACES = [
  { name: "", folder: "timeline", label: t("Photos"), showsName: true },
  { name: "activity", folder: "activity", label: t("Activity") },
  { name: "people", folder: "people", label: t("People") },
  { name: "members", folder: "members", label: t("Members") },
  { name: "map", folder: "map", label: t("Map"), icon: "place", isInMenu: true },
  { name: "duplicates", folder: "duplicates", label: t("Duplicates"), icon: "copy", isInMenu: true },
  { name: "storage", folder: "storage", label: t("Storage"), icon: "safe", isInMenu: true },
  { name: "trash", folder: "trash", label: t("Trash"), icon: "trash", isInMenu: true },
  { name: "book", folder: "book", label: t("Book"), icon: "print", isInMenu: true },
  { name: "stage", folder: "stage" },
  { name: "waiting", folder: "waiting", showsName: true },
  { name: "visitor", folder: "visitor", showsName: true },
];

/** @type {(place: Place, albumId: string | null) => string} */
export const addressOf = (place, albumId) => (HOME_PLACES.includes(place) ? `#/${place.name}` : `#/album/${albumId}${place.name && `/${place.name}`}`);
