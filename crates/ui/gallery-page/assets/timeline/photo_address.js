// Keeps the viewer and the page's address in step: each photo has an address, and Back closes the viewer.

import { showError } from "../core/feedback.js";
import { go, goBack } from "../core/router.js";

/** A published album has shorter ids in place of hashes. */
const PHOTO_AT_END = /\/photo\/([0-9a-f]{22,64})$/;

/** The address of the list that is shown, which may be a search. @param {string} base The timeline's address. */
export const listInAddress = (base) => location.hash.replace(PHOTO_AT_END, "") || base;

/** The photo whose comments the next viewer opens with. */
let commentsWanted = "";

/** For a link to a comment, which has the address of its photo. @param {string} hash */
export const openWithComments = (hash) => (commentsWanted = hash);

export class PhotoAddress {
  /** @type {{show(hash: string): unknown, close(): unknown} | null} */
  #viewer = null;
  /** The photo that the address names. @type {string | null} */
  #hash = null;
  /** Whether the entry before this one in the browser's history is the timeline. */
  #cameFromTimeline = false;
  /** Whether the viewer that is about to open starts a slideshow. */
  #asSlideshow = false;
  #options;

  /**
   * @param {{api: import("../core/types.js").Api, me: import("../core/types.js").Me, tiles: import("./tiles.js").TileList,
   *   base: string, onClose: (hash: string) => unknown, signal: AbortSignal}} options `base` is the timeline's address.
   */
  constructor(options) {
    this.#options = options;
    options.signal.addEventListener("abort", () => this.#viewer?.close());
  }

  get #list() {
    return listInAddress(this.#options.base);
  }

  /** @param {string} hash */
  of(hash) {
    return `${this.#list}/photo/${hash}`;
  }

  /** @param {string} hash @param {{asSlideshow?: boolean}} [options] */
  open(hash, { asSlideshow = false } = {}) {
    this.#asSlideshow = asSlideshow;
    this.#cameFromTimeline = true;
    go(this.of(hash));
  }

  /** @param {string[]} parts The address after the timeline's. */
  async navigate(parts) {
    const { api, me, tiles, onClose, signal } = this.#options;
    const [before, hash] = [this.#hash, `/${parts.join("/")}`.match(PHOTO_AT_END)?.[1] ?? null];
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

    const asSlideshow = this.#asSlideshow;
    const withComments = commentsWanted === hash;
    this.#asSlideshow = false;
    commentsWanted = "";
    this.#viewer = module.openViewer({
      api,
      me,
      tiles,
      hash,
      asSlideshow,
      withComments,
      onShow: (/** @type {string} */ shown) => go(this.of((this.#hash = shown)), { replace: true }),
      onClose: (/** @type {string} */ last) => {
        [this.#viewer, this.#hash] = [null, null];
        if (signal.aborted || !PHOTO_AT_END.test(location.hash)) return;
        if (this.#cameFromTimeline) goBack();
        else go(this.#list, { replace: true });
        this.#cameFromTimeline = false;
        onClose(last);
      },
    });
  }
}
