// The list of keys that `?` shows.

import { dialog } from "./dialogs.js";
import { h } from "./dom.js";
import { t } from "./language.js";

/** For each place its keys, parted by spaces, and what they do. */
const KEYS = {
  [t("Everywhere")]: [
    ["Tab", t("The next button or field")],
    ["Esc", t("Close, or end the choice")],
    ["Ctrl+Z", t("Undo")],
    ["?", t("This list")],
  ],
  [t("Photos")]: [
    ["← → ↑ ↓", t("The next photo")],
    ["Enter", t("Open it")],
    ["X", t("Choose it")],
    ["Shift+X", t("Choose its whole day")],
    ["Shift+→", t("Choose all on the way")],
    ["Home End", t("The first, the last")],
    ["Ctrl+A", t("Choose all")],
    ["/", t("Search")],
  ],
  [t("In the viewer")]: [
    ["← →", t("The previous or next photo")],
    ["+ - Z", t("Zoom; the arrows then move the photo")],
    [t("Space|key"), t("Play a video or a Live Photo")],
    ["Shift+← Shift+→", t("Move through a video by 10 seconds")],
    ["M", t("Sound on or off")],
    ["S", t("Slideshow")],
    ["Shift+F", t("Full screen")],
    ["I", t("Details")],
    ["C", t("Write a comment")],
    ["B", t("Before and after, for a version")],
  ],
  [t("One photo, or the chosen ones")]: [
    ["1–5", t("Give stars; 0 takes them back")],
    ["D", t("Download")],
    ["F", t("Edit")],
    ["Alt ↑ ↓", t("Move, in an arranged album")], // untranslated
    [t("Delete|key"), t("Move to the trash")],
  ],
  [t("Map")]: [
    ["← → ↑ ↓", t("Move it")],
    ["+ - 0", t("Zoom; show all photos")],
  ],
  [t("Editor")]: [
    ["B", t("Before and after")],
    ["← → ↑ ↓", t("Move the frame, or its corner; with Shift further")],
    ["Ctrl+S", t("Save")],
  ],
};

export function showKeys() {
  const line = (/** @type {string[]} */ [keys, meaning]) => [
    h("dt", null, keys.split(" ").map((key) => h("kbd", null, key.replace(/^Ctrl/, t("Ctrl|key"))))),
    h("dd", null, meaning),
  ];
  const sections = Object.entries(KEYS).map(([place, keys]) => h("section", null, h("h3", null, place), h("dl", null, keys.map(line))));
  dialog({ title: t("Keyboard shortcuts"), body: h("div", { class: "keys", tabindex: 0, role: "group", "aria-label": t("Keyboard shortcuts") }, h("div", null, sections)) });
}
