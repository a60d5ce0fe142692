// The grid of images. It is as high as the whole album needs, so that the scroll bar is right, but has tiles only for what is on the
// screen.

import { emptyText, imageAt, loadPage, showAlbumHeader, state } from "./album.js";
import { isAtLeast } from "./api.js";
import { rate } from "./changes.js";
import { choice, chooseTile, chooseByTouch, isChosen } from "./choice.js";
import { addStars } from "./stars.js";
import { $, cleanText, isHash, makeElement, pictureAddress, stackText, verifiedMark } from "./text.js";
import { viewer } from "./viewer.js";

const PAGE_IMAGES = 60; // images in one request, as in album.js
const TILE_WIDTH_MIN = 240; // smallest width of a tile on a wide screen, in pixels
const CAPTION_HEIGHTS = [46, 65]; // height of the text below a picture on a wide and on a narrow screen, in pixels
const RETRY_DELAY = 3000; // ms until a missing picture is tried again

/** The tiles on the screen, by the hash and name of their image, or by its index while the image is not loaded. */
const tiles = new Map();
let columns = 2;
let rowHeight = 200; // height of a tile with its caption and the gap below, in pixels
/** Index of the tile that has the focus, or gets it when the user comes to the grid with the Tab key. */
let focusedIndex = 0;

/** Computes the sizes of tiles for the width of the window. */
export function measureGrid() {
  const width = $("grid").clientWidth;
  const gap = width < 500 ? 14 : 24;
  columns = Math.max(2, Math.floor((width + gap) / (TILE_WIDTH_MIN + gap)));
  const picture = Math.round((((width - gap * (columns - 1)) / columns) * 2) / 3);
  const caption = CAPTION_HEIGHTS[width < 700 ? 1 : 0];
  rowHeight = picture + caption + gap;
  const sizes = { columns, gap: `${gap}px`, picture: `${picture}px`, caption: `${caption}px` };
  for (const [name, value] of Object.entries(sizes)) $("grid").style.setProperty(`--${name}`, value);
}

/** Shows the tiles that are on the screen, and one row more on each side. Loads their images if needed. */
export function drawGrid() {
  showAlbumHeader();
  const text = emptyText();
  $("empty-text").hidden = !text;
  $("empty-text").textContent = text;
  $("grid").style.height = `${Math.ceil(state.total / columns) * rowHeight}px`;
  const top = Math.max(0, -$("grid").getBoundingClientRect().top);
  const first = Math.max(0, Math.floor(top / rowHeight) - 1) * columns;
  const end = Math.min(state.total, (Math.ceil((top + innerHeight) / rowHeight) + 1) * columns);
  $("tiles").style.top = `${(first / columns) * rowHeight}px`;
  for (let page = Math.floor(first / PAGE_IMAGES); page * PAGE_IMAGES < end; page++) loadPage(page);
  const shownKeys = new Set();
  let nextItem = $("tiles").firstChild;
  for (let index = first; index < end; index++) {
    const image = imageAt(index);
    const key = image ? `${image.hash} ${image.name}` : `#${index}`;
    shownKeys.add(key);
    const tile = tiles.get(key) ?? newTile(key);
    fillTile(tile, image, index);
    if (tile.item === nextItem) nextItem = nextItem.nextSibling;
    else $("tiles").insertBefore(tile.item, nextItem);
  }
  for (const [key, tile] of tiles) {
    if (shownKeys.has(key)) continue;
    tile.picture.removeAttribute("src"); // so that the browser stops loading it
    tile.item.remove();
    tiles.delete(key);
  }
}

let drawRequest = 0;
export function drawGridSoon() {
  drawRequest ||= requestAnimationFrame(() => {
    drawRequest = 0;
    drawGrid();
  });
}

function newTile(key) {
  const tile = {
    image: undefined,
    index: 0,
    isMissing: false, // whether the picture could not be loaded
    item: makeElement("li"),
    button: makeElement("button", "tile"),
    frame: makeElement("span", "frame"),
    picture: makeElement("img"),
    missingReason: makeElement("span", "missing-reason"),
    stack: makeElement("span", "tile-stack"),
    name: makeElement("bdi", "tile-name"),
    rating: makeElement("span", "tile-rating"),
    author: makeElement("bdi", "tile-author"),
    recipe: makeElement("span", "tile-recipe"),
    check: makeElement("button", "check"),
  };
  // These buttons are for the mouse only. On the keyboard, x chooses and the digits rate.
  const noTabIndex = -1;
  tile.check.tabIndex = noTabIndex;
  tile.stars = addStars(makeElement("span", "star-row"), (stars) => rate([tile.image], stars), noTabIndex);
  const caption = makeElement("span", "caption");
  const captionTop = makeElement("span", "caption-top");
  const captionBottom = makeElement("span", "caption-bottom");
  captionTop.append(tile.name, tile.rating);
  captionBottom.append(tile.author, tile.recipe);
  caption.append(captionTop, captionBottom);
  tile.frame.append(tile.picture, tile.missingReason, tile.stack);
  tile.button.append(tile.frame, caption);
  tile.item.append(tile.button, tile.check, tile.stars.element);
  tile.picture.alt = "";
  tile.picture.decoding = "async";
  tile.picture.draggable = false;
  tile.picture.onload = () => {
    tile.frame.classList.add("loaded");
    tile.isMissing = false;
    tile.missingReason.textContent = "";
  };
  tile.picture.onerror = () => {
    tile.isMissing = true;
    tile.missingReason.textContent = missingText(tile.image);
  };
  tile.button.onclick = (event) => {
    const isChoosing = choice.isActive || state.showsTrash || event.shiftKey || event.ctrlKey || event.metaKey;
    if (tile.image && isChoosing) chooseTile(event, tile);
    else viewer.show(tile.index);
  };
  tile.check.onclick = (event) => chooseTile(event, tile);
  chooseByTouch(tile);
  tiles.set(key, tile);
  return tile;
}

