// Sends files, one after the other and each in pieces. It waits out a lost network. Files that the storage refuses are kept for
// another try, and then only what is missing is sent.

import { ApiError } from "../core/api.js";
import { t } from "../core/language.js";
import { Trouble } from "./mailbox.js";
import { deleteSavedFile, saveFile, savedFiles } from "./saved_files.js";
import { CONTENT_BYTES, randomHex, seal, toHex } from "./seal.js";

/**
 * @import { Mailbox, Offer } from "./mailbox.js"
 * @import { Entry, Outbox } from "./outbox.js"
 * @typedef {Entry & Required<Pick<Entry, "file">>} FileEntry
 * @typedef {{file: File, entry: FileEntry, stop: AbortController}} Job
 */

const PIECES_AT_ONCE = 3;
const PAUSE_MS_MIN = 1000;
const PAUSE_MS_MAX = 20_000;
const TRIES_MAX = 4;
const HASH_BYTES = 6;
/** The least that a file counts against the link. */
const FILE_COST_MIN = 256 << 10;

/** @param {number} size */
export const pieceCount = (size) => Math.ceil(size / CONTENT_BYTES);

/** @type {(file: File, index: number) => Promise<{content: Uint8Array<ArrayBuffer>, hash: string}>} */
async function readPiece(file, index) {
  // An empty slice is never read from the disk, and so would not fail for a file that has vanished.
  const part = file.size === 0 ? file : file.slice(index * CONTENT_BYTES, (index + 1) * CONTENT_BYTES);
  const buffer = await part.arrayBuffer().catch(() => {
    throw new ApiError({ code: "answer", message: `“${file.name}”: ${t("This browser cannot read it. Choose it again.")}` });
  });

  const content = new Uint8Array(buffer);
  const digest = await crypto.subtle.digest("SHA-256", content);
  return { content, hash: toHex(digest.slice(0, HASH_BYTES)) };
}

/**
 * Whether a file of the entry's size has the pieces that were begun. A phone may give a film another name each time, or encode
 * it anew.
 * @type {(entry: FileEntry, file: File) => Promise<boolean>}
 */
async function isSameFile({ state, file: { name, hashes } }, file) {
  const needsName = state !== "unfinished" || hashes.length === 0;
  if (needsName && name !== file.name) return false;

  for (const [index, hash] of hashes.entries()) {
    if (hash && hash !== (await readPiece(file, index)).hash) return false;
  }
  return true;
}

/** Ends early when the network is back. @type {(milliseconds: number, signal: AbortSignal) => Promise<void>} */
async function pause(milliseconds, signal) {
  const listening = new AbortController();
  await new Promise((resolve) => {
    setTimeout(resolve, milliseconds);
    addEventListener("online", resolve, { signal: listening.signal });
    signal.addEventListener("abort", resolve, { signal: listening.signal });
  });
  listening.abort();
  signal.throwIfAborted();
}

export class Uploads {
  #mailbox;
  #outbox;
  /** The first is being sent. @type {Job[]} */
  #jobs = [];
  /** The files that wait for another try. One without an entry still needs its sender's name. @type {{file: File, entry?: Entry}[]} */
  #kept = [];
  /** How many choices are being put in line. */
  #choicesOpen = 0;
  /** @type {Promise<WakeLockSentinel | null> | undefined} */
  #wakeLock;
  isWaitingForNetwork = false;
  /** Why the last file was left unfinished. @type {unknown} */
  problem = null;

  /** @param {Mailbox} mailbox @param {Outbox} outbox */
  constructor(mailbox, outbox) {
    this.#mailbox = mailbox;
    this.#outbox = outbox;

    addEventListener("beforeunload", (event) => (this.isBusy || this.kept.length > 0) && event.preventDefault());
    // A browser drops the lock whenever the page is out of sight.
    document.addEventListener("visibilitychange", () => this.isBusy && this.#keepAwake());

    if (outbox.entries.length > 0) this.#takeSavedFiles();
  }

  async #takeSavedFiles() {
    for (const { id, file } of await savedFiles()) {
      const entry = this.#outbox.entries.find((entry) => entry.id === id);
      if (entry?.state !== "unfinished") deleteSavedFile(id);
      else if (!this.sendingIds.has(id)) this.#kept.push({ file, entry });
    }
    this.#outbox.events.dispatchEvent(new Event("change"));
  }

