// Moves photos in an album's timeline: by dragging, by keys, and from the menu of the chosen ones.
// A place is always named by its neighbour, so a move is right even if another member has changed the order meanwhile.

import { menu } from "../core/dialogs.js";
import { h, isTyping, useStyle } from "../core/dom.js";
import { exactQuery } from "../core/editions.js";
import { change, showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { followDrag } from "./dragging.js";

/** @import { Api, Tile } from "../core/types.js" */
/** @typedef {Awaited<ReturnType<typeof import("../timeline/timeline.js").showTimeline>>} Timeline */
/** @typedef {{first?: true, last?: true, reset?: true, before?: string, after?: string}} Goal The fields of `arrange`. */

/** @type {(api: Api, images: Tile[], goal: Goal) => Promise<unknown>} */
const move = (api, images, goal) =>
  change(api, api.run("arrange", goal, images), ({ photos }) => (photos ? tn(photos, "Moved {name}", "Moved {n} photos", { name: images[0].name }) : t("Nothing was changed.")));

/**
 * Moves photos past their neighbour. At the edge of a chapter they go into the next one.
 * @param {Api} api @param {Timeline} timeline @param {Tile[]} images @param {-1 | 1} step
 */
async function moveByOne(api, { tiles }, images, step) {
  // Photos are mostly chosen from the first to the last, or the other way round.
  const ends = await Promise.all([images[0], images[images.length - 1]].map(({ hash }) => tiles.positionOf(hash)));
  const offsets = ends.filter((offset) => offset !== null);
  const offset = step < 0 ? Math.min(...offsets) : Math.max(...offsets);
  const neighbour = await tiles.get(offset + step);
  if (!neighbour) return;

  const passes = tiles.chapterAt(offset) === tiles.chapterAt(offset + step);
  await move(api, images, passes === (step < 0) ? { before: neighbour.hash } : { after: neighbour.hash });
  await tiles.reload();
}

/** @type {(api: Api, timeline: Timeline, images: Tile[]) => void} */
export function openMoveMenu(api, timeline, images) {
  menu(document.querySelector(".choice-bar") ?? timeline.head.tools, [
    { label: t("One earlier"), icon: "left", onClick: () => moveByOne(api, timeline, images, -1).catch(showError) },
    { label: t("One later"), icon: "right", onClick: () => moveByOne(api, timeline, images, 1).catch(showError) },
    { label: t("To the beginning"), icon: "upload", onClick: () => move(api, images, { first: true }) },
    { label: t("To the end"), icon: "download", onClick: () => move(api, images, { last: true }) },
    { label: t("By date again"), icon: "calendar", onClick: () => move(api, images, { reset: true }) },
  ]);
}

/** @type {(api: Api, timeline: Timeline, images: Tile[]) => import("./dragging.js").Drag} The first image is the one beneath the pointer. */
function dragOfPhotos(api, { grid, choice }, images) {
  /** @type {{element: HTMLElement, goal: Goal} | null} */
  let target = null;

  /** A row may end before the screen does. @type {(x: number, y: number) => Element | null} */
  function lastTileBefore(x, y) {
    const isBefore = (/** @type {DOMRect} */ { top, bottom, right }) => top <= y && y <= bottom && right <= x;
    return [...grid.element.querySelectorAll(".tile")].filter((tile) => isBefore(tile.getBoundingClientRect())).pop() ?? null;
  }

  /** @type {(x: number, y: number) => typeof target} */
  function targetAt(x, y) {
    const beneath = document.elementFromPoint(x, y);
    // A drop on a heading means the beginning of its chapter.
    const heading = beneath?.closest(".chapter-heading");
    const shown = grid.tileAt(heading?.nextElementSibling ?? beneath) ?? (grid.element.contains(beneath) ? grid.tileAt(lastTileBefore(x, y)) : undefined);
    if (!shown?.tile) return grid.element.contains(beneath) ? target : null;

    const { left, width } = shown.element.getBoundingClientRect();
    const { hash } = shown.tile;
    return { element: shown.element, goal: heading || x < left + width / 2 ? { before: hash } : { after: hash } };
  }

  return {
    scroller: grid.element,
    begin: () => h("div", null, h("img", { src: api.picture("small", images[0], exactQuery(images[0])), alt: "" }), images.length > 1 && h("b", null, String(images.length))),
    over(x, y) {
      target?.element.removeAttribute("data-drop");
      target = targetAt(x, y);
      target?.element.setAttribute("data-drop", target.goal.before ? "before" : "after");
    },
    async end(isDropped) {
      target?.element.removeAttribute("data-drop");
      const isOnItself = images.length === 1 && images[0].hash === (target?.goal.before ?? target?.goal.after);
      if (isDropped && target && !isOnItself && (await move(api, images, target.goal))) choice?.end();
    },
  };
}

/** @param {Api} api @param {Timeline} timeline @param {AbortSignal} signal */
export async function listenToArranging(api, timeline, signal) {
  const { grid, tiles, choice } = timeline;
  await useStyle(import.meta.url, "chapters.css");

  /** @param {Tile} tile */
  const withChosen = (tile) => (choice?.has(tile) ? [tile, ...choice.images.filter(({ hash }) => hash !== tile.hash)] : [tile]);

  /** @param {PointerEvent} event */
  function onPointerDown(event) {
    const tile = grid.tileAt(event.target)?.tile;
    if (!tile || !tiles.isArranged || event.button !== 0 || !event.isPrimary) return;

    // A finger that rests on a photo chooses it. Once that is chosen, the same drags it.
    if (event.pointerType === "touch") {
      if (!choice?.has(tile)) return;
      event.preventDefault();
    }
    followDrag(event, dragOfPhotos(api, timeline, withChosen(tile)));
  }

  /** Keys that are pressed quickly each count, one after the other. */
  let lastMove = Promise.resolve();

  /** @param {KeyboardEvent} event */
  function onKey(event) {
    const step = /** @type {Record<string, -1 | 1>} */ ({ ArrowUp: -1, ArrowDown: 1 })[event.key];
    const tile = grid.tileAt(event.target)?.tile;
    const images = choice?.images.length ? choice.images : tile && [tile];
    if (!event.altKey || !step || !images || !tiles.isArranged || isTyping(event) || document.querySelector("dialog[open]")) return;

    event.preventDefault();
    const moveAndFollow = async () => {
      await moveByOne(api, timeline, images, step);
      await grid.rebuilt;
      await grid.focus((await tiles.positionOf((tile ?? images[0]).hash)) ?? grid.place);
    };
    if (!event.repeat) lastMove = lastMove.then(moveAndFollow).catch(showError);
  }

  grid.element.addEventListener("pointerdown", onPointerDown, { capture: true, signal });
  document.addEventListener("keydown", onKey, { signal });
}
