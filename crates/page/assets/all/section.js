// The albums that have the photo in sight, in the viewer's details.

import { h, icon } from "../core/dom.js";
import { t } from "../core/language.js";
import { standingIn } from "./albums.js";

/** @param {import("../viewer/talk.js").Subject} subject @returns {import("../viewer/talk.js").Section} */
export function albumSection({ me, image }) {
  const { holders = [], album } = me;
  const link = (/** @type {string} */ id) =>
    h("a", { class: "chip", href: `#/album/${id}/photo/${image().hash}` }, icon("albums"), h("bdi", null, standingIn(me, id).album));
  const element = h(
    "section",
    { class: "photo-albums", hidden: !holders.length },
    holders.length > 0 && [h("h3", null, t("Albums")), h("div", { class: "row" }, holders.map(link))],
    holders.length > 1 && h("small", { class: "muted" }, t("What you write or edit here goes into {album}.", { album })),
  );
  return { element, show() {} };
}
