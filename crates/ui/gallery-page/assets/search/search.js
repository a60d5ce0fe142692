// The search above the timeline. The page's address says what is wanted, so Back and bookmarks work; tag and order narrow and sort it.
// A guest's search only compares names, as does a text with a `*`.

import { mapAddress } from "../all/albums.js";
import { ApiError } from "../core/api.js";
import { fill, h, icon, useStyle } from "../core/dom.js";
import { isEnglish, t, tn } from "../core/language.js";
import { recall, remember } from "../core/memory.js";
import { go } from "../core/router.js";
import { thumbnail } from "../core/thumbnail.js";
import { nodeText } from "../core/wording.js";
import { placeTitle } from "../map/names.js";
import { indexing, isIndexing, runReading } from "./indexing.js";
import { listInOrder, listOfFiles } from "./listings.js";
import { action, coverage, explanation, offer, suggestions } from "./notes.js";
import { listAddress, wantedAt } from "./wanted.js";

/** Resolves when the search can be shown. */
export const searchStyle = useStyle(import.meta.url, "search.css");

/**
 * @typedef {{api: import("../core/types.js").Api, me: import("../core/types.js").Me, base: string, favourites?: boolean, person?: string, tag?: string, signal: AbortSignal}} Album
 * @typedef {{form: HTMLFormElement, field: HTMLInputElement, tiles: import("../timeline/tiles.js").TileList, onChange: () => void}} Parts
 * @typedef {import("../timeline/tiles.js").View} View
 */

const TYPING_PAUSE = 300; // ms after the last key until the search begins
const ORDERS = { best: t("Best first"), newest: t("Newest first"), oldest: t("Oldest first"), added: t("Last added first"), name: t("By name"), rating: t("Best rated first") };
const BY_DAY = ["newest", "oldest"];

export class Search {
  #tag = h("select", { "aria-label": t("Tag"), hidden: true });
  #kind = h("select", { "aria-label": t("Kind") });
  #order = h("select", { "aria-label": t("Order") });
  #subject = h("span", { class: "search-subject", hidden: true });
  #notes = h("div", { class: "search-notes" });
  #status = h("p", { class: "visually-hidden", role: "status" });
  /** @type {import("./wanted.js").Wanted | null} */
  #wanted = null;
  /** Empty until the user chooses one. */
  #chosenOrder = "";
  #wantsMore = false;
  /** @type {import("./listings.js").Hits | null} */
  #hits = null;
  /** Why the node has refused the search. */
  #refusal = "";
  /** @type {import("./wanted.js").Place[]} */
  #places = [];
  #drawn = "";
  /** Ends the requests for what is no longer wanted: a browser has few connections. */
  #search = new AbortController();
  #searches = 0;
  #timer = 0;
  #album;
  #parts;

