// Says who sees an album beside its members. The album's head, its card and the upload all use these words.

import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { listed } from "../core/text.js";

/** @typedef {import("../../replies.js").Publication} Publication */

/** How many members are named. More of them are counted. */
const NAMES_MAX = 4;

/** The makers of some links, each once. @param {Publication[]} links */
export const makersOf = (links) => listed([...new Set(links.map(({ by }) => nameOf(by)))]);

/**
 * The sentence about the photos that are added to an album now. It is empty if only members will see them.
 * @param {{name: string, links?: Publication[]}} album
 */
export function audienceText({ name, links = [] }) {
  const following = links.filter((link) => !link.is_ending && !link.is_chosen);
  if (following.length === 0) return "";

  const values = { album: name, who: makersOf(following) };
  if (following.every((link) => link.is_selection)) return t("A part of {album} is public: whoever has a link from {who} may see new photos.", values);
  return t("{album} is public: whoever has a link from {who} sees new photos.", values);
}

/**
 * The other members of an album by their names, or their number if they are many.
 * @type {(album: import("../core/types.js").Album, user?: string | null) => string}
 */
export function membersText(album, user) {
  const others = album.members.filter(({ name }) => name !== user).map(({ name }) => nameOf(name));

  if (others.length === 0) return t("Only you");
  return others.length > NAMES_MAX ? tn(album.members.length, "{n} member", "{n} members") : listed(others);
}
