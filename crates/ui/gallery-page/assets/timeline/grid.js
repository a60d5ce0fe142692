// Draws the rows that are on the screen and a little beyond, and loads their tiles. Whenever the layout changes (a block gets its
// real height, the window its width, the album a photo), the photo at the top of the screen stays where it is.

import { ApiError } from "../core/api.js";
import { h } from "../core/dom.js";
import { exactQuery } from "../core/editions.js";
import { Layout, tilesOfDay } from "./layout.js";
import { shapeFor } from "./rows.js";
import { Scroller } from "./scroller.js";
import { TileElement, chapterElement, headingElement } from "./tile.js";

/**
 * @typedef {import("../core/types.js").Tile} Tile
 * @typedef {import("./layout.js").Block} Block
 * @typedef {{offset: number, y: number, tile?: Tile}} Anchor A photo, and how far below the top of the screen its row begins.
 * @typedef {object} Options
 * @property {import("../core/api.js").Api} api
 * @property {import("./tiles.js").TileList} tiles
 * @property {HTMLElement} intro Scrolls away above the photos.
 * @property {(tile: Tile) => string} linkOf
 * @property {import("./choice.js").Choice | null} choice
 * @property {() => void} onDraw
 * @property {(chapter: {title: string, text: string | null}) => unknown} [editChapter] Only for those who may.
 * @property {AbortSignal} signal
 */

const DRAW_BEYOND = 400; // pixels above and below the screen
const LOAD_BEYOND = 1200;
const KEEP_BEYOND = 8000;
const LOADS_MAX = 2; // blocks at once, so that a drag of the scrubber leaves no queue behind
const RETRY_DELAY = 2000; // ms

export class Grid {
  #canvas = h("div", { class: "timeline-canvas" });
  element = h("div", { class: "timeline-scroll", tabindex: "-1" });
  #options;
  #scroller = new Scroller(this.element, this.#canvas, (byUser) => this.#moved(byUser));
  #layout = new Layout({ months: [], chapters: [], isByDay: true }, shapeFor(1000));
  /** Whether the list has changed, and the layout is still the old one. */
  #isStale = false;
  #rebuilds = 0;
  #rebuilt = Promise.resolve();
  /** The photo at which the next layout is shown, whatever is on the screen now. @type {Anchor | null} */
  #start = null;
  /** @type {Set<Block>} */
  #loading = new Set();
  /** @type {Map<string, TileElement>} */
  #tiles = new Map();
  /** @type {Map<string, HTMLElement>} */
  #others = new Map();
  /** Where the user asked to go. It holds until they scroll. @type {Anchor | null} */
  #goal = null;
  /** The photo that gets the focus when the user comes by Tab. */
  #focusOffset = 0;
  #focusRequests = 0;
  #introHeight = 0;
  #width = 0;

