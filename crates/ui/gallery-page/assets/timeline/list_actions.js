// The menu of a list, which is the same for an album and for all photos: choosing, the order, a slideshow, and a download.

import { menu } from "../core/dialogs.js";
import { button } from "../core/dom.js";
import { showError, toast, withProgress } from "../core/feedback.js";
import { t } from "../core/language.js";
import { actionsFor } from "./actions.js";
import { CHOSEN_MAX } from "./choice.js";

/** @typedef {Awaited<ReturnType<typeof import("./timeline.js").showTimeline>>} Timeline */

/** @type {(album: {api: import("../core/types.js").Api, me: import("../core/types.js").Me}, tiles: Timeline["tiles"], actionId: string) => Promise<unknown>} */
async function downloadAll({ api, me }, tiles, actionId) {
  if (tiles.total > CHOSEN_MAX) return toast(t("At most {most} photos can be downloaded at once. Choose some, or search for a year.", { most: CHOSEN_MAX }));

  const list = async (/** @type {{signal?: AbortSignal}} */ { signal }) => {
    const all = await tiles.range(0, tiles.total);
    return signal?.aborted ? [] : all;
  };
  const images = await withProgress(t("Working…"), list);
  return actionsFor({ api, me, images }).find(({ id }) => id === actionId)?.onClick();
}

/**
 * @param {Parameters<typeof downloadAll>[0]} album
 * @param {Timeline} timeline
 */
export function listActions(album, { tiles, turnOrder, listIn, startSlideshow }) {
  if (tiles.total === 0) return [];

  const slideshow = { label: t("Slideshow"), icon: "slideshow", onClick: () => startSlideshow().catch(showError) };
  const onTurn = async () => {
    await turnOrder();
    toast(tiles.isOldestFirst ? t("The oldest photos come first now") : t("The newest photos come first now"), { action: slideshow });
  };
  const playFromOldest = () => turnOrder().then(startSlideshow).catch(showError);

  const byDate = [
    { label: tiles.isOldestFirst ? t("Newest first") : t("Oldest first"), icon: "sort", onClick: onTurn },
    ...(tiles.order === "date" ? [{ label: t("The album's order"), icon: "sort", onClick: () => listIn(null) }] : []),
    slideshow,
    ...(tiles.isOldestFirst ? [] : [{ label: t("Play from the beginning"), icon: "slideshow", onClick: playFromOldest }]),
  ];
  // A published page has its list in one order only.
  const arranged = [...(album.me.published ? [] : [{ label: t("By date"), icon: "sort", onClick: () => listIn("date") }]), slideshow];

  return [
    ...(tiles.isArranged ? arranged : byDate),
    { label: t("Download"), icon: "download", onClick: () => downloadAll(album, tiles, "download").catch(showError) },
    ...(album.me.guest ? [] : [{ label: t("Download as JPEG…"), icon: "download", onClick: () => downloadAll(album, tiles, "download-jpeg").catch(showError) }]),
  ];
}

/**
 * The button that opens the menu.
 * @param {Parameters<typeof downloadAll>[0]} album
 * @param {Timeline} timeline
 * @param {() => Promise<Parameters<typeof menu>[1]>} [loadMore] The entries that only this list has.
 */
export function listMenu(album, timeline, loadMore = async () => []) {
  const choose = { label: t("Choose photos"), icon: "select", onClick: () => timeline.choice?.begin() };
  const open = async () => menu(more, [choose, ...listActions(album, timeline), ...(await loadMore())]);

  /** @type {HTMLElement} */
  const more = button({ label: t("More"), icon: "more", iconOnly: true, kind: "plain", onClick: () => open().catch(showError) });
  return more;
}
