// Storage: where the album's photos are, its vaults, and what takes the room on this computer.

import { h, useStyle } from "../core/dom.js";
import { t } from "../core/language.js";
import { keepCurrent } from "../core/news.js";
import { copies } from "./copies.js";
import { room } from "./room.js";
import { vaults } from "./vaults.js";

/** No news tells that another machine has got a copy, so the page asks again after this time. */
const ASK_AGAIN_MS = 3000;
/** Share of the time that asking may take, as the answers read the whole album: 1/20. */
const PAUSE_FACTOR = 20;

/** @type {(root: HTMLElement, context: import("../core/types.js").ViewContext) => Promise<void>} */
export async function show(root, context) {
  const { me, signal } = context;
  const parts = [copies(context), vaults(context), room(context, () => load().catch(() => {}))];
  let timer = 0;
  async function load() {
    const start = performance.now();
    try {
      await Promise.all(parts.map((part) => part.load()));
    } finally {
      clearTimeout(timer);
      // A hidden page stops asking; it loads again when it is shown.
      const askAgain = () => signal.aborted || document.hidden || load().catch(() => {});
      timer = setTimeout(askAgain, Math.max(ASK_AGAIN_MS, PAUSE_FACTOR * (performance.now() - start)));
    }
  }
  await Promise.all([useStyle(import.meta.url, "storage.css"), load()]);
  const head = h("header", { class: "page-head" }, h("div", null, h("h1", null, t("Storage")), h("p", { class: "muted" }, h("bdi", null, me.album))));
  root.classList.add("scrolls");
  root.append(h("div", { class: "page" }, head, parts.map((part) => part.element)));
  keepCurrent(load, ({ kind }) => /^(peer-|member-)/.test(kind), signal);
}
