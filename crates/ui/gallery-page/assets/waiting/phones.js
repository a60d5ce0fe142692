// Says in an album's head that files of a phone wait until the user agrees that others see them.

import { home } from "../core/api.js";
import { fill, h, icon } from "../core/dom.js";
import { tn } from "../core/language.js";
import { keepAsking } from "../safety/verdict.js";

/** @param {Pick<import("../core/types.js").ViewContext, "api" | "signal">} context */
export function heldFilesMark({ api, signal }) {
  const mark = h("a", { class: "chip waiting-mark", href: "#/browsers", hidden: true });

  /** Resolves to whether a phone adds to this album. */
  async function count() {
    const { connections } = await home.run("connections", {}, null, { signal });
    const ofAlbum = connections.filter((connection) => connection.album_id === api.id);
    const held = ofAlbum.reduce((sum, connection) => sum + (connection.is_held ? connection.waiting : 0), 0);

    mark.hidden = held === 0;
    fill(mark, icon("phone"), tn(held, "{n} file from your phone waits for your approval", "{n} files from your phone wait for your approval"));
    return ofAlbum.length > 0;
  }

  async function follow() {
    // Not every phone may ask for the connections.
    const { local } = await home.get("api/home", {}, signal);
    // No news tells of a file that waits.
    if (local && (await count())) keepAsking(count, signal);
  }

  follow().catch(() => {});
  return mark;
}
