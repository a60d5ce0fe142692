// Adds photos and films that are chosen, dropped or pasted. An upload goes on while the user looks at other views.

import { albumApi, home } from "../core/api.js";
import { isTyping, useStyle } from "../core/dom.js";
import { showError, toast } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { recall, remember } from "../core/memory.js";
import { audienceText } from "../sharing/audience.js";
import { chooseFiles } from "./choose.js";
import { listenForDrops } from "./drops.js";
import { withSidecars } from "./files.js";
import { droppedFolderOf, inAlbumsOfFolders } from "./folder_albums.js";
import { showAudience, showBrokenOff, showProgress, showSummary } from "./panel.js";
import { Sending } from "./sending.js";

/** @typedef {{api: import("../core/api.js").Api, me: import("../core/types.js").Me}} Target */

const styled = useStyle(import.meta.url, "upload.css");

/** @type {Sending | null} */
let running = null;
/** Resolves when that has ended. */
let ended = Promise.resolve();

/** Where the browser notes how many files of an upload are missing. */
const noteKey = (/** @type {Target["api"]} */ api) => `upload.${api.id ?? "guest"}`;

/**
 * Sends files, after those that are being sent already.
 * @param {import("./sending.js").Wish[]} wishes
 * @param {string[]} [unread] Names of files that the browser does not give.
 */
async function send(wishes, unread = []) {
  await styled;
  if (running?.isStopped) await ended;
  if (!wishes.length && !unread.length) return;
  const sending = running ?? new Sending();
  sending.add(wishes);
  for (const name of unread) sending.noteUnreadable(name);
  if (wishes.length) keepNote(sending, noteKey(wishes[0].api));
  if (!running) showAudience([]);
  tellAudience(wishes).catch(() => {});
  if (running) return;
  running = sending;
  const over = new AbortController();
  showProgress(sending);
  stayOpen(over.signal);
  ended = sending.run().catch(showError).then(() => {
    running = null;
    over.abort();
    showSummary(sending, send);
  });
}

/**
 * Says who will see these files beside the members. A guest's page has no album ids, and knows nothing of links.
 * @param {import("./sending.js").Wish[]} wishes
 */
async function tellAudience(wishes) {
  const albumIds = new Set(wishes.map(({ api }) => api.id).filter(Boolean));
  if (albumIds.size === 0) return;

  const { albums } = await home.get("api/home");
  const sentences = albums.filter(({ id }) => albumIds.has(id)).map(audienceText).filter(Boolean);
  if (sentences.length > 0) showAudience(sentences);
}

/** @type {(files: FileList | null | undefined, api: Target["api"]) => Promise<void>} */
export function sendFiles(files, api) {
  const chosen = withSidecars(Array.from(files ?? [], (file) => ({ file })));
  if (files?.length && !chosen.length) toast(t("There is no photo or video in it"));
  return sendTo(api, chosen);
}

/**
 * Sends files to the album of `api`. Among all photos it first asks which album gets them.
 * @param {Target["api"]} api @param {import("./files.js").Chosen[]} chosen @param {string[]} [unread]
 */
async function sendTo(api, chosen, unread) {
  if (!api.isAll || !chosen.length) return send(chosen.map((file) => ({ ...file, api })), unread);

  const { chooseAlbum } = await import("../albums/choose.js");
  const title = `${t("Add to an album")} · ${tn(chosen.length, "{n} file", "{n} files")}`;
  const folders = [...new Set(chosen.map(droppedFolderOf))];
  const areAllInFolders = folders.every(Boolean);

  let wantsFolders = false;
  const label = tn(folders.length, "A private album for this folder", "A private album for each of the {n} folders");
  const perFolder = areAllInFolders ? { label, icon: "albums", onClick: () => (wantsFolders = true) } : undefined;
  const album = await chooseAlbum(null, title, t("The members of the album will see what you add."), folders.length === 1 ? folders[0] : "", perFolder);

  if (wantsFolders) return inAlbumsOfFolders(chosen).then((wishes) => send(wishes, unread), showError);
  if (!album) return;

  return send(chosen.map((file) => ({ ...file, api: albumApi(album.id), albumName: album.name })), unread);
}

/** @type {(sending: Sending, key: string) => void} */
function keepNote(sending, key) {
  let noted = -1;
  sending.addEventListener("change", () => {
    const left = sending.state === "done" ? 0 : sending.left;
    if (left !== noted) remember(key, String((noted = left)));
  });
}

/**
 * Keeps a phone's screen on, as a page in a locked phone sends nothing, and has the browser ask before the page is left.
 * @param {AbortSignal} signal
 */
function stayOpen(signal) {
  const keepAwake = async () => {
    const lock = await navigator.wakeLock?.request("screen").catch(() => null);
    if (signal.aborted) lock?.release();
    else signal.addEventListener("abort", () => lock?.release());
  };
  keepAwake();
  document.addEventListener("visibilitychange", () => document.hidden || keepAwake(), { signal });
  addEventListener("beforeunload", (event) => event.preventDefault(), { signal });
}

/**
 * Says so if an upload to this album broke off when the page was closed.
 * @param {Target & {signal?: AbortSignal}} target
 */
async function offerToResume({ api, signal }) {
  await styled;
  const left = Number(recall(noteKey(api)));
  if (running || signal?.aborted || !(left > 0)) return;
  const hide = showBrokenOff(left, { onChoose: () => chooseFiles().then((files) => sendFiles(files, api)), onClose: () => remember(noteKey(api), "0") });
  signal?.addEventListener("abort", hide);
}

/**
 * Takes files and folders that are dropped on an element, and files that are pasted, until `signal` aborts.
 * @param {HTMLElement} element
 * @param {Target & {signal: AbortSignal}} target
 */
export function acceptDrops(element, { api, me, signal }) {
  if (signal.aborted) return;
  listenForDrops(element, signal, ({ chosen, unread }) => sendTo(api, chosen, unread));
  addEventListener("paste", (event) => isTyping(event) || sendFiles(event.clipboardData?.files, api), { signal });
  offerToResume({ api, me, signal });
}
