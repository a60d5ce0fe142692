// Keeps the viewer and the page's address in step: each photo has an address, and Back closes the viewer.

import { showError } from "../core/feedback.js";
import { go } from "../core/router.js";

export class PhotoAddress {
  /** @type {{show(hash: string): unknown, close(): unknown} | null} */
  #viewer = null;
  /** The photo that the address names. @type {string | null} */
  #hash = null;
  /** Whether the entry before this one in the browser's history is the timeline. */
  #cameFromTimeline = false;
  #options;

  /**
   * @param {{api: import("../core/types.js").Api, me: import("../core/types.js").Me, tiles: import("./tiles.js").TileList,
   *   base: string, onClose: (hash: string) => unknown, signal: AbortSignal}} options `base` is the timeline's address.
   */
  constructor(options) {
    this.#options = options;
    options.signal.addEventListener("abort", () => this.#viewer?.close());
  }

  /** @param {string} hash */
  of(hash) {
    return `${this.#options.base}/photo/${hash}`;
  }

  /** @param {string} hash */
  open(hash) {
    this.#cameFromTimeline = true;
    go(this.of(hash));
  }

  /** @param {string[]} parts The address after the timeline's. */
  async navigate([kind, named]) {
    const { api, me, tiles, base, onClose, signal } = this.#options;
    const [before, hash] = [this.#hash, kind === "photo" && /^[0-9a-f]{64}$/.test(named) ? named : null];
    if (hash === before) return;
    this.#hash = hash;
    if (!hash) {
      this.#viewer?.close();
      [this.#viewer, this.#cameFromTimeline] = [null, false];
      if (before) onClose(before);
      return;
    }
    if (this.#viewer) return void this.#viewer.show(hash);
    const module = await import("../viewer/viewer.js").catch(showError);
    if (!module || signal.aborted || hash !== this.#hash || this.#viewer) return;
    this.#viewer = module.openViewer({
      api,
      me,
      tiles,
      hash,
      onShow: (/** @type {string} */ shown) => go(this.of((this.#hash = shown)), { replace: true }),
      onClose: (/** @type {string} */ last) => {
        [this.#viewer, this.#hash] = [null, null];
        if (signal.aborted || !location.hash.startsWith(this.of(""))) return;
        if (this.#cameFromTimeline) history.back();
        else go(base, { replace: true });
        this.#cameFromTimeline = false;
        onClose(last);
      },
    });
  }
}
