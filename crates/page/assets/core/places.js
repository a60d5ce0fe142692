// The views of the page, in the order of the bar.

import { t } from "./language.js";

/**
 * @typedef {object} Place
 * @property {string} name Its part of the address.
 * @property {string} folder Where its `view.js` is.
 * @property {string} [label] Without one it is not in the bar.
 * @property {string} [icon]
 * @property {boolean} [atEnd] It stands at the bar's end, also within an album.
 */

/** At `#/NAME`. @type {Place[]} */
export const HOME_PLACES = [
  { name: "all", folder: "all", label: t("All photos"), icon: "photo" },
  { name: "albums", folder: "albums", label: t("Albums"), icon: "albums" },
  { name: "favourites", folder: "all", label: t("Favourites"), icon: "heart" },
  { name: "map", folder: "all", label: t("Map"), icon: "place" },
  { name: "welcome", folder: "welcome" },
  { name: "phone", folder: "household" },
  { name: "browsers", folder: "sharing", label: t("Browsers"), icon: "phone", atEnd: true },
  { name: "account", folder: "account", label: t("Account"), icon: "key", atEnd: true },
];

/** At `#/album/ID/NAME`. The first takes all other addresses in an album. @type {Place[]} */
export const ALBUM_PLACES = [
  { name: "", folder: "timeline", label: t("Photos"), icon: "photo" },
  { name: "map", folder: "map", label: t("Map"), icon: "place" },
  { name: "activity", folder: "activity", label: t("Activity"), icon: "comment" },
  { name: "people", folder: "people", label: t("People"), icon: "person" },
  { name: "members", folder: "members", label: t("Members"), icon: "members" },
  { name: "storage", folder: "storage", label: t("Storage"), icon: "safe" },
  { name: "duplicates", folder: "duplicates", label: t("Duplicates"), icon: "copy" },
  { name: "trash", folder: "trash", label: t("Trash"), icon: "trash" },
  { name: "stage", folder: "stage" },
  { name: "waiting", folder: "waiting" },
  { name: "visitor", folder: "visitor" },
];

/** @type {(place: Place, albumId: string | null) => string} */
export const addressOf = (place, albumId) => (HOME_PLACES.includes(place) ? `#/${place.name}` : `#/album/${albumId}${place.name && `/${place.name}`}`);
