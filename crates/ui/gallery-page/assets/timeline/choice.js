// Which photos are chosen.

import { toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { dayOf } from "./layout.js";

/** @typedef {import("../core/types.js").Tile} Tile */

export const CHOSEN_MAX = 10_000; // one request can carry that many
const STEP = 100; // tiles looked at in one go, in search of the end of a day

const keyOf = (/** @type {Tile} */ tile) => `${tile.hash} ${tile.name}`;

export class Choice {
  #tiles;
  #onChange;
  /** Whether a click chooses a photo instead of opening it. */
  #isActive = false;
  /** @type {Map<string, Tile>} */
  #chosen = new Map();
  /** Where a range begins, and what was chosen before it. @type {{offset: number, before: Tile[]} | null} */
  #range = null;
  /** Counts changes, so that a range that arrives late does not undo a newer one. */
  #changes = 0;

  /** @param {import("./tiles.js").TileList} tiles @param {() => void} onChange */
  constructor(tiles, onChange) {
    this.#tiles = tiles;
    this.#onChange = onChange;
  }

  get isActive() {
    return this.#isActive;
  }

  get images() {
    return [...this.#chosen.values()];
  }

  /** @param {Tile} tile */
  has(tile) {
    return this.#chosen.has(keyOf(tile));
  }

  /** Shows on a tile's element whether it is chosen. @param {HTMLElement} element @param {Tile} tile */
  mark(element, tile) {
    const checked = this.#isActive ? String(this.has(tile)) : null;
    if (element.ariaChecked === checked) return;
    element.role = this.#isActive ? "checkbox" : null;
    element.ariaChecked = checked;
  }

  begin() {
    this.#set(this.images, true);
  }

  /** Chooses nothing, but goes on choosing. */
  clear() {
    this.#range = null;
    this.#set([], this.#isActive);
  }

  end() {
    this.#range = null;
    this.#set([], false);
  }

  /** @param {Tile} tile @param {number} offset */
  toggle(tile, offset) {
    this.#toggleAll([tile], offset);
  }

  /** Lets the next range begin where the user is then. */
  forgetRange() {
    this.#range = null;
  }

  /** Chooses all from the beginning of the range to here. @param {number} offset @param {number} from If no range has begun. */
  async extend(offset, from = offset) {
    const range = (this.#range ??= { offset: from, before: this.images });
    const [first, last] = [Math.min(range.offset, offset), Math.max(range.offset, offset)];
    const number = ++this.#changes;
    const tiles = await this.#tiles.range(first, Math.min(last, first + CHOSEN_MAX) + 1);
    if (number === this.#changes) this.#set([...range.before, ...tiles]);
  }

  async all() {
    this.#range = { offset: 0, before: [] };
    await this.extend(this.#tiles.total - 1);
  }

  /** Chooses the day of this photo, or takes it out if all of it is chosen. @param {number} offset */
  async toggleDay(offset) {
    const number = ++this.#changes;
    const tile = await this.#tiles.get(offset);
    if (!tile) return;
    /** @type {Tile[]} */
    const day = [];
    const take = async (/** @type {number} */ first, /** @type {number} */ end) => {
      const found = (await this.#tiles.range(Math.max(0, first), end)).filter((other) => dayOf(other) === dayOf(tile));
      day.push(...found);
      return found.length === STEP && day.length <= CHOSEN_MAX;
    };
    for (let first = offset; await take(first, first + STEP); ) first += STEP;
    for (let end = offset; await take(end - STEP, end); ) end -= STEP;
    if (number === this.#changes) this.#toggleAll(day, offset);
  }

  /** @param {Tile[]} tiles @param {number} offset */
  #toggleAll(tiles, offset) {
    const keys = new Set(tiles.map(keyOf));
    const others = this.images.filter((tile) => !keys.has(keyOf(tile)));
    const areChosen = this.#chosen.size - others.length >= Math.min(keys.size, CHOSEN_MAX);
    this.#set(areChosen ? others : [...others, ...tiles]);
    this.#range = this.#isActive ? { offset, before: this.images } : null;
  }

  /** @param {Tile[]} tiles */
  #set(tiles, isActive = tiles.length > 0) {
    const entries = [...new Map(tiles.map((tile) => [keyOf(tile), tile]))];
    if (entries.length > CHOSEN_MAX) toast(t("At most {most} photos can be chosen at once", { most: CHOSEN_MAX }));
    this.#chosen = new Map(entries.slice(0, CHOSEN_MAX));
    this.#isActive = isActive;
    this.#changes++;
    this.#onChange();
  }
}
