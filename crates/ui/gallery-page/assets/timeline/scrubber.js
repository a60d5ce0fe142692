// The strip with the years beside the timeline. A place on it stands for a place in the list of photos, not in the height, so it
// stays still while guessed heights become real.

import { h } from "../core/dom.js";
import { t } from "../core/language.js";
import { month as monthText } from "../core/text.js";
import { lastBegun } from "./layout.js";

const YEAR_ROOM = 20; // pixels that the label of a year needs
const SNAP = 8; // pixels within which the pointer goes to the beginning of a month
const AWAKE = 1800; // ms for which the handle stays after scrolling

export class Scrubber {
  #years = h("div", { class: "scrubber-years", "aria-hidden": "true" });
  #label = h("span", {});
  #handle = h("div", { class: "scrubber-handle", "aria-hidden": "true" }, this.#label);
  #hint = h("div", { class: "scrubber-hint", "aria-hidden": "true" });
  element = h(
    "div",
    { class: "scrubber", role: "slider", tabindex: "0", "aria-label": t("Go to a month"), "aria-orientation": "vertical", "aria-valuemin": "0" },
    this.#years,
    this.#hint,
    this.#handle,
  );
  /** @type {{month: string, title?: string | null, first: number}[]} */
  #months = [];
  #total = 0;
  #yearsHeight = 0;
  #offset = 0;
  #awakeTimer = 0;
  #goTo;

  /** @param {(offset: number) => void} goTo @param {AbortSignal} signal */
  constructor(goTo, signal) {
    this.#goTo = goTo;
    const { element } = this;
    element.hidden = true;
    // A finger that takes the handle off its middle must not move it by that.
    let grip = 0;
    element.addEventListener("pointerdown", (event) => {
      if (event.button !== 0) return;
      const box = this.#handle.getBoundingClientRect();
      grip = event.pointerType === "touch" && event.target === this.#handle ? event.clientY - box.top - box.height / 2 : 0;
      element.setPointerCapture(event.pointerId);
      element.classList.add("dragging");
      if (!grip) goTo(this.#offsetAt(event.clientY));
    });
    element.addEventListener("pointermove", (event) => {
      const offset = this.#offsetAt(event.clientY - grip);
      if (element.hasPointerCapture(event.pointerId)) goTo(offset);
      this.#hint.textContent = this.#textAt(offset);
      this.#hint.style.top = this.#share(offset);
    });
    element.addEventListener("lostpointercapture", () => element.classList.remove("dragging"));
    element.addEventListener("keydown", (event) => this.#onKey(event));
    signal.addEventListener("abort", () => clearTimeout(this.#awakeTimer));
  }

  /** @param {import("./tiles.js").TileList} list */
  setList({ months, chapters, isByDay }) {
    const parts = chapters.length > 0 ? chapters.map(({ title, count }) => ({ month: "", title, count })) : months;
    this.#total = 0;
    this.#months = parts.map(({ count, ...part }) => ({ ...part, month: isByDay ? part.month : "", first: (this.#total += count) - count }));
    this.element.ariaValueMax = `${Math.max(0, parts.length - 1)}`;
    this.#drawYears();
  }

  /** @param {number} offset The photo at the top of the screen. @param {boolean} isNeeded */
  show(offset, isNeeded) {
    this.element.hidden = !isNeeded || !this.#total;
    if (this.element.hidden) return;
    // The grid calls this from its ResizeObserver. A second observer would be told too late, which browsers report as an error.
    if (this.element.clientHeight !== this.#yearsHeight) this.#drawYears();
    if (offset !== this.#offset) {
      this.element.classList.add("awake");
      clearTimeout(this.#awakeTimer);
      this.#awakeTimer = setTimeout(() => this.element.classList.remove("awake"), AWAKE);
    }
    this.#offset = offset;
    this.#handle.style.top = this.#share(offset);
    const text = this.#textAt(offset);
    if (text !== this.#label.textContent) this.#label.textContent = this.element.ariaValueText = text;
    this.element.ariaValueNow = `${this.#months.length - 1 - this.#indexAt(offset)}`;
  }

  /** @param {number} offset */
  #share(offset) {
    return `${(offset / this.#total) * 100}%`;
  }

  /** @param {number} offset */
  #indexAt(offset) {
    return lastBegun(this.#months, (month) => month.first <= offset);
  }

  /** @param {number} offset */
  #textAt(offset) {
    const { month, title } = this.#months[this.#indexAt(offset)];
    if (title) return title;
    return month ? monthText(month) : t("{done} of {total}", { done: offset + 1, total: this.#total });
  }

  /** @param {number} clientY */
  #offsetAt(clientY) {
    const { top, height } = this.element.getBoundingClientRect();
    const perPixel = this.#total / height;
    const offset = Math.max(0, Math.min(this.#total - 1, Math.round((clientY - top) * perPixel)));
    if (offset === this.#total - 1) return offset;
    const index = this.#indexAt(offset);
    const [nearest] = this.#months.slice(index, index + 2).sort((a, b) => Math.abs(a.first - offset) - Math.abs(b.first - offset));
    return Math.abs(nearest.first - offset) <= SNAP * perPixel ? nearest.first : offset;
  }

  /** The indexes of the months with which a year begins. */
  #yearStarts() {
    const yearOf = (/** @type {number} */ index) => this.#months[index]?.month.split("-")[0];
    return [...this.#months.keys()].filter((index) => yearOf(index) !== yearOf(index - 1));
  }

  #drawYears() {
    const height = (this.#yearsHeight = this.element.clientHeight);
    let free = 0;
    const labels = this.#yearStarts().flatMap((index) => {
      const { month, first } = this.#months[index];
      const y = (first / this.#total) * height;
      if (y < free || !/^\d/.test(month)) return [];
      free = y + YEAR_ROOM;
      const label = h("span", {}, month.split("-")[0]);
      label.style.top = this.#share(first);
      return [label];
    });
    this.#years.replaceChildren(...labels);
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const months = this.#months.map((month) => month.first);
    const years = this.#yearStarts().map((index) => months[index]);
    const before = (/** @type {number[]} */ starts) => starts.filter((first) => first < this.#offset).at(-1) ?? 0;
    const after = (/** @type {number[]} */ starts) => starts.find((first) => first > this.#offset) ?? this.#total - 1;
    /** @type {Record<string, number>} */
    const goals = {
      ArrowUp: before(months),
      ArrowRight: before(months),
      ArrowDown: after(months),
      ArrowLeft: after(months),
      PageUp: before(years),
      PageDown: after(years),
      Home: 0,
      End: this.#total - 1,
    };
    if (!(event.key in goals)) return;
    event.preventDefault();
    this.#goTo(goals[event.key]);
  }
}
