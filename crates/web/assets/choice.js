// Choosing images by mouse, touch and keyboard. The bar at the bottom has the buttons for what to do with them.

import { imageAt, loadImages, state } from "./album.js";
import { isAtLeast, mayRemove, mayRestore } from "./api.js";
import { rate } from "./changes.js";
import { drawGridSoon, focusTile, indexAfterKey, indexInFocus } from "./grid.js";
import { announce, showNotice } from "./news.js";
import { addStars } from "./stars.js";
import { $, countText } from "./text.js";

const CHOSEN_MAX = 10000; // images; one request can carry that many
const HOLD_TIME = 450; // ms that a finger must rest on a picture to choose it

/**
 * The chosen images, by their keys. `isActive`: a click chooses an image instead of opening it. `rangeStart`: index where a range
 * chosen with Shift begins. `imagesBeforeRange`: what was chosen before that range.
 */
export const choice = { isActive: false, images: new Map(), imagesBeforeRange: new Map(), rangeStart: 0 };
const imageKey = (image) => `${image.hash} ${image.name}`;
export const isChosen = (image) => choice.images.has(imageKey(image));
export const chosenImages = () => [...choice.images.values()];

addStars($("choice-stars"), (stars) => rate(chosenImages(), stars));

/** Shows the bar with the number of chosen images, and those of its buttons that apply to them. */
export function showChoiceBar() {
  const images = chosenImages();
  const removable = images.filter(mayRemove);
  if (images.length) choice.isActive = true;
  $("choice-bar").hidden = !choice.isActive;
  $("select-button").setAttribute("aria-pressed", choice.isActive);
  document.body.classList.toggle("choosing", choice.isActive);
  const text = images.length ? `${images.length.toLocaleString("en")} chosen` : "Choose pictures";
  if (choice.isActive && $("choice-text").textContent !== text) announce(text);
  $("choice-text").textContent = text;
  const isEmpty = !images.length;
  $("choice-stars").hidden = isEmpty || state.showsTrash || !isAtLeast("viewer");
  $("download-choice-button").hidden = isEmpty || state.showsTrash;
  $("filter-choice-button").hidden = isEmpty || state.showsTrash || !isAtLeast("contributor");
  $("remove-choice-button").hidden = state.showsTrash || !removable.length;
  $("remove-choice-button").textContent = removable.length === images.length ? "Remove" : `Remove ${removable.length} of yours`;
  $("restore-choice-button").hidden = isEmpty || !state.showsTrash || !isAtLeast("contributor");
  const restorableCount = images.filter(mayRestore).length;
  $("restore-choice-button").textContent = [0, images.length].includes(restorableCount) ? "Restore" : `Restore ${restorableCount} of yours`;
  drawGridSoon();
}

export function clearChoice() {
  choice.images = new Map();
  choice.imagesBeforeRange = new Map();
  choice.isActive = false;
  showChoiceBar();
}

function toggleImage(image, index) {
  if (!choice.images.delete(imageKey(image))) choice.images.set(imageKey(image), image);
  choice.imagesBeforeRange = new Map(choice.images);
  choice.rangeStart = index;
  showChoiceBar();
}

/** Chooses all images from the start of the range up to this index. */
async function chooseUpTo(index) {
  const [first, last] = [choice.rangeStart, index].sort((a, b) => a - b);
  const images = await loadImages(first, Math.min(last, first + CHOSEN_MAX - 1));
  choice.images = new Map([...choice.imagesBeforeRange, ...images.map((image) => [imageKey(image), image])]);
  showChoiceBar();
}

export async function chooseAll() {
  const images = await loadImages(0, Math.min(state.total, CHOSEN_MAX) - 1);
  choice.images = new Map(images.map((image) => [imageKey(image), image]));
  choice.isActive = true;
  showChoiceBar();
  if (state.total > images.length) showNotice(`The first ${countText(images.length, "picture")} are chosen; more is too much at once`);
}

/** Chooses the image of a tile that was clicked, or with Shift all images up to it. */
export function chooseTile(event, tile) {
  if (!tile.image) return;
  if (event.shiftKey) chooseUpTo(tile.index);
  else toggleImage(tile.image, tile.index);
}

/** Lets a finger that rests on a tile choose its image. */
export function chooseByTouch(tile) {
  let timer = 0;
  let isHeld = false;
  const stopTimer = () => clearTimeout(timer);
  tile.button.addEventListener("pointerdown", (event) => {
    isHeld = false;
    if (event.pointerType !== "touch" || choice.isActive) return;
    timer = setTimeout(() => {
      isHeld = true;
      toggleImage(tile.image, tile.index);
    }, HOLD_TIME);
  });
  for (const name of ["pointerup", "pointercancel", "pointerleave"]) tile.button.addEventListener(name, stopTimer);
  // Lifting the finger causes a click, which must not undo the choice. The browser's menu must not open either.
  const swallowClick = (event) => {
    if (!isHeld) return;
    event.preventDefault();
    if (event.type === "click") {
      event.stopImmediatePropagation();
      isHeld = false;
    }
  };
  tile.button.addEventListener("click", swallowClick, { capture: true });
  tile.button.addEventListener("contextmenu", swallowClick);
}

/** Handles a key while a tile has the focus. Returns whether the key has a meaning here. */
export function handleTileKey(event) {
  const index = indexInFocus();
  const image = imageAt(index);
  if (/^(Arrow|Home$|End$)/.test(event.key)) {
    const target = indexAfterKey(event.key);
    if (target === undefined) return true;
    if (event.shiftKey) chooseUpTo(target);
    else choice.rangeStart = target;
    focusTile(target);
    return true;
  }
  if (event.key === "x" && image) toggleImage(image, index);
  return event.key === "x";
}
