// The bar that restores the chosen photos of the trash, or deletes them for good.

import { byAlbum, inEach } from "../all/albums.js";
import { albumApi } from "../core/api.js";
import { button, fill, h, isTyping } from "../core/dom.js";
import { change } from "../core/feedback.js";
import { number, t, tn, tParts } from "../core/language.js";
import { closedByBack } from "../core/router.js";
import { deleteForGood, withoutCopyText } from "./purges.js";

/** @typedef {import("./photos.js").Photo} Photo */

/** @param {Photo[]} photos */
const groupsOf = (photos) => byAlbum(photos, (photo) => [{ api: albumApi(photo.album_id) }]);

/** A photo counts once, in however many trashes it is. @param {Photo[]} photos */
const countOf = (photos) => new Set(photos.map(({ hash }) => hash)).size;

/**
 * Puts each photo back into the album that it came from. One Undo takes all back.
 * @param {Photo[]} photos
 */
function restore(photos) {
  const groups = groupsOf(photos);
  /** @type {{name: string, copies: number, lost?: boolean}[]} */
  const restored = [];

  const work = inEach(groups, async ({ api, images }) => {
    const report = await api.run("restore", { stacks: true }, images);
    const held = await api.run("holders", {}, images).catch(() => ({ images: [] }));
    restored.push(...held.images);
    return report;
  });
  return change(groups[0].api, work, ({ failed, done }) => {
    const count = failed.length > 0 ? done : countOf(photos);
    return withoutCopyText(restored) || tn(count, "Restored {n} photo", "Restored {n} photos");
  });
}

/**
 * @param {import("./photos.js").PhotoGrid[]} grids "Choose all" means the first.
 * @param {() => unknown} reload
 * @param {AbortSignal} signal
 */
export function choiceBar(grids, reload, signal) {
  const chosen = () => grids.flatMap((grid) => grid.chosen());
  const labels = () => new Map(grids.flatMap((grid) => [...grid.labels()]));

  const setChoosing = closedByBack(end);
  signal.addEventListener("abort", () => setChoosing(false));

  const count = h("strong", { class: "grows", role: "status" });
  const element = h(
    "div",
    { class: "trash-bar", role: "group", "aria-label": t("Chosen photos") },
    button({ label: t("End the choice"), icon: "close", iconOnly: true, kind: "plain", onClick: end }),
    count,
    button({ label: t("Restore"), kind: "primary", onClick: () => restore(chosen()).then(reload) }),
    button({ label: t("Delete permanently"), kind: "danger", onClick: () => deleteForGood(groupsOf(chosen()), labels()).then(reload) }),
  );

  function update() {
    const length = countOf(chosen());
    element.hidden = !length;
    setChoosing(length > 0 && !signal.aborted);
    fill(count, tParts("{count} chosen", { count: h("b", null, number(length)) }).map((part) => (part instanceof Node ? part : h("span", null, part))));
  }

  function chooseAll() {
    grids[0].chooseAll(true);
    update();
  }

  function end() {
    for (const grid of grids) grid.chooseAll(false);
    update();
  }

  const keydown = (/** @type {KeyboardEvent} */ event) => {
    if (isTyping(event)) return;
    if (event.key === "Escape") end();
    else if (event.key === "a" && (event.ctrlKey || event.metaKey)) chooseAll();
    else return;
    event.preventDefault();
  };
  addEventListener("keydown", keydown, { signal });
  for (const grid of grids) grid.element.addEventListener("change", update);

  return { element, update, chooseAll };
}
