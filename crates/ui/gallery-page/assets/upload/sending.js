// Sends files to their albums, a group at a time: asks which of them the album lacks, sends those, and has them added.
// After any break the group begins again with the question, whose answer says where to go on. See src/uploads/in_pieces.rs.

import { noteUpload } from "../activity/runs.js";
import { ApiError } from "../core/api.js";
import { t } from "../core/language.js";
import { byShot, isFilm } from "./files.js";
import { SAMPLED_BYTES_MIN, fingerprint } from "./fingerprint.js";
import { framesOf } from "./frames.js";
import { sendPiece } from "./piece.js";

/** A group takes no further shot once it has so many files or bytes. The server takes twice as many files. */
const GROUP_FILES = 32;
const GROUP_BYTES = 128e6;
const FILES_AT_ONCE = 2;
/** Pieces are halved after each break, for a weak line or a proxy that takes less. */
const PIECE_BYTES = { most: 4 * 2 ** 20, least: 256 * 2 ** 10 };
const PAUSE_MS = { first: 500, longest: 5000 };
/** Failures that pass by themselves are waited out. Those that may pass get a few tries. */
const PASSING = ["offline", "busy", "unreachable"];
const MAY_PASS = ["cut", "not_found"];
const TRIES_MAX = 6;
const UNREADABLE = { code: "unreadable", message: t("This browser cannot read it. Choose it again.") };

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {{code: string, message: string, hint?: string}} Failure */
/** @typedef {import("./files.js").Chosen & {api: Api, readsWhole?: boolean, albumName?: string}} Wish `readsWhole`: samples of a film
 *   will not do. `albumName` is there if the user was not in that album. */
/** @typedef {{name: string, size: number, fingerprint: string, sampled: boolean}} Offer */
/** @typedef {Wish & {offer: Offer, received: number, isDone: boolean, isOurs: boolean}} Item `isOurs`: this page had it added. */

/** One run, from the first file that is chosen until all are dealt with. Sends the event `change`. */
export class Sending extends EventTarget {
  /** @type {"checking" | "sending" | "adding" | "waiting" | "done"} */
  state = "checking";
  total = { files: 0, bytes: 0 };
  added = 0;
  /** @type {{name: string, bySamples?: Wish}[]} Files that the album had; `bySamples` if only samples were compared. */
  known = [];
  /** @type {(Failure & {name: string, wish?: Wish})[]} */
  failed = [];
  /** @type {Set<string>} The photos and sidecars whose words did not come along, each with the reason. */
  unread = new Set();
  /** @type {Map<string | null, {api: Api, commands: string[]}>} What undoes the adding, by album. */
  undoable = new Map();
  /** @type {Set<string>} The albums that got files while the user was among all photos. */
  albumNames = new Set();

  /** @type {Item[][]} The shots that wait. */
  #queue = [];
  /** @type {Item[][]} Those of the present group. */
  #group = [];
  /** @type {Promise<Map<File, string>> | undefined} Of its films; taken while they are sent. */
  #frames;
  #done = { files: 0, bytes: 0 };
  #pieceBytes = PIECE_BYTES.most;
  #stop = new AbortController();

