// Returns to the place at which a view was left, for as long as the browser's tab is open. A timeline does that by itself.

import { beforeLeaving, recallInTab, rememberInTab } from "./memory.js";

/** For how many milliseconds parts of a view may still arrive and move the others. */
const SETTLING_MS = 10_000;

/**
 * Holds a view at a position while it fills, until the user does something.
 * @type {(root: HTMLElement, top: number, signal: AbortSignal) => void}
 */
function holdAt(root, top, signal) {
  root.scrollTop = top;
  const observer = new ResizeObserver(() => (root.scrollTop = top));
  for (const child of root.children) observer.observe(child);

  const release = () => observer.disconnect();
  for (const type of ["wheel", "pointerdown", "keydown"]) addEventListener(type, release, { capture: true, passive: true, once: true, signal });
  signal.addEventListener("abort", release);
  setTimeout(release, SETTLING_MS);
}

/**
 * Scrolls a view to where it was left, and notes where it is left this time.
 * @type {(root: HTMLElement, address: string, signal: AbortSignal) => void}
 */
export function keepScrollPosition(root, address, signal) {
  if (signal.aborted || !root.classList.contains("scrolls")) return;

  const key = `scroll.${address}`;
  const top = recallInTab(key);
  // The view may have scrolled to a part of its own.
  if (top && root.scrollTop === 0) holdAt(root, top, signal);
  beforeLeaving(() => rememberInTab(key, root.scrollTop || null), signal);
}
