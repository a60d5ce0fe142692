// Keeps an open page from showing an outdated picture, such as a face that somebody has hidden since.
//
// A browser shows what it has once loaded from an address without asking again, and what the node sends for a file depends on the
// album's boxes and turns. So each picture's address has an *edition*, which rises whenever those may have changed. Only a tile needs
// none, since its address is *exact*: it names the file and the turn that the album shows, and the node sends that or nothing.

/** @import { Query } from "./api.js" */

const PICTURE_ROUTE = /^(small|large|filtered|made)\//;
/** News after which an edit may have come or gone, although they name no version. */
const VAGUE_NEWS = ["image-removed", "more-changes", "held", "overruled", "album-restored"];

const events = new EventTarget();
let edition = 0;

/**
 * What an address needs besides its own query.
 * @type {(path: string, query?: Query) => Query}
 */
export const editionQuery = (path, query) => (PICTURE_ROUTE.test(path) && !query?.exact ? { edition } : {});

/**
 * The query for a tile of a list that loads anew after each change.
 * @type {(tile: import("./api.js").Pictured) => Query}
 */
export const exactQuery = (tile) => ({ turn: (tile.shows ?? tile).turn ?? 0, exact: true });

/** @param {import("./types.js").Notice} notice */
export function changesPictures({ kind, field, version_of: source }) {
  return VAGUE_NEWS.includes(kind) || field === "top" || field === "turn" || Boolean(source);
}

/**
 * For pictures that have no address of the node, or are off the page for a while.
 * @type {(listener: () => unknown, signal: AbortSignal) => void}
 */
export const onNewEdition = (listener, signal) => events.addEventListener("edition", () => listener(), { signal });

/** Begins a new edition, also for the pictures that are on the page. */
export async function renewPictures() {
  edition += 1;
  for (const picture of document.images) {
    const address = picture.getAttribute("src") ?? "";
    const renewed = address.replace(/([?&]edition=)\d+/, (_, name) => `${name}${edition}`);
    if (renewed !== address) picture.src = renewed;
  }
  events.dispatchEvent(new Event("edition"));
}
