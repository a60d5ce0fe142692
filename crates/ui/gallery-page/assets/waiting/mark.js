// Says in an album's head how many photos of visitors wait for a member, and leads to them.

import { fill, h, icon } from "../core/dom.js";
import { tn } from "../core/language.js";

/** No link shows a photo that has this tag. */
export const WAITING_TAG = "answer/waiting";

/** @param {number} count */
export const waitingText = (count) => tn(count, "{n} photo waits", "{n} photos wait");

/**
 * @param {Pick<import("../core/types.js").ViewContext, "api" | "signal">} context
 * @param {import("../timeline/tiles.js").TileList} tiles The album's. The mark counts anew when they do.
 */
export function waitingMark({ api, signal }, tiles) {
  const mark = h("a", { class: "chip waiting-mark", href: `#/album/${api.id}/waiting`, hidden: true });

  async function count() {
    const counted = await api.get("api/months", { tag: WAITING_TAG }, signal).catch(() => null);
    if (!counted) return;

    mark.hidden = counted.total === 0;
    fill(mark, icon("clock"), waitingText(counted.total));
  }

  count();
  tiles.onChange(count, signal);
  return mark;
}
