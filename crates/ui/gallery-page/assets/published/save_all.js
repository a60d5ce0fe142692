// Saves a whole published album as one ZIP file. The browser downloads it from worker.js, which asks this module for each next piece.

import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { progress, toast } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { bytes } from "../core/text.js";
import { fileNameOf, withEndingOf } from "../guest/file_name.js";
import { startWorker, workerAddress } from "./films.js";
import { kindOf } from "./problems.js";
import { zip, zipSize } from "./zip.js";

/**
 * @import { Edition, Entry } from "./edition.js"
 * @import { Bytes } from "./keys.js"
 * @import { Ref, Space } from "./space.js"
 * @import { ZipFile } from "./zip.js"
 * @typedef {{name: string, size: number, pieces: AsyncGenerator<Bytes, void>}} Archive
 */

/** Without a worker the archive is collected in the browser's memory, up to this many bytes. */
const WITHOUT_WORKER_MAX = 500_000_000;
/** Milliseconds to wait before each new try of a piece, when the network is away. */
const PAUSES = [1000, 3000, 10_000, 30_000];
/** A browser ends a worker that has had no event for 30 seconds. */
const KEEP_ALIVE_MS = 10_000;
/** How long the browser may still need an archive's address. Safari asks the user before it reads. */
const ADDRESS_LIFE_MS = 60_000;

