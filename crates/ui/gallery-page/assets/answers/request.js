// One request to a link's storage. It uses XMLHttpRequest, because `fetch` does not tell whether bytes are still going out.

/**
 * @import { Bytes } from "../published/keys.js"
 * @typedef {{method?: string, headers?: Record<string, string>, body?: Bytes, signal?: AbortSignal, stallMs?: number}} Options
 * @typedef {{ok: boolean, status: number, hasStalled: boolean, date: number, bytes: Bytes}} Result The status is 0 without an answer.
 */

/** A request in which no byte moves for so long is given up. A connection that has died may not say so. */
export const STALL_MS = 30_000;

/**
 * Rejects only if `signal` aborts.
 * @type {(address: string, options?: Options) => Promise<Result>}
 */
export async function exchange(address, { method = "GET", headers = {}, body, signal, stallMs = STALL_MS } = {}) {
  signal?.throwIfAborted();
  const request = new XMLHttpRequest();
  const abort = () => request.abort();

  let hasStalled = false;
  let timer = 0;
  function noteProgress() {
    clearTimeout(timer);
    timer = setTimeout(() => {
      hasStalled = true;
      abort();
    }, stallMs);
  }

  request.onprogress = noteProgress;
  if (body) request.upload.onprogress = noteProgress;
  request.open(method, address);
  request.responseType = "arraybuffer";
  for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);

  signal?.addEventListener("abort", abort);
  addEventListener("offline", abort);
  noteProgress();
  await new Promise((resolve) => {
    request.onloadend = resolve;
    request.send(body);
  });

  clearTimeout(timer);
  signal?.removeEventListener("abort", abort);
  removeEventListener("offline", abort);
  signal?.throwIfAborted();

  // Pieces may go to another origin, whose date a page may not read.
  const { status } = request;
  const date = body ? NaN : Date.parse(request.getResponseHeader("date") ?? "");
  return { ok: status >= 200 && status < 300, status, hasStalled, date, bytes: new Uint8Array(request.response ?? new ArrayBuffer(0)) };
}

/**
 * Whether an address is at another origin, and its server answers. A refusal without CORS headers, as Cloudflare R2 gives for an old
 * signature, otherwise looks like a lost network.
 * @param {string} address
 */
export async function isOtherOriginThere(address) {
  if (new URL(address, location.href).origin === location.origin) return false;

  const stop = new AbortController();
  setTimeout(() => stop.abort(), STALL_MS);
  return fetch(address, { method: "HEAD", mode: "no-cors", cache: "no-store", signal: stop.signal }).then(() => true, () => false);
}
