// Words the audience of an album, which the node has worked out. The album's head, its card, the upload and the phones all use these words.

import { h } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { listed } from "../core/text.js";

/** @typedef {import("../../replies.js").Publication} Publication */
/** @typedef {import("../../replies.js").AlbumAudience} Audience */

/** How many members are named. More of them are counted. */
const NAMES_MAX = 4;

/** The makers of some links, each once. @param {Publication[]} links */
export const makersOf = (links) => listed([...new Set(links.map(({ by }) => nameOf(by)))]);

/** @param {Audience} audience */
export const isPrivate = ({ others, links }) => others.length === 0 && links.length === 0;

/**
 * The mark of an album that has links. One that has to end may be closed already.
 * @param {Publication[]} links
 * @param {{isShort?: boolean}} [options]
 */
export function publicText(links, { isShort } = {}) {
  const open = links.filter((link) => !link.is_ending);
  if (open.length === 0) return t("A link may still be open");

  return isShort ? t("Public") : tn(open.length, "Public by {n} link from {who}", "Public by {n} links from {who}", { who: makersOf(open) });
}

/**
 * The sentence about the photos that are added to an album now. It is empty if only members will see them.
 * @param {{name: string, audience: Audience}} album
 */
export function audienceText({ name, audience: { links } }) {
  if (links.length === 0) return "";

  const values = { album: name, who: makersOf(links) };
  if (links.every((link) => link.is_selection)) return t("A part of {album} is public: whoever has a link from {who} may see new photos.", values);
  return t("{album} is public: whoever has a link from {who} sees new photos.", values);
}

/**
 * The other members of an album by their names, or the number of all if they are many.
 * @param {{audience: Audience}} album
 */
export function membersText({ audience: { others } }) {
  if (others.length === 0) return t("Only you");
  return others.length > NAMES_MAX ? tn(others.length + 1, "{n} member", "{n} members") : listed(others.map((name) => nameOf(name)));
}

/**
 * All who see a photo that is added now: the members, and whoever has a link.
 * @param {{name: string, audience: Audience}} album
 */
export function seenByText(album) {
  const hasOnlyLinks = album.audience.others.length === 0 && !isPrivate(album.audience);
  return [!hasOnlyLinks && membersText(album), audienceText(album)].filter(Boolean).join(" · ");
}

/**
 * What a new link tells of each photo. It is made with one click, and captions may have been written for the members alone.
 * @param {import("../core/api.js").Api} api
 */
export async function getsNote(api) {
  const { guests_get: ofGuests, visitors_get: ofVisitors } = await api.get("api/me");
  /** @type {Record<string, string>} */
  const words = { name: t("name"), taken: t("date"), caption: t("caption"), rating: t("average stars"), recipe: t("steps of its edit") };
  const what = (/** @type {string[]} */ keys) => ({ what: listed(keys.map((key) => words[key] ?? key)) });

  const further = ofGuests.filter((key) => !ofVisitors.includes(key));
  return h("p", { class: "muted" }, t("A link also shows of each photo: {what}.", what(ofVisitors)), " ", t("It shows the titles and texts of their chapters."), " ", t("Guests here also see: {what}.", what(further)));
}
