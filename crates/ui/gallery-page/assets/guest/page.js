// What a guest's page and a published album have in common: the timeline and the viewer of one album, without the navigation.

import { fill, h, icon } from "../core/dom.js";
import { addressParts } from "../core/router.js";
import { clean } from "../core/text.js";
import { bannerSlot } from "../core/tray.js";
import { showTimeline } from "../timeline/timeline.js";
import { followRemote } from "./remote.js";
import { addTools } from "./tools.js";

const LOOK_AGAIN = 30_000; // ms; a guest gets no news

export class GuestPage {
  #main = /** @type {HTMLElement} */ (document.querySelector("main"));
  #leave = new AbortController();

  /** Aborts when something else is shown. */
  get signal() {
    return this.#leave.signal;
  }

  /** @param {HTMLElement} content */
  #replace(content) {
    this.#leave.abort();
    this.#leave = new AbortController();
    fill(this.#main, content);
  }

  /**
   * Takes the album off the screen, and says why.
   * @param {{icon: string, title: string, text: string}} words
   * @param {import("../core/dom.js").Child} [action]
   */
  say({ icon: iconName, title, text }, action) {
    this.#replace(h("div", { class: "view scrolls" }, h("div", { class: "empty" }, icon(iconName), h("h1", null, title), h("p", null, text), action)));
    // The page's own words say what the banner would.
    bannerSlot.hidden = true;
    /** @type {HTMLElement | null} */ (this.#main.querySelector("input, button"))?.focus();
  }

  /**
   * @param {import("../core/types.js").Api} api
   * @param {string} base The timeline's address.
   */
  async showAlbum(api, base) {
    const root = h("div", { class: "view" });
    this.#replace(root);
    bannerSlot.hidden = false;
    const { signal } = this;
    const me = await api.get("api/me", {}, signal);
    document.title = clean(me.album);
    const timeline = await showTimeline(root, { api, me, parts: addressParts(), signal }, base);
    addEventListener("hashchange", () => timeline.navigate(addressParts()), { signal });
    followRemote(signal);
    addTools(timeline);
    return timeline;
  }

  /**
   * Calls `look` now and then while the page is in sight, and never twice at a time. Returns a function that looks at once.
   * @param {() => Promise<unknown>} look
   */
  keepLooking(look) {
    const { signal } = this;
    let isLooking = false;
    const lookNow = () => {
      if (isLooking || document.hidden || signal.aborted) return;
      isLooking = true;
      look().finally(() => (isLooking = false));
    };
    const timer = setInterval(lookNow, LOOK_AGAIN);
    signal.addEventListener("abort", () => clearInterval(timer));
    document.addEventListener("visibilitychange", lookNow, { signal });
    addEventListener("online", lookNow, { signal });
    return lookNow;
  }
}