  /** Files that are dealt with or have arrived, and bytes that need not be sent any more. */
  get progress() {
    const open = this.#open();
    const files = this.#done.files + open.filter((item) => item.received === item.file.size).length;
    return { files, bytes: open.reduce((bytes, item) => bytes + item.received, this.#done.bytes) };
  }

  /** Files that are neither in the album nor failed. */
  get left() {
    return this.total.files - this.#done.files;
  }

  /** @param {Wish[]} wishes */
  add(wishes) {
    const items = wishes.map((wish) => {
      const { name, size } = wish.file;
      const sampled = size >= SAMPLED_BYTES_MIN && isFilm(wish.file) && !wish.readsWhole;
      this.total = { files: this.total.files + 1, bytes: this.total.bytes + size };
      return { ...wish, offer: { name, size, fingerprint: "", sampled }, received: 0, isDone: false, isOurs: false };
    });
    for (const shot of byShot(items)) while (shot.length) this.#queue.push(shot.splice(0, GROUP_FILES));
    this.#tell();
  }

  /** @param {string} name Of something in a folder that the browser does not give. */
  noteUnreadable(name) {
    this.failed.push({ ...UNREADABLE, name });
  }

  get isStopped() {
    return this.#stop.signal.aborted;
  }

  stop() {
    this.#stop.abort();
    this.#tell();
  }

  async run() {
    while (this.#queue.length && !this.isStopped) {
      this.#takeGroup();
      await this.#sendGroup();
    }
    await this.#tidyUp();
    this.#tell("done");
  }

  /** @param {Sending["state"]} [state] */
  #tell(state = this.state) {
    this.state = state;
    this.dispatchEvent(new Event("change"));
  }

  #open() {
    return this.#group.flat().filter((item) => !item.isDone);
  }

