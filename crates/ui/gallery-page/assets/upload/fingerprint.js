// The fingerprint by which the server knows a file before it is sent. src/uploads/fingerprint.rs defines it.

import { sha256 } from "./sha256.js";

const BLOCK_BYTES = 2 ** 20;
/** Shortest film of which only samples are read. */
export const SAMPLED_BYTES_MIN = 32 * 2 ** 20;
const SAMPLES = 64;
const SAMPLE_BYTES = 64 * 2 ** 10;

/**
 * @param {File} file
 * @param {boolean} sampled
 */
function blocksOf(file, sampled) {
  /** @type {(length: number, start: (index: number) => number, bytes: number) => Blob[]} */
  const slices = (length, start, bytes) => Array.from({ length }, (_, index) => file.slice(start(index), start(index) + bytes));
  if (!sampled) return slices(Math.ceil(file.size / BLOCK_BYTES), (index) => index * BLOCK_BYTES, BLOCK_BYTES);
  const step = Math.floor(file.size / (SAMPLES + 1));
  return [file.slice(0, BLOCK_BYTES), file.slice(-BLOCK_BYTES), ...slices(SAMPLES, (index) => (index + 1) * step, SAMPLE_BYTES)];
}

/**
 * In hex. Throws if the file cannot be read.
 * @param {File} file
 * @param {boolean} sampled
 * @param {AbortSignal} signal
 */
export async function fingerprint(file, sampled, signal) {
  const blocks = blocksOf(file, sampled);
  const digests = new Uint8Array(32 * blocks.length);
  for (const [index, block] of blocks.entries()) {
    signal.throwIfAborted();
    digests.set(await sha256(await block.arrayBuffer()), 32 * index);
  }
  return Array.from(await sha256(digests.buffer), (byte) => byte.toString(16).padStart(2, "0")).join("");
}
