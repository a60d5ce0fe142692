// The photos that one root lists. The list is in parts, and only those that a question needs are loaded.

import { roughDateAsTyped } from "../core/text.js";

/**
 * @import { Part, Ref, Root, Space } from "./space.js"
 * @typedef {object} Entry
 * @property {string} id
 * @property {string} name
 * @property {"photo" | "film"} kind
 * @property {number} width As shown.
 * @property {number} height
 * @property {number} turn
 * @property {string} [taken]
 * @property {string} [caption]
 * @property {string[]} [people]
 * @property {number} [duration_ms]
 * @property {number} added The serial of the first root that had it.
 * @property {string} [media]
 * @property {Ref} [small]
 * @property {Ref} [large]
 * @property {Ref} [film]
 * @property {Ref} [original]
 * @typedef {Part & {first: number, end: number}} PlacedPart With the offsets of its photos.
 */

const monthDigits = (/** @type {string} */ month) => month.replace(/\D/g, "").padStart(6, "0");
const sum = (/** @type {[unknown, number][]} */ counts) => counts.reduce((total, [, count]) => total + count, 0);

/** @param {Entry} entry */
export const monthOf = ({ taken }) => roughDateAsTyped(taken) ?? taken?.slice(0, 7) ?? "none";

/** What the page knows a photo by. The month tells in which parts the photo of an address can be. @param {Entry} entry */
export const hashOf = (entry) => monthDigits(monthOf(entry)) + entry.id;

export class Edition {
  #space;
  /** @type {PlacedPart[]} */
  #parts;
  /** @type {Map<Part, Promise<Entry[]>>} */
  #loads = new Map();
  /** The photos of the parts that are loaded. @type {Map<string, {entry: Entry, offset: number}>} */
  #known = new Map();

  /** @param {Space} space @param {Root} root */
  constructor(space, root) {
    this.#space = space;
    this.root = root;
    let end = 0;
    this.#parts = root.parts.map((part) => ({ ...part, first: end, end: (end += sum(part.months)) }));
  }

  /** @param {number} serial */
  countAddedAfter(serial) {
    return sum(this.#parts.flatMap((part) => part.added).filter(([added]) => added > serial));
  }

  /** @param {number} serial */
  async addedAfter(serial) {
    const parts = this.#parts.filter((part) => part.added.some(([added]) => added > serial));
    return (await this.#entriesOf(parts)).filter(({ added }) => added > serial);
  }

  /** @param {number} first @param {number} end */
  async range(first, end) {
    const parts = this.#parts.filter((part) => part.first < end && part.end > first);
    const before = parts[0]?.first ?? 0;
    return (await this.#entriesOf(parts)).slice(first - before, end - before);
  }

  /** @param {string} hash */
  async find(hash) {
    const mayHave = (/** @type {Part} */ { months }) => months.some(([month]) => hash.startsWith(monthDigits(month)));
    if (!this.#known.has(hash)) await this.#entriesOf(this.#parts.filter(mayHave));
    return this.#known.get(hash);
  }

  /** @param {PlacedPart[]} parts */
  async #entriesOf(parts) {
    for (const part of parts) if (!this.#loads.has(part)) this.#loads.set(part, this.#load(part));
    return (await Promise.all(parts.map((part) => this.#loads.get(part) ?? []))).flat();
  }

  /** @param {PlacedPart} part */
  async #load(part) {
    try {
      /** @type {Entry[]} */
      const entries = JSON.parse(await (await this.#space.blob(part.file, "", { shelf: "list" })).text());
      entries.forEach((entry, index) => this.#known.set(hashOf(entry), { entry, offset: part.first + index }));
      return entries;
    } catch (error) {
      this.#loads.delete(part);
      throw error;
    }
  }
}