  /** @param {Album} album @param {Parts} parts */
  constructor(album, parts) {
    const [{ me, signal }, { form, field, tiles, onChange }] = [(this.#album = album), (this.#parts = parts)];
    if (!me.guest) field.placeholder = t("Things, places, dates, words");
    field.before(this.#subject);
    field.after(this.#kind, this.#tag, this.#order);
    form.append(this.#notes, this.#status);
    this.#kind.hidden = this.#order.hidden = Boolean(me.guest);
    const kinds = { "": t("Photos and videos"), films: t("Videos only"), ...(!album.favourites && { favourites: t("Favourites") }) };
    fill(this.#kind, Object.entries(kinds).map(([value, label]) => h("option", { value }, label)));
    this.#kind.addEventListener("change", onChange);
    field.addEventListener("input", () => this.#searchSoon());
    field.addEventListener("keydown", (event) => this.#onKey(event));
    this.#tag.addEventListener("change", onChange);
    this.#order.addEventListener("change", () => {
      const { value } = this.#order;
      // Without a search these are the order of the timeline itself, which is remembered.
      const isOfTimeline = this.#isOfTimeline && (BY_DAY.includes(value) || value === "album");
      if (isOfTimeline && value !== "album") tiles.isOldestFirst = value === "oldest";
      if (isOfTimeline && this.#hasAlbumOrder) tiles.order = value === "album" ? "album" : "date";
      this.#chosenOrder = isOfTimeline ? "" : value;
      this.#draw();
      onChange();
    });
    const searchAgain = () => {
      this.#draw();
      if (this.#isRanked) tiles.reload().catch(() => {});
    };
    indexing.addEventListener("change", searchAgain, { signal });
    signal.addEventListener("abort", () => {
      clearTimeout(this.#timer);
      this.#search.abort();
    });
    // It was typed while this file was loaded.
    if (field.value) this.#searchSoon();
    this.#draw();
  }

  /** The text that names are compared with, if that is all that the search does. */
  get #name() {
    const { words } = this.#wanted ?? {};
    return this.#album.me.guest || words?.includes("*") ? words : undefined;
  }

  get #isRanked() {
    return Boolean(this.#wanted?.similar ?? this.#wanted?.words) && !this.#name;
  }

  /** Whether the timeline can list what is wanted by itself. */
  get #isOfTimeline() {
    return !this.#wanted || Boolean(this.#name);
  }

  get #hasAlbumOrder() {
    const { tiles } = this.#parts;
    return this.#isOfTimeline && (tiles.isArranged || tiles.order !== null);
  }

  get #timelineOrder() {
    return this.#parts.tiles.isOldestFirst ? "oldest" : "newest";
  }

  get #orderNow() {
    const order = this.#chosenOrder || "best";
    // An order of days that was chosen for some hits ends with them.
    if (this.#isOfTimeline && BY_DAY.includes(order)) return this.#timelineOrder;
    return order === "best" && !this.#isRanked ? this.#timelineOrder : order;
  }

  /** Takes the timeline's order, also for hits that were ranked. */
  followOrder() {
    this.#chosenOrder = this.#isRanked ? this.#timelineOrder : "";
    this.#draw();
  }

  /** @returns {View} */
  get view() {
    return { name: this.#name, ...(this.#kind.value && { [this.#kind.value]: true }), tag: this.#tag.value || undefined };
  }

  get narrows() {
    return Boolean(this.#wanted) || Object.values(this.view).some(Boolean);
  }

  /** What to say if nothing is found. */
  get nothingText() {
    if (!this.#wanted) return null;
    const { words, similar } = this.#wanted;
    if (this.#name) return t("No photo here has “{words}” in its name.", { words });
    if (this.#refusal && isEnglish) return this.#refusal;
    if (words && this.#hits?.unreadable_words) return t("Only words were searched");
    if (words && this.#hits?.weaker) return t("There is no good match for “{words}”. Look at the weaker ones.", { words });
    if (words) return t("No photo here matches “{words}”.", { words });
    if (similar) return this.#hits?.indexed?.model === false ? t("Finding similar photos needs the model.") : t("No other photo looks like this one.");
    return t("No photo here was taken there.");
  }

  /** Null if the timeline lists this view by itself. @param {View} view @returns {import("../timeline/tiles.js").Source | null} */
  sourceFor({ name, ...others }) {
    const [wanted, order] = [name ? null : this.#wanted, this.#orderNow];
    if (!wanted && BY_DAY.includes(order)) return null;
    const isNarrowed = Boolean(wanted) || Object.values(others).some(Boolean);
    // Only this list has no limit.
    if (!isNarrowed && !this.#album.api.isAll) return { narrows: false, list: () => listInOrder(this.#album.api, order, name) };
    const more = this.#wantsMore;
    return { narrows: true, list: (view) => this.#find({ wanted, order, more, view }) };
  }

  /** Loads what the user can choose from. */
  async open() {
    const { api, me } = this.#album;
    if (me.guest) return;
    /** @type {{tags: {tag: string, images: number}[]}} */
    const { tags } = api.isAll ? { tags: [] } : await api.run("tags").catch(() => ({ tags: [] }));
    const { value } = this.#tag;
    fill(this.#tag, h("option", { value: "" }, t("Any tag")), tags.map(({ tag, images }) => h("option", { value: tag }, `${tag} (${images})`)));
    this.#tag.value = value;
    this.#tag.hidden = !tags.length;
    this.#places = (await api.run("map-places", { limit: 6 }).catch(() => ({ places: [] }))).places;
    // The node builds its catalog of words at the first search, so that happens while the user types. A number starts no model.
    if (!this.#wanted) api.run("find", { wanted: { words: "1000" } }).catch(() => {});
    this.#draw();
  }

  clear() {
    clearTimeout(this.#timer);
    [this.#timer, this.#tag.value, this.#kind.value, this.#chosenOrder] = [0, "", "", ""];
    if (this.#want(null)) go(this.#album.base);
    this.#draw();
  }

  /** Takes what an address wants, and returns whether that is something else. @param {string[]} parts */
  follow(parts) {
    const { form, field } = this.#parts;
    const wanted = wantedAt(parts);
    if (!this.#want(this.#album.me.guest && !wanted?.words ? null : wanted)) return false;
    const words = this.#wanted?.words ?? "";
    if (!this.#timer && field.value.trim() !== words) field.value = words;
    if (this.#wanted && form.hidden) this.open();
    form.hidden = !this.narrows && !this.#chosenOrder && document.activeElement !== field;
    this.#draw();
    return true;
  }

  /** @param {import("./wanted.js").Wanted | null} wanted */
  #want(wanted) {
    if (listAddress("", wanted) === listAddress("", this.#wanted)) return false;
    // The notes of the words before stay until the next are there, so that the photos do not jump at each key.
    if (!(wanted?.words && this.#wanted?.words) || wanted.words.includes("*")) this.#hits = null;
    [this.#wanted, this.#wantsMore, this.#refusal] = [wanted, false, ""];
    this.#search.abort();
    this.#search = new AbortController();
    this.#parts.form.classList.remove("searching");
    return true;
  }

  #searchSoon() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#searchNow(), TYPING_PAUSE);
  }

  #searchNow() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    const words = this.#parts.field.value.trim();
    if (words !== (this.#wanted?.words ?? "")) go(listAddress(this.#album.base, { words }), { replace: Boolean(this.#wanted?.words) });
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { form, field } = this.#parts;
    if (event.isComposing) return;
    if (event.key === "Enter") this.#searchNow();
    else if (event.key === "ArrowDown") /** @type {HTMLElement | null | undefined} */ (form.parentElement?.querySelector(".tile[tabindex='0']"))?.focus();
    else if (event.key === "Backspace" && !field.value && !this.#subject.hidden) go(this.#album.base);
    else return;
    event.preventDefault();
    // A phone's keyboard would hide the hits.
    if (event.key === "Enter" && matchMedia("(hover: none)").matches) field.blur();
  }

  /** @param {object} fields */
  async #find(fields) {
    const [{ api }, { form }] = [this.#album, this.#parts];
    const [{ signal }, number] = [this.#search, ++this.#searches];
    const isLatest = () => number === this.#searches && !signal.aborted;
    form.classList.add("searching");
    /** @type {import("./listings.js").Hits | null} */
    let hits = null;
    let refusal = "";
    try {
      hits = await runReading(api, "find", fields, signal);
    } catch (error) {
      // An address may name a photo or a place that is not there.
      if (!(error instanceof ApiError && ["usage", "not_found", "too_large"].includes(error.code))) throw error;
      refusal = nodeText(error.message);
    } finally {
      if (isLatest()) form.classList.remove("searching");
    }
    if (isLatest()) {
      [this.#hits, this.#refusal] = [hits, refusal];
      this.#draw();
    }
    return listOfFiles(api, hits ?? { files: [], months: null });
  }

  #draw() {
    const [{ api, me }, { field }, wanted, hits] = [this.#album, this.#parts, this.#wanted, this.#hits];
    const isDeclined = recall("model") === "declined";
    const state = JSON.stringify([wanted, { ...hits, files: null, months: null }, this.#orderNow, this.#hasAlbumOrder, this.#parts.tiles.order, this.#places, isDeclined, isIndexing()]);
    // What is drawn anew loses the focus.
    if (me.guest || state === this.#drawn) return;
    this.#drawn = state;
    const hadFocus = this.#notes.contains(document.activeElement);
    fill(this.#order, Object.entries(ORDERS).slice(this.#isRanked ? 0 : 1).map(([value, label]) => h("option", { value }, label)));
    if (this.#hasAlbumOrder) this.#order.prepend(h("option", { value: "album" }, t("The album's order")));
    this.#order.value = this.#hasAlbumOrder && !this.#chosenOrder && this.#parts.tiles.order !== "date" ? "album" : this.#orderNow;
    this.#subject.hidden = !wanted || Boolean(wanted.words);
    const title = h("bdi", null, wanted?.similar ? t("Similar to {name}", { name: hits?.title ?? "…" }) : hits ? placeTitle(hits) : wanted?.place);
    if (!this.#subject.hidden) fill(this.#subject, wanted?.similar ? thumbnail(api, api.isAll ? null : { hash: wanted.similar }) : icon("place"), title);
    fill(this.#notes, hits && explanation(hits), hits ? this.#notesOn(hits, isDeclined && !wanted?.similar) : !wanted && suggestions(this.#album, this.#places));
    fill(this.#status, hits && tn(hits.total, "{n} photo found", "{n} photos found"));
    if (hadFocus && matchMedia("(hover: hover)").matches) field.focus();
  }

  /** @param {import("./listings.js").Hits} hits @param {boolean} isDeclined Whether the offer of the model is folded. */
  #notesOn(hits, isDeclined) {
    const { api, base } = this.#album;
    const answer = (/** @type {string} */ word) => () => {
      remember("model", word);
      if (this.#wanted?.similar) go(base);
      this.#draw();
    };
    const lacksModel = hits.indexed?.model === false;
    if (lacksModel && !isDeclined && !isIndexing()) return offer(api, hits.model_bytes, answer("declined"));
    const toggleMore = () => {
      this.#wantsMore = !this.#wantsMore;
      this.#parts.onChange();
    };
    const isOnMap = this.#wanted?.place ?? this.#wanted?.cluster;
    return h(
      "div",
      { class: "search-line" },
      this.#wantsMore ? action(t("Only the good matches"), toggleMore) : hits.weaker > 0 && action(tn(hits.weaker, "Show {n} weaker match", "Show {n} weaker matches"), toggleMore),
      isOnMap && h("a", { class: "chip", href: listAddress(mapAddress(api), this.#wanted) }, t("Show on the map")),
      hits.total > hits.files.length && h("p", null, t("The first {shown} of {total} photos", { shown: hits.files.length, total: hits.total })),
      lacksModel && (isIndexing() ? h("p", null, t("The pictures are searched once the model is here")) : [h("p", null, t("Only words were searched")), action(t("Search the pictures too"), answer(""))]),
      coverage(api, hits),
    );
  }
}
