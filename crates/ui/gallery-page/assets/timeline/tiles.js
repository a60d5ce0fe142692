// The photos of an album in the order of the timeline. Tiles are loaded in pages as they are asked for, and the pages that were
// used longest ago are forgotten, so the memory does not grow with the album.

import { ApiError } from "../core/api.js";
import { recall, remember } from "../core/memory.js";
import { OldestFirst } from "./oldest_first.js";

/**
 * @typedef {import("../core/types.js").Tile} Tile
 * @typedef {import("../core/api.js").Api} Api
 * @typedef {import("../../replies.js").Section} Chapter The one without a title has the photos that are in none.
 * @typedef {{month: string, count: number}} Month `month` is `2024-07`, a rough `1965` or `1960s`, or `none`.
 * @typedef {{favourites?: boolean, films?: boolean, new_since?: string, day?: string, tag?: string, person?: string, name?: string}} View Which photos are listed.
 * @typedef {object} Listing Photos that are not listed as the timeline has them: hits, or another order.
 * @property {number} total
 * @property {Month[] | null} months Null unless they are in the order of the days.
 * @property {(offset: number, limit: number) => Promise<Tile[]>} load
 * @property {(hash: string, near: number) => Promise<number | null>} positionOf
 * @typedef {{list(view: View): Promise<Listing>, narrows: boolean}} Source
 */

const PAGE = 100; // tiles
const PAGES_MAX = 30;
const TILES_MAX = 500; // in one answer of `api/tiles`

/** The date in the browser's time zone, as `2024-07-14`. */
export const today = () => new Date(Date.now() - new Date().getTimezoneOffset() * 60_000).toISOString().slice(0, 10);

/** @type {(page: {tiles: Tile[], favourites?: string[]}) => Tile[]} The tiles of an answer, each with the user's heart if it has that. */
export const tilesOf = ({ tiles, favourites = [] }) => tiles.map((tile) => (favourites.includes(tile.hash) ? { ...tile, is_favourite: true } : tile));

export class TileList {
  total = 0;
  /** @type {Month[]} */
  months = [];
  /** Empty unless the list is in the album's own order. @type {Chapter[]} */
  chapters = [];
  /** What the next `reload` asks for. Without it, an album that is arranged has its own order. @type {"date" | "album" | null} */
  order = null;
  /** Stands for what the album has now. */
  mark = "";
  /** How many photos others have added since the mark `seen`. */
  newCount = 0;
  /** How many photos were taken on today's date in earlier years. */
  onThisDay = 0;

  #api;
  #orderKey;
  #isOldestFirst;
  /** @type {View} */
  #view = {};
  /** @type {Source | null} */
  #source = null;
  /** @type {Listing | null} */
  #listing = null;
  /** Null while the newest photos come first. @type {OldestFirst | null} */
  #backwards = null;
  /** @type {string | null} */
  #seen = null;
  /** The one used last is at the end. @type {Map<number, Promise<Tile[]>>} */
  #pages = new Map();
  #changes = new EventTarget();
  #reloads = 0;

  /**
   * It is empty until `reload` has ended.
   * @param {Api} api
   * @param {string} [album] The name under which its order is remembered. Without one the newest photos come first.
   */
  constructor(api, album) {
    this.#api = api;
    this.#orderKey = album && `order.${album}`;
    this.#isOldestFirst = Boolean(this.#orderKey && recall(this.#orderKey) === "oldest");
  }

  /** Whether the next `reload` lists the timeline backwards. */
  get isOldestFirst() {
    return this.#isOldestFirst;
  }

