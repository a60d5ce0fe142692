// The trash: what was removed, to restore it or to delete it for good.

import { button, emptyState, fill, fillList, h, isTyping, useStyle } from "../core/dom.js";
import { change, showError } from "../core/feedback.js";
import { number, t, tn, tParts } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { isAtLeast } from "../core/rights.js";
import { ago } from "../core/text.js";
import { thumbnail } from "../core/thumbnail.js";
import { byText, deleteForGood, expiryText, purgeList, withoutCopyText } from "./purges.js";

/** @typedef {{name: string, hash: string, author: string, removed_by: string, removed: string | null, workBy?: string}} Removed */

/**
 * The images of one answer, each with the member who has worked on it without knowing of its removal.
 * @param {{images: Removed[], overruled?: {hash: string, user: string}[]}} answer
 */
function markedImages({ images, overruled = [] }) {
  const users = new Map(overruled.map(({ hash, user }) => [hash, user]));
  return images.map((image) => ({ ...image, workBy: users.get(image.hash) }));
}

/** @type {(root: HTMLElement, context: import("../core/types.js").ViewContext) => Promise<void>} */
export async function show(root, context) {
  const { api, me, signal } = context;
  const mayChange = isAtLeast(me, "contributor");
  /** @type {Removed[]} */
  let images = [];
  let pagesWanted = 1;
  const summary = h("p", { class: "muted" });
  const grid = h("ul", { class: "trash-grid", "aria-label": t("Removed photos"), on: { change: showChoice } });
  const none = emptyState({ icon: "trash", title: t("The trash is empty"), text: t("Removed photos wait here, and can be restored.") });
  const purges = purgeList(context, reload);

  const boxes = () => [...grid.querySelectorAll("input")];
  const chosen = () => boxes().flatMap((box, index) => (box.checked ? [{ hash: images[index].hash, name: images[index].name }] : []));
  const chooseAll = (/** @type {boolean} */ checked) => {
    for (const box of boxes()) box.checked = checked;
    showChoice();
  };
  const restore = async () => {
    const wanted = chosen();
    const answer = api.run("restore", { stacks: true }, wanted).then(async (report) => {
      const held = await api.run("holders", {}, wanted).catch(() => ({ images: [] }));
      return { ...report, warning: withoutCopyText(held.images) };
    });
    await change(api, answer, ({ done, warning }) => warning || tn(done, "Restored {n} photo", "Restored {n} photos"));
    reload();
  };
  const showMore = () => {
    pagesWanted += 1;
    reload();
  };
  const more = button({ label: t("Show more"), onClick: showMore });
  const forAll = h(
    "div",
    { class: "row" },
    button({ label: t("Choose all"), onClick: () => chooseAll(true) }),
    button({ label: t("Empty the trash"), kind: "danger", onClick: () => deleteForGood(api, null).then(reload) }),
  );
  const chosenCount = h("strong", { class: "grows", role: "status" });
  const bar = h(
    "div",
    { class: "trash-bar", role: "group", "aria-label": t("Chosen photos") },
    button({ label: t("End the choice"), icon: "close", iconOnly: true, kind: "plain", onClick: () => chooseAll(false) }),
    chosenCount,
    button({ label: t("Restore"), kind: "primary", onClick: restore }),
    button({ label: t("Delete for good"), kind: "danger", onClick: () => deleteForGood(api, chosen()).then(reload) }),
  );

  function showChoice() {
    const { length } = chosen();
    bar.hidden = !length;
    fill(chosenCount, tParts("{count} chosen", { count: h("b", null, number(length)) }).map((part) => (part instanceof Node ? part : h("span", null, part))));
  }

  /** @param {Removed} image */
  const tile = (image) =>
    h(
      "li",
      null,
      h(
        "label",
        null,
        mayChange && h("input", { type: "checkbox" }),
        thumbnail(api, image),
        h("bdi", null, image.name),
        h("small", { class: "muted" }, byText(image.removed_by, me), image.removed && `, ${ago(image.removed)}`),
        image.workBy && h("small", { class: "trash-work" }, t("Meanwhile {who} worked on it", { who: nameOf(image.workBy) })),
      ),
    );

  async function load() {
    const first = await api.get("api/trash", {}, signal);
    /** @type {Removed[]} */
    const loaded = markedImages(first);
    for (let page = 1; page < pagesWanted && loaded.length < first.total; page++) {
      loaded.push(...markedImages(await api.get("api/trash", { offset: loaded.length }, signal)));
    }
    images = loaded;
    fillList(grid, images, tile);
    const stays = first.expires_after ? expiryText(first.expires_after) : t("Photos stay here until somebody deletes them for good.");
    const rights = mayChange ? "" : t("Only members who can add and edit can restore them.");
    fill(summary, h("bdi", null, me.album), first.total > 0 && ` · ${tn(first.total, "{n} photo", "{n} photos")} · ${stays} ${rights}`);
    more.hidden = images.length >= first.total;
    none.hidden = first.total > 0;
    forAll.hidden = !first.total || !mayChange;
    showChoice();
    await purges.load();
  }

  function reload() {
    load().catch(showError);
  }

  await Promise.all([useStyle(import.meta.url, "trash.css"), load()]);
  const head = h("header", { class: "page-head" }, h("div", null, h("h1", null, t("Trash")), summary), forAll);
  root.classList.add("scrolls");
  root.append(h("div", { class: "page trash", tabindex: mayChange ? null : 0 }, head, none, grid, more, purges.element, bar));
  const keydown = (/** @type {KeyboardEvent} */ event) => {
    if (isTyping(event)) return;
    if (event.key === "Escape") chooseAll(false);
    else if (event.key === "a" && (event.ctrlKey || event.metaKey)) chooseAll(true);
    else return;
    event.preventDefault();
  };
  addEventListener("keydown", keydown, { signal });
  keepCurrent(load, (notice) => isAbout(notice, context) && !/^(chat|peer-|stage-|rated|noted)/.test(notice.kind), signal);
}
