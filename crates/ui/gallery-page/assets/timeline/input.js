// What clicks, fingers and keys do in the timeline.

import { isTyping } from "../core/dom.js";
import { showError } from "../core/feedback.js";

/**
 * @typedef {object} Parts
 * @property {import("./grid.js").Grid} grid
 * @property {import("./tiles.js").TileList} tiles
 * @property {import("./choice.js").Choice | null} choice `null` if nothing can be done with chosen photos.
 * @property {import("./choice_bar.js").ChoiceBar | null} bar
 * @property {(hash: string) => void} open
 * @property {() => void} openFilter
 * @property {AbortSignal} signal
 */

const HOLD_TIME = 450; // ms that a finger rests on a photo to choose it
const EDGE_REACH = 64; // pixels from the top or the bottom in which a choosing finger scrolls the list
const EDGE_STEP = 16; // pixels by which it scrolls each time that the finger moves there
const CIRCLE_REACH = 44; // pixels from a tile's corner in which a click hits its circle
/** For each key the actions, of which the first that is offered is done. @type {Record<string, string[]>} */
const ACTION_KEYS = { d: ["download"], f: ["filter"], Delete: ["remove"], Backspace: ["remove"] };

/** @param {Parts} parts */
export function listenToPointer({ grid, choice, open }) {
  let holdTimer = 0;
  let pointerType = "";
  let wasHeld = false;
  let lastReached = -1;
  const listen = grid.element.addEventListener.bind(grid.element);

  /** After a long press the finger chooses all photos up to the one that it is on. @param {Event} event */
  function followFinger(event) {
    if (!wasHeld || !event.cancelable) return;
    event.preventDefault();
    event.stopPropagation();

    const { clientX, clientY } = /** @type {TouchEvent} */ (event).touches[0];
    const reached = grid.tileAt(document.elementFromPoint(clientX, clientY));
    if (reached && reached.offset !== lastReached) choice?.extend((lastReached = reached.offset)).catch(showError);

    const { top, bottom } = grid.element.getBoundingClientRect();
    if (clientY > bottom - EDGE_REACH) grid.element.scrollBy(0, EDGE_STEP);
    if (clientY < top + EDGE_REACH) grid.element.scrollBy(0, -EDGE_STEP);
  }

  // A browser lets a page stop the scrolling only if it has listened since the touch began.
  if (choice) listen("touchmove", followFinger, { passive: false });
  listen("pointerdown", (event) => {
    [pointerType, wasHeld] = [event.pointerType, false];
    clearTimeout(holdTimer);
    const shown = grid.tileAt(event.target);
    // The default is prevented if the finger is to drag the photo.
    if (!choice || pointerType !== "touch" || !event.isPrimary || event.defaultPrevented) return;
    holdTimer = setTimeout(() => {
      if (!shown?.tile) return;
      wasHeld = true;
      lastReached = shown.offset;
      // The touch stays with the element on which it began, also when that has scrolled out of the page.
      event.target?.addEventListener("touchmove", followFinger, { passive: false });

      if (choice.isActive) choice.extend(shown.offset).catch(showError);
      else choice.toggle(shown.tile, shown.offset);
    }, HOLD_TIME);
  });
  for (const type of ["pointerup", "pointercancel"]) listen(type, () => clearTimeout(holdTimer));
  listen("contextmenu", (event) => choice && pointerType === "touch" && grid.tileAt(event.target) && event.preventDefault());
  listen("click", (event) => {
    const day = event.target instanceof HTMLElement ? event.target.dataset.offset : undefined;
    if (day) return void choice?.toggleDay(Number(day)).catch(showError);
    const shown = grid.tileAt(event.target);
    if (!shown?.tile) return;
    event.preventDefault();
    // Lifting the finger after a long press is a click too. One made by a key has no count.
    if (wasHeld && event.detail) return;
    const { left, top } = shown.element.getBoundingClientRect();
    const hitsCircle = event.detail && pointerType === "mouse" && Math.max(event.clientX - left, event.clientY - top) < CIRCLE_REACH;
    if (choice && event.shiftKey) choice.extend(shown.offset).catch(showError);
    else if (choice && (choice.isActive || hitsCircle || event.ctrlKey || event.metaKey)) choice.toggle(shown.tile, shown.offset);
    else open(shown.tile.hash);
  });
}

/** @param {Parts} parts */
export function listenToKeys(parts) {
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    if (event.defaultPrevented || event.altKey || isTyping(event) || document.querySelector("dialog[open]")) return;
    if (moveFocus(event, parts) || act(event, parts)) event.preventDefault();
  };
  document.addEventListener("keydown", onKey, { signal: parts.signal });
}

/** Returns whether the key moves the focus. @param {KeyboardEvent} event @param {Parts} parts */
function moveFocus({ key, shiftKey, target }, { grid, tiles, choice }) {
  const from = grid.tileAt(target)?.offset;
  const isFree = target === grid.element || (target instanceof Element && target.matches("body, main"));
  if (from === undefined && !isFree) return false;
  const rows = { ArrowDown: 1, ArrowUp: -1, PageDown: grid.rowsOnScreen, PageUp: -grid.rowsOnScreen }[key];
  const step = { ArrowRight: 1, ArrowLeft: -1 }[key];
  let to = { Home: 0, End: tiles.total - 1 }[key];
  if (rows) to = grid.neighbour(from ?? grid.place, from === undefined && key.startsWith("Arrow") ? 0 : rows); // untranslated
  if (step) to = from === undefined ? grid.place : Math.max(0, Math.min(tiles.total - 1, from + step));
  if (to === undefined) return false;
  if (shiftKey) choice?.extend(to, from).catch(showError);
  else choice?.forgetRange();
  grid.focus(to);
  return true;
}

/** Returns whether the key has a meaning. @param {KeyboardEvent} event @param {Parts} parts */
function act({ key, shiftKey, ctrlKey, metaKey, repeat, target }, { grid, choice, bar, openFilter }) {
  const focused = grid.tileAt(target);
  if (key === "/" && !ctrlKey && !metaKey) {
    openFilter();
    return true;
  }
  if (!choice || !bar) return false;
  const images = choice.images.length ? choice.images : focused?.tile ? [focused.tile] : [];
  const letter = key.length === 1 ? key.toLowerCase() : key;
  if (ctrlKey || metaKey) {
    if (letter === "a" && !repeat) choice.all().catch(showError);
    return letter === "a";
  }
  // A held Delete would take one photo after another, as the focus goes on. A held space must not scroll.
  if (repeat) return key === " " && Boolean(focused);
  if (key === "Escape" && choice.isActive) choice.end();
  else if (letter === "x" && shiftKey && focused) choice.toggleDay(focused.offset).catch(showError);
  else if ((letter === "x" || key === " ") && focused?.tile) choice.toggle(focused.tile, focused.offset);
  else if (/^[0-5]$/.test(key)) bar.rate(Number(key) || null, images);
  else if (Object.hasOwn(ACTION_KEYS, letter)) bar.run(ACTION_KEYS[letter], images);
  else return false;
  return true;
}
