// Makes a guest link, and shows one that exists.

import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { change } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { date, dateTime } from "../core/text.js";
import { getsNote } from "./audience.js";
import { leastGiving, lifeField, linkDialog, linkRow, moreOptions, originalsRight, right, rightsTexts } from "./parts.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").GuestLinkEntry} Link */

/** @type {Record<string, string>} */
const REACH = {
  lan: t("It works in your network, while calotype runs here. Browsers will warn about its certificate."),
  proxy: t("It works from anywhere, while calotype runs here."),
  machine: t("It works on this computer only, which is in no network or keeps out of it."),
};

/** @param {number | null | undefined} chosen */
const photosText = (chosen) => (chosen ? tn(chosen, "{n} chosen photo", "{n} chosen photos") : t("All photos"));

/** @param {Link} link */
const rightsOf = (link) => ({ originals: link.may_download, names: link.sees_names, comment: link.may_comment, room: link.bytes_left });

/** @param {Link} link */
const termsOf = (link) => [photosText(link.chosen), ...rightsTexts(rightsOf(link)), t("Until {time}", { time: dateTime(link.until) })].join(" · ");

/** @type {(link: Link, options?: {isOffer?: boolean}) => Promise<boolean>} */
function showLink(link, options) {
  const notes = [
    h("p", null, termsOf(link)),
    link.served ? h("p", { class: "muted" }, REACH[link.reach]) : h("p", { class: "problem" }, t("The gallery is not at this address now. If that stays so, make a new link.")),
    link.lacks_ffmpeg && h("p", { class: "problem" }, t("Some videos may not play for guests, because ffmpeg is not installed.")),
  ];
  return linkDialog(link, notes, options);
}

/** @param {import("./share.js").Shared} shared */
export async function shareWithGuests({ api, me, images }) {
  const existing = !images && leastGiving((await api.get("api/guest-links")).links.filter(({ chosen }) => !chosen), rightsOf);
  if (existing && !(await showLink(existing, { isOffer: true }))) return;

  const link = await formDialog({
    title: images ? tn(images.length, "Share {n} photo by a link", "Share {n} photos by a link") : t("Share {album} by a link", { album: me.album }),
    fields: [
      h("p", null, images ? photosText(images.length) : t("All photos, also those that are added later")),
      field(t("For whom"), "label", { required: false, maxlength: 64 }),
      lifeField({ endless: false }),
      moreOptions([
        !images && right("add", t("They may add photos"), t("Members see them under the name above.")),
        right("comment", t("They may comment and give hearts"), t("Each guest types a name.")),
        originalsRight(),
        right("names", t("They may see the tags, and who is in the photos"), t("Otherwise names and keywords are also taken out of originals.")),
      ]),
      await getsNote(api, "guests_get"),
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
export function guestRow(api, link, reload) {
  async function end() {
    const text = t("It stops working permanently. What guests have added or saved stays.");
    const isSure = await confirm({ title: t("End this link?"), text, yes: t("End the link"), danger: true });
    if (isSure) await change(api, api.post("api/guest-links/end", { id: link.id }), t("The link has ended"));
    reload();
  }

  const items = [
    { label: t("Details and QR code"), icon: "info", onClick: () => showLink(link) },
    // This computer serves the guests' own page, so nothing has to stand in for it.
    { label: t("View as a visitor"), icon: "eye", onClick: () => window.open(link.url, "_blank", "noreferrer") },
  ];
  const facts = [photosText(link.chosen), ...rightsTexts(rightsOf(link)), t("Until {time}", { time: date(link.until) })];
  return linkRow({ icon: "link", name: link.label ?? t("Guest link"), facts, url: link.url, items, end });
}