  /** The files that `tryAgain` would send. */
  get kept() {
    const isUnsent = (/** @type {Entry} */ entry) => this.#outbox.has(entry) && (entry.state === "unfinished" || entry.state === "refused");
    return this.#kept.filter(({ entry }) => !entry || isUnsent(entry));
  }

  /** For files whose sender has not given a name yet. @param {File[]} files */
  keep(files) {
    this.#kept.push(...files.map((file) => ({ file })));
    this.#outbox.events.dispatchEvent(new Event("change"));
  }

  /** @param {string} who */
  async tryAgain(who) {
    const { kept } = this;
    this.#kept = [];

    const anew = [];
    for (const { file, entry } of kept) {
      if (entry?.state === "unfinished") {
        this.#start(file, /** @type {FileEntry} */ (entry));
        continue;
      }
      if (entry) this.#outbox.forget(entry);
      anew.push(file);
    }
    await this.add(anew, who);
  }

  /** Takes an answer off the list. @param {Entry} entry */
  forget(entry) {
    deleteSavedFile(entry.id);
    this.#outbox.forget(entry);
  }

  get isBusy() {
    return this.#jobs.length > 0 || this.#choicesOpen > 0;
  }

  /** The ids of the files that are being sent, or are in line. */
  get sendingIds() {
    return new Set(this.#jobs.map(({ entry }) => entry.id));
  }

  /** @param {Entry} entry */
  stop(entry) {
    deleteSavedFile(entry.id);
    this.#jobs.find((job) => job.entry === entry)?.stop.abort();
    this.#jobs = this.#jobs.filter((job, position) => position === 0 || job.entry !== entry);
    this.#outbox.save();
  }

  /**
   * Resolves to the number of those that were sent before, as soon as the others are in line.
   * @type {(files: File[], who: string) => Promise<number>}
   */
  async add(files, who) {
    this.problem = null;
    this.#choicesOpen++;
    let repeated = 0;

    for (const file of files) {
      try {
        if (!(await this.#enqueue(file, who))) repeated++;
      } catch (error) {
        this.problem = error;
      }
    }

    this.#choicesOpen--;
    this.#outbox.save();
    return repeated;
  }

  /** Resolves to false if the file was sent before. @type {(file: File, who: string) => Promise<boolean>} */
  async #enqueue(file, who) {
    const earlier = await this.#earlierEntryOf(file);
    if (earlier && (earlier.state !== "unfinished" || this.sendingIds.has(earlier.id))) return false;

    const about = { name: file.name, size: file.size, hashes: [], stored: [] };
    const entry = earlier ?? /** @type {FileEntry} */ (this.#outbox.add({ id: randomHex(8), state: "unfinished", who, file: about }));
    saveFile(entry.id, file);
    this.#start(file, entry);
    return true;
  }

  /** @type {(file: File, entry: FileEntry) => void} */
  #start(file, entry) {
    this.#kept = this.#kept.filter((kept) => kept.entry !== entry);
    this.#jobs.push({ file, entry, stop: new AbortController() });
    if (this.#jobs.length === 1) this.#work();
  }

  /** @param {File} file */
  async #earlierEntryOf(file) {
    const candidates = this.#outbox.entries.filter((entry) => entry.file?.size === file.size && entry.state !== "refused" && !this.#outbox.isUntraceable(entry));

    for (const entry of /** @type {FileEntry[]} */ (candidates)) {
      // One that is still in line has no hash yet, and phones give many photos the same name.
      const waiting = entry.file.name === file.name && entry.file.hashes.length === 0 && [...this.#jobs, ...this.#kept].find((job) => job.entry === entry);
      const firstPiece = waiting && (await readPiece(waiting.file, 0).catch(() => null));
      if (firstPiece) entry.file.hashes[0] = firstPiece.hash;

      if (await isSameFile(entry, file)) return entry;
    }
    return null;
  }

  async #work() {
    this.#keepAwake();
    while (this.#jobs.length > 0) {
      const [job] = this.#jobs;
      const error = await this.#send(job).catch((error) => error);
      if (error && error.name !== "AbortError") this.problem = error;

      if (error instanceof Trouble) {
        // A storage that is closed or full takes none of the other files either.
        this.#kept.push(...this.#jobs.splice(0));
      } else {
        this.#jobs.shift();
        deleteSavedFile(job.entry.id);

        // The link may be given more room.
        if (job.entry.reason === "too-large") this.#kept.push(job);
      }

      this.isWaitingForNetwork = false;
      this.#outbox.save();
    }
    this.#wakeLock?.then((lock) => lock?.release());
  }

  #keepAwake() {
    if (!document.hidden) this.#wakeLock = navigator.wakeLock?.request("screen").catch(() => null);
  }

  /** @param {Job} job */
  async #send(job) {
    const { file, entry, stop } = job;
    const offer = await this.#withPatience(() => this.#mailbox.openOffer(), stop.signal);

    // A receipt may have come while it was in line, or another tab has sent it.
    if (entry.state !== "unfinished") return;

    // A file that has vanished since it was chosen seems empty, and fails only when it is read.
    if (file.size === 0) await readPiece(file, 0);

    // The publisher's computer decides. This only saves sending what it would refuse.
    if (file.size === 0 || /\.zip$/i.test(file.name)) return this.#outbox.setState(entry, "refused", "no-picture");
    if (!this.#hasRoomFor(file, offer)) return this.#outbox.setState(entry, "refused", "too-large");

    // Turning answers off deletes the pieces of unfinished files.
    if (entry.file.salt !== offer.salt) Object.assign(entry.file, { salt: offer.salt, stored: [] });

    const missing = [...Array(pieceCount(file.size)).keys()].filter((index) => !entry.file.stored[index]);
    const sendMissing = async () => {
      // A receipt may refuse the file while it is on its way.
      while (missing.length > 0 && entry.state === "unfinished") await this.#sendPiece(job, Number(missing.shift()));
    };

    try {
      await Promise.all(Array.from({ length: PIECES_AT_ONCE }, sendMissing));
      await this.#withPatience(() => this.#mailbox.requireOffer(offer), stop.signal);
    } finally {
      stop.abort();
    }
    if (entry.state === "unfinished") this.#outbox.setState(entry, "stored");
  }

  /** The offer does not count yet what this browser has stored since it was written. @type {(file: File, offer: Offer) => boolean} */
  #hasRoomFor({ size }, offer) {
    let left = offer.bytes_left;
    for (const { id, state, file } of this.#outbox.entries) {
      const isUncounted = file?.salt === offer.salt && state === "stored" && !offer.receipts[id];
      if (isUncounted) left -= Math.max(file.size, FILE_COST_MIN);
    }
    return size <= offer.file_bytes_max && Math.max(size, FILE_COST_MIN) <= left;
  }

