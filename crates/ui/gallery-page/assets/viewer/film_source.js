// Gives a video element a film in a form that this browser can play: the file itself, or else a copy that the node makes.

import { ApiError } from "../core/api.js";
import { t } from "../core/language.js";
import { sources } from "../core/sources.js";

/** Milliseconds between two questions of how far the copy is. */
const POLL_MS = 700;

/** The film is not on this machine, and no machine that is online has it. */
export class NotHere extends Error {}

/**
 * Resolves when the video can show its first picture.
 * @param {HTMLVideoElement} video
 * @param {import("./image.js").Api} api
 * @param {string} hash
 * @param {{onCopying: (share: number | null) => void, signal: AbortSignal}} options
 * @throws {NotHere | Error}
 */
export async function loadFilm(video, api, hash, { onCopying, signal }) {
  signal.addEventListener("abort", () => unload(video));
  // It throws when it has no further address.
  for await (const address of sources.film?.(hash, { onCopying, signal }) ?? []) {
    if (await canShow(video, address, signal)) return;
    unload(video);
  }
  const url = api.url(`film/${hash}`);
  if (await canShow(video, url, signal)) return;
  unload(video);
  const firstByte = { headers: { range: "bytes=0-0" }, signal };
  // The element reports a missing file as it reports an unknown codec. HEAD would not tell: the node knows the length without the file.
  const probe = await fetch(url, firstByte);
  // A guest gets the copy at this address too, or the reason why there is none.
  if (probe.status === 422) throw await refusal(probe);
  await probe.arrayBuffer();
  if (!probe.ok) throw new NotHere();
  onCopying(null);
  const copyUrl = api.url(`film/${hash}`, { copy: "true" });
  for (;;) {
    const answer = await fetch(copyUrl, firstByte);
    if (!answer.ok) throw await refusal(answer);
    if (answer.status !== 202) break;
    const { done, total } = await answer.json();
    onCopying(total ? done / total : null);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  if (!(await canShow(video, copyUrl, signal))) throw new Error(t("It cannot play the converted copy either."));
}

/** @param {Response} answer */
async function refusal(answer) {
  const { error } = await answer.json().catch(() => ({}));
  return new ApiError(error ?? { code: "refused", message: `the copy was refused with status ${answer.status}` }); // untranslated
}

/**
 * @param {HTMLVideoElement} video
 * @param {string} url
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>}
 */
function canShow(video, url, signal) {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    signal.addEventListener("abort", () => reject(signal.reason));
    // A browser that knows only the codec of the sound reports no error, and plays a film without a width.
    // A busy WebKit may learn the width only after this event.
    const look = (/** @type {number} */ tries) => {
      if (video.videoWidth > 0 || tries === 0) resolve(video.videoWidth > 0);
      else setTimeout(look, 100, tries - 1);
    };
    video.addEventListener("loadedmetadata", () => look(15), { once: true });
    video.addEventListener("error", () => resolve(false), { once: true });
    video.src = url;
  });
}

/**
 * Ends the video's download: a browser has only six connections to the node.
 * @param {HTMLVideoElement} video
 */
function unload(video) {
  video.removeAttribute("src");
  video.load();
}
