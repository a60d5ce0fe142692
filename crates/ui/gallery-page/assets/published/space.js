// Reads the files of a published album from its web space. Nothing leaves this module that did not open under the link's key.

import { forgetAlbum, keep, readKept } from "./kept.js";
import { pieceName } from "./keys.js";
import { Problem, kindOf } from "./problems.js";

/**
 * @import { Bytes, Keys } from "./keys.js"
 * @typedef {{id: string, size: number, piece: number}} Ref `size` bytes, in pieces of `piece` bytes.
 * @typedef {{file: Ref, months: [string, number][], added: [number, number][]}} Part It counts its photos by month and by serial.
 * @typedef {{album: string, description?: string, serial: number, originals: boolean, until?: string, ended?: boolean, answers?: string[], parts: Part[], chapters?: import("../../replies.js").Section[]}} Root
 * @typedef {{shelf?: import("./kept.js").Shelf} & import("../core/sources.js").BlobOptions} ReadOptions Without a shelf it is not kept.
 */

const [MAIN, SPARE] = ["root/main", "root/spare"];
/** Milliseconds for which a root is waited for. */
const PATIENCE = 20_000;
/** The same at the start of a visit, if there is a root from the last one to show meanwhile. */
const PATIENCE_WITH_KEPT = 4000;
/** A bucket that may not be listed answers 403 for a file that it does not have. */
const NOT_THERE = [403, 404, 410];

/** @type {(address: string, options: RequestInit) => Promise<Bytes>} */
async function download(address, options) {
  const unreached = () => Promise.reject(options.signal?.reason ?? new Problem("offline"));
  const answer = await fetch(address, options).catch(unreached);
  if (!answer.ok) throw new Problem(NOT_THERE.includes(answer.status) ? "missing" : "offline");
  return new Uint8Array(await answer.arrayBuffer().catch(unreached));
}

export class Space {
  #keys;
  /** The newest that this browser has seen. @type {Root | null} */
  #root = null;
  /** Files that did not come or open. @type {Set<string>} */
  #failed = new Set();
  /** Why the last root was not the web space's. @type {Problem | null} */
  rootProblem = null;
  /** Hears of each piece that cannot be had. @type {(problem: Problem, about: {isList: boolean, isNew: boolean}) => void} */
  onProblem = () => {};

  /** @param {Keys} keys */
  constructor(keys) {
    this.#keys = keys;
  }

  /**
   * Asks for the root. One from before takes its place if the web space has none that opens, or serves an older one from a cache.
   * Only a sealed root ends the link: a host may lose or refuse files for a while.
   */
  async root() {
    const kept = this.#root ? null : await readKept("root", MAIN);
    // It opened before, so only a wrong key or password fails here.
    if (kept) this.#root = await this.#openRoot(kept);
    try {
      const { root, file } = await this.#eitherRoot(kept ? PATIENCE_WITH_KEPT : PATIENCE);
      this.rootProblem = null;
      if (root.ended) this.#root = root;
      else if (!this.#root || root.serial > this.#root.serial) {
        this.#root = root;
        keep("root", MAIN, file);
      }
    } catch (error) {
      if (!this.#root || !(error instanceof Problem)) throw error;
      this.rootProblem = error;
    }
    if (this.#root.ended) return this.#end();
    // The files stay until the publisher's computer runs again.
    return this.#root.until && Date.parse(this.#root.until) < Date.now() ? this.#end() : this.#root;
  }

  /** @returns {Promise<never>} */
  async #end() {
    await forgetAlbum();
    throw new Problem("ended");
  }

  /** @param {number} patience */
  async #eitherRoot(patience) {
    const stop = new AbortController();
    setTimeout(() => stop.abort(new Problem("offline")), patience);
    const load = async (/** @type {string} */ name) => {
      const file = await download(`${name}?t=${Date.now()}`, { cache: "no-store", signal: stop.signal });
      return { file, root: await this.#openRoot(file) };
    };
    try {
      return await load(MAIN);
    } catch (first) {
      if (kindOf(first) === "offline" || kindOf(first) === "password") throw first;
      return load(SPARE).catch((second) => Promise.reject(kindOf(first) === "missing" ? second : first));
    }
  }

  /** @param {Bytes} file @returns {Promise<Root>} */
  async #openRoot(file) {
    return JSON.parse(new TextDecoder().decode(await this.#keys.openRoot(file)));
  }

  /** @param {Ref} ref @param {number} number @param {ReadOptions} options */
  async piece({ id, size, piece }, number, { shelf, signal }) {
    const name = await pieceName(id, number);
    const isNew = !this.#failed.has(name);
    try {
      const kept = shelf && isNew ? await readKept(shelf, name) : null;
      // The browser's own cache would keep a bad answer for as long as the host says.
      const file = kept ?? (await download(name, { signal, cache: "no-store" }));
      const padded = await this.#keys.openPiece(name, file);
      if (shelf && !kept) keep(shelf, name, file);
      this.#failed.delete(name);
      return padded.subarray(0, Math.min(piece, size - number * piece));
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      this.#failed.add(name);
      this.onProblem(error, { isList: shelf === "list", isNew });
      throw error;
    }
  }

  /** @param {Ref} ref @param {string} type @param {ReadOptions} options */
  async blob(ref, type, options) {
    const [pieces, total] = [/** @type {Blob[]} */ ([]), Math.ceil(ref.size / ref.piece)];
    while (pieces.length < total) {
      // A browser may move blobs to its disk, which it cannot do with arrays.
      pieces.push(new Blob([await this.piece(ref, pieces.length, options)], { type }));
      options.onProgress?.({ done: pieces.length, total });
    }
    return total === 1 ? pieces[0] : new Blob(pieces, { type });
  }
}
