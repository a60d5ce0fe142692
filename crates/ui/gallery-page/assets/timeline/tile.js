// The elements of the timeline: the tile of one photo with its marks, and the headings of a day and of a chapter.

import { button, h, icon } from "../core/dom.js";
import { isBuiltInLocale, locale, t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { sources } from "../core/sources.js";
import { builtInDay, clean, day, duration, grouped, month, roughDate } from "../core/text.js";

/** @typedef {import("../core/types.js").Tile} Tile */

const RETRY_FIRST = 3000; // ms until a missing picture is asked for again; it doubles each time
const RETRY_MAX = 60_000;

/** Whether only the copy on this computer counts. @param {Tile} tile */
export const isOnlyHere = ({ local, copies }) => local && copies === 1;

/** What each mark on a tile shows, and says to a screen reader. @param {Tile} tile */
function marksOf(tile) {
  const { kind, duration_ms, live, beneath, stars, comments, copies, lost, is_new, is_favourite } = tile;
  const length = duration_ms ? duration(duration_ms) : "";
  const hidden = (beneath ?? 0) - (live ? 1 : 0);
  // The heart stands for five stars, so they are not shown beside it.
  const mean = typeof stars === "number" && !(is_favourite && stars === 5) && grouped(Number(stars.toFixed(1)));
  return [
    is_new && { place: "new", text: t("New"), says: t("new") },
    (kind === "film" || kind === "clip") && { place: "kind", icon: "play", text: length, says: `${t("video")} ${length}`.trim() },
    live && { place: "kind", icon: "live", says: t("Live Photo") },
    hidden > 0 && { place: "kind", icon: "stack", text: `${hidden + 1}`, says: tn(hidden + 1, "{n} file", "{n} files") },
    is_favourite && { place: "talk", icon: "heart", says: t("Favourite") },
    mean && { place: "talk", icon: "star", text: mean, says: t("{stars} stars", { stars: mean }) },
    comments && { place: "talk", icon: "comment", text: `${comments}`, says: tn(comments, "{n} comment", "{n} comments") },
    lost && !copies && { place: "lost", icon: "warning", text: t("Lost"), says: t("lost: no member has the original") },
    lost && copies && { place: "lost", icon: "warning", text: t("On no computer"), says: t("A backup, an export or a vault had a copy") },
    isOnlyHere(tile) && { place: "safety", icon: "laptop", says: t("only the copy on this computer counts") },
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
    const none = [t("No preview"), name, kind === "film" && !lost && t("The program ffmpeg makes one")];
    const later = [t("Not here yet"), author && t("It comes when {who} is online", { who: nameOf(author) })];
    this.element.dataset.missing = clean((local || lost ? none : later).filter(Boolean).join("\n"));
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

/** Making a format takes longer than drawing a row. @type {Record<string, Intl.DateTimeFormat>} */
const dayFormats = {};

/** `Sat, 13 Jul`. @param {string} taken @param {boolean} hasWeekday @param {boolean} hasYear */
export function shortDay(taken, hasWeekday, hasYear) {
  const time = Date.parse(taken.slice(0, 10));
  if (Number.isNaN(time) || roughDate(taken)) return day(taken);
  if (isBuiltInLocale) return builtInDay(new Date(time), { hasWeekday, hasYear, length: "short" });
  /** @type {Intl.DateTimeFormatOptions} */
  const options = { weekday: hasWeekday ? "short" : undefined, day: "numeric", month: "short", year: hasYear ? "numeric" : undefined, timeZone: "UTC" };
  return (dayFormats[`${hasWeekday} ${hasYear}`] ??= new Intl.DateTimeFormat(locale, options)).format(time);
}

/**
 * The heading above the first photo of a day. The first day of a month names the month too.
 * @param {import("./layout.js").Cell} cell @param {number} room The width up to the next heading. @param {boolean} canChoose
 */
export function headingElement({ tile, begins, offset }, room, canChoose) {
  const hasRoomForMonth = begins === "month" && tile.taken !== null && !roughDate(tile.taken) && room >= 215;
  const isDayWithYear = begins === "month" && !hasRoomForMonth;
  const text = tile.taken ? shortDay(tile.taken, room >= 130, isDayWithYear) : day(null);
  const label = tile.taken ? t("Choose all of {day}", { day: text }) : t("Choose all that have no date");
  const chooses = { type: "button", tabindex: "-1", "aria-label": label, title: label, "data-offset": offset };
  return h(
    "div",
    { class: isDayWithYear ? "day-heading begins-month" : "day-heading" },
    begins === "month" && h("h2", { class: hasRoomForMonth ? null : "visually-hidden" }, month(tile.taken)),
    canChoose ? h("button", chooses, text) : h("span", {}, text),
  );
}

/** @param {import("./tiles.js").Chapter} chapter @param {import("./grid.js").Options["editChapter"]} edit */
export function chapterElement({ title, text }, edit) {
  const editButton = title && edit && button({ label: t("Change {title}", { title }), icon: "pencil", iconOnly: true, kind: "plain", onClick: () => edit({ title, text }) });
  return h("div", { class: "chapter-heading" }, h("div", null, h("h2", { dir: "auto" }, title ?? t("More photos")), editButton), text && h("p", { dir: "auto" }, text));
}
