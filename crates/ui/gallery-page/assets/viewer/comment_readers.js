// Who reads the comment that a member is writing: only the members, unless it is an answer to a guest.

import { home } from "../core/api.js";
import { button, fill, h, icon } from "../core/dom.js";
import { t } from "../core/language.js";
import { isMember } from "./image.js";

/** @typedef {import("./image.js").Comment} Comment */

/**
 * @param {import("./talk.js").Subject} subject
 * @param {HTMLElement} field
 */
export function commentReaders({ api, me }, field) {
  const element = h("p", { class: "muted viewer-readers", role: "status", hidden: true });
  /** The guest's comment that is being answered. @type {Comment | null} */
  let answered = null;

  /** @param {Comment | null} comment */
  function answer(comment) {
    answered = comment;
    if (!comment) return void fill(element, icon("members"), t("Only members read this."));

    const text = t("Members and everyone with the link of {who} read this, with your name.", { who: comment.user });
    fill(element, icon("link"), h("span", { class: "grows" }, text), button({ label: t("Cancel"), kind: "plain", onClick: () => answer(null) }));
    field.focus();
  }
  answer(null);

  /**
   * The ids of the links whose guests can be answered. A published link shows its visitors no comments.
   * @param {Comment[]} comments
   * @returns {Promise<string[]>}
   */
  async function loadOpenLinks(comments) {
    if (!isMember(me, "contributor") || !comments.some(({ link }) => link)) return [];

    const known = await home.get("api/home").catch(() => null);
    const links = known?.albums.find(({ id }) => id === api.id)?.links ?? [];
    return links.filter((link) => link.is_guest_link && !link.is_ending).map(({ id }) => id);
  }

  return { element, answer, loadOpenLinks, link: () => answered?.link };
}