/** A name that every system accepts, and that names no folder. @param {string} name */
function safeName(name) {
  const safe = name.replace(/[\p{Cc}/\\:*?"<>|]/gu, "_").replace(/^\.+|[. ]+$/g, "");
  return /^(con|prn|aux|nul|com\d|lpt\d)?(\.|$)/i.test(safe) ? `_${safe}` : safe;
}

/**
 * Numbers a name that is taken. Windows and macOS do not tell capital letters from small ones.
 * @param {string} wanted
 * @param {Map<string, number>} uses How often each name was asked for.
 * @returns {string}
 */
function freeName(wanted, uses) {
  const key = wanted.normalize().toLowerCase();
  const count = (uses.get(key) ?? 0) + 1;
  uses.set(key, count);

  if (count === 1) return wanted;
  return freeName(wanted.replace(/(\.\w+)?$/, ` (${count})$1`), uses);
}

/** The best that the link gives of a photo, with the names of those files. @param {Entry} entry */
function bestFilesOf({ name: shownName, kind, media, small, large, film, original }) {
  const name = fileNameOf(shownName);
  const stem = name.replace(/\.\w+$/, "");
  const picture = large ?? small;
  const files = [];

  if (original) files.push({ ref: original, name: withEndingOf(media, name) });
  if (kind === "photo" && !original && picture) files.push({ ref: picture, name: `${stem}.jpg` });
  // The film of a photo is that of a Live Photo.
  if (film && (kind === "photo" || !original)) files.push({ ref: film, name: `${stem}.mp4` });
  return files;
}

/** @param {Space} space @param {Ref} ref @param {number} number @param {AbortSignal} signal */
async function readPatiently(space, ref, number, signal) {
  for (const pause of PAUSES) {
    try {
      return await space.piece(ref, number, { signal });
    } catch (error) {
      if (kindOf(error) !== "offline") throw error;
    }

    await new Promise((resolve) => setTimeout(resolve, pause));
  }

  return space.piece(ref, number, { signal });
}

/** @param {Entry[]} entries @param {Space} space @param {AbortSignal} signal @returns {ZipFile[]} */
function zipFilesOf(entries, space, signal) {
  const uses = new Map();

  return entries.flatMap((entry) =>
    bestFilesOf(entry).map(({ ref, name }) => ({
      name: freeName(safeName(name), uses),
      size: ref.size,
      taken: entry.taken,
      async *read() {
        for (let number = 0; number * ref.piece < ref.size; number++) yield await readPatiently(space, ref, number, signal);
      },
    })),
  );
}

/**
 * Resolves to whether the browser has taken the whole archive. It has not if its user cancelled the download.
 * @param {Archive} archive @param {AbortSignal} stopped
 * @returns {Promise<boolean>}
 */
function downloadFromWorker({ name, size, pieces }, stopped) {
  const workers = navigator.serviceWorker;
  const address = `${workerAddress("saving")}?${new URLSearchParams({ name, size: String(size) })}`;
  const keepAlive = setInterval(() => workers.controller?.postMessage("claim"), KEEP_ALIVE_MS);
  const listening = new AbortController();
  let sent = 0;

  // Chromium does not pass the request of a link with `download` to a worker. A frame's request it does.
  const frame = h("iframe", { hidden: true, src: address });

  /** @type {Promise<boolean>} */
  const ended = new Promise((resolve, reject) => {
    const answer = async (/** @type {MessageEvent<{address: string, isCancelled?: boolean}>} */ { data, ports }) => {
      if (data.address !== address) return;
      if (data.isCancelled) return resolve(false);

      try {
        stopped.throwIfAborted();
        const { value } = await pieces.next();
        ports[0].postMessage({ bytes: value ?? new Uint8Array() });

        // A browser need not ask again once it has as many bytes as were announced.
        sent += value?.length ?? 0;
        if (sent === size) resolve(true);
      } catch (error) {
        // The browser then lists the download as failed, and keeps no half archive.
        ports[0].postMessage({ bytes: null });
        reject(error);
      }
    };

    workers.addEventListener("message", answer, { signal: listening.signal });
    // A browser that waits for its user's choice of a folder asks for no piece.
    stopped.addEventListener("abort", () => resolve(false));
  });

  document.body.append(frame);

  return ended.finally(() => {
    clearInterval(keepAlive);
    setTimeout(() => {
      listening.abort();
      frame.remove();
    }, ADDRESS_LIFE_MS);
  });
}

/** @param {Archive} archive */
async function downloadFromMemory({ name, pieces }) {
  // A browser may move blobs to its disk, which it cannot do with arrays.
  const parts = [];
  for await (const piece of pieces) parts.push(new Blob([piece]));

  const address = URL.createObjectURL(new Blob(parts, { type: "application/zip" }));
  h("a", { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), ADDRESS_LIFE_MS);
  return true;
}

/** @param {AsyncIterable<Bytes>} pieces @param {(done: number) => void} report @returns {AsyncGenerator<Bytes, void>} */
async function* counted(pieces, report) {
  let done = 0;

  for await (const piece of pieces) {
    done += piece.length;
    report(done);
    yield piece;
  }
}

/** @param {number} count @param {number} size @param {number} leftOut */
function askToSave(count, size, leftOut) {
  const text = [
    h("p", null, tn(count, "{n} photo, {size}. Keep this page open until it is saved.", "{n} photos, {size}. Keep this page open until they are saved.", { size: bytes(size) })),
    leftOut > 0 && h("p", null, tn(leftOut, "{n} is not ready yet, and is left out.", "{n} are not ready yet, and are left out.")),
  ];

  return confirm({ title: t("Save all as one ZIP file?"), text, yes: t("Save") });
}

/** @param {Edition} edition @param {Space} space */
export async function saveAll(edition, space) {
  const stop = new AbortController();
  const entries = await edition.range(0, Infinity);
  const ready = entries.filter((entry) => bestFilesOf(entry).length > 0);
  if (ready.length === 0) return void toast(t("No photos yet"));

  const files = zipFilesOf(ready, space, stop.signal);
  const size = zipSize(files);
  const hasWorker = await startWorker();
  if (!hasWorker && size > WITHOUT_WORKER_MAX) return void toast(t("This browser cannot save so much at once. Open the link in another browser."));
  if (!(await askToSave(ready.length, size, entries.length - ready.length))) return;

  const shown = progress(t("Downloading…"), () => stop.abort());
  const pieces = counted(zip(files), (done) => shown.set(done, size));
  const archive = { name: `${safeName(edition.root.album)}.zip`, size, pieces };

  // The archive is made by this page, so the browser asks before it is closed.
  const warn = (/** @type {Event} */ event) => event.preventDefault();
  addEventListener("beforeunload", warn);

  try {
    const isWhole = await (hasWorker ? downloadFromWorker(archive, stop.signal) : downloadFromMemory(archive));
    if (isWhole) toast(t("The ZIP file is with your downloads."));
  } finally {
    removeEventListener("beforeunload", warn);
    shown.end();
  }
}
