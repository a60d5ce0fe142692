// The gallery's page. It loads only what is on the screen, follows the news, and makes the changes that the user may make. This file
// connects the buttons and keys with the other files.

import { loadPage, search, state } from "./album.js";
import { isAtLeast, loadMe } from "./api.js";
import { download, rate, remove, restore, undo } from "./changes.js";
import { choice, chooseAll, chosenImages, clearChoice, handleTileKey, showChoiceBar } from "./choice.js";
import { openFilter } from "./filter.js";
import { drawGrid, drawGridSoon, focusedImage, measureGrid } from "./grid.js";
import { followNews, moveNotices } from "./news.js";
import { loadStage } from "./stage.js";
import { $, makeElement } from "./text.js";
import { startUpload } from "./upload.js";
import { viewer } from "./viewer.js";

const SEARCH_DELAY = 250; // ms after the last key until the search begins

const KEY_HELP = [
  ["← → ↑ ↓", "the next picture"],
  ["Enter", "show it large; Escape goes back"],
  ["1 – 5", "give stars; 0 takes them back"],
  ["x", "choose it, Shift and an arrow several"],
  ["Ctrl A", "choose all"],
  ["Delete", "remove"],
  ["Ctrl Z", "undo"],
  ["d", "download the original"],
  ["f", "filter"],
  ["/", "search"],
  ["?", "this help"],
];

/** The images that a key applies to: the one shown large, else the chosen ones, else the one with the focus. */
function targetImages() {
  if (viewer.isOpen) return [viewer.image];
  if (choice.images.size) return chosenImages();
  const image = focusedImage();
  return image ? [image] : [];
}

function openHelp() {
  const lines = KEY_HELP.flatMap(([key, meaning]) => [makeElement("dt", "", key), makeElement("dd", "", meaning)]);
  $("key-list").replaceChildren(...lines);
  $("help-dialog").showModal();
  moveNotices();
}

const removeTargets = () => (viewer.isOpen ? viewer.remove() : remove(targetImages()));
const KEY_ACTIONS = {
  "?": openHelp,
  "/": () => viewer.isOpen || $("search-text").focus(),
  d: () => download(targetImages(), !viewer.isOpen),
  f: () => isAtLeast("contributor") && !state.showsTrash && openFilter(targetImages()),
  Delete: removeTargets,
  Backspace: removeTargets,
  ArrowRight: () => viewer.isOpen && viewer.show(viewer.index + 1),
  ArrowLeft: () => viewer.isOpen && viewer.show(viewer.index - 1),
  Escape: () => !viewer.isOpen && clearChoice(),
};

document.addEventListener("keydown", (event) => {
  const isTyping = event.target.closest("input, select, textarea");
  if (isTyping || event.altKey || $("help-dialog").open || $("filter-dialog").open) return;
  const hasControl = event.ctrlKey || event.metaKey;
  if (hasControl && event.key === "z") undo();
  else if (hasControl && event.key === "a" && !viewer.isOpen) chooseAll();
  else if (hasControl) return;
  else if (/^[0-5]$/.test(event.key)) rate(targetImages(), Number(event.key) || null);
  else if (!viewer.isOpen && event.target.closest("#tiles") && handleTileKey(event)) event.preventDefault();
  else if (event.key in KEY_ACTIONS) KEY_ACTIONS[event.key]();
  else return;
  if (event.key !== "Escape") event.preventDefault();
});

$("help-button").onclick = openHelp;
$("close-help-button").onclick = () => $("help-dialog").close();
$("help-dialog").addEventListener("close", moveNotices);
$("select-button").onclick = () => {
  if (choice.isActive) return clearChoice();
  choice.isActive = true;
  showChoiceBar();
};
$("trash-button").onclick = () => {
  state.showsTrash = !state.showsTrash;
  $("trash-button").setAttribute("aria-pressed", state.showsTrash);
  $("search-form").hidden = state.showsTrash;
  clearChoice();
  search();
};
$("choose-all-button").onclick = chooseAll;
$("end-choice-button").onclick = clearChoice;
$("download-choice-button").onclick = () => download(chosenImages());
$("filter-choice-button").onclick = () => openFilter(chosenImages());
$("remove-choice-button").onclick = () => remove(chosenImages());
$("restore-choice-button").onclick = () => restore(chosenImages());

let searchTimer = 0;
$("search-text").oninput = () => {
  clearTimeout(searchTimer);
  searchTimer = setTimeout(search, SEARCH_DELAY);
};
$("sort-order").onchange = search;
$("search-form").onsubmit = (event) => event.preventDefault();

// Pasted files are added like dropped ones.
addEventListener("paste", (event) => startUpload([...(event.clipboardData?.files ?? [])]));
new ResizeObserver(() => {
  measureGrid();
  drawGridSoon();
}).observe($("grid"));

if (history.state?.viewer) history.replaceState(null, "");
measureGrid();
loadMe().then(drawGrid, () => {});
followNews();
loadStage();
loadPage(0);
