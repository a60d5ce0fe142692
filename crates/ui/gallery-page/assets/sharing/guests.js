// Makes a guest link, and lists an album's links beneath the choices of Share.

import { tell } from "../core/dialogs.js";
import { fillList, h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { bytes, dateTime } from "../core/text.js";
import { elsewhereRow, guestRow, linksOf, publishedRow } from "./link_rows.js";
import { lifeField, linkBox, originalsRight, right } from "./parts.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").GuestLinkEntry} Link */

/** @type {Record<string, string>} */
const REACH = {
  lan: t("It works in your local network, while calotype runs here. Browsers will warn that they do not know the certificate."),
  proxy: t("It works from anywhere, while calotype runs here."),
  machine: t("It works on this computer only, which is in no network or keeps out of it."),
};

/** @param {Link} link */
function termsOf({ bytes_left: room, may_download: mayDownload, may_comment: mayComment, chosen, until }) {
  const rights = [chosen && tn(chosen, "{n} chosen photo", "{n} chosen photos"), t("Can look"), mayComment && t("Can comment"), mayDownload && t("Can download originals"), room !== null && t("Can add {room}", { room: bytes(room) })];
  return [...rights, t("Until {time}", { time: dateTime(until) })].filter(Boolean).join(" · ");
}

/** @param {Link} link */
function showLink(link) {
  return tell(link.label ? t("Link for {name}", { name: link.label }) : t("Send them this link"), [
    linkBox(link.url),
    h("p", null, termsOf(link)),
    link.served ? h("p", { class: "muted" }, t("Whoever has the link is let in."), " ", REACH[link.reach]) : h("p", { class: "problem" }, t("The gallery is not at this address now. If that stays so, make a new link.")),
    link.lacks_ffmpeg && h("p", { class: "problem" }, t("Some videos may not play for guests: the program ffmpeg, which converts them, is not installed on the album's computer.")),
  ]);
}

/** @param {import("./share.js").Shared} shared */
export async function makeGuestLink({ api, me, images }) {
  const link = await formDialog({
    title: images ? tn(images.length, "Share {n} photo by a link", "Share {n} photos by a link") : t("Share {album} by a link", { album: me.album }),
    fields: [
      h("p", { class: "muted" }, t("Guests install nothing. They see no places, no members and none of their comments.")),
      field(t("For whom"), "label", { required: false, maxlength: 64 }),
      lifeField({ endless: false }),
      !images && right("add", t("They may add photos"), t("Members see them under the name above.")),
      right("comment", t("They may comment and give hearts"), t("Each guest types a name.")),
      originalsRight(),
      right("names", t("They may see the tags, and who is in the photos"), t("Otherwise names and keywords are also taken out of originals.")),
    ],
    yes: t("Make the link"),
    submit: async ({ label, seconds, add, comment, originals, names }, options) => {
      const terms = { label, seconds: Number(seconds), comment: Boolean(comment), originals: Boolean(originals), names: Boolean(names) };
      if (images) return api.run("guest-link", terms, images, options);

      return api.post("api/guest-links/make", { ...terms, add: Boolean(add) }, options);
    },
  });
  if (link) await showLink(link);
}

/** @type {(api: Api, link: Link, reload: () => unknown) => HTMLElement} */
function rowOf(api, link, reload) {
  const look = { label: t("Show {name}", { name: link.label ?? link.id }), onClick: () => showLink(link) };
  return guestRow(api, link, { terms: termsOf(link), look }, reload);
}

/** @param {import("./share.js").Shared} album */
export function linkLists({ api, me }) {
  const [guestList, publishedList] = [t("Guest links"), t("Published links")].map((label) => h("ul", { class: "list", "aria-label": label }));
  const ofOthers = h("ul", { class: "list", "aria-label": t("Links of other computers") });
  const reload = () => load().catch(showError);

  async function load() {
    const [guests, published] = await Promise.all([api.get("api/guest-links"), api.run("published")]);
    fillList(guestList, /** @type {Link[]} */ (guests.links), (link) => rowOf(api, link, reload));
    fillList(publishedList, linksOf(published), (link) => publishedRow(api, link, reload));
    fillList(ofOthers, published.elsewhere, (link) => elsewhereRow({ api, me }, link, reload));
  }

  return { element: h("section", { class: "share-way share-links" }, guestList, publishedList, ofOthers), load, reload };
}
