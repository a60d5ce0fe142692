// Which photos the timeline lists: the new ones, those of this day in earlier years, or what the search finds. Only the field of the
// search is here, so that it takes keys at once; all else of it is loaded when it is used.

import { button, fill, h, icon } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { recall, remember } from "../core/memory.js";
import { today } from "./tiles.js";

/** A visit lasts as long as the browser's tab, so that loading the page again keeps what is new. @param {string} key @param {string | null} [mark] */
function markOfVisit(key, mark) {
  try {
    const kept = mark ?? sessionStorage.getItem(key) ?? recall(key);
    if (kept) sessionStorage.setItem(key, kept);
    return kept;
  } catch {
    return mark ?? null;
  }
}

export class Filter {
  #field = h("input", { type: "search", maxlength: 200, autocomplete: "off", enterkeyhint: "search", dir: "auto" });
  form = h("form", { class: "timeline-filter", role: "search", hidden: true }, this.#field);
  /** @type {import("../search/search.js").Search | null} */
  #search = null;
  #newText = h("span");
  #newChip = h("button", { type: "button", class: "chip", hidden: true, on: { click: () => this.#toggle("new") } }, icon("sparkle"), this.#newText);
  #dayChip = h("button", { type: "button", class: "chip", hidden: true, on: { click: () => this.#toggle("day") } }, icon("clock"), t("On this day"));
  #seenChip = h("button", { type: "button", class: "chip", hidden: true, on: { click: () => this.#markSeen() } }, icon("check"), t("Mark as seen"));
  chips = h("div", { class: "album-chips" }, this.#newChip, this.#seenChip, this.#dayChip);
  /** @type {"new" | "day" | null} */
  #only = null;
  /** What the album had at the end of the last visit. @type {string | null} */
  #seen;
  #key;
  #tiles;
  #onChange;
  #album;
  /** @type {Element | null} */
  #opener = null;

  /**
   * @param {import("../search/search.js").Album} album
   * @param {import("./tiles.js").TileList} tiles @param {() => unknown} onChange
   */
  constructor(album, tiles, onChange) {
    const { api, me, signal } = (this.#album = album);
    this.#tiles = tiles;
    this.#onChange = onChange;
    this.#key = `seen.${api.id ?? me.album}`;
    this.#seen = markOfVisit(this.#key);
    this.#field.ariaLabel = this.#field.placeholder = me.guest ? t("Search by name") : t("Search");
    this.form.append(button({ label: t("Close the search"), icon: "close", iconOnly: true, kind: "plain", onClick: () => this.clear() }));
    this.form.addEventListener("submit", (event) => event.preventDefault());
    this.form.addEventListener("keydown", (event) => event.key === "Escape" && this.clear());
    tiles.onChange(() => this.#showChips(), signal);
    // The node cannot tell a guest's own uploads from those of others, so an upload begins a new visit.
    if (me.guest) document.addEventListener("photos-added", () => this.#beginVisit(), { signal });
    this.#tell();
  }

  /** Whether the user has left photos out. */
  get narrows() {
    return Boolean(this.#only ?? this.#search?.narrows);
  }

  /** What to say if no photo passes. */
  get nothingText() {
    const usual = { new: t("Nothing is new since your last visit."), day: t("No photo was taken on this day."), tag: t("No photo fits this choice.") };
    return this.#search?.nothingText ?? usual[this.#only ?? "tag"];
  }

  open() {
    if (this.form.hidden) this.#opener = document.activeElement;
    this.form.hidden = false;
    this.#field.select();
    this.#field.focus();
    this.#loadSearch().then((search) => search.open(), showError);
  }

  clear() {
    const wasSet = this.#tiles.isFiltered || !this.#tiles.isByDay;
    [this.form.hidden, this.#field.value, this.#only] = [true, "", null];
    if (this.#opener instanceof HTMLElement) this.#opener.focus({ preventScroll: true });
    this.#search?.clear();
    if (wasSet) this.#apply();
  }

  /** Takes the search of an address for the next reload, and resolves to whether it is another. @param {string[]} parts */
  async follow(parts) {
    const search = parts[0] && parts[0] !== "photo" ? await this.#loadSearch() : this.#search;
    const hasChanged = search?.follow(parts);
    this.#tell();
    return hasChanged;
  }

  /** Lets the timeline's order decide from the next reload on, whichever was chosen in the search. */
  followOrder() {
    this.#search?.followOrder();
    this.#tell();
  }

  async #loadSearch() {
    const { Search, searchStyle } = await import("../search/search.js");
    await searchStyle;
    return (this.#search ??= new Search(this.#album, { form: this.form, field: this.#field, tiles: this.#tiles, onChange: () => this.#apply() }));
  }

  /** @param {"new" | "day"} only */
  #toggle(only) {
    this.#only = this.#only === only ? null : only;
    this.#apply();
  }

  #beginVisit() {
    this.#seen = null;
    this.#only = null;
    this.#tell();
  }

  #markSeen() {
    this.#seen = markOfVisit(this.#key, this.#tiles.mark);
    this.#toggle("new");
  }

  #tell() {
    const view = {
      ...this.#search?.view,
      ...(this.#album.favourites && { favourites: true }),
      ...(this.#album.tag && { tag: this.#album.tag }),
      person: this.#album.person,
      new_since: (this.#only === "new" && this.#seen) || undefined,
      day: this.#only === "day" ? today().slice(5) : undefined,
    };
    this.#tiles.want({ view, source: this.#search?.sourceFor(view), seen: this.#seen });
  }

  #apply() {
    this.#tell();
    this.#onChange();
  }

  #showChips() {
    if (this.#album.favourites || this.#album.person || this.#album.tag) return;
    const { mark, newCount, onThisDay } = this.#tiles;
    remember(this.#key, mark);
    // At the first visit nothing is new, but what comes from now on is.
    if (!this.#seen) {
      this.#seen = markOfVisit(this.#key, mark);
      this.#tell();
    }
    fill(this.#newText, tn(newCount, "{n} new", "{n} new"), h("span", { class: "where-room" }, " ", t("since your last visit")));
    this.#newChip.title = t("New since your last visit");
    this.#dayChip.title = tn(onThisDay, "{n} photo from this day in earlier years", "{n} photos from this day in earlier years");
    this.#newChip.hidden = !newCount && this.#only !== "new";
    this.#dayChip.hidden = !onThisDay && this.#only !== "day";
    this.#seenChip.hidden = this.#only !== "new";
    this.#newChip.ariaPressed = String(this.#only === "new");
    this.#dayChip.ariaPressed = String(this.#only === "day");
  }
}
