// The folder that all tests of a run share. Playwright starts a new process for each project and after each failure, so whatever
// has to outlast that is kept in files here.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";

const PATIENCE_MS = 60_000;

/**
 * @param {...string} parts
 * @returns {string} a path in the world's folder
 */
export function inWorld(...parts) {
  return join(process.env.CALOTYPE_WORLD, ...parts);
}

/**
 * What `make` gave when it was first called under this name in this run.
 * @template T
 * @param {string} name
 * @param {() => Promise<T>} make
 * @returns {Promise<T>}
 */
export async function once(name, make) {
  const file = inWorld(`${name}.once`);
  if (!existsSync(file)) writeFileSync(file, JSON.stringify((await make()) ?? null));
  return JSON.parse(readFileSync(file, "utf8"));
}

/** @returns {number} 1, 2, 3 and so on, through the whole run */
export function nextNumber() {
  const file = inWorld("number");
  const number = existsSync(file) ? Number(readFileSync(file, "utf8")) + 1 : 1;
  writeFileSync(file, String(number));
  return number;
}

/**
 * Waits until `look` gives something.
 * @template T
 * @param {string} what
 * @param {() => T | Promise<T>} look
 * @returns {Promise<T>}
 */
export async function until(what, look) {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    const found = await look();
    if (found) return found;
    if (Date.now() > deadline) throw new Error(`waited in vain until ${what}`);
    await setTimeout(40);
  }
}
