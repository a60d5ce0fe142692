// Plays a sealed film without loading all of it. The video element asks worker.js for a range of bytes, and that asks this module.

import { Problem } from "./problems.js";

/** @import { Bytes } from "./keys.js" */
/** @import { Ref, Space } from "./space.js" */

/** Pieces that are loaded before the video asks for them, so that a round trip does not stall it. */
const READ_AHEAD = 2;
/** Milliseconds for which a film waits for the worker. */
const WORKER_PATIENCE = 10_000;

/** A new address that worker.js answers. @param {"playing" | "saving"} purpose */
export function workerAddress(purpose) {
  const id = crypto.getRandomValues(new Uint32Array(4)).join("-");
  return new URL(`${purpose}/${id}`, location.href).href;
}

/** Resolves to whether the worker gets this page's requests. */
export async function startWorker() {
  try {
    const workers = navigator.serviceWorker;
    if (workers.controller?.scriptURL === new URL("worker.js", location.href).href) return true;
    const hasControl = new Promise((resolve) => {
      workers.addEventListener("controllerchange", () => resolve(true));
      setTimeout(resolve, WORKER_PATIENCE, false);
    });
    // After a forced reload the worker is active, and yet does not control the page.
    (await workers.register("worker.js")).active?.postMessage("claim");
    return await hasControl;
  } catch {
    return false;
  }
}

/**
 * Returns a function that reads from a byte of the film to the end of its piece.
 * @param {Space} space @param {Ref} film @param {AbortSignal} signal
 */
function filmReader(space, film, signal) {
  /** @type {Map<number, Promise<Bytes>>} */
  const near = new Map();
  const load = (/** @type {number} */ number) => {
    const piece = near.get(number) ?? space.piece(film, number, { shelf: "film", signal });
    near.set(number, piece);
    piece.catch(() => near.delete(number));
    return piece;
  };
  return async (/** @type {number} */ start) => {
    if (start >= film.size) return new Uint8Array();
    const number = Math.floor(start / film.piece);
    for (const other of near.keys()) if (Math.abs(other - number) > READ_AHEAD) near.delete(other);
    const piece = await load(number);
    for (let next = number + 1; next <= number + READ_AHEAD && next * film.piece < film.size; next++) load(next);
    return piece.slice(start % film.piece);
  };
}

/**
 * @param {import("./routes.js").PublishedApi} api
 * @param {Space} space
 * @returns {typeof import("../core/sources.js").sources.film}
 */
export function filmSource(api, space) {
  return async function* (hash, { onCopying, signal }) {
    const { film } = await api.entry(hash);
    if (!film) throw new Problem("absent");
    const read = filmReader(space, film, signal);
    const [hasWorker] = await Promise.all([startWorker(), read(0)]);
    if (hasWorker) {
      const address = workerAddress("playing");
      const answer = async (/** @type {MessageEvent<{address: string, start: number}>} */ { data, ports }) => {
        if (data.address === address) ports[0].postMessage({ size: film.size, bytes: await read(data.start).catch(() => null) });
      };
      navigator.serviceWorker.addEventListener("message", answer, { signal });
      yield address;
    }
    // This browser has no worker, or its player does not take a worker's answers.
    const whole = await space.blob(film, "video/mp4", { shelf: "film", signal, onProgress: ({ done, total }) => onCopying(done / total) });
    signal.throwIfAborted();
    const address = URL.createObjectURL(whole);
    signal.addEventListener("abort", () => URL.revokeObjectURL(address));
    yield address;
    throw new Problem("unplayable");
  };
}
