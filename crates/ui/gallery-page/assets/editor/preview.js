// The large picture of the editor. It follows the draft with one request at a time: first on a smaller copy of the photo, and,
// once the draft rests, by the very recipe that will be saved.

import { ApiError } from "../core/api.js";
import { h } from "../core/dom.js";
import { onNewEdition } from "../core/editions.js";
import { t } from "../core/language.js";
import { compareSlider } from "../viewer/compare.js";
import { clamp, resultSize } from "./geometry.js";
import { recipeName } from "./names.js";
import { listenForGray } from "./pick_gray.js";
import { fetchFiltered, QUICK_SIDE, quickRecipe } from "./pictures.js";
import { isGeometry } from "./placing.js";
import { isStyle } from "./style_size.js";
import { words } from "./words.js";

/** Milliseconds for which the draft must rest before the whole photo is filtered. */
const REST_MS = 400;
/** The longest side that `filtered/` sends, in pixels. */
const SIDE_MAX = 2048;

export class Preview {
  #picture = h("img", { class: "editor-picture", alt: "" });
  element = h("div", { class: "editor-preview" }, this.#picture);
  /** @type {string | null} The recipe that was tried last. */
  #tried = null;
  #isFollowing = false;
  #isComparing = false;
  /** Stops the filtering of the whole photo. */
  #exact = new AbortController();
  /** The photo with nothing but the geometry of the draft, for comparing. */
  #before = { recipe: "", url: "" };
  #session;
  #onError;

  /**
   * @param {import("./workbench.js").Session} session
   * @param {(error: ApiError | null) => void} onError Gets null when a recipe is tried anew.
   */
  constructor(session, onError) {
    this.#session = session;
    this.#onError = onError;
    this.#picture.src = session.api.picture("small", session.draft.photo);
    listenForGray(session, this.#picture);
    // An edition also begins when the node is back.
    onNewEdition(() => {
      this.#tried = null;
      this.#before.recipe = "";
      this.update();
    }, session.signal);
    session.signal.addEventListener("abort", () => {
      this.#exact.abort();
      [this.#picture.src, this.#before.url].forEach((url) => URL.revokeObjectURL(url));
    });
  }

  /** Shows the draft as it is now. */
  async update() {
    const { api, catalog, draft, signal } = this.#session;
    if (this.#isFollowing || this.#tried === draft.recipe) return;
    this.#exact.abort();
    this.#onError(null);
    this.#isFollowing = true;
    this.element.setAttribute("aria-busy", "true");
    let isExact = false;
    while (this.#tried !== draft.recipe && !signal.aborted) {
      const recipe = (this.#tried = draft.recipe);
      // On a smaller copy a style would give a painting that the saved photo is not.
      const needsFullSize = draft.steps.some(isStyle) && draft.side > words.style_side;
      const quick = needsFullSize ? null : quickRecipe(catalog, draft.photo, draft.steps);
      try {
        if (!recipe) await this.#show(api.picture("large", draft.photo, { with_boxes: !draft.photo.own_boxes }), recipe);
        else if (quick) await this.#load(quick, recipe, quick === recipe ? this.#side() : QUICK_SIDE, signal);
        isExact = quick === recipe;
      } catch {
        // The reason is taken from the recipe as it was written.
        isExact = false;
      }
    }
    this.#isFollowing = false;
    if (isExact) this.element.removeAttribute("aria-busy");
    else if (!signal.aborted) this.#showExact(draft.recipe);
  }

  /** @param {boolean} isComparing */
  compare(isComparing) {
    this.#isComparing = isComparing;
    return this.#render(this.#session.draft.geometrySteps.filter(isGeometry).join("+"));
  }

  /** @param {string} recipe */
  async #showExact(recipe) {
    const { signal } = (this.#exact = new AbortController());
    await new Promise((resolve) => setTimeout(resolve, REST_MS));
    try {
      signal.throwIfAborted();
      await this.#load(recipe, recipe, this.#side(), signal);
    } catch (error) {
      if (!signal.aborted && error instanceof ApiError) this.#onError(error);
    }
    if (!signal.aborted) this.element.removeAttribute("aria-busy");
  }

  #side() {
    return clamp(Math.round(Math.max(innerWidth, innerHeight) * devicePixelRatio), QUICK_SIDE, SIDE_MAX);
  }

  /**
   * @param {string} recipe
   * @param {string} shownRecipe The recipe that it stands for.
   * @param {number} side
   * @param {AbortSignal} signal
   */
  async #load(recipe, shownRecipe, side, signal) {
    const { api, draft } = this.#session;
    await this.#show(await fetchFiltered(api, draft.photo, { recipe, side, signal }), shownRecipe);
  }

  /**
   * @param {string} url
   * @param {string} recipe
   */
  async #show(url, recipe) {
    const { draft } = this.#session;
    URL.revokeObjectURL(this.#picture.src);
    this.#picture.src = url;
    this.#picture.alt = recipe ? t("{name} with {look}", { name: draft.photo.name, look: recipeName(recipe) }) : draft.photo.name;
    await this.#render(draft.geometrySteps.filter(isGeometry).join("+"));
  }

  /** @param {string} recipe The geometry, so that before and after lie on each other. */
  async #render(recipe) {
    const { api, draft, signal } = this.#session;
    if (this.#isComparing && recipe && recipe !== this.#before.recipe) {
      const url = await fetchFiltered(api, draft.photo, { recipe, side: this.#side(), signal }).catch(() => "");
      URL.revokeObjectURL(this.#before.url);
      this.#before = { recipe, url };
    }
    const before = (recipe && this.#before.url) || api.picture("large", draft.photo, { with_boxes: true });
    const { width, height } = resultSize(draft.photo, draft.steps);
    this.element.style.setProperty("--ratio", String(width / height));
    if (this.#isComparing) this.element.replaceChildren(compareSlider(before, this.#picture.src));
    else if (!this.#picture.isConnected) this.element.replaceChildren(this.#picture);
  }
}
