// Loads filtered pictures. They are fetched and not left to an `img`, which can neither be stopped nor tell why it failed.

import { ApiError } from "../core/api.js";
import { h } from "../core/dom.js";
import { onNewEdition } from "../core/editions.js";
import { errorText } from "../core/feedback.js";
import { countGeometrySteps, resultSize } from "./geometry.js";
import { filterOf } from "./names.js";
import { isBox } from "./placing.js";

/** @import { Api } from "../core/api.js" */
/** @import { Photo } from "./photo.js" */

/** Long side in pixels of the copy on which a recipe is tried first. A style takes seconds on a whole photo. */
export const QUICK_SIDE = 900;
/** Long side of the small pictures of looks, in pixels. */
export const TILE_SIDE = 240;
/** Long side of the picture on which a tool draws, in pixels; and the milliseconds for which its steps must rest. */
const [TOOL_SIDE, TOOL_REST_MS] = [2048, 150];
/** Small pictures that are asked for at once. Browsers have six connections to a server, and it makes two pictures at a time. */
const REQUESTS_MAX = 2;

/**
 * @param {Api} api
 * @param {Photo} photo
 * @param {{recipe: string, side: number, signal: AbortSignal}} wanted
 * @returns {Promise<string>} An object URL, which the caller revokes.
 */
export async function fetchFiltered(api, { hash, turn, own_boxes }, { recipe, side, signal }) {
  const noAnswer = () => Promise.reject(new ApiError({ code: signal.aborted ? "stopped" : "offline", message: "calotype does not answer" })); // untranslated
  // A fetch always asks the node, which makes no picture again that has stayed the same. An edition would only prevent that.
  const response = await fetch(api.url(`filtered/${hash}`, { recipe, side, turn, own_boxes, edition: null }), { signal }).catch(noAnswer);
  if (!response.ok) throw new ApiError((await response.json().catch(noAnswer)).error);
  return URL.createObjectURL(await response.blob().catch(noAnswer));
}

/**
 * A recipe that looks like this one, and works on a copy of {@link QUICK_SIDE} pixels. The recipe itself if the photo is no
 * larger; null if a later step counts the photo's own pixels.
 * @param {import("./catalog.js").Catalog} catalog
 * @param {Photo} photo
 * @param {string[]} steps
 */
export function quickRecipe(catalog, photo, steps) {
  const { width, height } = resultSize(photo, steps);
  const factor = QUICK_SIDE / Math.max(width, height);
  const count = countGeometrySteps(steps);
  if (factor >= 1 || count === steps.length) return steps.join("+");
  const filters = steps.slice(count, filterOf(steps.at(-1) ?? "") === "resize" ? -1 : undefined);
  if (filters.some((step) => ["crop", "resize", "hide", "unskew"].includes(filterOf(step)))) return null;
  return [...steps.slice(0, count), `resize:${QUICK_SIDE}`, ...filters.map((step) => catalog.scale(step, factor))].join("+");
}

/**
 * The picture on which a tool draws: the photo after some of the draft's steps. It follows them while it is in sight.
 * @param {import("./workbench.js").Session} session
 * @param {() => string[]} steps
 */
export function toolPicture({ api, draft, signal }, steps) {
  // It stands in until the right picture is there, and must not show what the boxes cover.
  const plain = () => api.picture("large", draft.photo, { covered: steps().some(isBox) || null, with_boxes: !draft.photo.own_boxes });
  const picture = h("img", { class: "tool-picture", src: plain(), alt: draft.photo.name, draggable: "false" });
  /** @type {string | null} */
  let wanted = "";
  let request = new AbortController();

  const follow = async () => {
    const recipe = steps().join("+");
    if (recipe === wanted || !picture.offsetParent) return;
    wanted = recipe;
    request.abort();
    const own = (request = new AbortController());
    picture.setAttribute("aria-busy", "true");

    await new Promise((resolve) => setTimeout(resolve, TOOL_REST_MS));
    const url = recipe && (await fetchFiltered(api, draft.photo, { recipe, side: TOOL_SIDE, signal: own.signal }).catch(() => ""));
    if (own.signal.aborted) return URL.revokeObjectURL(url);

    URL.revokeObjectURL(picture.src);
    picture.src = url || plain();
    picture.removeAttribute("aria-busy");
  };

  const observer = new IntersectionObserver(follow);
  observer.observe(picture);
  draft.follow(follow);
  onNewEdition(() => {
    wanted = null;
    follow();
  }, signal);
  signal.addEventListener("abort", () => {
    observer.disconnect();
    request.abort();
    URL.revokeObjectURL(picture.src);
  });
  return picture;
}

/** Fills `img` elements with filtered pictures of one photo: those that are in sight, a few at a time. */
export class Thumbnails {
  /** @type {Map<Element, {recipe: string, side: number}>} In the order of adding. */
  #waiting = new Map();
  /** @type {Map<Element, {recipe: string, side: number}>} Also those that are filled. */
  #all = new Map();
  /** @type {Set<Element>} */
  #inSight = new Set();
  /** @type {string[]} */
  #urls = [];
  #requests = 0;
  #observer = new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) this.#inSight[isIntersecting ? "add" : "delete"](target);
    this.#loadNext();
  });
  #api;
  #photo;
  #signal;

  /**
   * @param {Api} api
   * @param {Photo} photo
   * @param {AbortSignal} signal Ends the loading, and frees the pictures.
   */
  constructor(api, photo, signal) {
    this.#api = api;
    this.#photo = photo;
    this.#signal = signal;
    onNewEdition(() => {
      this.#waiting = new Map(this.#all);
      this.#loadNext();
    }, signal);
    signal.addEventListener("abort", () => {
      this.#observer.disconnect();
      this.#waiting.clear();
      this.#urls.forEach((url) => URL.revokeObjectURL(url));
    });
  }

  /**
   * Shows the plain photo in `picture` until the filtered one is there. `data-state` is `waiting`, then `ready` or `failed`.
   * @param {HTMLImageElement} picture
   * @param {string} recipe
   * @param {number} side
   */
  add(picture, recipe, side) {
    picture.dataset.state = "waiting";
    picture.src = this.#api.picture("small", this.#photo);
    this.#waiting.set(picture, { recipe, side });
    this.#all.set(picture, { recipe, side });
    this.#observer.observe(picture);
    this.#loadNext();
  }

  #loadNext() {
    for (const [picture, wanted] of this.#waiting) {
      if (this.#requests >= REQUESTS_MAX) return;
      if (this.#inSight.has(picture)) this.#load(/** @type {HTMLImageElement} */ (picture), wanted);
    }
  }

  /**
   * @param {HTMLImageElement} picture
   * @param {{recipe: string, side: number}} wanted
   */
  async #load(picture, wanted) {
    this.#waiting.delete(picture);
    this.#requests += 1;
    try {
      picture.src = await fetchFiltered(this.#api, this.#photo, { ...wanted, signal: this.#signal });
      this.#urls.push(picture.src);
      picture.dataset.state = "ready";
    } catch (error) {
      picture.dataset.state = "failed";
      picture.title = errorText(error);
    }
    this.#requests -= 1;
    this.#loadNext();
  }
}