  /** A shot is never split: where its files have no dates, they are a pair only if they are added in one command. */
  #takeGroup() {
    const [first] = this.#queue[0];
    let [shots, files, bytes] = [0, 0, 0];
    for (const shot of this.#queue) {
      const isAlike = shot[0].api.id === first.api.id && !shot[0].folder === !first.folder && shot[0].sidecars === first.sidecars;
      if (!isAlike || files >= GROUP_FILES || bytes >= GROUP_BYTES) break;
      [shots, files, bytes] = [shots + 1, files + shot.length, shot.reduce((sum, item) => sum + item.file.size, bytes)];
    }
    this.#group = this.#queue.splice(0, shots);
    this.#frames = undefined;
  }

  /** @type {(item: Item, failure?: Failure) => void} */
  #finish(item, failure) {
    item.isDone = true;
    this.#done = { files: this.#done.files + 1, bytes: this.#done.bytes + item.file.size };
    if (failure) this.failed.push({ name: item.file.name, wish: item, code: failure.code, message: failure.message, hint: failure.hint });
  }

  async #sendGroup() {
    const { signal } = this.#stop;
    this.#tell("checking");
    for (const item of this.#open()) {
      item.offer.fingerprint = await fingerprint(item.file, item.offer.sampled, signal).catch(() => "");
      if (signal.aborted) return;
      if (!item.offer.fingerprint) this.#finish(item, UNREADABLE);
    }
    for (let [tries, pause] = [0, PAUSE_MS.first]; this.#open().length && !signal.aborted; ) {
      const before = this.progress.bytes;
      try {
        await this.#check();
        this.#frames ??= framesOf(this.#open().map((item) => item.file), signal);
        await this.#sendAll();
        await this.#add(this.#open());
      } catch (thrown) {
        const error = /** @type {Failure} */ (thrown);
        if (signal.aborted) return;
        if (error.code !== "not_found" && this.progress.bytes > before) [tries, pause] = [0, PAUSE_MS.first];
        if (!PASSING.includes(error.code) && !(MAY_PASS.includes(error.code) && ++tries < TRIES_MAX)) {
          return this.#open().forEach((item) => this.#finish(item, error));
        }
        this.#tell("waiting");
        await sleep(pause, signal);
        pause = Math.min(2 * pause, PAUSE_MS.longest);
      }
    }
  }

  /**
   * @template {"check" | "add" | "drop"} Deed
   * @param {Deed} deed @param {Item[]} items @param {AbortSignal} [signal]
   */
  async #post(deed, items, signal) {
    const frames = deed === "add" ? await this.#frames : undefined;
    const files = items.map(({ offer, folder, file }) => ({ ...offer, folder, frame: frames?.get(file) }));
    const sidecars = await items[0].sidecars?.about(items, deed === "add" ? this.unread : new Set()).catch(() => Promise.reject(new ApiError(UNREADABLE)));
    return items[0].api.post(`api/uploads/${deed}`, { files, sidecars, from_folder: Boolean(items[0].folder) }, { signal });
  }

  async #check() {
    const items = this.#open();
    const { files } = await this.#post("check", items, this.#stop.signal);
    for (const [index, item] of items.entries()) {
      const state = files[index];
      const known = "known" in state && state.known;
      const refused = "refused" in state ? state.refused : undefined;
      item.received = "received" in state ? state.received : 0;
      // The answer to `add` may have been lost.
      if (known && item.isOurs) this.added++;
      else if (known) this.known.push({ name: item.file.name, bySamples: item.offer.sampled ? item : undefined });
      if (known || refused) this.#finish(item, refused);
    }
  }

  async #sendAll() {
    const waiting = this.#open();
    const sendNext = async () => {
      for (let item; (item = waiting.shift()); ) await this.#send(item);
    };
    const results = await Promise.allSettled(Array.from({ length: FILES_AT_ONCE }, sendNext));
    const failure = results.find((result) => result.status === "rejected");
    if (!failure) return;
    this.#pieceBytes = Math.max(PIECE_BYTES.least, this.#pieceBytes / 2);
    throw failure.reason;
  }

  /** @param {Item} item */
  async #send(item) {
    while (item.received < item.file.size) {
      const offset = item.received;
      const bytes = await item.file.slice(offset, offset + this.#pieceBytes).arrayBuffer().catch(() => null);
      if (!bytes?.byteLength) return this.#finish(item, UNREADABLE);
      const onProgress = (/** @type {number} */ sent) => {
        // Only the server's answer makes a file whole.
        item.received = Math.min(offset + sent, item.file.size - 1);
        this.#tell("sending");
      };
      try {
        item.received = await sendPiece(item.api.url("api/uploads/send", { ...item.offer, offset }), bytes, { onProgress, signal: this.#stop.signal });
      } catch (error) {
        item.received = offset;
        if (!(error instanceof ApiError) || [...PASSING, ...MAY_PASS].includes(error.code)) throw error;
        return this.#finish(item, error);
      }
      this.#tell("sending");
    }
  }

  /** @param {Item[]} items They have arrived whole. Stop does not end this, as the server would add them all the same. */
  async #add(items) {
    if (!items.length) return;
    this.#tell("adding");
    for (const item of items) item.isOurs = true;
    const answer = await this.#post("add", items);
    this.added += answer.added;
    for (const name of answer.already) this.known.push({ name });
    for (const line of answer.words_left_out) this.unread.add(line);
    for (const failure of answer.failed) {
      if (failure.index !== null && items[failure.index]?.isDone === false) this.#finish(items[failure.index], failure);
      else this.failed.push(failure);
    }
    for (const item of items) if (!item.isDone) this.#finish(item);
    const { api, albumName } = items[0];
    if (albumName && answer.added) this.albumNames.add(albumName);
    const commands = [...answer.commands, ...(this.undoable.get(api.id)?.commands ?? [])];
    // A guest, whose routes name no album, cannot undo.
    if (api.id && commands.length) this.undoable.set(api.id, { api, commands });
    noteUpload(commands);
    if (answer.added) document.dispatchEvent(new Event("photos-added"));
  }

  /** After Stop, the shots that have arrived are added, and the server need not keep what has come of the others. */
  async #tidyUp() {
    const hasArrived = (/** @type {Item[]} */ shot) => shot.every((item) => item.isDone || item.received === item.file.size);
    await this.#add(this.#group.filter(hasArrived).flat().filter((item) => !item.isDone)).catch(() => {});
    const begun = this.#open().filter((item) => item.offer.fingerprint);
    if (begun.length) this.#post("drop", begun).catch(() => {});
  }
}

/**
 * Ends early when the network is back, or at Stop.
 * @type {(milliseconds: number, signal: AbortSignal) => Promise<void>}
 */
async function sleep(milliseconds, signal) {
  const awake = new AbortController();
  await new Promise((resolve) => {
    setTimeout(resolve, milliseconds);
    addEventListener("online", resolve, { signal: awake.signal });
    signal.addEventListener("abort", resolve, { signal: awake.signal });
  });
  awake.abort();
}