  set isOldestFirst(isOldestFirst) {
    this.#isOldestFirst = isOldestFirst;
    if (this.#orderKey) remember(this.#orderKey, isOldestFirst ? "oldest" : "newest");
  }

  /** Whether the list is the timeline, or hits in the order of their days. */
  get isByDay() {
    return this.#listing?.months !== null;
  }

  /** Whether the list is in the album's own order. */
  get isArranged() {
    return this.chapters.length > 0;
  }

  /** @param {number} offset */
  chapterAt(offset) {
    let end = 0;
    return this.chapters.find(({ count }) => (end += count) > offset);
  }

  get isFiltered() {
    return this.#source?.narrows || Object.values(this.#view).some(Boolean);
  }

  /** Says what the next `reload` lists. @param {{view?: View, source?: Source | null, seen?: string | null}} wanted */
  want({ view = {}, source = null, seen = null }) {
    [this.#view, this.#source, this.#seen] = [view, source, seen];
  }

  /** Forgets all tiles, counts anew, and tells the listeners. @param {number} [shownFirst] An offset whose tiles load meanwhile. */
  async reload(shownFirst) {
    const number = ++this.#reloads;
    const pages = new Map();
    // Backwards, the counts are needed to know which tiles are at an offset.
    if (shownFirst !== undefined && !this.#source && !this.#isOldestFirst) for (const next of [0, 1]) this.#page(Math.floor(shownFirst / PAGE) + next, pages);
    const listing = this.#source && (await this.#source.list(this.#viewQuery()));
    /** @type {Pick<Listing, "total" | "months"> & Partial<Omit<import("../../replies.js").MonthCounts, "months">>} */
    const answer = listing ?? (await this.#api.get("api/months", { ...this.#query(), today: today() }));
    if (number !== this.#reloads) return;
    [this.#listing, this.total, this.months] = [listing, answer.total, answer.months ?? [{ month: "none", count: answer.total }]];
    this.chapters = answer.chapters ?? [];
    this.#backwards = this.isOldestFirst && !listing && !this.isArranged ? new OldestFirst(this.months) : null;
    this.months = this.#backwards?.months ?? this.months;
    this.mark = answer.mark ?? this.mark;
    // With a filter, the server counts only what passes it.
    if (!this.isFiltered && this.isByDay) [this.newCount, this.onThisDay] = [answer.new_count ?? 0, answer.on_this_day ?? 0];
    this.#pages = pages;
    this.#changes.dispatchEvent(new Event("change"));
  }

  /** @param {() => void} listener @param {AbortSignal} [signal] */
  onChange(listener, signal) {
    this.#changes.addEventListener("change", () => listener(), { signal });
  }

  /** Calls the listener with each page of tiles that has been loaded. @param {(tiles: Tile[]) => void} listener @param {AbortSignal} signal */
  onPage(listener, signal) {
    this.#changes.addEventListener("page", (event) => listener(/** @type {CustomEvent} */ (event).detail), { signal });
  }

  /** @param {number} offset @returns {Promise<Tile | undefined>} */
  async get(offset) {
    if (offset < 0 || offset >= this.total) return undefined;
    return (await this.#page(Math.floor(offset / PAGE)))[offset % PAGE];
  }

  /** The tiles from `first` to before `end`; fewer, if the album has shrunk meanwhile. @param {number} first @param {number} end */
  async range(first, end) {
    if (end - first > TILES_MAX) {
      // A long range would push the pages in sight out of the memory.
      const tiles = [];
      for (let offset = first; offset < end; offset += TILES_MAX) tiles.push(...(await this.#load(offset, Math.min(TILES_MAX, end - offset))));
      return tiles;
    }
    const pages = [];
    for (let number = Math.floor(first / PAGE); number * PAGE < end; number++) pages.push(this.#page(number));
    return (await Promise.all(pages)).flat().slice(first % PAGE, (first % PAGE) + end - first);
  }

  /**
   * The offset of a photo, or of the top of its stack.
   * @param {string} hash @param {number} [near] Where it was last seen. @returns {Promise<number | null>}
   */
  async positionOf(hash, near = 0) {
    if (this.#listing) return this.#listing.positionOf(hash, near);
    try {
      const { offset } = await this.#api.get(`api/position/${hash}`, { ...this.#viewQuery(), order: this.order });
      return this.#backwards?.mirror(offset) ?? offset;
    } catch (error) {
      if (error instanceof ApiError && error.code === "not_found") return null;
      throw error;
    }
  }

  #viewQuery() {
    return { ...this.#view, today: this.#view.day && today() };
  }

  #query() {
    return { ...this.#viewQuery(), seen: this.#seen, order: this.order };
  }

  /** @param {number} number */
  #page(number, pages = this.#pages) {
    let page = pages.get(number);
    if (!page) {
      page = this.#load(number * PAGE, PAGE);
      page.then((detail) => this.#changes.dispatchEvent(new CustomEvent("page", { detail })), () => pages.delete(number));
    }
    pages.delete(number);
    pages.set(number, page);
    for (const old of [...pages.keys()].slice(0, -PAGES_MAX)) pages.delete(old);
    return page;
  }

  /** @param {number} offset @param {number} limit @returns {Promise<Tile[]>} */
  async #load(offset, limit) {
    if (this.#listing) return this.#listing.load(offset, limit);
    if (this.#backwards) return this.#backwards.load(offset, limit, (first, count) => this.#loadNewestFirst(first, count));
    return this.#loadNewestFirst(offset, limit);
  }

  /** @param {number} offset @param {number} limit @returns {Promise<Tile[]>} */
  async #loadNewestFirst(offset, limit) {
    return tilesOf(await this.#api.get("api/tiles", { ...this.#query(), offset, limit }));
  }
}
