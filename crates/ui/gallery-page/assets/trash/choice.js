// The bar that restores the chosen photos of the trash, or deletes them for good.

import { changePhotos } from "../all/albums.js";
import { allAlbums } from "../core/api.js";
import { button, fill, h, isTyping } from "../core/dom.js";
import { change } from "../core/feedback.js";
import { number, t, tn, tParts } from "../core/language.js";
import { closedByBack } from "../core/router.js";
import { deleteForGood, withoutCopyText } from "./purges.js";

/** @typedef {import("./photos.js").Photo} Photo */

/**
 * The field `removals` of a command. It names what the page has listed, so that a list that is out of date changes nothing else.
 * @param {Photo[]} photos @param {number} count How many of each photo's last removals are meant.
 */
function removalsOf(photos, count) {
  /** @type {Record<string, string[]>} */
  const byHash = {};
  for (const { hash, removals } of photos) (byHash[hash] ??= []).push(...removals.slice(0, count));
  return byHash;
}

/**
 * Puts each photo back into the albums that it has left last. From the trash of one album it returns to that album alone.
 * @param {import("../core/types.js").Api} api @param {Photo[]} photos
 */
function restore(api, photos) {
  const images = photos.map(({ hash, name }) => ({ hash, name }));
  const work = changePhotos({ api, images }, "restore", { stacks: true, removals: removalsOf(photos, 1) });
  return change(allAlbums, work, ({ done, without_copy: lacking = [] }) => withoutCopyText(lacking) || tn(done, "Restored {n} photo", "Restored {n} photos"));
}

/**
 * @param {import("../core/types.js").Api} api That of the album whose trash is shown, or of all.
 * @param {import("./photos.js").PhotoGrid[]} grids "Choose all" means the first.
 * @param {() => unknown} reload
 * @param {AbortSignal} signal
 */
export function choiceBar(api, grids, reload, signal) {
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
    button({ label: t("Restore"), kind: "primary", onClick: () => restore(api, chosen()).then(reload) }),
    button({ label: t("Delete permanently"), kind: "danger", onClick: () => deleteForGood({ list: api.isAll ? undefined : api.id, removals: removalsOf(chosen(), Infinity) }, chosen(), labels()).then(reload) }),
  );

  function update() {
    const length = chosen().length;
    element.hidden = !length;
    setChoosing(length > 0 && !signal.aborted);
    fill(count, tParts("{count} chosen", { count: h("b", null, number(length)) }).map((part) => (part instanceof Node ? part : h("span", null, part))));
  }

  async function chooseAll() {
    if (grids[0].wantAll()) await reload();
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
