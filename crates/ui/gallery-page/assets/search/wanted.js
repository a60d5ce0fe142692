// What can be searched for, and how it stands in the page's address: `…/search/dog+on+a+beach`, `…/similar/HASH`, `…/place/Rome`,
// and `…/cluster/HASH-LEVEL` for the photos that lie under one mark of the map with this one.

/** @typedef {{words?: string, similar?: string, place?: string, cluster?: {hash: string, level: number}}} Wanted It has one key. */
/** @typedef {{town: string, country: string}} Place */

// Unlike `encodeURIComponent` and its inverse, these two take any text.
const encode = (/** @type {string} */ text) => String(new URLSearchParams({ "": text })).slice(1);
const decode = (/** @type {string} */ part) => new URLSearchParams(`=${part}`).get("") ?? "";

/** @param {Place} place */
export const placeName = ({ town, country }) => `${town}, ${country}`;

/** @param {string} base The view's address. @param {Wanted | null} wanted */
export function listAddress(base, wanted) {
  const { words, similar, place, cluster } = wanted ?? {};
  if (words) return `${base}/search/${encode(words)}`;
  if (similar) return `${base}/similar/${similar}`;
  if (place) return `${base}/place/${encode(place)}`;
  return cluster ? `${base}/cluster/${cluster.hash}-${cluster.level}` : base;
}

/** @param {string[]} parts The address after the view's. @returns {Wanted | null} */
export function wantedAt([kind, part = ""]) {
  const [text, [hash, level]] = [decode(part).trim(), part.split("-")];
  if (!text) return null;
  if (kind === "search") return { words: text };
  if (kind === "similar") return { similar: part };
  if (kind === "place") return { place: text };
  return kind === "cluster" ? { cluster: { hash, level: Math.abs(Math.trunc(Number(level))) || 0 } } : null;
}