  /** @type {(job: Job, index: number) => Promise<void>} */
  async #sendPiece({ file, entry, stop }, index) {
    const { signal } = stop;
    const { content, hash } = await readPiece(file, index);

    // This is noted first, because the piece may arrive although the page does not learn it.
    entry.file.hashes[index] = hash;
    this.#outbox.save();

    // It may have been taken off the list in another tab.
    if (!this.#outbox.has(entry)) stop.abort();

    const offer = await this.#withPatience(() => this.#mailbox.openOffer(), signal);
    const modified = Math.floor(file.lastModified / 1000) || undefined;
    const head = { id: entry.id, sender: { secret: this.#outbox.secret, name: entry.who }, file: { name: entry.file.name, size: file.size, index, modified } };
    const piece = await seal(offer, head, content);
    await this.#withPatience(() => this.#mailbox.store(piece, "files", signal), signal);

    entry.file.stored[index] = 1;
    this.#outbox.save();
  }

  /**
   * Repeats an attempt for as long as only the network is missing, and a few times after an error that may pass.
   * @template T
   * @param {() => Promise<T>} attempt
   * @param {AbortSignal} signal
   */
  async #withPatience(attempt, signal) {
    let triesLeft = TRIES_MAX;

    for (let milliseconds = PAUSE_MS_MIN; ; milliseconds = Math.min(2 * milliseconds, PAUSE_MS_MAX)) {
      try {
        signal.throwIfAborted();
        const result = await attempt();
        this.isWaitingForNetwork = false;
        return result;
      } catch (error) {
        if (!(error instanceof Trouble)) throw error;
        if (error.mayPass) triesLeft--;

        const isRepeated = error.kind === "offline" || (error.mayPass && triesLeft > 0);
        if (!isRepeated) throw error;
      }

      signal.throwIfAborted();
      this.isWaitingForNetwork = true;
      this.#outbox.save();
      await pause(milliseconds, signal);
    }
  }
}
