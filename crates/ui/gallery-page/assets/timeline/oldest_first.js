// The timeline read backwards. Photos without a date stay at its end, in their order.

/** @import { Month } from "./tiles.js" */

export class OldestFirst {
  /** How many photos have a date. They come first in both orders. */
  #dated = 0;

  /** @param {Month[]} months Newest first. */
  constructor(months) {
    const dated = months.filter(({ month }) => month !== "none");
    const undated = months.filter(({ month }) => month === "none");

    for (const { count } of dated) this.#dated += count;
    this.months = [...dated.reverse(), ...undated];
  }

  /** A photo's offset in the other order. @param {number} offset */
  mirror(offset) {
    return offset < this.#dated ? this.#dated - 1 - offset : offset;
  }

  /**
   * @template Tile
   * @param {number} offset
   * @param {number} limit
   * @param {(offset: number, limit: number) => Promise<Tile[]>} loadNewestFirst
   */
  async load(offset, limit, loadNewestFirst) {
    const end = offset + limit;
    const datedEnd = Math.min(end, this.#dated);
    const undatedStart = Math.max(offset, this.#dated);

    const dated = offset < datedEnd ? await loadNewestFirst(this.#dated - datedEnd, datedEnd - offset) : [];
    const undated = undatedStart < end ? await loadNewestFirst(undatedStart, end - undatedStart) : [];
    return [...dated.reverse(), ...undated];
  }
}
