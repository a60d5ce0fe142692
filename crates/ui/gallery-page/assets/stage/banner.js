// The link to the stage in an album's head.

import { fill, h, icon, useStyle } from "../core/dom.js";
import { t, tParts } from "../core/language.js";
import { keepCurrent } from "../core/news.js";
import { isStageNews, photoName, stageAddress } from "./state.js";

/**
 * An element that is hidden while no stage is open.
 * @param {{api: import("../core/api.js").Api, me: import("../core/types.js").Me, signal: AbortSignal}} context
 */
export function stageBanner({ api, me, signal }) {
  const element = h("a", { class: "stage-banner", href: stageAddress(api), hidden: true });
  const load = async () => {
    /** @type {import("./state.js").Stage} */
    const stage = await api.get("api/stage", {}, signal);
    const { image, round } = stage;
    if (image) await useStyle(import.meta.url, "stage.css");
    const call = round?.deadline && !round.mine ? t("Vote now") : t("Join in");
    fill(element, icon("stage"), h("span", null, tParts("{name} is being edited together", { name: h("bdi", null, photoName(stage)) })), h("strong", null, call));
    element.hidden = !image;
  };
  keepCurrent(load, (notice) => isStageNews(notice, { api, me }), signal);
  // If this fails, the next news or the reconnection loads it.
  load().catch(() => {});
  return element;
}
