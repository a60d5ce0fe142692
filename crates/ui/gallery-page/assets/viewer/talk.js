// An image's caption, tags and comments, to read and to write. News change what is shown, never a field that is being typed in.

import { changePhotos, holdersOf, mayEditIn } from "../all/albums.js";
import { audienceNote } from "../all/audience.js";
import { button, fill, h, icon } from "../core/dom.js";
import { keepDraft } from "../core/drafts.js";
import { change } from "../core/feedback.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { avatar } from "../core/people.js";
import { ago, clean } from "../core/text.js";
import { commentReaders } from "./comment_readers.js";
import { isMember } from "./image.js";

/**
 * @typedef {object} Subject the image that the details are about
 * @property {import("./image.js").Api} api
 * @property {import("./image.js").Me} me
 * @property {() => import("../core/types.js").ImageId} image
 * @property {string[]} [album_ids] Among all photos: the albums that have it. `api` is that of the first.
 * @property {() => Promise<unknown>} reload
 */
/** @typedef {{element: HTMLElement, show(details: import("./image.js").Details): void}} Section */

/** @type {(field: HTMLInputElement | HTMLTextAreaElement, purpose: string, subject: Subject) => (text: string) => void} */
const keepDraftAbout = (field, purpose, { api, image }) => keepDraft(field, purpose, api.id, image().hash);

/**
 * Runs a command on the image in one album, and offers to undo it. Resolves to whether it worked.
 * @param {Subject} subject
 * @param {keyof import("../core/types.js").Commands} command
 * @param {object} fields
 * @param {string} doneText
 */
export async function write({ api, image, reload }, command, fields, doneText) {
  const answer = await change(api, api.run(command, fields, [image()]), doneText);
  if (answer) await reload();
  return Boolean(answer);
}

/** The albums that get a caption, a tag or a name for the photo. @param {Subject} subject */
const describedIn = (subject) => (subject.me.guest ? [] : holdersOf(subject, subject).filter(mayEditIn).map(({ api }) => String(api.id)));

/** @param {Subject} subject */
export const mayDescribe = (subject) => describedIn(subject).length > 0;

/** In Photos: the line that says who will see a caption, a tag or a name. @param {Subject} subject */
export const whoSees = (subject) => Boolean(subject.album_ids) && mayDescribe(subject) && audienceNote(subject.me, describedIn(subject));

/**
 * Changes a detail of the photo in the albums that `whoSees` has named, and in no others.
 * @type {(subject: Subject, command: "caption" | "tag" | "untag" | "name-person" | "unname-person", fields: object) => ReturnType<typeof changePhotos>}
 */
export function changeDetail(subject, command, fields) {
  const photo = { ...subject.image(), album_ids: subject.album_ids };
  return changePhotos({ api: subject.api, images: [photo] }, command, { ...fields, albums: describedIn(subject) });
}

/**
 * As `write`, for a detail of the photo.
 * @param {Subject} subject
 * @param {Parameters<typeof changeDetail>[1]} command
 * @param {object} fields
 * @param {string} doneText
 */
export async function describe(subject, command, fields, doneText) {
  const answer = await change(subject.api, changeDetail(subject, command, fields), doneText);
  if (answer) await subject.reload();
  return Boolean(answer);
}

/**
 * Replaces an element's children only if their data has changed, so that the focus and a selection in them last.
 * @param {HTMLElement} element
 * @returns {(data: unknown, children: () => import("../core/dom.js").Child) => void}
 */
export function redrawer(element) {
  let drawn = "";
  return (data, children) => {
    if (drawn === JSON.stringify(data)) return;
    drawn = JSON.stringify(data);
    fill(element, children());
  };
}

/**
 * A field that grows with its text. Enter sends it, and Shift+Enter begins a new line.
 * @param {string} label
 * @param {string} placeholder
 * @param {() => unknown} onEnter
 */
function textField(label, placeholder, onEnter) {
  const keydown = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    onEnter();
  };
  return h("textarea", { rows: 1, dir: "auto", "aria-label": label, placeholder, enterkeyhint: "send", on: { keydown } });
}

/**
 * @param {Subject} subject
 * @returns {Section & {save(): unknown}}
 */
export function captionSection(subject) {
  /** The caption that the field was last given or has sent. If the field differs, the user has typed. */
  let base = "";
  let isShown = false;
  const field = textField(t("Caption"), t("Add a caption"), save);
  const setDraft = keepDraftAbout(field, "caption", subject);
  const text = h("p", { class: "viewer-text", dir: "auto" });

  async function save() {
    const [before, typed] = [base, field.value.trim()];
    setDraft("");
    if (typed === before) return;
    base = typed;
    const fields = typed ? { words: [typed] } : { clear: true };
    if (await describe(subject, "caption", fields, typed ? t("Caption saved") : t("Caption removed"))) return;
    base = before;
    setDraft(field.value);
  }

  field.addEventListener("change", save);
  field.hidden = true;
  return {
    element: h("div", { class: "viewer-caption-field" }, field, text, whoSees(subject)),
    save,
    show({ image }) {
      field.hidden = !mayDescribe(subject);
      text.hidden = !field.hidden || !image.caption;
      const caption = clean(image.caption ?? "");
      text.textContent = caption;
      if (field.value.trim() === base && caption !== base) field.value = caption;
      // A draft stays in the field, and is compared with the real caption from now on.
      if (!isShown || field.value === caption) base = caption;
      isShown = true;
    },
  };
}

/**
 * @param {Subject} subject
 * @returns {Section}
 */
