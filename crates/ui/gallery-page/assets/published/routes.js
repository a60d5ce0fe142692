// Answers within the page what the timeline and the viewer would ask a node.

import { Api, ApiError } from "../core/api.js";
import { t } from "../core/language.js";
import { hashOf, monthOf } from "./edition.js";

/**
 * @import { Edition, Entry } from "./edition.js"
 * @typedef {{name?: string, new_since?: string, seen?: string | null, offset?: number, limit?: number}} Question A mark is a serial.
 */

/** Without case and accents. @param {string} text */
const folded = (text) => text.normalize("NFD").replace(/[\u0300-\u036f]/g, "").toLowerCase();

/** @returns {never} */
function notFound() {
  throw new ApiError({ code: "not_found", message: t("This photo is not in the album any more") });
}

/** @param {Entry} entry @param {number} seen */
function tileOf(entry, seen) {
  const { name, kind, width, height, turn, taken = null, caption, duration_ms, small, film, added } = entry;
  const hash = hashOf(entry);
  const live = kind === "photo" && film ? hash : undefined;
  return { hash, name, kind, width, height, turn, taken, caption, duration_ms, live, local: true, is_new: added > seen, picture: small?.id };
}

/** @param {Entry} entry */
function detailsOf(entry) {
  const { name, width, height, taken = null, caption, people, media, original } = entry;
  return { image: { hash: hashOf(entry), name, width, height, taken, caption, people, media, size: original?.size, tags: [] } };
}

/** @param {[string, number][]} counts In the timeline's order; a month may come several times. */
function monthsOf(counts) {
  /** @type {Map<string, number>} */
  const months = new Map();
  for (const [month, count] of counts) months.set(month, (months.get(month) ?? 0) + count);
  return { months: Array.from(months, ([month, count]) => ({ month, count })), total: counts.reduce((total, [, count]) => total + count, 0) };
}

/** The photos that pass the question's filter, or null if it has none. @param {Edition} edition @param {Question} question */
async function filtered(edition, { name = "", new_since }) {
  if (!name && !new_since) return null;
  const words = folded(name).split(/[\s*]+/);
  return (await edition.addedAfter(Number(new_since ?? -1))).filter((entry) => {
    const text = folded(`${entry.name} ${entry.caption ?? ""}`);
    return words.every((word) => text.includes(word));
  });
}

/** Hits keep the album's order, under no headings. @param {Edition} edition @param {Entry[] | null} hits */
function chaptersOf({ root: { chapters = [] } }, hits) {
  if (!hits) return chapters;
  return chapters.length > 0 && hits.length > 0 ? [{ title: null, text: null, count: hits.length }] : [];
}

export class PublishedApi extends Api {
  /** @param {Edition} edition */
  constructor(edition) {
    // The last visit is remembered under this id.
    super(new URL(".", location.href).pathname);
    this.edition = edition;
  }

  /**
   * A photo keeps its id when it is edited, and its tile loads anew only if the address changes.
   * @override @param {string} size @param {{hash: string, picture?: string}} tile
   */
  picture(size, { hash, picture }) {
    return this.url(`${size}/${hash}`, { picture });
  }

  /** @param {string} hash */
  async entry(hash) {
    return (await this.edition.find(hash))?.entry ?? notFound();
  }

  /** @override @param {string} path @param {Question} [question] @returns {Promise<any>} */
  async get(path, question = {}) {
    const { edition } = this;
    const { album, originals, parts, serial } = edition.root;
    const [, route, hash] = path.split("/");
    const seen = Number(question.seen ?? serial);
    const hits = await filtered(edition, question);
    switch (route) {
      case "me":
        return { album, guest: true, published: true, may_download: originals };
      case "months": {
        const counts = monthsOf(hits?.map((entry) => [monthOf(entry), 1]) ?? parts.flatMap((part) => part.months));
        return { ...counts, chapters: chaptersOf(edition, hits), mark: String(serial), new_count: edition.countAddedAfter(seen) };
      }
      case "tiles": {
        const { offset = 0, limit = 0 } = question;
        const entries = hits?.slice(offset, offset + limit) ?? (await edition.range(offset, offset + limit));
        return { tiles: entries.map((entry) => tileOf(entry, seen)) };
      }
      case "position": {
        const offset = hits?.findIndex((entry) => hashOf(entry) === hash) ?? (await edition.find(hash))?.offset ?? -1;
        return offset < 0 ? notFound() : { offset };
      }
      case "image":
        return detailsOf(await this.entry(hash));
      default:
        return notFound();
    }
  }
}
