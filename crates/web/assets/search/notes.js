// What stands below the field of the search: where to begin, how much was searched, and the offer of the model.

import { button, h, icon } from "../core/dom.js";
import { bytes, count, sentence } from "../core/text.js";
import { index, isIndexing } from "./indexing.js";
import { listAddress, placeName } from "./wanted.js";

const PLACES_MAX = 6;

/** @type {(href: string, iconName: string, text: string) => HTMLElement} */
const chip = (href, iconName, text) => h("a", { class: "chip", href }, icon(iconName), h("bdi", null, text));

/** For an empty field. @param {string} base @param {import("./wanted.js").Place[]} places Those with the most photos first. */
export const suggestions = (base, places) =>
  h(
    "div",
    { class: "search-line" },
    places.slice(0, PLACES_MAX).map((place) => chip(listAddress(base, { place: placeName(place) }), "place", place.town)),
    chip(`${base}/duplicates`, "copy", "Duplicates"),
  );

/** @param {import("../core/types.js").Api} api @param {number} size Of the model, in bytes. @param {() => void} decline */
export const offer = (api, size, decline) =>
  h(
    "section",
    { class: "search-offer", "aria-label": "Search by content" },
    icon("sparkle"),
    h(
      "div",
      { class: "grows" },
      h("h2", null, "Find photos by what is in them"),
      h("p", null, "Such as “dog on a beach”. The model comes once from Hugging Face, and runs on your own machine."),
    ),
    h(
      "div",
      { class: "row" },
      button({ label: "Not now", kind: "plain", onClick: decline }),
      button({ label: `Download ${bytes(size)}`, icon: "download", kind: "primary", onClick: () => index(api, true) }),
    ),
  );

/** @type {(label: string, onClick: () => unknown) => HTMLElement} */
export const action = (label, click) => h("button", { type: "button", class: "chip", on: { click } }, label);

/** How much of the album the model has seen. @param {import("../core/types.js").Api} api @param {import("./listings.js").Hits} hits */
export function coverage(api, { indexed, content_failure: failure }) {
  if (failure) return h("p", { class: "problem" }, `The pictures themselves could not be searched. ${sentence(failure)}`);
  if (!indexed?.model || !indexed.of) return null;
  if (indexed.images >= indexed.of) return h("p", null, indexed.of === 1 ? "The photo is indexed" : `All ${count(indexed.of, "photo")} are indexed`);
  const text = `${indexed.images.toLocaleString("en")} of ${count(indexed.of, "photo")} indexed so far`;
  return [h("p", null, text), !isIndexing() && action("Index now", () => index(api, false))];
}

/** How the words were read, and which of them no photo has. @param {import("./listings.js").Hits} hits */
export const explanation = ({ read = [], unmatched = [] }) =>
  read.length + unmatched.length > 0 &&
  h(
    "div",
    { class: "search-line" },
    read.map(({ words, meaning }) => h("p", null, "“", h("bdi", null, words), `”: ${meaning}`)),
    unmatched.map((words) => h("p", { class: "problem" }, "No photo has “", h("bdi", null, words), "”")),
  );
