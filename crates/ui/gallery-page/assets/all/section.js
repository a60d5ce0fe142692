// The albums that have the photo in sight, and their conversations, in the viewer's details.

import { button, fill, h, icon } from "../core/dom.js";
import { t } from "../core/language.js";
import { listed } from "../core/text.js";
import { membersText } from "../sharing/audience.js";
import { commentSection } from "../viewer/talk.js";
import { holdersOf } from "./albums.js";
import { offerEdit } from "./edits.js";

/** @import { Section, Subject } from "../viewer/talk.js" */

/** @param {Subject} subject @returns {Section} */
export function albumSection(subject) {
  const { api, me, image, album_ids: albumIds } = subject;
  const holders = albumIds ? holdersOf(subject, subject) : [];

  /** @param {import("./albums.js").Holder} holder */
  const link = (holder) => h("a", { class: "chip", href: `#/album/${holder.api.id}/photo/${image().hash}` }, icon("albums"), h("bdi", null, holder.album));
  const aboutEdit = h("div", { class: "photo-edit-offer" });
  const aboutBoxes = h("p", { hidden: true });
  const element = h(
    "section",
    { class: "photo-albums", hidden: holders.length === 0 },
    holders.length > 0 && [h("h3", null, t("Albums")), h("div", { class: "row" }, holders.map(link))],
    aboutBoxes,
    aboutEdit,
  );

  async function showOffer() {
    const offer = await offerEdit(api, image());
    fill(aboutEdit, offer && h("p", null, offer.text), offer?.action && button(offer.action));
    element.hidden = holders.length === 0 && !offer;
  }

  /** @type {Section["show"]} */
  function show({ image: { stack }, elsewhere }) {
    const hiding = elsewhere?.hidden_in ?? [];
    aboutBoxes.hidden = hiding.length === 0;
    fill(aboutBoxes, hiding.length > 0 && t("A part of this photo is hidden in {albums}.", { albums: listed(hiding) }));

    // Inside an album the tile does not tell whether other albums have the photo, so each edited one is looked up.
    if (stack?.shows && !me.guest) showOffer().catch(() => {});
    else fill(aboutEdit);
  }
  return { element, show };
}

/**
 * One conversation for each album of the photo. Those with the most members come first, because that is where a reply is awaited.
 * @param {Subject} subject
 * @returns {Section & {field: HTMLElement}}
 */
export function conversations(subject) {
  const holders = holdersOf(subject, subject);
  if (holders.length === 1) return commentSection(subject);

  const cardOf = (/** @type {import("./albums.js").Holder} */ { api }) => subject.me.cards?.find(({ id }) => id === api.id);
  holders.sort((one, other) => (cardOf(other)?.members.length ?? 0) - (cardOf(one)?.members.length ?? 0));

  const threads = holders.map((holder) => {
    const { api, ...standing } = holder;
    const card = cardOf(holder);
    const audience = { album: holder.album, members: card ? membersText(card) : "" };
    return { api, section: commentSection({ ...subject, api, me: { ...subject.me, ...standing } }, audience) };
  });

  let loadCount = 0;
  return {
    element: h("div", { class: "viewer-conversations" }, threads.map(({ section }) => section.element)),
    field: threads[0].section.field,
    async show(details) {
      const load = ++loadCount;
      for (const { api, section } of threads) {
        // An album may lack the file in sight, if that is a version.
        const own = api.id === subject.api.id ? details : await api.get(`api/image/${details.image.hash}`).catch(() => null);
        if (load !== loadCount) return;

        if (own) section.show(own);
        else section.element.hidden = true;
      }
    },
  };
}
