// Reads what a link offers its senders, and writes sealed pieces into empty slots of its storage.

import { ApiError } from "../core/api.js";
import { t } from "../core/language.js";
import { STALL_MS, exchange, isOtherOriginThere } from "./request.js";
import { VERSION, randomHex, toHex } from "./seal.js";

/**
 * @import { Bytes, Keys } from "../published/keys.js"
 * @typedef {{file: string, from: number, query: string}} SlotSet
 * @typedef {{url: string, files: number, words: number, sets: SlotSet[]}} Slots
 * @typedef {object} Offer
 * @property {number} version
 * @property {string} key
 * @property {string} salt
 * @property {number} closes In seconds since 1970.
 * @property {number} file_bytes_max
 * @property {number} bytes_left
 * @property {number} comments_left
 * @property {string} [folder]
 * @property {Slots} [slots]
 * @property {Record<string, string>} receipts
 * @typedef {{offer: Offer, seconds: number}} DatedOffer With the storage's clock when it was read. That of a phone may be wrong.
 * @typedef {{name: string, url: string}} Slot
 */

const OFFER = "answers/offer";
const OFFER_KEPT_MS = 60_000;
const RECEIPTS = "receipts";
const STALL_MS_MAX = 300_000;
const SET_SECONDS = 7 * 24 * 60 * 60;
const SET_MARGIN_SECONDS = 60 * 60;
const SIGNATURE_BYTES = 32;
/** How many slots are tried before the storage counts as full. */
const DRAWS_MAX = 200;
const HEADERS = { "content-type": "application/octet-stream", "if-none-match": "*" };

const TROUBLES = {
  closed: t("This link is closed for answers. Tell whoever sent it."),
  offline: t("There is no connection to the album."),
  full: t("The album's storage is full. Try again after its computer has been on."),
  refused: t("The album's storage refuses this. Tell whoever sent the link."),
};

/** Why something cannot be sent now. `offline` passes by itself. */
export class Trouble extends ApiError {
  /**
   * @param {keyof typeof TROUBLES} kind
   * @param {boolean} mayPass Whether a few more tries are worthwhile.
   */
  constructor(kind, mayPass = false) {
    super({ code: "answer", message: TROUBLES[kind] });
    this.kind = kind;
    this.mayPass = mayPass;
  }
}

/** As `exchange`, but no answer is a `Trouble`. @type {typeof exchange} */
async function request(address, options) {
  const result = await exchange(address, options);
  if (result.status === 0) throw new Trouble("offline");
  return result;
}

/** A cache on the way must not answer. @param {string} name */
const fresh = (name) => `${name}?t=${randomHex(6)}`;

export class Mailbox {
  #keys;
  /** @type {{loaded: Promise<DatedOffer>, at: number} | null} */
  #offer = null;
  /** The signatures that are in use. @type {{file: string, loaded: Promise<Bytes>} | null} */
  #signatures = null;
  /** The slot to which a piece was on its way when the connection broke. It may have arrived. @type {WeakMap<Bytes, string>} */
  #inDoubt = new WeakMap();
  /** How often a piece has stalled. @type {WeakMap<Bytes, number>} */
  #stalls = new WeakMap();

  /** @param {Keys} keys */
  constructor(keys) {
    this.#keys = keys;
  }

  /** The offer as it is now, also if it has closed. */
  async reload() {
    this.#offer = null;
    const { offer, seconds } = await this.#datedOffer();
    return { offer, isClosed: seconds >= offer.closes };
  }

  /** The receipts of offers that were withdrawn; none if they cannot be read now. @returns {Promise<Record<string, string>>} */
  leftReceipts() {
    return this.#read(RECEIPTS, "closed").then(({ plain }) => JSON.parse(new TextDecoder().decode(plain)), () => ({}));
  }

  /** A recent offer that is still open. */
  async openOffer() {
    const { offer, seconds } = await this.#datedOffer();
    if (seconds >= offer.closes) throw new Trouble("closed");
    return offer;
  }

  /**
   * Ending a link deletes the offer first, and a link that takes answers anew has another salt. So a piece is taken in only if the
   * offer for which it was sealed is still there after it was written.
   * @param {Offer} sealedFor
   */
  async requireOffer(sealedFor) {
    const { offer } = await this.reload();
    if (offer.salt !== sealedFor.salt) throw new Trouble("closed");
  }

  /**
   * Writes a piece. After a `Trouble` it may be called again with the same one, which is then not stored twice.
   * @param {Bytes} piece
   * @param {"files" | "words"} kind
   * @param {AbortSignal} [signal]
   */
  async store(piece, kind, signal) {
    const offer = await this.openOffer();
    try {
      await (offer.slots ? this.#storeInBucket(offer.slots, piece, kind, signal) : this.#storeInFolder(offer, piece, signal));
    } catch (error) {
      // The link may have closed, or got other signatures.
      this.#offer = null;
      if (error instanceof Trouble && error.kind === "refused") await this.openOffer();
      throw error;
    }
  }

  /** @type {(offer: Offer, piece: Bytes, signal?: AbortSignal) => Promise<void>} */
  async #storeInFolder({ folder }, piece, signal) {
    // Nobody else can know the name, so if it is taken, then by this very piece.
    const name = this.#inDoubt.get(piece) ?? `${folder}/${randomHex(16)}`;
    await this.#put({ name, url: name }, piece, signal);
  }