/** Says why a picture is missing. */
export function missingText(image) {
  if (!image) return "";
  if (image.state === "ready") return "cannot be shown";
  return image.state === "fetching" ? "fetching…" : "not here yet";
}

function ratingText(rating) {
  const mean = rating.mean === null ? "" : `★ ${rating.mean.toFixed(1)}`;
  return rating.mine === null ? mean : `${mean} · you ${rating.mine}`;
}

function fillTile(tile, image, index) {
  tile.index = index;
  tile.button.tabIndex = index === focusedIndex ? 0 : -1;
  const isChosenImage = !!image && isChosen(image);
  tile.item.classList.toggle("chosen", isChosenImage);
  if (choice.isActive) tile.button.setAttribute("aria-pressed", isChosenImage);
  else tile.button.removeAttribute("aria-pressed");
  tile.stars.element.hidden = !isAtLeast("viewer") || state.showsTrash || choice.isActive;
  if (!image || (tile.image === image && !tile.isMissing)) return;
  const isNew = !tile.image || tile.image.turn !== image.turn;
  // The page has loaded the image's data again, so its picture may be here now.
  const mayHaveArrived = tile.isMissing && tile.image !== image;
  tile.image = image;
  tile.name.textContent = cleanText(image.name);
  tile.name.title = cleanText(image.name);
  tile.stack.textContent = stackText(image);
  tile.rating.textContent = ratingText(image.rating);
  tile.stars.show(image.rating.mine);
  tile.check.ariaLabel = `Choose ${cleanText(image.name)}`;
  tile.author.textContent = image.removed_by ? `removed by ${cleanText(image.removed_by)}` : cleanText(image.author);
  tile.recipe.textContent = image.recipe ? cleanText(image.recipe, 80) + verifiedMark(image) : "";
  tile.recipe.classList.toggle("bad", image.verified === false);
  tile.recipe.title = image.recipe ? `${cleanText(image.recipe)} of ${cleanText(image.source ?? "an image that is gone")}` : "";
  tile.picture.alt = `${cleanText(image.name)} by ${cleanText(image.author)}`;
  if ((isNew || mayHaveArrived) && isHash(image.hash)) tile.picture.src = pictureAddress("small", image);
  else if (tile.isMissing) tile.missingReason.textContent = missingText(image);
}

function retryMissingPictures() {
  for (const tile of tiles.values()) {
    if (tile.isMissing && tile.image.state !== "ready") tile.picture.src = pictureAddress("small", tile.image);
  }
}

/** The image whose tile has the focus, if any. */
export function focusedImage() {
  for (const tile of tiles.values()) if (tile.item.contains(document.activeElement)) return tile.image;
  return undefined;
}

/** Moves the focus to a tile, and scrolls there and draws it first if needed. */
export function focusTile(index) {
  focusedIndex = Math.max(0, Math.min(state.total - 1, index));
  const top = $("grid").offsetTop + Math.floor(focusedIndex / columns) * rowHeight;
  if (top < scrollY) scrollTo(0, top - 12);
  else if (top + rowHeight > scrollY + innerHeight) scrollTo(0, top + rowHeight - innerHeight + 12);
  drawGrid();
  for (const tile of tiles.values()) if (tile.index === focusedIndex) tile.button.focus({ preventScroll: true });
}

/** The index to which an arrow key, Home or End moves the focus, or `undefined` if no image is there. */
export function indexAfterKey(key) {
  const distance = { ArrowRight: 1, ArrowLeft: -1, ArrowDown: columns, ArrowUp: -columns }[key];
  const index = { Home: 0, End: state.total - 1 }[key] ?? focusedIndex + distance;
  return index >= 0 && index < state.total ? index : undefined;
}

export const indexInFocus = () => focusedIndex;

$("tiles").addEventListener("focusin", (event) => {
  const focusedTile = [...tiles.values()].find((tile) => tile.item.contains(event.target));
  if (focusedTile) focusedIndex = focusedTile.index;
});
addEventListener("scroll", drawGridSoon, { passive: true });
setInterval(retryMissingPictures, RETRY_DELAY);
