// The names of places in the page's language. The node has them in English, and a browser knows those of countries.

import { isEnglish, locale, t, tn } from "../core/language.js";
import { listed } from "../core/text.js";

/** By their English names. @type {Map<string | undefined, string | undefined> | undefined} */
let countries;

function listCountries() {
  const [english, own] = ["en", locale].map((language) => new Intl.DisplayNames(language, { type: "region" }));
  const letters = Array.from({ length: 26 }, (_, index) => String.fromCharCode(65 + index));
  return new Map(letters.flatMap((first) => letters.map((second) => [english.of(first + second), own.of(first + second)])));
}

/** @param {string} english */
export const countryName = (english) => (isEnglish ? english : ((countries ??= listCountries()).get(english) ?? english));

/** `Rome and 2 other places`. @param {import("../../replies.js").PlaceNames} places */
export function markTitle({ first, count }) {
  if (!count) return t("Far from any town");
  const [{ town, country }] = first;
  if (count === 1) return `${town}, ${countryName(country)}`;
  return count === 2 ? listed(first.map((place) => place.town)) : tn(count - 1, "{town} and {n} other place", "{town} and {n} other places", { town });
}

/** Of the hits of a place or a mark. @param {import("../search/listings.js").Hits} hits */
export const placeTitle = ({ places, title }) => (places ? markTitle(places) : title?.replace(/, ([^,]+)$/, (_, country) => `, ${countryName(country)}`));
