// The album's first screen: a menu with the months, and a grid of photos. It draws only what is in sight, and never scrolls.
/* global add, album, dateText, fit, loadPhotos, openSlides, photoAt, pictureAddress, readAlbum, remember, t, tn */
/* exported overview, onOverviewKey */

var COLUMNS = 5;
var ROWS = 4;
var MONTHS_IN_SIGHT = 9;
var PICTURE_RETRY_MS = 10000;

/** @typedef {{label: string, choose: () => void}} MenuItem */

var overview = {
  element: add(document.body, "overview hidden"), // untranslated
  /** The item of the menu that has the focus; -1 if the grid has it. */
  item: -1,
  topRow: 0,
  /** The tiles in sight, by the address of their pictures. @type {Record<string, HTMLElement>} */
  tiles: {},
};

var menuElement = add(overview.element, "menu");
var gridElement = add(overview.element, "grid");
var emptyMessage = add(overview.element, "message");
var pageUpButton = add(overview.element, "pager up", "▲"); // untranslated
var pageDownButton = add(overview.element, "pager down", "▼"); // untranslated

/** @type {MenuItem[]} */
var actions = [];

function listActions() {
  actions = [{ label: t("Start a slideshow"), choose: openSlides.bind(null, true) }];
  if (!album.isArranged) actions.push({ label: album.isOldestFirst ? t("Show the newest first") : t("Show the oldest first"), choose: turnOrder });
  if (fullScreenMethod()) actions.push({ label: t("Full screen"), choose: enterFullScreen });
}

/** @returns {Function | undefined} */
function fullScreenMethod() {
  var page = /** @type {any} */ (document.documentElement);
  return page.requestFullscreen || page.webkitRequestFullscreen;
}

function enterFullScreen() {
  var method = fullScreenMethod();
  if (method) method.call(document.documentElement);
}

function turnOrder() {
  remember("order", album.isOldestFirst ? "newest" : "oldest");
  readAlbum(function () {
    album.position = 0;
    drawOverview();
  });
}

/** @param {{month: string, title?: string | null}} entry */
function monthLabel(entry) {
  if (album.isArranged) return entry.title || (album.months.length > 1 ? t("More photos") : t("Photos"));
  return entry.month === "none" ? t("No date") : dateText(entry.month);
}

/** The index of the month that has the photo at this position. @param {number} position */
function monthAt(position) {
  var index = 0;
  while (index + 1 < album.months.length && album.months[index + 1].first <= position) index += 1;
  return index;
}

/** @param {number} index */
function goToMonth(index) {
  album.position = album.months[index].first;
  overview.topRow = Math.floor(album.position / COLUMNS);
}

function drawOverview() {
  emptyMessage.textContent = album.total ? "" : t("No photos yet");
  drawMenu();
  drawGrid();
}

function drawMenu() {
  listActions();
  overview.item = Math.min(overview.item, actions.length + album.months.length - 1);

  menuElement.textContent = "";
  add(menuElement, "name", album.name);
  add(menuElement, "count", tn(album.total, "{n} photo", "{n} photos"));
  actions.forEach(function (action, index) {
    add(menuElement, overview.item === index ? "item focus" : "item", action.label).onclick = action.choose; // untranslated
  });

  var current = monthAt(album.position);
  var first = Math.max(0, Math.min(current - Math.floor(MONTHS_IN_SIGHT / 2), album.months.length - MONTHS_IN_SIGHT));
  var list = add(menuElement, "months");
  album.months.slice(first, first + MONTHS_IN_SIGHT).forEach(function (entry, offset) {
    var index = first + offset;
    var item = add(list, "item", monthLabel(entry));
    if (index === current) item.className += overview.item < actions.length ? " current" : " focus";

    item.onclick = function () {
      goToMonth(index);
      drawOverview();
    };
  });
}

