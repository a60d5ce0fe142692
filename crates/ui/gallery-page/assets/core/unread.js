// The chat and the comments that the user has not read. The node counts them from a mark for each album, which this browser keeps
// (crates/ui/gallery-api/src/web/unread.rs).

import { home } from "./api.js";
import { tn } from "./language.js";
import { recall, remember } from "./memory.js";
import { showUnread } from "./navigation.js";
import { keepCurrent } from "./news.js";

/**
 * @typedef {import("../../replies.js").AlbumUnread} AlbumUnread
 * @typedef {{seen: number, photos?: Record<string, number>}} Marks An album's mark, and later ones for photos whose comments were opened.
 */

const changes = new EventTarget();
/** The node's last answer, by album. @type {Map<string, AlbumUnread>} */
let albums = new Map();
/** The marks by album. They are also kept here, for a browser that forbids storage. @type {Record<string, Marks>} */
let marks = {};
/** The people of a household may share a browser, so each has a key of their own. */
let storageKey = "";
/** Requests go one after another, so that no older answer replaces a newer one. @type {Promise<unknown>} */
let lastLoad = Promise.resolve();

/** Takes over what another window of this browser has marked as read. */
function recallMarks() {
  try {
    marks = { ...marks, ...JSON.parse(recall(storageKey) ?? "{}") };
  } catch {
    // Damaged marks are replaced by the next ones that are stored.
  }
}

function tellListeners() {
  showUnread(summaryOf);
  changes.dispatchEvent(new Event("change"));
}

function storeAndTell() {
  remember(storageKey, JSON.stringify(marks));
  tellListeners();
}

/** @returns {Record<string, number>} */
const seenMarks = () => Object.fromEntries(Object.entries(marks).flatMap(([id, kept]) => (Number.isSafeInteger(kept?.seen) && kept.seen >= 0 ? [[id, kept.seen]] : [])));

/** @returns {Promise<void>} */
async function load() {
  recallMarks();
  const sent = seenMarks();
  const answer = await home.run("unread", { seen: sent });

  // If something was read meanwhile, the answer counts it too.
  recallMarks();
  if (Object.entries(seenMarks()).some(([id, seen]) => seen !== sent[id])) return load();

  albums = new Map(answer.albums.map((album) => [album.id, album]));

  // The node has chosen a mark where there was none that fits.
  const chosen = answer.albums.filter(({ id, seen }) => seen !== sent[id]);
  for (const { id, seen } of chosen) marks[id] = { seen };

  // Storing makes the other windows ask too, so it is done only for a change.
  if (chosen.length > 0) storeAndTell();
  else tellListeners();
}

/**
 * Asks the node. If that fails, what is known stays.
 * @param {string | null | undefined} user Nothing is unread for somebody who is logged out.
 */
export function loadUnread(user) {
  if (!user) return lastLoad;

  if (storageKey !== `read.${user}`) [storageKey, marks] = [`read.${user}`, {}];
  return (lastLoad = lastLoad.then(load).catch(() => {}));
}

/**
 * What is unread in an album, without what was read since the node has answered.
 * @param {string} albumId
 * @returns {AlbumUnread | null}
 */
export function unreadIn(albumId) {
  const [album, kept] = [albums.get(albumId), marks[albumId]];
  if (!album || kept?.seen >= album.mark) return null;

  const listed = album.newest_comments.filter(({ hash, arrival }) => arrival >= (kept?.photos?.[hash] ?? 0));
  const comments = album.comments - (album.newest_comments.length - listed.length);
  return { ...album, comments, newest_comments: listed };
}

/**
 * How much is unread, and in words.
 * @param {string | null} albumId Null for all albums.
 * @returns {import("./navigation.js").Unread | null}
 */
export function summaryOf(albumId) {
  let [messages, comments] = [0, 0];
  for (const id of albumId ? [albumId] : albums.keys()) {
    const unread = unreadIn(id);
    messages += unread?.messages ?? 0;
    comments += unread?.comments ?? 0;
  }
  if (messages + comments === 0) return null;

  const parts = [messages > 0 && tn(messages, "{n} new message", "{n} new messages"), comments > 0 && tn(comments, "{n} new comment", "{n} new comments")];
  return { count: messages + comments, text: parts.filter(Boolean).join(" · ") };
}

/** Notes that the user has been shown all of this. @param {AlbumUnread} unread */
export function markRead({ id, mark }) {
  recallMarks();
  if (marks[id]?.seen >= mark) return;

  marks[id] = { seen: mark };
  storeAndTell();
}

/** @type {(albumId: string, hash: string) => void} */
function markPhotoRead(albumId, hash) {
  const unread = unreadIn(albumId);
  if (!unread?.newest_comments.some((comment) => comment.hash === hash)) return;

  marks[albumId].photos = { ...marks[albumId].photos, [hash]: unread.mark };
  storeAndTell();
}

/** @type {(listener: () => unknown, signal: AbortSignal) => void} */
export const onUnreadChange = (listener, signal) => changes.addEventListener("change", listener, { signal });

/**
 * Keeps the marks in the navigation current.
 * @param {string} user
 * @param {AbortSignal} signal
 */
export function followUnread(user, signal) {
  const reload = () => loadUnread(user);
  keepCurrent(reload, ({ kind, field }) => field === "comment" || /^(chat|more-changes|image-removed|album-|member-added)/.test(kind), signal);

  addEventListener("storage", ({ key }) => key?.endsWith(storageKey) && reload(), { signal });

  // The viewer tells this by an event, because guests' pages have the viewer without this module.
  const onCommentsShown = async (/** @type {Event} */ event) => {
    const { albumId, hash } = /** @type {CustomEvent} */ (event).detail;
    await reload();
    if (!document.hidden) markPhotoRead(albumId, hash);
  };
  addEventListener("comments-shown", onCommentsShown, { signal });

  reload();
}
