// The dialogs about chapters: into which one photos go, its title and text, and the list in which they are put in order.

import { closed, dialog } from "../core/dialogs.js";
import { button, fillList, h, icon, useStyle } from "../core/dom.js";
import { change, showError } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { followDrag } from "./dragging.js";

/** @import { Api, ImageId, Me } from "../core/types.js" */
/** @typedef {import("../../replies.js").ListedChapter} Chapter */

const TITLE_MAX = 200;

/** @param {{title?: string | null, text?: string | null}} chapter */
const wordFields = ({ title, text }) => [
  field(t("Title"), "title", { value: title, maxlength: TITLE_MAX, "data-trimmed": "yes" }),
  h("label", { class: "field" }, t("Text"), h("textarea", { name: "text", rows: 3, dir: "auto" }, text)),
  h("p", { class: "muted" }, t("Whoever sees one of its photos sees these words too, also by a link.")),
];

/** @type {(api: Api, images: ImageId[], title: string, text?: string) => Promise<{photos: number, title: string, commands: string[]}>} */
const fill = async (api, images, title, text) => ({ ...(await api.run("chapter", { title, text: text || undefined }, images)), title });

/** Asks for a chapter, which may be a new one, and puts the photos into it. @param {Api} api @param {ImageId[]} images */
export async function putIntoChapter(api, images) {
  const { chapters } = await api.run("chapters");
  /** A title that is known means that chapter, whose text must stay. @param {Record<string, string>} values */
  const submit = ({ title, text }) => {
    const known = chapters.find((chapter) => chapter.title.toLowerCase() === title.toLowerCase());
    return fill(api, images, known?.title ?? title, text && [known?.text, text].filter(Boolean).join("\n\n"));
  };
  const askNew = () => formDialog({ title: t("New chapter"), fields: wordFields({}), yes: t("Save"), submit });

  let next = chapters.length > 0 ? null : askNew;
  if (!next) {
    const choices = chapters.map(({ title, photos }) => {
      const click = () => {
        next = () => fill(api, images, title);
        element.close();
      };
      const words = h("span", null, h("bdi", null, title), h("small", { class: "muted" }, tn(photos, "{n} photo", "{n} photos")));
      return h("button", { type: "button", class: "choice", on: { click } }, words);
    });
    const intoNone = async () => ({ ...(await api.run("arrange", { no_chapter: true }, images)), title: "" });
    const buttons = [{ label: t("No chapter"), onClick: () => (next = intoNone) }, { label: t("New chapter"), icon: "plus", onClick: () => (next = askNew) }];

    const element = dialog({ title: t("Put into a chapter"), body: h("div", null, choices), buttons });
    await closed(element);
  }

  const answer = await next?.();
  return answer && change(api, answer, ({ photos, title }) => {
    if (!photos) return t("Nothing was changed.");
    return title ? tn(photos, "Put {n} photo into {title}", "Put {n} photos into {title}", { title }) : tn(photos, "{n} photo is in no chapter now", "{n} photos are in no chapter now");
  });
}

/** @param {Api} api @param {{title: string, text: string | null}} chapter */
export async function editChapter(api, chapter) {
  /** @param {Record<string, string>} values */
  async function submit({ title, text, other }) {
    // A text that the user has left as it was must not overrule one that another member has written meanwhile.
    const fields = other ? { remove: true } : { rename: title, text: text === (chapter.text ?? "") ? undefined : text };
    return { ...(await api.run("chapter", { title: chapter.title, ...fields })), isRemoved: Boolean(other) };
  }

  const other = { label: t("Remove the chapter"), needsFields: false };
  const answer = await formDialog({ title: t("Chapter"), subject: chapter.title, fields: wordFields(chapter), yes: t("Save"), other, submit });
  return answer && change(api, answer, answer.isRemoved ? t("Removed the chapter. Its photos stay in the album.") : t("Saved the chapter"));
}

/** Lists the chapters. They are moved by their handles, with a pointer or the arrow keys. @param {{api: Api, me: Me}} album */
export async function openChapters(album) {
  const { api } = album;
  const list = h("ol", { class: "chapter-list" });
  const none = h("p", { class: "muted" }, t("To make a chapter, choose photos and put them into one."));
  /** @type {Chapter[]} */
  let chapters = [];

  async function load() {
    ({ chapters } = await api.run("chapters"));
    fillList(list, chapters, row);
    none.hidden = chapters.length > 0;
  }

  /** @type {(title: string, goal: {before?: string, after?: string}) => Promise<void>} */
  async function move(title, goal) {
    await change(api, api.run("chapter", { title, ...goal }), t("Moved {name}", { name: title }));
    await load().catch(showError);
    /** @type {HTMLElement | undefined} */ (list.children[chapters.findIndex((it) => it.title === title)]?.firstElementChild)?.focus();
  }

  /** @type {(title: string) => import("./dragging.js").Drag} */
  function dragOf(title) {
    /** @type {HTMLElement | null} */
    let target = null;
    return {
      scroller: element,
      isAtOnce: true,
      begin: () => h("div", { dir: "auto" }, title),
      over(_, y) {
        target?.removeAttribute("data-drop");
        const rows = /** @type {HTMLElement[]} */ ([...list.children]);
        target = rows.find((other) => y < other.getBoundingClientRect().bottom) ?? rows[rows.length - 1];
        const { top, height } = target.getBoundingClientRect();
        target.dataset.drop = y < top + height / 2 ? "before" : "after";
      },
      end(isDropped) {
        const { drop, title: neighbour } = target?.dataset ?? {};
        target?.removeAttribute("data-drop");
        if (isDropped && drop && neighbour !== title) move(title, { [drop]: neighbour });
      },
    };
  }

  /** @param {Chapter} chapter */
  function row(chapter) {
    const { title, photos } = chapter;
    const keydown = (/** @type {KeyboardEvent} */ event) => {
      const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
      const neighbour = step && chapters[chapters.findIndex((it) => it.title === title) + step];
      if (!neighbour) return;
      event.preventDefault();
      move(title, step < 0 ? { before: neighbour.title } : { after: neighbour.title });
    };
    const pointerdown = (/** @type {PointerEvent} */ event) => event.button === 0 && followDrag(event, dragOf(title));

    const label = t("Move {title}: drag, or press the arrow keys", { title });
    const handle = h("button", { type: "button", class: "chapter-handle", "aria-label": label, title: label, on: { keydown, pointerdown } }, icon("sort"));
    const words = h("span", { class: "grows" }, h("bdi", null, title), h("small", { class: "muted" }, tn(photos, "{n} photo", "{n} photos")));
    const onClick = () => editChapter(api, chapter).then(load).catch(showError);
    return h("li", { "data-title": title }, handle, words, button({ label: t("Change {title}", { title }), icon: "pencil", iconOnly: true, kind: "plain", onClick }));
  }

  await Promise.all([load(), useStyle(import.meta.url, "chapters.css")]);
  const element = dialog({ title: t("Chapters"), body: [list, none], buttons: [{ label: t("Done"), kind: "primary" }] });

  const life = new AbortController();
  keepCurrent(load, (notice) => isAbout(notice, album), life.signal);
  await closed(element);
  life.abort();
}
