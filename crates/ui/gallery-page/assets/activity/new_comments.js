// The comments that were unread when Activity was opened, or have come since. They stay listed until the view is left.

import { fill, fillList, h } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { ago } from "../core/text.js";
import { thumbnail } from "../core/thumbnail.js";
import { openWithComments } from "../timeline/photo_address.js";

/** @typedef {import("../../replies.js").UnreadComment} Comment */

/** @param {import("../core/types.js").Api} api */
export function newComments(api) {
  /** @type {Map<string, Comment>} */
  const comments = new Map();
  let unlisted = 0;
  const list = h("ul");
  const more = h("small", { class: "muted" });
  const element = h("section", { class: "new-comments", "aria-label": t("New comments"), hidden: true }, h("h2", null, t("New comments")), list, more);

  /** @param {Comment} comment */
  function row({ hash, turn, user, guest, at, text }) {
    const head = h("small", { class: "muted" }, h("bdi", null, guest ?? nameOf(user)), " · ", ago(at));
    const words = h("span", { class: "grows" }, head, " ", h("span", { dir: "auto" }, text));
    const click = () => openWithComments(hash);
    return h("li", null, h("a", { class: "choice", href: `#/album/${api.id}/photo/${hash}`, on: { click } }, thumbnail(api, { hash, turn }), words));
  }

  /** @param {import("../../replies.js").AlbumUnread} unread */
  function add(unread) {
    for (const comment of unread.newest_comments) comments.set(JSON.stringify(comment), comment);
    unlisted = Math.max(unlisted, unread.comments - unread.newest_comments.length);

    fillList(list, [...comments.values()].sort((a, b) => b.arrival - a.arrival), row);
    fill(more, unlisted > 0 && tn(unlisted, "{n} more is under “What happened”.", "{n} more are under “What happened”."));
    element.hidden = comments.size === 0;
  }

  return { element, add };
}