function drawGrid() {
  var row = Math.floor(album.position / COLUMNS);
  var lastTopRow = Math.max(0, Math.ceil(album.total / COLUMNS) - ROWS);
  overview.topRow = Math.min(Math.max(overview.topRow, row - ROWS + 1), row, lastTopRow);
  pageUpButton.style.display = overview.topRow > 0 ? "" : "none";
  pageDownButton.style.display = overview.topRow < lastTopRow ? "" : "none";

  // Tiles that stay in sight are kept, so that their pictures do not flicker.
  var before = overview.tiles;
  overview.tiles = {};
  var first = overview.topRow * COLUMNS;
  for (var position = first; position < Math.min(first + ROWS * COLUMNS, album.total); position += 1) {
    var photo = photoAt(position);
    if (!photo) {
      loadPhotos(position, drawGrid);
      continue;
    }
    var source = pictureAddress("small", photo);
    overview.tiles[source] = before[source] || newTile(source, photo.film);
    placeTile(overview.tiles[source], position);
  }

  Object.keys(before).forEach(function (source) {
    if (!overview.tiles[source]) gridElement.removeChild(before[source]);
  });
}

/** @param {string} source @param {boolean} isFilm */
function newTile(source, isFilm) {
  var tile = add(gridElement, "tile");
  var image = tile.appendChild(new Image());
  if (isFilm) add(tile, "film");
  add(tile, "month");

  image.alt = "";
  image.onload = function () {
    fit(image, tile, "cover");
  };
  // The picture may still be on its way from another member.
  image.onerror = function () {
    setTimeout(function () {
      if (tile.parentNode) image.src = source;
    }, PICTURE_RETRY_MS);
  };
  image.src = source;
  return tile;
}

/** @param {HTMLElement} tile @param {number} position */
function placeTile(tile, position) {
  tile.className = overview.item < 0 && position === album.position ? "tile focus" : "tile";
  tile.style.left = ((position % COLUMNS) * 100) / COLUMNS + "%";
  tile.style.top = ((Math.floor(position / COLUMNS) - overview.topRow) * 100) / ROWS + "%";

  var month = album.months[monthAt(position)];
  var label = /** @type {HTMLElement} */ (tile.lastChild);
  label.textContent = month.first === position ? monthLabel(month) : "";

  tile.onclick = function () {
    album.position = position;
    overview.item = -1;
    openSlides(false);
  };
}

/** @param {number} steps */
function moveFocus(steps) {
  album.position = Math.max(0, Math.min(album.position + steps, album.total - 1));
}

/** For a pointer and its wheel. @param {number} rows */
function scrollRows(rows) {
  overview.item = -1;
  overview.topRow = Math.max(0, overview.topRow + rows);
  moveFocus(rows * COLUMNS);
  drawOverview();
}

/** @param {string} key */
function onGridKey(key) {
  var isAtTop = album.position < COLUMNS;
  var isAtLeft = album.position % COLUMNS === 0;

  if (key === "back" || (key === "up" && isAtTop)) overview.item = 0;
  else if (key === "left" && isAtLeft) overview.item = actions.length + monthAt(album.position);
  else if (key === "left") moveFocus(-1);
  else if (key === "right") moveFocus(1);
  else if (key === "up") moveFocus(-COLUMNS);
  else if (key === "down") moveFocus(COLUMNS);
  else if (key === "ok") openSlides(false);
}

/** @param {string} key */
function onMenuKey(key) {
  if (key === "ok" && overview.item < actions.length) return actions[overview.item].choose();

  if (key === "ok" || key === "right") overview.item = -1;
  if (key === "up" || key === "down") {
    var last = actions.length + album.months.length - 1;
    overview.item = Math.max(0, Math.min(overview.item + (key === "up" ? -1 : 1), last));
    if (overview.item >= actions.length) goToMonth(overview.item - actions.length);
  }
}

/** @param {string} key @returns {boolean} Whether the key was used. Back in the menu is left to the browser. */
function onOverviewKey(key) {
  if (key === "back" && overview.item >= 0) return false;

  if (key === "play" || key === "toggle") openSlides(true);
  else if (overview.item < 0) onGridKey(key);
  else onMenuKey(key);

  drawOverview();
  return true;
}

pageUpButton.onclick = scrollRows.bind(null, -ROWS);
pageDownButton.onclick = scrollRows.bind(null, ROWS);
overview.element.addEventListener("wheel", function (event) {
  if (event.deltaY) scrollRows(event.deltaY > 0 ? 1 : -1);
});
