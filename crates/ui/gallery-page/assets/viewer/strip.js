// The slide in sight and its two neighbours, which wait beside the screen with their pictures decoded.

import { h } from "../core/dom.js";
import { pictureKey } from "./image.js";
import { Slide } from "./slide.js";

/** Pixels between two slides. */
const GAP = 24;
const GLIDE = { duration: 220, easing: "cubic-bezier(0.2, 0.7, 0.3, 1)" };
const FADE_MS = 500;

/** @typedef {import("./image.js").Tile} Tile */

const isCalm = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

export class Strip {
  #api;
  #me;
  /** @type {Slide[]} */
  #slides = [];
  #dragged = 0;
  /** @type {Slide | null} */
  current = null;
  element = h("div", { class: "viewer-strip" });

  /**
   * @param {import("./image.js").Api} api
   * @param {import("./image.js").Me} me
   */
  constructor(api, me) {
    this.#api = api;
    this.#me = me;
  }

  /**
   * Puts a tile in sight, or none.
   * @param {Tile | null} tile
   */
  show(tile) {
    const before = this.current;
    before?.leave();
    for (const slide of this.#slides) this.#place(slide, "away");
    this.current = tile && this.#place(this.#slideOf(tile), "current");
    // While a key is held down the neighbours are never set, and pictures that nobody waits for would delay the one in sight.
    this.#keepOnly([this.current, before]);
    return this.current;
  }

  /**
   * @param {Tile | undefined} previous
   * @param {Tile | undefined} next
   * @returns {Slide[]} their slides, the next one first
   */
  setNeighbours(previous, next) {
    const placed = (/** @type {Tile | undefined} */ tile, /** @type {string} */ place) =>
      tile && tile.hash !== this.current?.tile.hash ? [this.#place(this.#slideOf(tile), place)] : [];
    const neighbours = [...placed(next, "next"), ...placed(previous, "previous")];
    this.#keepOnly([this.current, ...neighbours]);
    return neighbours;
  }

  /**
   * Lets the slides follow a finger.
   * @param {number} x
   * @param {number} y
   */
  drag(x, y) {
    this.#dragged = x;
    const down = Math.max(0, y);
    this.element.style.transform = `translate(${x}px, ${down}px) scale(${1 - Math.min(0.3, down / 1500)})`;
    this.element.classList.toggle("lifted", down > 0);
  }

  /**
   * Lets the slide in sight glide into its place.
   * @param {number} steps by how many slides the strip has moved on since the drag
   */
  settle(steps) {
    const from = steps ? `translateX(${this.#dragged + steps * (this.element.clientWidth + GAP)}px)` : this.element.style.transform;
    this.element.style.transform = "";
    this.element.classList.remove("lifted");
    if (from && !isCalm()) this.element.animate({ transform: [from, "none"] }, GLIDE);
  }

  fadeIn() {
    if (!isCalm()) this.element.animate({ opacity: [0, 1] }, FADE_MS);
  }

  clear() {
    this.current = null;
    this.#keepOnly([]);
  }

  /** @param {Tile} tile */
  #slideOf(tile) {
    let slide = this.#slides.find((it) => pictureKey(it.tile) === pictureKey(tile));
    if (!slide) {
      slide = new Slide(this.#api.of(tile), this.#me, tile);
      this.#slides.push(slide);
      this.element.append(slide.element);
    }
    slide.tile = tile;
    return slide;
  }

  /**
   * @param {Slide} slide
   * @param {string} place
   */
  #place(slide, place) {
    slide.element.dataset.place = place;
    slide.element.inert = place !== "current";
    slide.element.ariaHidden = String(slide.element.inert);
    return slide;
  }

  /** @param {(Slide | null)[]} kept */
  #keepOnly(kept) {
    for (const slide of this.#slides) if (!kept.includes(slide)) slide.dispose();
    this.#slides = this.#slides.filter((slide) => kept.includes(slide));
  }
}
