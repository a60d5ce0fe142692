// What this browser has sent to one link, and what became of it. It outlasts the page, so that a sender can always look it up.

import { recall, remember } from "../core/memory.js";
import { randomHex } from "./seal.js";

/**
 * @typedef {"unfinished" | "stored" | "arrived" | "refused"} State
 * @typedef {object} Entry
 * @property {string} id That of its answer.
 * @property {number} at
 * @property {State} state
 * @property {string} [reason] Why it was refused.
 * @property {string} who The name under which it is sent.
 * @property {{name: string, size: number, hashes: string[], stored: number[], salt?: string}} [file] By index, the hashes of the pieces
 *   that were begun, and a 1 for those that are stored under the offer with this salt. Of a finished file only the first hash stays.
 * @property {{item: string, text: string | null}} [words]
 */

/** Beyond this, the oldest of those that are settled are forgotten. */
const ENTRIES_MAX = 1000;
/** An entry's state only moves on. */
const PROGRESS = { unfinished: 0, stored: 1, arrived: 2, refused: 2 };

/** @type {(entry: Entry, state: State, reason?: string) => void} */
function moveOn(entry, state, reason) {
  Object.assign(entry, { state, reason });
  if (entry.file) Object.assign(entry.file, { hashes: entry.file.hashes.slice(0, 1), stored: [] });
}

/** `null` if nothing is stored yet. @type {(key: string) => {secret: string, entries: Entry[], forgotten?: string[]} | null} */
function readSaved(key) {
  try {
    return JSON.parse(recall(key) ?? "");
  } catch {
    return null;
  }
}

export class Outbox {
  #key = `answers.${new URL(".", location.href).pathname}`;
  /** @type {Map<string, Entry>} */
  #entries = new Map();
  /** The ids of what was taken off the list. Another tab may still have them. @type {Set<string>} */
  #forgotten = new Set();
  #secret = randomHex(16);
  /** That of the offer that was read last. */
  #salt = "";
  /** Whether the link's offer is gone. */
  hasLinkEnded = false;
  /** Sends the event `change`. */
  events = new EventTarget();

  constructor() {
    this.#merge();
  }

  /** Lets this browser take its comments back, and tells its answers from those of a namesake. Another tab may have chosen it. */
  get secret() {
    this.#merge();
    return this.#secret;
  }

  /** The newest first. */
  get entries() {
    return [...this.#entries.values()].sort((one, other) => other.at - one.at);
  }

  /** The caller saves, which is slow for many entries. @param {Omit<Entry, "at">} fields */
  add(fields) {
    const entry = { ...fields, at: Math.max(Date.now(), (this.entries[0]?.at ?? 0) + 1) };
    this.#entries.set(entry.id, entry);
    return entry;
  }

  /** @param {Entry} entry */
  has({ id }) {
    return this.#entries.has(id);
  }

  /** Whether a file was stored before the link took answers anew. The offer has no receipt for it. @param {Entry} entry */
  isUntraceable({ state, file }) {
    return state === "stored" && Boolean(file && this.#salt) && file?.salt !== this.#salt;
  }

  /** @param {Entry} entry */
  forget({ id }) {
    this.#entries.delete(id);
    this.#forgotten.add(id);
    this.save();
  }

  /** @type {(entry: Entry, state: State, reason?: string) => void} */
  setState(entry, state, reason) {
    moveOn(entry, state, reason);
    this.save();
  }

  /** @param {{salt?: string, receipts: Record<string, string>}} offer */
  takeReceipts({ salt = this.#salt, receipts }) {
    const hasNewSalt = salt !== this.#salt;
    this.#salt = salt;

    const settled = this.entries.filter(({ id, state }) => receipts[id] && state !== "arrived" && state !== "refused");
    for (const entry of settled) {
      if (receipts[entry.id] === "arrived") moveOn(entry, "arrived");
      else moveOn(entry, "refused", receipts[entry.id]);
    }
    if (settled.length > 0) this.save();
    else if (hasNewSalt) this.events.dispatchEvent(new Event("change"));
  }

  /** Has to be called after an entry was changed. */
  save() {
    this.#merge();
    const isSettled = (/** @type {Entry} */ { state }) => state === "arrived" || state === "refused";
    for (const { id } of this.entries.slice(ENTRIES_MAX).filter(isSettled)) this.#entries.delete(id);

    const forgotten = [...this.#forgotten].slice(-ENTRIES_MAX);
    remember(this.#key, JSON.stringify({ secret: this.#secret, entries: [...this.#entries.values()], forgotten }));
    this.events.dispatchEvent(new Event("change"));
  }

  /** Takes what an earlier visit or another tab has noted. */
  #merge() {
    const saved = readSaved(this.#key);
    if (!saved) return;
    this.#secret = saved.secret;

    for (const id of saved.forgotten ?? []) {
      this.#forgotten.add(id);
      this.#entries.delete(id);
    }

    for (const other of saved.entries.filter(({ id }) => !this.#forgotten.has(id))) {
      const own = this.#entries.get(other.id);
      if (!own) this.#entries.set(other.id, other);
      else if (PROGRESS[other.state] > PROGRESS[own.state]) Object.assign(own, other);
    }
  }
}
