// Where each photo of the timeline lies. The list is cut into blocks of about a hundred photos, by the counts of the months or chapters.
// A block has a guessed height until its tiles are loaded and broken into rows. Only the blocks near the screen keep their rows.

import { roughDateAsTyped } from "../core/text.js";
import { guessHeight, justify, ratioOf } from "./rows.js";

/**
 * @typedef {import("../core/types.js").Tile} Tile
 * @typedef {import("./rows.js").Shape} Shape
 * @typedef {import("./tiles.js").Chapter} Chapter
 * @typedef {{tile: Tile, offset: number, begins: "month" | "day" | null, left: number, width: number}} Cell
 * @typedef {{top: number, heading: number, height: number, cells: Cell[]}} Row `top` counts from the top of its block.
 * @typedef {{first: number, end: number, top: number, height: number, rows: Row[] | null, chapter?: Chapter}} Block `chapter` is one that begins with it.
 */

const BLOCK_MIN = 40; // photos; fewer could not always be broken into full rows
const BLOCK_USUAL = 100;

/** The day of a tile as `2024-07-14`, or "" if it has none. A rough date is a day of its own. @param {Tile} tile */
export const dayOf = (tile) => roughDateAsTyped(tile.taken) ?? tile.taken?.slice(0, 10) ?? "";

/** The last of the sorted items that has begun. @template T @param {T[]} items @param {(item: T) => boolean} hasBegun */
export function lastBegun(items, hasBegun) {
  let [low, high] = [0, items.length - 1];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (hasBegun(items[middle])) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** The photos in a block that are of the same day as this one. @param {Block} block @param {Tile} tile */
export const tilesOfDay = (block, tile) =>
  (block.rows ?? []).flatMap((row) => row.cells.map((cell) => cell.tile)).filter((other) => dayOf(other) === dayOf(tile));

export class Layout {
  /** @type {Block[]} */
  #blocks = [];
  #shape;
  #hasHeadings;
  #heightOfHeading;

  /**
   * @param {{months: {count: number}[], chapters: Chapter[], isByDay: boolean}} list
   * @param {Shape} shape
   * @param {(chapter: Chapter, width: number) => number} [heightOfHeading]
   */
  constructor({ months, chapters, isByDay }, shape, heightOfHeading) {
    this.#shape = shape;
    this.#hasHeadings = isByDay && chapters.length === 0;
    this.#heightOfHeading = heightOfHeading;

    if (chapters.length > 0) this.#cutByChapters(chapters);
    else this.#cutByMonths(months);
    this.#stack();
  }

  /** Each chapter begins a block, and so a row. @param {Chapter[]} chapters */
  #cutByChapters(chapters) {
    const hasTitles = chapters.some(({ title }) => title);
    let first = 0;
    for (const chapter of chapters) {
      const [start, last] = [first, first + chapter.count];
      while (first < last) {
        const end = last - first >= BLOCK_USUAL + BLOCK_MIN ? first + BLOCK_USUAL : last;
        this.#blocks.push({ first, end, top: 0, height: guessHeight(end - first, this.#shape), rows: null, chapter: hasTitles && first === start ? chapter : undefined });
        first = end;
      }
    }
  }

  /** @param {{count: number}[]} months */
  #cutByMonths(months) {
    // The cuts are made from the oldest end, so that new photos leave the rows of older ones as they are.
    let end = months.reduce((sum, month) => sum + month.count, 0);
    let first = end;
    const cut = (/** @type {number} */ at) => {
      this.#blocks.push({ first: at, end, top: 0, height: guessHeight(end - at, this.#shape), rows: null });
      end = at;
    };
    for (const { count } of [...months].reverse()) {
      first -= count;
      while (end - first >= BLOCK_USUAL + BLOCK_MIN) cut(end - BLOCK_USUAL);
      if (end - first >= BLOCK_MIN && first >= BLOCK_MIN) cut(first);
    }
    if (end > 0) cut(0);
    this.#blocks.reverse();
  }

  get height() {
    const last = this.#blocks.at(-1);
    return last ? last.top + last.height : 0;
  }

  get total() {
    return this.#blocks.at(-1)?.end ?? 0;
  }

  get shape() {
    return this.#shape;
  }

  #stack() {
    let top = 0;
    for (const block of this.#blocks) {
      block.top = top;
      top += block.height;
    }
  }

  /** The blocks that reach into this stretch of the height. @param {number} top @param {number} bottom */
  blocksIn(top, bottom) {
    const [first, last] = [top, bottom].map((y) => lastBegun(this.#blocks, (block) => block.top <= y));
    return this.#blocks.slice(first, last + 1);
  }

  /** The timeline must not be empty. @param {number} offset */
  blockOf(offset) {
    return this.#blocks[lastBegun(this.#blocks, (block) => block.first <= offset)];
  }

  /** Gives a block its rows. @param {Block} block @param {Tile[]} tiles @param {Tile | undefined} before The tile before the block. */
  fill(block, tiles, before) {
    const items = tiles.map((tile, index) => ({
      ratio: ratioOf(tile, this.#shape),
      begins: this.#hasHeadings ? beginning(tile, index ? tiles[index - 1] : before) : null,
    }));
    const { rows, height } = justify(items, this.#shape);
    const heading = (block.chapter && this.#heightOfHeading?.(block.chapter, this.#shape.width)) ?? 0;
    rows.forEach((row, index) => (row[index === 0 ? "heading" : "top"] += heading));
    block.height = height + heading;
    block.rows = rows.map((row) => ({
      ...row,
      cells: row.cells.map(({ index, left, width }) => ({
        tile: tiles[index],
        offset: block.first + index,
        begins: items[index].begins,
        left,
        width,
      })),
    }));
    this.#stack();
  }

  /** Forgets the rows of the blocks outside this stretch. Their heights stay. @param {number} top @param {number} bottom */
  keepOnly(top, bottom) {
    for (const block of this.#blocks) if (block.top > bottom || block.top + block.height < top) block.rows = null;
  }

  /** The row of a photo, and where that begins; guessed while its block has no rows. @param {number} offset */
  find(offset) {
    const block = this.blockOf(offset);
    const row = block.rows?.[lastBegun(block.rows, (row) => row.cells[0].offset <= offset)];
    return { row, top: block.top + (row ? row.top : Math.round(((offset - block.first) / (block.end - block.first)) * block.height)) };
  }

  /** The first photo of the row at this height. @param {number} y */
  offsetAt(y) {
    const [block] = this.blocksIn(y, y);
    if (block.rows) return block.rows[lastBegun(block.rows, (row) => block.top + row.top <= y)].cells[0].offset;
    const share = Math.max(0, (y - block.top) / block.height);
    return Math.min(block.end - 1, block.first + Math.floor(share * (block.end - block.first)));
  }

  /** The offset of this photo, if it is in a block with rows. @param {Tile} tile */
  offsetOf({ hash, name }) {
    const cells = this.#blocks.flatMap((block) => block.rows ?? []).flatMap((row) => row.cells);
    return cells.find(({ tile }) => tile.hash === hash && tile.name === name)?.offset;
  }
}

/** @param {Tile} tile @param {Tile | undefined} before @returns {Cell["begins"]} */
function beginning(tile, before) {
  if (!before || dayOf(before).slice(0, 7) !== dayOf(tile).slice(0, 7)) return "month";
  return dayOf(before) === dayOf(tile) ? null : "day";
}
