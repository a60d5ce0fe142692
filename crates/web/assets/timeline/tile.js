// The elements of the timeline: the tile of one photo with its marks, and the heading of a day.

import { h, icon } from "../core/dom.js";
import { sources } from "../core/sources.js";
import { clean, count, day, duration, month } from "../core/text.js";

/** @typedef {import("../core/types.js").Tile} Tile */

const RETRY_FIRST = 3000; // ms until a missing picture is asked for again; it doubles each time
const RETRY_MAX = 60_000;

/** What each mark on a tile shows, and says to a screen reader. @param {Tile} tile */
function marksOf({ kind, duration_ms, live, beneath, stars, comments, local, copies, lost, is_new }) {
  const length = duration_ms ? duration(duration_ms) : "";
  const hidden = (beneath ?? 0) - (live ? 1 : 0);
  const mean = typeof stars === "number" && `${Number(stars.toFixed(1))}`;
  return [
    is_new && { place: "new", text: "New", says: "new" },
    (kind === "film" || kind === "clip") && { place: "kind", icon: "play", text: length, says: `${kind} ${length}`.trim() },
    live && { place: "kind", icon: "live", says: "Live Photo" },
    hidden > 0 && { place: "kind", icon: "stack", text: `${hidden + 1}`, says: `stack of ${hidden + 1}` },
    mean && { place: "talk", icon: "star", text: mean, says: `${mean} stars` },
    comments && { place: "talk", icon: "comment", text: `${comments}`, says: count(comments, "comment") },
    lost && { place: "lost", icon: "warning", text: "Lost", says: "lost: no member has the original" },
    local && copies === 1 && { place: "safety", icon: "laptop", says: "only on this machine" },
  ].flatMap((mark) => (mark ? [mark] : []));
}

export class TileElement {
  element = h("a", { class: "tile", draggable: false });
  offset = 0;
  /** @type {Tile | null} */
  tile = null;
  #picture = document.createElement("img");
  #address = "";
  #marks = "";
  #retryDelay = RETRY_FIRST;
  #retryTimer = 0;

  constructor() {
    Object.assign(this.#picture, { alt: "", draggable: false, decoding: "async" });
    this.#picture.onload = () => {
      this.element.classList.add("loaded");
      delete this.element.dataset.missing;
    };
    this.#picture.onerror = () => this.#showMissing();
    this.element.append(this.#picture);
  }

  /** Gives it only its name and its link, which is quick. @param {Tile} tile @param {string} link */
  label(tile, link, marks = marksOf(tile)) {
    this.element.setAttribute("href", link);
    this.element.ariaLabel = clean([tile.name, tile.caption, day(tile.taken), ...marks.map((mark) => mark.says)].filter(Boolean).join(", "));
  }

  /** @param {Tile} tile @param {string} link @param {string} address The picture's. @param {boolean} isInSight */
  show(tile, link, address, isInSight) {
    if (tile === this.tile) return;
    this.tile = tile;
    const marks = marksOf(tile);
    this.label(tile, link, marks);
    if (JSON.stringify(marks) !== this.#marks) {
      this.#marks = JSON.stringify(marks);
      for (const old of this.element.querySelectorAll(".tile-marks")) old.remove();
      for (const place of new Set(marks.map((mark) => mark.place))) {
        const here = marks.filter((mark) => mark.place === place);
        const title = here.map((mark) => mark.says).join(", ");
        // The style sheet draws the texts: they are a part of the picture, and the tile's name says them in full.
        const parts = here.flatMap((mark) => [mark.icon ? icon(mark.icon) : null, mark.text ? h("span", { "data-text": mark.text }) : null]);
        this.element.append(h("span", { class: `tile-marks tile-${place}`, title, "aria-hidden": "true" }, parts));
      }
    }
    // The list was loaded anew, so a missing picture may have come.
    if (address !== this.#address || this.element.dataset.missing) {
      this.#address = address;
      this.#picture.fetchPriority = isInSight ? "high" : "low";
      sources.show(this.#picture, address);
    }
  }

  #showMissing() {
    if (!this.tile) return;
    this.element.classList.remove("loaded");
    const { local, lost, name, author, kind } = this.tile;
    const why = kind === "film" && !lost ? "\nThe program ffmpeg makes one" : "";
    this.element.dataset.missing = clean(local || lost ? `No preview\n${name}${why}` : `Not here yet${author ? `\nIt comes when ${author} is online` : ""}`);
    clearTimeout(this.#retryTimer);
    this.#retryTimer = setTimeout(() => sources.show(this.#picture, this.#address), this.#retryDelay);
    this.#retryDelay = Math.min(RETRY_MAX, this.#retryDelay * 2);
  }

  remove() {
    this.tile = null;
    clearTimeout(this.#retryTimer);
    // This ends the download, which would hold one of the browser's six connections.
    sources.drop(this.#picture);
    this.element.remove();
  }
}

/**
 * The heading above the first photo of a day. The first day of a month names the month too.
 * @param {import("./layout.js").Cell} cell @param {number} room The width up to the next heading. @param {boolean} canChoose
 */
export function headingElement({ tile, begins, offset }, room, canChoose) {
  const hasRoomForMonth = begins === "month" && tile.taken !== null && room >= 215;
  const isDayWithYear = begins === "month" && !hasRoomForMonth;
  const [weekday, number, name, year] = day(tile.taken).split(" ");
  const parts = [room >= 130 && weekday, number, name?.slice(0, 3), isDayWithYear && year];
  const text = tile.taken ? parts.filter(Boolean).join(" ") : day(null);
  const label = tile.taken ? `Choose all of ${text}` : "Choose all that have no date";
  const chooses = { type: "button", tabindex: "-1", "aria-label": label, title: label, "data-offset": offset };
  return h(
    "div",
    { class: isDayWithYear ? "day-heading begins-month" : "day-heading" },
    begins === "month" && h("h2", { class: hasRoomForMonth ? null : "visually-hidden" }, month(tile.taken)),
    canChoose ? h("button", chooses, text) : h("span", {}, text),
  );
}
