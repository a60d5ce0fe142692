// The node's news, and whether the node is there. A guest's page has no news, but it too learns when the node is back.

import { ApiError, refreshWord, requests } from "./api.js";
import { fill, h, icon } from "./dom.js";
import { t } from "./language.js";
import { bannerSlot } from "./tray.js";

/** @typedef {import("./types.js").Notice} Notice */

const RETRY_MS = 1000;
/** A node that is away for long is asked less often. */
const RETRY_MAX_MS = 5000;
/** For how long changes are collected before a view loads again. */
const COLLECT_MS = 250;

const events = new EventTarget();
/** @type {EventSource | null} */
let stream = null;
let followsNews = false;
/** Whether something may have happened that the page was not told. */
let hasMissedNews = false;
let isChecking = false;

/**
 * Calls the listener with each notice, of whichever album.
 * @param {(notice: Notice) => unknown} listener
 * @param {AbortSignal} [signal]
 */
export function onNews(listener, signal) {
  events.addEventListener("news", (event) => listener(/** @type {CustomEvent} */ (event).detail), { signal });
}

/**
 * Calls the listener when news may have been missed: the node is back, or the page was hidden.
 * @param {() => unknown} listener
 * @param {AbortSignal} [signal]
 */
export function onReconnect(listener, signal) {
  events.addEventListener("reconnect", () => listener(), { signal });
}

/** Has all views load again, after a change of which the node may send no news. */
export const refreshViews = () => events.dispatchEvent(new Event("reconnect"));

/**
 * Whether a notice is about this album.
 * @param {Notice} notice
 * @param {{api: import("./api.js").Api, me: import("./types.js").Me}} album
 */
export const isAbout = (notice, { api, me }) => api.isAll || (notice.album_id ? notice.album_id === api.id : notice.album === me.album);

/**
 * Calls `load` after news that matter and after a reconnection: once for a burst of news, and never twice at a time.
 * @param {() => Promise<unknown>} load If it fails, what is shown stays.
 * @param {(notice: Notice) => boolean} matters
 * @param {AbortSignal} signal
 */
export function keepCurrent(load, matters, signal) {
  let [isStale, isLoading] = [false, false];
  const loadSoon = async () => {
    isStale = true;
    if (isLoading) return;
    isLoading = true;
    while (isStale) {
      await new Promise((resolve) => setTimeout(resolve, COLLECT_MS));
      isStale = false;
      if (!signal.aborted) await load().catch((error) => error instanceof ApiError || reportError(error));
    }
    isLoading = false;
  };
  onNews((notice) => matters(notice) && loadSoon(), signal);
  onReconnect(loadSoon, signal);
}

/** @type {(iconName: string, title: string, text: string) => void} */
function showBanner(iconName, title, text) {
  hasMissedNews = true;
  if (bannerSlot.querySelector("strong")?.textContent === title) return;
  fill(bannerSlot, h("p", { class: "banner" }, icon(iconName), h("span", null, h("strong", null, title), " ", text)));
}

const showAway = () => showBanner("offline", t("calotype does not answer."), t("This page goes on automatically when it is back."));

function showEnded() {
  if (!followsNews) return showBanner("lock", t("This link has ended."), t("Ask whoever sent it for a new one."));

  // A lost phone is unpaired so that its finder sees no photos.
  for (const part of document.querySelectorAll("dialog, main, nav")) part.remove();
  document.title = "calotype";
  showBanner("lock", t("This browser is no longer connected."), t("Open calotype on the computer to connect it again."));
}

function goOn() {
  fill(bannerSlot);
  if (!hasMissedNews) return;
  hasMissedNews = false;
  events.dispatchEvent(new Event("reconnect"));
}

/** Asks until the node answers, and says meanwhile what is wrong. */
async function checkConnection() {
  if (isChecking) return;
  isChecking = true;
  hasMissedNews = true;
  for (let pause = RETRY_MS; ; pause = Math.min(pause * 1.2, RETRY_MAX_MS)) {
    const failure = await refreshWord().then(() => null, (/** @type {ApiError} */ error) => error);
    if (!failure) break;
    if (failure.code === "ended" || [401, 403, 404, 410].includes(failure.status)) {
      // Asking on would look like guessing to the server. The check stays marked as running, so none follows.
      stream?.close();
      return showEnded();
    }
    showAway();
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
  goOn();
  // The pause keeps a request that always fails from being repeated without end at full speed.
  await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  isChecking = false;
  if (!followsNews || stream?.readyState !== EventSource.CLOSED) return;
  // Also what happened during the pause.
  hasMissedNews = true;
  openStream();
}

function openStream() {
  stream?.close();
  // A browser allows few connections to one server, so a hidden page holds none.
  if (document.hidden) return void (hasMissedNews = true);
  const opened = (stream = new EventSource("api/events"));
  opened.onmessage = ({ data }) => events.dispatchEvent(new CustomEvent("news", { detail: JSON.parse(data) }));
  opened.addEventListener("online", goOn);
  opened.addEventListener("offline", showAway);
  opened.onerror = () => {
    opened.close();
    hasMissedNews = true;
    checkConnection();
  };
}

/** Opens the stream of news, and keeps it open while the page is visible. */
export function followNews() {
  followsNews = true;
  document.addEventListener("visibilitychange", openStream);
  openStream();
}

requests.addEventListener("trouble", checkConnection);
