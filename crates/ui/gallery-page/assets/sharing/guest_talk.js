// A guest's comments and heart, and the members' answers, in the viewer.

import { button, fill, fillList, h } from "../core/dom.js";
import { keepDraft } from "../core/drafts.js";
import { showError } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { recall, remember } from "../core/memory.js";
import { avatar } from "../core/people.js";
import { ago, listed } from "../core/text.js";

/** @typedef {import("../../replies.js").GuestLine} Line */

/** As in `guest_talk.rs`. */
const [NAME_CHARS_MAX, TEXT_CHARS_MAX] = [24, 400];
const LOOK_AGAIN_MS = 10_000;

const browser = recall("guest") ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
let name = recall("guest-name");

/** It may have been typed in another tab. */
export const knownName = () => (name ??= recall("guest-name"));

/** @param {boolean} [isPublished] The visitors of a published link see nothing of each other. */
export async function askName(isPublished) {
  const typed = await formDialog({
    title: t("What is your name?"),
    fields: [field(t("Your name"), "name", { value: name ?? "", maxlength: NAME_CHARS_MAX, pattern: ".*\\S.*" }), h("p", { class: "muted" }, isPublished ? t("Members will see it.") : t("Members and other guests will see it."))],
    yes: t("Done"),
    submit: async (values) => values.name.trim(),
  });
  if (typed) remember("guest-name", (name = typed));
  return name;
}

/**
 * Stands in the place of the members' comments.
 * @param {import("../viewer/talk.js").Subject} subject
 * @param {AbortSignal} signal Aborts when the photo is left.
 */
export function guestTalkSection(subject, signal) {
  const route = /** @type {const} */ (`api/talk/${subject.image().hash}`);
  const [hearts, list] = [h("p", { class: "grows", dir: "auto" }), h("ol", { class: "viewer-comments" })];
  const input = h("input", { class: "grows", "aria-label": t("Write a comment"), placeholder: t("Write a comment"), maxlength: TEXT_CHARS_MAX, dir: "auto" });
  const setDraft = keepDraft(input, "comment", subject.image().hash);
  const heart = button({ label: t("Give a heart"), icon: "heart", onClick: toggleHeart });
  const rename = button({ label: t("Change your name"), kind: "plain", onClick: () => askName(subject.me.published) });
  /** @type {Line | undefined} */
  let ownHeart;
  let asked = 0;

  /** Returns whether it worked. @param {object} [deed] */
  async function ask(deed) {
    const number = ++asked;
    if (deed) remember("guest", browser);
    const answer = await subject.api.post(route, { browser, deed }).catch((error) => deed && showError(error));
    if (answer && number === asked) draw(answer.lines);
    return Boolean(answer);
  }

  async function toggleHeart() {
    if (ownHeart) await ask({ take_back: { at: ownHeart.at } });
    else if (name ?? (await askName(subject.me.published))) await ask({ heart: { name } });
  }

  /** @param {Event} event */
  async function send(event) {
    event.preventDefault();
    const text = input.value;
    const isSent = text.trim() && (name ?? (await askName(subject.me.published))) && (await ask({ comment: { name, text } }));
    if (isSent && input.value === text) setDraft((input.value = ""));
  }

  /** @param {Line} line */
  function item({ name: who, text, at, mine, is_answer: isAnswer }) {
    const facts = [isAnswer && t("Member"), ago(new Date(at).toISOString())].filter(Boolean).join(" · ");
    const head = h("p", null, h("strong", null, h("bdi", null, who)), " ", h("small", { class: "muted" }, facts));
    const remove = { label: t("Remove the comment of {who}", { who }), icon: "trash", iconOnly: true, onClick: () => ask({ take_back: { at } }) };
    return h("li", null, avatar(who), h("div", { class: "grows" }, head, h("p", { class: "viewer-text", dir: "auto" }, text)), mine && button({ ...remove, kind: "plain" }));
  }

  /** @param {Line[]} lines */
  function draw(lines) {
    const given = lines.filter(({ text }) => !text);
    ownHeart = given.find(({ mine }) => mine);
    heart.setAttribute("aria-pressed", String(Boolean(ownHeart)));
    heart.classList.toggle("primary", Boolean(ownHeart));
    rename.hidden = !name;
    fill(hearts, given.length > 0 && `♥ ${listed(given.map((line) => line.name))}`);
    fillList(list, lines.filter(({ text }) => text), item);
  }

  // A guest gets no news, and may be waiting for an answer.
  const look = () => document.hidden || ask();
  const timer = setInterval(look, LOOK_AGAIN_MS);
  signal.addEventListener("abort", () => clearInterval(timer));

  draw([]);
  const form = h("form", { class: "viewer-reply", on: { submit: send } }, input, button({ label: t("Send"), icon: "send", kind: "primary", iconOnly: true, submits: true }));
  const readers = h("p", { class: "muted viewer-readers" }, subject.me.published ? t("Only members read this.") : t("Members and everyone with this link read this."));
  const element = h("section", null, h("h3", null, t("Comments")), h("p", null, heart), hearts, list, readers, form, rename);
  return { element, field: heart, show: () => ask() };
}
