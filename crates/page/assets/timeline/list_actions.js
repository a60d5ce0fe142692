// What an album's menu offers for all the photos that are listed: their order, a slideshow, and a download.

import { showError, toast, withProgress } from "../core/feedback.js";
import { t } from "../core/language.js";
import { actionsFor } from "./actions.js";
import { CHOSEN_MAX } from "./choice.js";

/** @typedef {Awaited<ReturnType<typeof import("./timeline.js").showTimeline>>} Timeline */

/** @type {(album: {api: import("../core/types.js").Api, me: import("../core/types.js").Me}, tiles: Timeline["tiles"]) => Promise<unknown>} */
async function downloadAll({ api, me }, tiles) {
  if (tiles.total > CHOSEN_MAX) return toast(t("At most {most} photos can be downloaded at once. Choose some, or search for a year.", { most: CHOSEN_MAX }));

  const list = async (/** @type {{signal?: AbortSignal}} */ { signal }) => {
    const all = await tiles.range(0, tiles.total);
    return signal?.aborted ? [] : all;
  };
  const images = await withProgress(t("Working…"), list);
  return actionsFor({ api, me, images }).find(({ id }) => id === "download")?.onClick();
}

/**
 * @param {Parameters<typeof downloadAll>[0]} album
 * @param {Timeline} timeline
 */
export function listActions(album, { tiles, turnOrder, startSlideshow }) {
  if (tiles.total === 0) return [];

  const slideshow = { label: t("Slideshow"), icon: "slideshow", onClick: () => startSlideshow().catch(showError) };
  const onTurn = async () => {
    await turnOrder();
    toast(tiles.isOldestFirst ? t("The oldest photos come first now") : t("The newest photos come first now"), { action: slideshow });
  };
  const playFromOldest = () => turnOrder().then(startSlideshow).catch(showError);

  return [
    { label: tiles.isOldestFirst ? t("Newest first") : t("Oldest first"), icon: "sort", onClick: onTurn },
    slideshow,
    ...(tiles.isOldestFirst ? [] : [{ label: t("Play from the beginning"), icon: "slideshow", onClick: playFromOldest }]),
    { label: t("Download"), icon: "download", onClick: () => downloadAll(album, tiles).catch(showError) },
  ];
}
