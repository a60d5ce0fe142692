// What the browser keeps for a visit without a network: the page's own files, and those of the album that were seen, still sealed.
// A browser that forbids storage, or has no room, keeps nothing.

/** @import { Bytes } from "./keys.js" */
/** @typedef {keyof typeof FILES_MAX} Shelf */

/** Each kind of file has its own shelf, so that one long film does not push out all pictures. */
const FILES_MAX = { page: 100, root: 1, list: 1000, small: 4000, large: 300, film: 200 };
/** Listing a shelf is slow, so it is trimmed only after one file in this many, by chance. */
const TRIM_EVERY = 50;

/** Several albums may share an origin. worker.js makes the same name for the shelf `page`. @param {string} shelf */
const cacheName = (shelf) => `${new URL(".", location.href)} ${shelf}`;

/** @type {Partial<Record<Shelf, Promise<Cache>>>} */
const shelves = {};
const open = async (/** @type {Shelf} */ shelf) => (shelves[shelf] ??= caches.open(cacheName(shelf)));

/** @type {(shelf: Shelf, name: string) => Promise<Bytes | null>} */
export async function readKept(shelf, name) {
  const bytes = await open(shelf).then(async (cache) => (await cache.match(name))?.arrayBuffer()).catch(() => null);
  return bytes ? new Uint8Array(bytes) : null;
}

/** @type {(shelf: Shelf, name: string, bytes: Bytes) => Promise<void>} */
export async function keep(shelf, name, bytes) {
  try {
    const cache = await open(shelf);
    await cache.put(name, new Response(bytes));
    if (Math.random() * TRIM_EVERY < 1) for (const oldest of (await cache.keys()).slice(0, -FILES_MAX[shelf])) await cache.delete(oldest);
  } catch {
    // The page works without it.
  }
}

/** Keeps each file that the page has loaded or loads later. The worker cannot: on the first visit it comes after them. */
export function keepPage() {
  const added = new Set();
  const add = (/** @type {string} */ address) => {
    if (added.has(address) || !/\.(html|js|css|svg)$/.test(address)) return;
    added.add(address);
    open("page").then((cache) => cache.add(address)).catch(() => {});
  };
  add("index.html");
  const observer = new PerformanceObserver((list) => list.getEntries().forEach(({ name }) => add(name)));
  observer.observe({ type: "resource", buffered: true });
}

/** The page's own files stay, so that they can say that the link has ended. */
export function forgetAlbum() {
  return Promise.allSettled(Object.keys(FILES_MAX).map(async (shelf) => shelf === "page" || caches.delete(cacheName(shelf))));
}
