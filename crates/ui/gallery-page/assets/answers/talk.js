// Answers what the viewer's comments would ask a node. A visitor sees only their own, which this browser remembers.

import { ApiError } from "../core/api.js";
import { toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { randomHex, seal } from "./seal.js";

/**
 * @import { Mailbox } from "./mailbox.js"
 * @import { Outbox } from "./outbox.js"
 * @typedef {{comment?: {name: string, text: string}, heart?: {name: string}, take_back?: {at: number}}} Deed
 */

/** The page knows a photo by its month and then its id. */
const MONTH_DIGITS = 6;

export class Talk {
  #mailbox;
  #outbox;
  /** Deeds are sent in turn, so that they are stored in their order. @type {Promise<unknown>} */
  #last = Promise.resolve();

  /** @param {Mailbox} mailbox @param {Outbox} outbox */
  constructor(mailbox, outbox) {
    this.#mailbox = mailbox;
    this.#outbox = outbox;
  }

  /**
   * What this visitor has said of a photo, after `deed` if there is one.
   * @param {string} hash
   * @param {Deed} [deed]
   */
  async lines(hash, deed) {
    const item = hash.slice(MONTH_DIGITS);
    if (deed) await (this.#last = this.#last.catch(() => {}).then(() => this.#carryOut(item, deed)));

    const lines = this.#entriesOf(item).map(({ who, words, at }) => ({ name: who, text: words?.text, at, mine: true }));
    return { lines: lines.reverse() };
  }

  /** @param {string} item */
  #entriesOf(item) {
    return this.#outbox.entries.filter(({ words, state }) => words?.item === item && state !== "refused");
  }

  /** @type {(item: string, deed: Deed) => Promise<void>} */
  async #carryOut(item, { comment, heart, take_back: takeBack }) {
    if (takeBack) {
      const entry = this.#entriesOf(item).find(({ at }) => at === takeBack.at);
      if (!entry) return;

      await this.#send(entry.who, { ...entry.words, take_back: true });
      return this.#outbox.forget(entry);
    }

    // A second tap adds nothing.
    const words = { item, text: comment?.text.trim() ?? null };
    if (this.#entriesOf(item).some((entry) => entry.words?.text === words.text)) return;

    const { comments_left: left } = await this.#mailbox.openOffer();
    if (left === 0) throw new ApiError({ code: "answer", message: t("The link does not take this any more.") });

    const who = (comment ?? heart)?.name ?? "";
    this.#outbox.add({ id: await this.#send(who, words), state: "stored", who, words });
    this.#outbox.save();
    toast(t("Stored. It arrives when the album's computer is next on."));
  }

  /** Resolves to the answer's id. @type {(who: string, words: object) => Promise<string>} */
  async #send(who, words) {
    const id = randomHex(8);
    const head = { id, sender: { secret: this.#outbox.secret, name: who }, words: { ...words, number: Date.now() } };

    const offer = await this.#mailbox.openOffer();
    await this.#mailbox.store(await seal(offer, head), "words");
    await this.#mailbox.requireOffer(offer);
    return id;
  }
}
