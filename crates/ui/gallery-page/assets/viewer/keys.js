// The viewer's keys. core/keys.js lists them for the user.

import { isTyping } from "../core/dom.js";

/** @typedef {Record<string, (() => unknown) | undefined>} Keys by `KeyboardEvent.key`; an arrow with Shift is `Shift+ArrowLeft` */

/** Held down, these go on; any other key acts once. */
const REPEATING = /Arrow|^[-+=]$/;

/**
 * Whether the element with the focus needs the key for itself.
 * @param {KeyboardEvent} event
 */
function belongsToTarget({ target, key, shiftKey }) {
  if (!(target instanceof Element)) return false;
  const scrolls = /^(ArrowUp|ArrowDown|Home|End| )$/.test(key) && target.closest("aside");
  const slides = /^(Arrow|Home|End)/.test(key) && !shiftKey && target.matches("input");
  return Boolean(scrolls || slides || (key === " " && target.matches("button, summary")));
}

/**
 * @param {HTMLDialogElement} viewer
 * @param {Keys} keys
 * @param {AbortSignal} signal
 */
export function followKeys(viewer, keys, signal) {
  /** @param {KeyboardEvent} event */
  function onKey(event) {
    const isOnTop = [...document.querySelectorAll("dialog[open]")].at(-1) === viewer;
    if (!isOnTop || event.ctrlKey || event.metaKey || event.altKey || event.isComposing) return;
    const letter = event.key.length === 1 ? event.key.toLowerCase() : event.key;
    const name = event.shiftKey && /^(Arrow|[a-z]$)/.test(letter) ? `Shift+${letter}` : letter;
    const leaveField = name === "Escape" ? () => viewer.focus() : undefined;
    const action = isTyping(event) ? leaveField : !belongsToTarget(event) && keys[name];
    if (!action) return;
    event.preventDefault();
    event.stopPropagation();
    if (!event.repeat || REPEATING.test(name)) action();
  }
  // On the window, because the focus falls to the body when the element that had it is hidden.
  addEventListener("keydown", onKey, { capture: true, signal });
}
