// Gives the routes of a published page the node's list of what goes out, in place of a web space's.

import { hashOf, monthOf } from "../published/edition.js";
import { PublishedApi } from "../published/routes.js";

/** @typedef {import("../../replies.js").VisitorView} View */

/** @param {View["photos"][number]} photo */
function entryOf(photo) {
  return {
    ...photo,
    kind: photo.kind === "film" ? /** @type {const} */ ("film") : /** @type {const} */ ("photo"),
    taken: photo.taken ?? undefined,
    caption: photo.caption ?? undefined,
    added: 0,
    small: { id: `${photo.picture} ${photo.turn}`, size: 0, piece: 0 },
    film: photo.film ? { id: photo.film, size: 0, piece: 0 } : undefined,
    original: photo.original_bytes === null ? undefined : { id: photo.picture, size: photo.original_bytes, piece: 0 },
  };
}

/** What a published page reads of its album, all in memory. Nothing in it counts as new. */
class ListedEdition {
  /** @param {View} view */
  constructor({ album, originals, photos, chapters }) {
    this.entries = photos.map(entryOf);
    this.known = new Map(this.entries.map((entry, offset) => [hashOf(entry), { entry, offset }]));
    this.root = { album, originals, chapters, serial: 0, parts: [{ months: this.entries.map((entry) => [monthOf(entry), 1]) }] };
  }

  countAddedAfter() {
    return 0;
  }

  /** @param {number} serial */
  async addedAfter(serial) {
    return serial < 0 ? this.entries : [];
  }

  /** @param {number} first @param {number} end */
  async range(first, end) {
    return this.entries.slice(first, end);
  }

  /** @param {string} hash */
  async find(hash) {
    return this.known.get(hash);
  }
}

export class VisitorApi extends PublishedApi {
  #album;
  /** @type {ListedEdition["known"]} */
  #known = new Map();

  /** @param {import("../core/api.js").Api} album @param {View} view */
  constructor(album, view) {
    super(/** @type {any} */ (null));
    this.#album = album;
    this.show(view);
  }

  /** @param {View} view */
  show(view) {
    const edition = new ListedEdition(view);
    this.#known = edition.known;
    this.edition = /** @type {any} */ (edition);
  }

  /**
   * The album serves the files from which those of visitors are made.
   * @override @param {string} path @param {import("../core/api.js").Query} [query]
   */
  url(path, query) {
    const [route, hash] = path.split("/");
    const entry = this.#known.get(hash)?.entry;
    if (!entry) return this.#album.url(path, query);

    if (route === "film") return this.#album.url(`film/${entry.film?.id}`, query);
    return this.#album.url(`${route}/${entry.picture}`, { turn: (route !== "original" && entry.turn) || null });
  }
}
