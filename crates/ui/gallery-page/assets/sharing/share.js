// Share: lists who sees an album now, and asks with whom to share it, or some chosen photos of it.

import { inAlbumOf } from "../all/albums.js";
import { closed, dialog } from "../core/dialogs.js";
import { h, icon, oneAtATime, useStyle } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { openInvite } from "../members/invite.js";
import { answersSection } from "./answers.js";
import { shareWithGuests } from "./guests.js";
import { onlookersSection } from "./onlookers.js";
import { publish } from "./publish.js";
import { admitTv } from "./tv.js";

/**
 * What is shared.
 * @typedef {object} Shared
 * @property {import("../core/api.js").Api} api
 * @property {import("../core/types.js").Me} me
 * @property {import("../core/types.js").ImageId[]} [images] Without them it is the whole album.
 */

/** @typedef {{icon: string, title: string, line: string, run?: (shared: Shared) => Promise<unknown>}} Choice Without `run` it is disabled. */

const MEMBER = { icon: "invite", title: t("A member") };
/** These show no more than the chosen photos. @type {Choice[]} */
const LINKS = [
  { icon: "link", title: t("Somebody here"), line: t("Link, while calotype runs"), run: shareWithGuests },
  { icon: "cloud", title: t("Somebody far away"), line: t("Link, always online"), run: publish },
];
const TV = { icon: "slideshow", title: t("TV"), line: t("In its browser"), run: admitTv };

/** @type {(shared: Shared, choices: Choice[], reload: () => unknown) => HTMLElement} */
function choicesSection(shared, choices, reload) {
  const choose = oneAtATime(async (/** @type {Choice} */ { run }) => {
    await run?.(shared).catch(showError);
    reload();
  });

  const buttons = choices.map((choice) => {
    const words = h("span", null, choice.title, h("small", { class: "muted" }, choice.line));
    return h("button", { type: "button", class: "choice", disabled: !choice.run, on: { click: () => choose(choice) } }, icon(choice.icon), words);
  });
  return h("section", { class: "share-way" }, h("h3", null, t("Share with")), h("div", { class: "share-choices" }, buttons));
}

/** @type {(title: string, body: import("../core/dom.js").Child) => Promise<unknown>} */
async function showDialog(title, body) {
  await useStyle(import.meta.url, "sharing.css");
  const element = dialog({ title, body });
  element.classList.add("share");

  // The first button may be the one that ends a link.
  element.tabIndex = -1;
  element.focus();
  return closed(element);
}

/** Who may only look at the album gets the list, and no choices. @param {Shared} album */
export async function openShare(album) {
  const mayShare = isAtLeast(album.me, "contributor");
  const [onlookers, answers] = await Promise.all([onlookersSection(album, t("Who sees it")), mayShare && answersSection(album)]);

  const member = isAtLeast(album.me, "curator") ? { ...MEMBER, line: t("They install calotype"), run: openInvite } : { ...MEMBER, line: t("Ask the owner") };
  const choices = mayShare && choicesSection(album, [member, ...LINKS, TV], onlookers.reload);
  await showDialog(t("Share {album}", { album: album.me.album }), [onlookers.element, answers, choices]);
  onlookers.stop();
}

/**
 * @param {Pick<Shared, "api" | "me"> & {images: import("../timeline/actions.js").Image[], addToAlbum: () => Promise<unknown>}} chosen
 *   Among all photos they may be of several albums, but a link is always of one. `addToAlbum` copies them into one that the user picks.
 */
export async function shareChosen(chosen) {
  const { images } = chosen;
  const shared = { ...chosen, ...inAlbumOf(chosen, images[0]) };
  const title = tn(images.length, "Share {n} photo", "Share {n} photos");

  // Members always see a whole album.
  const member = { ...MEMBER, line: t("Add to a shared album"), run: chosen.addToAlbum };

  const isOfOneAlbum = images.every((image) => chosen.api.of(image).id === shared.api.id);
  if (!isOfOneAlbum || !isAtLeast(shared.me, "contributor")) {
    return showDialog(title, [choicesSection(shared, [member], () => {}), h("p", { class: "muted" }, t("For a link, first add them to one album of yours."))]);
  }

  const onlookers = await onlookersSection(shared, t("Who sees {album}", { album: shared.me.album }));
  await showDialog(title, [onlookers.element, choicesSection(shared, [member, ...LINKS], onlookers.reload)]);
  onlookers.stop();
}
