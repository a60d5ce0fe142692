// What stands below the field of the search: where to begin, how much was searched, and the offer of the model.

import { button, h, icon } from "../core/dom.js";
import { isEnglish, t, tn, tParts } from "../core/language.js";
import { bytes } from "../core/text.js";
import { nodeText } from "../core/wording.js";
import { index, isIndexing } from "./indexing.js";
import { listAddress, placeName } from "./wanted.js";

const PLACES_MAX = 6;

/** @type {(href: string, iconName: string, text: string) => HTMLElement} */
const chip = (href, iconName, text) => h("a", { class: "chip", href }, icon(iconName), h("bdi", null, text));

/** For an empty field. @param {import("./search.js").Album} album @param {import("./wanted.js").Place[]} places Those with the most photos first. */
export const suggestions = ({ api, base }, places) =>
  h(
    "div",
    { class: "search-line" },
    places.slice(0, PLACES_MAX).map((place) => chip(listAddress(base, { place: placeName(place) }), "place", place.town)),
    !api.isAll && chip(`${base}/duplicates`, "copy", t("Duplicates")),
  );

/** @param {import("../core/types.js").Api} api @param {number} size Of the model, in bytes. @param {() => void} decline */
export const offer = (api, size, decline) =>
  h(
    "section",
    { class: "search-offer", "aria-label": t("Search by content") },
    icon("sparkle"),
    h(
      "div",
      { class: "grows" },
      h("h2", null, t("Find photos by what is in them")),
      h("p", null, t("Such as “dog on a beach”. The model comes once from Hugging Face, and runs on your own computer.")),
    ),
    h(
      "div",
      { class: "row" },
      button({ label: t("Not now"), kind: "plain", onClick: decline }),
      button({ label: t("Download {size}", { size: bytes(size) }), icon: "download", kind: "primary", onClick: () => index(api, true) }),
    ),
  );

/** @type {(label: string, onClick: () => unknown) => HTMLElement} */
export const action = (label, click) => h("button", { type: "button", class: "chip", on: { click } }, label);

/** How much of the album the model has seen. @param {import("../core/types.js").Api} api @param {import("./listings.js").Hits} hits */
export function coverage(api, { indexed, content_failure: failure, unreadable_words: unreadable }) {
  if (unreadable) return h("p", { class: "problem" }, t("The model cannot read “{words}”. Try it in English.", { words: unreadable.join(" ") }));
  if (failure) return h("p", { class: "problem" }, t("The pictures themselves could not be searched."), " ", nodeText(failure));
  if (!indexed?.model || !indexed.of) return null;
  if (indexed.images >= indexed.of) return h("p", null, tn(indexed.of, "The photo is prepared", "All {n} photos are prepared"));
  const text = tn(indexed.of, "{done} of {n} photo prepared so far", "{done} of {n} photos prepared so far", { done: indexed.images });
  return [h("p", null, text), !isIndexing() && action(t("Prepare now"), () => index(api, false))];
}

/** How the words were read, which the node says only in English; what they leave out; and which of them no photo has. @param {import("./listings.js").Hits} hits */
export const explanation = ({ read = [], unwanted = [], unmatched = [] }) =>
  ((isEnglish && read.length > 0) || unwanted.length > 0 || unmatched.length > 0) &&
  h(
    "div",
    { class: "search-line" },
    isEnglish && read.map(({ words, meaning }) => h("p", null, "“", h("bdi", null, words), `”: ${meaning}`)),
    !isEnglish && unwanted.map((words) => h("p", null, tParts("Without “{words}”", { words: h("bdi", null, words) }))),
    unmatched.map((words) => h("p", { class: "problem" }, tParts("No photo has “{words}”", { words: h("bdi", null, words) }))),
  );