  /** @type {(slots: Slots, piece: Bytes, kind: "files" | "words", signal?: AbortSignal) => Promise<void>} */
  async #storeInBucket(slots, piece, kind, signal) {
    const doubted = this.#inDoubt.get(piece);
    if (doubted) {
      const { bytes } = await request(fresh(doubted), { signal });
      if (bytes.length === piece.length && bytes.every((byte, index) => byte === piece[index])) return;
    }

    for (let draw = 0; draw < DRAWS_MAX; draw++) {
      const slot = await this.#drawSlot(slots, kind);

      // Asking first is cheaper than sending a piece in vain.
      const isTaken = (await request(fresh(slot.name), { method: "HEAD", signal })).ok;
      if (!isTaken && (await this.#put(slot, piece, signal))) return;
    }
    throw new Trouble("full");
  }

  /** @type {(slots: Slots, kind: "files" | "words") => Promise<Slot>} */
  async #drawSlot(slots, kind) {
    const { seconds } = await this.#datedOffer();
    const set = slots.sets.find(({ from }) => from + SET_SECONDS > seconds + SET_MARGIN_SECONDS);
    if (!set) throw new Trouble("closed");

    const number = (kind === "files" ? 0 : slots.files) + Math.floor(Math.random() * slots[kind]);
    const signature = (await this.#signaturesOf(set)).slice(SIGNATURE_BYTES * number, SIGNATURE_BYTES * (number + 1));
    return { name: `in/${number}`, url: `${slots.url}${number}?${set.query}&X-Amz-Signature=${toHex(signature)}` };
  }

  /**
   * Resolves to false if the slot is taken.
   * @type {(slot: Slot, piece: Bytes, signal?: AbortSignal) => Promise<boolean>}
   */
  async #put({ name, url }, piece, signal) {
    this.#inDoubt.set(piece, name);

    // Bytes count as sent when the system has taken them, and a very slow line may then need long. So from its third try on, a
    // piece gets more and more time.
    const stalls = this.#stalls.get(piece) ?? 0;
    const stallMs = Math.min(STALL_MS * Math.max(1, stalls), STALL_MS_MAX);
    const { ok, status, hasStalled, bytes } = await exchange(url, { method: "PUT", headers: HEADERS, body: piece, signal, stallMs });
    if (ok) return true;

    if (hasStalled) this.#stalls.set(piece, stalls + 1);
    if (status === 0 && (hasStalled || !(await isOtherOriginThere(url)))) throw new Trouble("offline");

    // Amazon answers 409 while another write to the same name is under way.
    if (status === 412 || (status === 409 && url !== name)) return false;
    if (status === 507 || status === 413) throw new Trouble("full");

    // Amazon answers 400 when a piece has stalled or was cut short.
    const isCutOff = status === 400 && /RequestTimeout|IncompleteBody/.test(new TextDecoder().decode(bytes));
    if (isCutOff || status > 500 || status === 408 || status === 429) throw new Trouble("offline");

    // A bucket answers 500 now and then, and a proxy on the way may refuse a single request.
    throw new Trouble("refused", true);
  }

  #datedOffer() {
    if (!this.#offer || Math.abs(Date.now() - this.#offer.at) > OFFER_KEPT_MS) {
      const loaded = this.#loadOffer();
      loaded.catch(() => (this.#offer = null));
      this.#offer = { loaded, at: Date.now() };
    }
    return this.#offer.loaded;
  }

  /** @returns {Promise<DatedOffer>} */
  async #loadOffer() {
    const { plain, date } = await this.#read(OFFER, "closed");
    const offer = JSON.parse(new TextDecoder().decode(plain));
    if (offer.version !== VERSION) throw new Trouble("refused");
    return { offer, seconds: (date || Date.now()) / 1000 };
  }

  /** @param {SlotSet} set */
  #signaturesOf({ file }) {
    if (this.#signatures?.file !== file) {
      const loaded = this.#read(file, "offline").then(({ plain }) => plain);
      loaded.catch(() => (this.#signatures = null));
      this.#signatures = { file, loaded };
    }
    return this.#signatures.loaded;
  }

  /**
   * @param {string} name
   * @param {"closed" | "offline"} ifMissing
   */
  async #read(name, ifMissing) {
    const { ok, status, date, bytes } = await request(fresh(name));
    // A bucket that may not be listed answers 403 for a file that it does not have.
    if ([403, 404, 410].includes(status)) throw new Trouble(ifMissing, ifMissing === "closed");
    if (!ok) throw new Trouble("offline");

    // It may just be being replaced.
    const plain = await this.#keys.openPiece(name, bytes).catch(() => Promise.reject(new Trouble("offline")));
    return { plain, date };
  }
}