  /** @param {Options} options */
  constructor(options) {
    this.#options = options;
    this.element.append(options.intro, this.#canvas);
    this.element.classList.toggle("choosable", options.choice !== null);
    options.tiles.onChange(() => (this.#rebuilt = this.#rebuild()), options.signal);
    const observer = new ResizeObserver(() => this.#resized());
    for (const element of [this.element, options.intro]) observer.observe(element);
    options.signal.addEventListener("abort", () => {
      observer.disconnect();
      for (const tile of this.#tiles.values()) tile.remove();
    });
    this.#canvas.addEventListener("focusin", ({ target }) => (this.#focusOffset = this.tileAt(target)?.offset ?? this.#focusOffset));
  }

  /** The offset of the photo that the user went to, or else of the first one on the screen. */
  get place() {
    return this.#goal?.offset ?? (this.#layout.total ? this.#layout.offsetAt(this.#scroller.top + this.#layout.shape.headingHeight) : 0);
  }

  /** Whether there is more than a screen. */
  get isLong() {
    return this.#layout.height > this.element.clientHeight;
  }

  /** Resolves when the last change of the list is on the screen. */
  get rebuilt() {
    return this.#rebuilt;
  }

  /** Where the screen is, exactly enough to return there. Null at the very top. @returns {import("./kept_place.js").Place | null} */
  get exactPlace() {
    const anchor = this.#start ?? this.#anchor();
    return anchor && { offset: anchor.offset, y: anchor.y, hash: anchor.tile?.hash };
  }

  /** Has the next change of the list shown from this photo on. @param {number} offset @param {number} [y] As in an `Anchor`. */
  startAt(offset, y = 0) {
    this.#start = { offset, y };
  }

  /** The tile that this element is, or is in. @param {EventTarget | null} target */
  tileAt(target) {
    const element = target instanceof Element ? target.closest(".tile") : null;
    return [...this.#tiles.values()].find((tile) => tile.element === element);
  }

  /** Brings the row of a photo to the top of the screen. @param {number} offset */
  goTo(offset) {
    if (!this.#layout.total) return;
    this.#goal = { offset: Math.min(offset, this.#layout.total - 1), y: offset ? 0 : this.#canvas.offsetTop };
    this.#scroller.jump(this.#layout.height, this.#topFor(this.#goal));
    this.draw();
  }

  /** Gives a photo the focus, and scrolls as little as it takes to show it. @param {number} offset */
  async focus(offset) {
    const layout = this.#layout;
    if (!layout.total) return;
    offset = Math.max(0, Math.min(layout.total - 1, offset));
    const number = ++this.#focusRequests;
    if (!layout.find(offset).row) {
      this.goTo(offset);
      await this.#load(layout.blockOf(offset));
    }
    const { row, top } = layout.find(offset);
    if (!row || number !== this.#focusRequests || layout !== this.#layout) return;
    const lowest = top + row.heading + row.height + layout.shape.gap - this.element.clientHeight;
    this.#goal = null;
    this.#scroller.jump(layout.height, Math.min(top, Math.max(lowest, top ? this.#scroller.top : -this.#canvas.offsetTop)));
    this.draw();
    [...this.#tiles.values()].find((tile) => tile.offset === offset)?.element.focus({ preventScroll: true });
  }

  /** The photo that lies so many rows below this one, or above it. @param {number} offset @param {number} rows */
  neighbour(offset, rows) {
    const from = this.#layout.find(offset).row?.cells.find((cell) => cell.offset === offset);
    for (let step = 0; from && step < Math.abs(rows); step++) {
      const cells = this.#layout.find(offset).row?.cells ?? [];
      const next = cells.length ? (rows > 0 ? cells[cells.length - 1].offset + 1 : cells[0].offset - 1) : -1;
      if (next < 0 || next >= this.#layout.total) break;
      const row = this.#layout.find(next).row?.cells ?? [];
      offset = (row.find((cell) => cell.left + cell.width >= from.left + from.width / 2) ?? row.at(-1))?.offset ?? next;
    }
    return offset;
  }

  get rowsOnScreen() {
    return Math.max(1, Math.floor(this.element.clientHeight / this.#layout.shape.rowHeight) - 1);
  }

  /** @param {boolean} byUser */
  #moved(byUser) {
    if (byUser) this.#goal = null;
    this.draw();
  }

  /** `null` at the very top, which stays the top. @returns {Anchor | null} */
  #anchor() {
    if (!this.#layout.total || this.#scroller.isAtStart) return null;
    const top = this.#scroller.top;
    // Rows that the user sees count, not the guessed part of the screen above them.
    const block = this.#layout.blocksIn(top, top + this.element.clientHeight).find((block) => block.rows);
    const offset = this.#goal?.offset ?? this.#layout.offsetAt(Math.max(top, block?.top ?? top));
    const found = this.#layout.find(offset);
    return { offset, y: this.#goal?.y ?? found.top - top, tile: found.row?.cells.find((cell) => cell.offset === offset)?.tile };
  }

  /** @param {Anchor | null} anchor */
  #topFor(anchor) {
    if (!anchor || !this.#layout.total) return -this.#canvas.offsetTop;
    return this.#layout.find(Math.min(anchor.offset, this.#layout.total - 1)).top - anchor.y;
  }

  #resized() {
    const growth = this.#canvas.offsetTop - this.#introHeight;
    const wasOutOfSight = this.#scroller.top + growth > 0 && !this.#scroller.isAtStart;
    if (growth && wasOutOfSight) this.#scroller.adjust(this.#layout.height, this.#scroller.top + growth);
    this.#introHeight = this.#canvas.offsetTop;
    if (this.#canvas.clientWidth === this.#width) return this.draw();
    this.#width = this.#canvas.clientWidth;
    this.#rebuilt = this.#rebuild(false);
  }

  /** Makes a new layout, and shows it once the rows for the screen are ready. @param {boolean} hasListChanged */
  async #rebuild(hasListChanged = true) {
    const { tiles, signal } = this.#options;
    const number = ++this.#rebuilds;
    const isOvertaken = () => number !== this.#rebuilds || signal.aborted;
    this.#isStale ||= hasListChanged;
    const layout = new Layout(tiles, shapeFor(Math.max(200, this.#canvas.clientWidth)), (chapter, width) => this.#measure(chapter, width));
    const start = this.#start;
    const findAnchor = () => (start === null ? this.#anchor() : start.offset || start.y ? { ...start } : null);
    const before = findAnchor();
    let moved = 0;
    try {
      if (before?.tile && this.#isStale) moved = await this.#distanceMoved(before.offset, before.tile);
      const offset = Math.max(0, Math.min((before?.offset ?? 0) + moved, layout.total - 1));
      // A block that gets its real height may leave room for the next one.
      while (layout.total && !isOvertaken()) {
        const top = layout.find(offset).top - (before?.y ?? 0);
        const block = layout.blocksIn(top, top + this.element.clientHeight).find((block) => !block.rows);
        if (!block) break;
        layout.fill(block, ...(await this.#tilesOf(block)));
      }
    } catch (error) {
      // The old rows stay meanwhile.
      this.#recover(error, isOvertaken);
      return;
    }
    if (isOvertaken()) return;
    const anchor = findAnchor();
    if (anchor) anchor.offset = (anchor.tile && layout.offsetOf(anchor.tile)) ?? Math.max(0, anchor.offset + moved);
    if (start !== null) [this.#focusOffset, this.#start] = [start.offset, null];
    this.#goal &&= anchor;
    [this.#layout, this.#isStale] = [layout, false];
    this.#loading = new Set();
    if (anchor) this.#scroller.adjust(layout.height, this.#topFor(anchor));
    else this.#scroller.jump(layout.height, this.#topFor(null));
    this.draw();
  }

  /** The height of a chapter's heading, whose text may take many lines. @param {import("./tiles.js").Chapter} chapter @param {number} width */
  #measure(chapter, width) {
    const heading = chapterElement(chapter, this.#options.editChapter);
    Object.assign(heading.style, { width: `${width}px`, contain: "none", visibility: "hidden" });
    this.#canvas.append(heading);
    const height = heading.offsetHeight;
    heading.remove();
    return height;
  }

  /** By how many places the photos on the screen have moved in the list. @param {number} offset @param {Tile} tile */
  async #distanceMoved(offset, tile) {
    const last = [...this.#tiles.values()].sort((a, b) => a.offset - b.offset).at(-1);
    const distanceOf = async (/** @type {number} */ from, /** @type {string} */ hash) =>
      ((await this.#options.tiles.positionOf(hash, from)) ?? Infinity) - from;
    let distance = await distanceOf(offset, tile.hash);
    // This photo may be the very one that was removed or got another date; then its neighbours tell where the screen is.
    if (distance !== 0 && last?.tile) {
      const other = await distanceOf(last.offset, last.tile.hash);
      if (Math.abs(other) < Math.abs(distance)) distance = other;
    }
    return Number.isFinite(distance) ? distance : 0;
  }

  /** The tiles of a block, and the one before it. @param {Block} block @returns {Promise<[Tile[], Tile | undefined]>} */
  async #tilesOf({ first, end }) {
    const tiles = await this.#options.tiles.range(Math.max(0, first - 1), end);
    const before = first ? tiles.shift() : undefined;
    if (tiles.length !== end - first) throw new Error("the album has changed"); // untranslated
    return [tiles, before];
  }

  /** @param {Block} block */
  async #load(block) {
    const [layout, loading] = [this.#layout, this.#loading];
    loading.add(block);
    try {
      const tiles = await this.#tilesOf(block);
      if (layout === this.#layout && !this.#isStale) {
        const anchor = this.#anchor();
        layout.fill(block, ...tiles);
        this.#scroller.adjust(layout.height, this.#topFor(anchor));
      }
    } catch (error) {
      // The block stays marked as loading, until a new layout comes.
      this.#recover(error, () => layout !== this.#layout || this.#isStale);
      return;
    }
    loading.delete(block);
    this.draw();
  }

  /** Loads the list anew until that works. @param {unknown} error @param {() => boolean} isNeedless */
  #recover(error, isNeedless) {
    const { tiles, signal } = this.#options;
    // A browser that is shut out must not ask on: to the server that looks like guessing.
    if (error instanceof ApiError && (error.code === "ended" || error.status === 410)) return;
    setTimeout(() => signal.aborted || isNeedless() || tiles.reload().catch((error) => this.#recover(error, isNeedless)), RETRY_DELAY);
  }

  draw() {
    if (this.#options.signal.aborted) return;
    const layout = this.#layout;
    const top = this.#scroller.top;
    const bottom = top + this.element.clientHeight;
    layout.keepOnly(top - KEEP_BEYOND, bottom + KEEP_BEYOND);
    const inSight = layout.blocksIn(top, bottom);
    const wanted = inSight.every((block) => block.rows) ? layout.blocksIn(top - LOAD_BEYOND, bottom + LOAD_BEYOND) : inSight;
    for (const block of wanted) {
      if (!block.rows && !this.#isStale && !this.#loading.has(block) && this.#loading.size < LOADS_MAX) this.#load(block);
    }
    this.#drawRows(top, bottom);
    this.#options.onDraw();
  }

  /** @param {number} top @param {number} bottom */
  #drawRows(top, bottom) {
    const { api, linkOf, choice } = this.#options;
    const { width, headingHeight } = this.#layout.shape;
    const [oldTiles, oldOthers] = [this.#tiles, this.#others];
    const focused = this.tileAt(document.activeElement);
    [this.#tiles, this.#others] = [new Map(), new Map()];
    /** @type {HTMLElement[]} */
    const inOrder = [];
    /** @type {TileElement[]} */
    const inSight = [];
    const put = (/** @type {HTMLElement} */ element, /** @type {number[]} */ [x, y, width, height]) => {
      Object.assign(element.style, { left: `${x}px`, top: `${y - this.#scroller.shift}px`, width: `${width}px`, height: `${height}px` });
      inOrder.push(element);
    };
    const other = (/** @type {string} */ key, /** @type {() => HTMLElement} */ make) => {
      const element = oldOthers.get(key) ?? make();
      this.#others.set(key, element);
      return element;
    };
    for (const block of this.#layout.blocksIn(top - DRAW_BEYOND, bottom + DRAW_BEYOND)) {
      if (!block.rows) put(other(`${block.first}`, () => h("div", { class: "timeline-waiting" })), [0, block.top, width, block.height]);
      const { chapter } = block;
      if (chapter && block.rows) {
        const heading = other(JSON.stringify([block.first, chapter.title, chapter.text]), () => chapterElement(chapter, this.#options.editChapter));
        put(heading, [0, block.top, width, block.rows[0].heading]);
      }
      for (const row of block.rows ?? []) {
        const y = block.top + row.top + row.heading;
        if (y + row.height < top - DRAW_BEYOND || y > bottom + DRAW_BEYOND) continue;
        const isInSight = y + row.height > top && y < bottom;
        for (const cell of row.cells) {
          const { tile, offset, left } = cell;
          if (cell.begins) {
            const room = (row.cells.find((next) => next.begins && next.left > left)?.left ?? width) - left;
            const key = `${offset} ${tile.taken} ${cell.begins} ${room}`;
            const heading = other(key, () => headingElement(cell, room, choice !== null));
            heading.classList.toggle("chosen", Boolean(choice?.has(tile) && tilesOfDay(block, tile).every((it) => choice.has(it))));
            put(heading, [left, y - headingHeight, room, headingHeight]);
          }
          let key = `${tile.hash} ${tile.name}`;
          while (this.#tiles.has(key)) key += "/";
          const shown = oldTiles.get(key) ?? new TileElement();
          this.#tiles.set(key, shown);
          shown.offset = offset;
          if (shown.tile || !this.#scroller.isRushing) shown.show(tile, linkOf(tile), api.picture("small", tile, exactQuery(tile)), isInSight);
          else if (!oldTiles.has(key)) shown.label(tile, linkOf(tile));
          choice?.mark(shown.element, tile);
          put(shown.element, [left, y, cell.width, row.height]);
          if (isInSight) inSight.push(shown);
        }
      }
    }
    for (const [key, tile] of oldTiles) if (!this.#tiles.has(key)) tile.remove();
    for (const [key, element] of oldOthers) if (!this.#others.has(key)) element.remove();
    // The order of the elements is the order in which a screen reader reads them.
    let next = this.#canvas.firstChild;
    for (const element of inOrder) {
      if (element === next) next = next.nextSibling;
      else this.#canvas.insertBefore(element, next);
    }
    if (focused?.tile) this.#focusOffset = focused.offset;
    const entry = (focused?.tile ? focused : inSight.find((tile) => tile.offset === this.#focusOffset)) ?? inSight[0];
    for (const tile of this.#tiles.values()) tile.element.tabIndex = tile === entry ? 0 : -1;
    if (focused && document.activeElement !== focused.element) {
      const isReplaced = focused.tile || entry?.offset === focused.offset;
      (isReplaced ? entry.element : this.element).focus({ preventScroll: true });
    }
  }
}
