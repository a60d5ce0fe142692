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
 * The mark of an album that has links or TVs. One that has to end may be closed already.
 * @param {Publication[]} links
 * @param {string | null} [user] Who reads it.
 */
export function linksText(links, user) {
  const open = links.filter((link) => !link.is_ending);
  if (open.length === 0) return t("A link may still be open");

  const others = open.filter((link) => !link.is_tv);
  const ofLinks = others.every((link) => link.is_selection) ? t("Some photos have a link") : t("Shared by link");
  const ofTvs = open.filter((link) => link.is_tv).map(({ by }) => (by === user ? t("On your TV") : t("On {who}’s TV", { who: nameOf(by) })));
  return [...new Set(others.length > 0 ? [ofLinks, ...ofTvs] : ofTvs)].join(" · ");
}

/**
 * The sentences about the photos that are added to an album now. They are empty if only members will see them.
 * @param {{name: string, audience: Audience}} album
 */
export function audienceText({ name, audience: { links } }) {
  const others = links.filter((link) => !link.is_tv);
  const values = { album: name, who: makersOf(others) };
  const ofLinks = others.every((link) => link.is_selection)
    ? t("Whoever has a link from {who} may see new photos in {album}.", values)
    : t("Whoever has a link from {who} sees new photos in {album}.", values);

  return [others.length > 0 && ofLinks, others.length < links.length && t("A TV shows {album}.", { album: name })].filter(Boolean).join(" ");
}

/**
 * The sentence for a question whose yes ends these links and TVs. It is false if none of them is open.
 * @param {Publication[]} [links]
 */
export function endingNote(links = []) {
  const open = links.filter((link) => !link.is_ending);
  const tvCount = open.filter((link) => link.is_tv).length;
  const linkCount = open.length - tvCount;

  const what = [linkCount > 0 ? tn(linkCount, "{n} link", "{n} links") : "", tvCount > 0 ? tn(tvCount, "{n} TV connection", "{n} TV connections") : ""].filter(Boolean);
  return what.length > 0 && h("p", { class: "problem" }, t("This ends {what} permanently. Undo does not change that.", { what: listed(what) }));
}

/**
 * The other members of an album by their names, or the number of all if they are many.
 * @param {{audience: Pick<Audience, "others">}} album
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
 * What a new link tells besides the pictures. Captions may have been written for the members alone.
 * @param {import("../core/api.js").Api} api
 * @param {"guests_get" | "visitors_get"} kind
 * @param {boolean} [hasDescription]
 */
export async function getsNote(api, kind, hasDescription = false) {
  /** @type {Record<string, string>} */
  const words = { name: t("name"), taken: t("date"), caption: t("caption"), rating: t("average stars"), recipe: t("filters used") };
  const what = listed((await api.get("api/me"))[kind].map((key) => words[key] ?? key));
  const text = t("Anyone with the link also sees the album’s name and chapters, and each photo’s {what}.", { what });
  return h("p", { class: "muted" }, text, hasDescription && [" ", t("The album’s description is shown too.")]);
}
