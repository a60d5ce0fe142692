// Takes a frame of each film that is sent. It becomes the preview where the album's machine has no ffmpeg.

import { isFilm } from "./files.js";

/** As PREVIEW_SIDE_MAX in crates/media/codec/src/preview.rs. */
const SIDE_MAX = 512;
/** Most text of frames in one request, which has room for 4 MiB. */
const TEXT_BYTES_MAX = 2e6;
/** Many films begin in black. */
const SECOND = 0.5;
/** A browser may load no film while its tab is hidden, and report nothing. The upload does not wait for that. */
const WAIT_MS = 10_000;

/**
 * JPEGs in base64, of those films that this browser can play.
 * @param {File[]} files
 * @param {AbortSignal} stop
 */
export async function framesOf(files, stop) {
  /** @type {Map<File, string>} */
  const frames = new Map();
  let room = TEXT_BYTES_MAX;
  for (const file of files.filter(isFilm)) {
    const frame = await frameOf(file, stop);
    if (frame === null || (room -= frame.length) < 0) break;
    if (frame) frames.set(file, frame);
  }
  return frames;
}

/**
 * Empty if the browser cannot play the film, and null if it does not answer.
 * @type {(file: File, stop: AbortSignal) => Promise<string | null>}
 */
async function frameOf(file, stop) {
  if (stop.aborted) return null;
  const video = Object.assign(document.createElement("video"), { muted: true, playsInline: true, preload: "auto" });
  const [url, done] = [URL.createObjectURL(file), new AbortController()];
  try {
    const isShown = await new Promise((resolve, reject) => {
      setTimeout(() => resolve(false), WAIT_MS);
      stop.addEventListener("abort", () => resolve(false), { signal: done.signal });
      video.onerror = reject;
      video.onloadedmetadata = () => (video.currentTime = Math.min(SECOND, video.duration / 2));
      video.onseeked = () => resolve(true);
      video.src = url;
    });
    return isShown ? draw(video) : null;
  } catch {
    return "";
  } finally {
    done.abort();
    video.removeAttribute("src");
    video.load();
    URL.revokeObjectURL(url);
  }
}

/** @param {HTMLVideoElement} video */
function draw(video) {
  const scale = Math.min(1, SIDE_MAX / Math.max(video.videoWidth, video.videoHeight));
  const [width, height] = [video.videoWidth, video.videoHeight].map((side) => Math.max(1, Math.round(side * scale)));
  const canvas = Object.assign(document.createElement("canvas"), { width, height });
  const context = canvas.getContext("2d");
  if (!context) return "";
  // A wrong preview would stay. A browser that guards against fingerprinting gives back other pixels than were drawn.
  const isBlank = () => context.getImageData(0, 0, width, height).data.every((sample) => sample < 8);
  if (!isBlank()) return "";
  context.drawImage(video, 0, 0, width, height);
  // One that knows only the codec of the sound draws nothing.
  return isBlank() ? "" : canvas.toDataURL("image/jpeg", 0.85).split(",")[1];
}
