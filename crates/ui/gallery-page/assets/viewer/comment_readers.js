// Who reads the comment that a member is writing: only the members, unless it is an answer to a guest.
// An answer has a draft of its own, so that no text changes its readers.

import { home } from "../core/api.js";
import { button, fill, h, icon } from "../core/dom.js";
import { draftOf } from "../core/drafts.js";
import { t } from "../core/language.js";
import { isMember } from "./image.js";

/** @typedef {import("./image.js").Comment} Comment */

/**
 * @param {import("./talk.js").Subject} subject
 * @param {HTMLInputElement | HTMLTextAreaElement} field
 */
export function commentReaders({ api, me, image }, field) {
  const element = h("p", { class: "muted viewer-readers", role: "status", hidden: true });
  /** The guest's comment that is being answered. @type {Comment | null} */
  let answered = null;
  let hasLookedForDraft = false;
  const { hash } = image();

  /** @param {Comment | null} comment */
  const draftFor = (comment) => draftOf("comment", api.id, hash, comment?.link, comment?.user);
  field.addEventListener("input", () => draftFor(answered).set(field.value));

  /** Puts text before the draft that it was taken from, which the field may no longer show. @type {(comment: Comment | null, text: string) => void} */
  function putBack(comment, text) {
    const draft = draftFor(comment);
    draft.set(`${text} ${draft.get()}`.trim());
    field.value = draftFor(answered).get();
  }

  /** Empties the field for sending, and returns the guest's comment that its text answers. */
  function take() {
    field.value = "";
    draftFor(answered).set("");
    return answered;
  }

  function cancel() {
    take();
    answer(null);
  }

  /** @param {Comment | null} comment */
  function answer(comment) {
    answered = comment;
    field.value = draftFor(comment).get();
    if (!comment) return void fill(element, icon("members"), t("Only members read this."));

    const text = t("Members and everyone with the link of {who} read this, with your name.", { who: comment.user });
    fill(element, icon("link"), h("span", { class: "grows" }, text), button({ label: t("Cancel"), kind: "plain", onClick: cancel }));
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

  /** Goes on with an answer that was begun earlier. @param {Comment[]} comments Those that can be answered. */
  function resume(comments) {
    const begun = comments.find((comment) => draftFor(comment).get());
    if (begun && !hasLookedForDraft && !answered && !field.value) answer(begun);
    hasLookedForDraft = true;
  }

  return { element, answer, take, putBack, resume, loadOpenLinks };
}