export function tagSection(subject) {
  const known = h("datalist", { id: "viewer-known-tags" });
  const field = h("input", { "aria-label": t("Add a tag"), placeholder: t("Add a tag"), list: known.id, autocapitalize: "none", dir: "auto" });
  const list = h("ul", { "aria-label": t("Tags") });
  const redraw = redrawer(list);
  const setDraft = keepDraftAbout(field, "tag", subject);

  async function offerKnown() {
    /** @type {{tags: {tag: string}[]}} */
    const { tags } = await subject.api.run("tags").catch(() => ({ tags: [] }));
    fill(known, tags.map(({ tag }) => h("option", { value: tag })));
  }

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    const word = field.value.trim();
    setDraft((field.value = ""));
    if (word && !(await describe(subject, "tag", { word }, t("Tagged “{word}”", { word })))) setDraft((field.value ||= word));
  }

  /** @param {string} word */
  function removeButton(word) {
    const click = () => describe(subject, "untag", { word }, t("Removed the tag “{word}”", { word }));
    return h("button", { type: "button", "aria-label": t("Remove the tag {word}", { word }), on: { click } }, icon("close"));
  }

  const form = h("form", { hidden: true, on: { submit } }, field, known);
  const element = h("div", { class: "viewer-tags" }, list, form);
  field.addEventListener("focus", offerKnown, { once: true });
  // The caption's line may be out of sight.
  field.addEventListener("focus", () => element.append(whoSees(subject) || ""), { once: true });
  return {
    element,
    show({ image: { tags = [] } }) {
      const mayWrite = mayDescribe(subject);
      form.hidden = !mayWrite;
      redraw([tags, mayWrite], () => tags.map((tag) => h("li", { class: "chip" }, h("bdi", null, tag), mayWrite && removeButton(tag))));
    },
  };
}

/**
 * @param {Subject} subject
 * @param {{album: string, members: string}} [audience] Names the conversation, where a photo has several.
 * @returns {Section & {field: HTMLElement}}
 */
export function commentSection(subject, audience) {
  const { me } = subject;
  const invitation = audience ? t("Write a comment in {album}", { album: audience.album }) : t("Write a comment");
  const field = textField(invitation, invitation, send);
  const list = h("ol", { class: "viewer-comments" });
  const redraw = redrawer(list);
  const readers = commentReaders(subject, field);
  /** @type {string[]} */
  let openLinks = [];
  /** @type {import("./image.js").Comment[]} */
  let comments = [];
  let isRemoving = false;

  async function send() {
    const text = field.value.trim();
    if (!text) return;
    const answered = readers.take();
    const isWritten = await write(subject, "comment", { words: [text], to_link: answered?.link }, t("Comment added"));
    if (!isWritten) return readers.putBack(answered, text);

    if (answered && !field.value) readers.answer(null);
    field.scrollIntoView({ block: "nearest" });
  }

  /**
   * A comment is named by its place, which the next one takes. So a second click counts only if it is meant for the new list.
   * @type {(index: number, click: MouseEvent) => Promise<void>}
   */
  async function remove(index, { detail }) {
    if (isRemoving || detail > 1) return;
    isRemoving = true;
    await write(subject, "comments", { remove: index + 1 }, t("Comment removed"));
    isRemoving = false;
  }

  /** @type {(comment: import("./image.js").Comment, index: number) => HTMLElement} */
  function item(comment, index) {
    const { user, at, text, link, is_answer: isAnswer } = comment;
    const onClick = (/** @type {MouseEvent} */ click) => remove(index, click);
    const mayRemove = isMember(me, user === me.user ? "viewer" : "curator");
    const head = h("p", null, h("strong", null, h("bdi", { title: user }, nameOf(user))), " ", h("small", { class: "muted" }, ago(at), isAnswer && ` · ${t("Guests read this too")}`));
    const mayAnswer = openLinks.includes(link ?? "");
    const beginAnswer = () => {
      readers.answer(comment);
      field.focus();
    };
    const answer = mayAnswer && button({ label: t("Answer"), kind: "plain", onClick: beginAnswer });
    return h(
      "li",
      null,
      avatar(user),
      h("div", { class: "grows" }, head, h("p", { class: "viewer-text", dir: "auto" }, text), answer),
      mayRemove && button({ label: t("Remove the comment of {who}", { who: nameOf(user) }), icon: "trash", kind: "plain", iconOnly: true, onClick }),
    );
  }

  const sendButton = button({ label: t("Send"), icon: "send", kind: "primary", iconOnly: true, onClick: send });
  const form = h("div", { class: "viewer-reply", hidden: !isMember(me, "viewer") }, field, sendButton);
  const heading = audience
    ? [h("h3", null, t("Comments in {album}", { album: audience.album })), h("p", { class: "muted viewer-audience" }, icon("members"), audience.members)]
    : h("h3", null, t("Comments"));
  const element = h("section", { hidden: form.hidden, "aria-label": audience && t("Comments in {album}", { album: audience.album }) }, heading, list, readers.element, form);

  function draw() {
    redraw([comments, me.role, openLinks], () => {
      // They count as read now (core/unread.js).
      if (comments.length > 0) dispatchEvent(new CustomEvent("comments-shown", { detail: { albumId: subject.api.id, hash: subject.image().hash } }));
      return comments.map(item);
    });
  }

  return {
    element,
    field,
    async show({ image }) {
      comments = image.comments ?? [];
      form.hidden = !isMember(me, "viewer");
      element.hidden = form.hidden && !comments.length;
      // Once shown, the line stays: the guest may take back the comment that is being answered.
      if (!form.hidden && comments.some(({ link }) => link)) readers.element.hidden = false;
      draw();

      if (readers.element.hidden) return;
      openLinks = await readers.loadOpenLinks(comments);
      readers.resume(comments.filter(({ link }) => openLinks.includes(link ?? "")));
      draw();
    },
  };
}
