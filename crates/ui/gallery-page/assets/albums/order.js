// Which albums the list shows, and in which order. The order is remembered; the search lasts as long as the browser's tab.

import { h } from "../core/dom.js";
import { locale, t } from "../core/language.js";
import { recall, recallInTab, remember, rememberInTab } from "../core/memory.js";
import { nameOf } from "../core/names.js";
import { folded } from "../core/text.js";

/** @typedef {import("../core/types.js").Album} Album */

/** It sorts after every day, so an album without dated photos counts as the newest. */
const NO_DAY = "9";

/** @type {Record<string, {label: string, compare: (a: Album, b: Album) => number}>} */
const ORDERS = {
  newest: { label: t("Newest first"), compare: (a, b) => (b.last ?? NO_DAY).localeCompare(a.last ?? NO_DAY) },
  oldest: { label: t("Oldest first"), compare: (a, b) => (a.first ?? NO_DAY).localeCompare(b.first ?? NO_DAY) },
  name: { label: t("By name"), compare: (a, b) => a.name.localeCompare(b.name, locale, { numeric: true }) },
  size: { label: t("Most photos first"), compare: (a, b) => b.count - a.count },
};

/** The name of the order that the user has chosen last. */
const chosenOrder = () => Object.keys(ORDERS).find((name) => name === recall("albums.order")) ?? "newest";

/**
 * The albums in the order of their list, wherever they are shown. Deleted ones come last.
 * @param {Album[]} albums
 * @param {string} [order]
 */
export function inOrder(albums, order = chosenOrder()) {
  return [...albums].sort((a, b) => Number(a.deleted) - Number(b.deleted) || ORDERS[order].compare(a, b));
}

/** Whether a word is in an album's name, its description or a member's name, or is one of its years. @type {(album: Album, word: string) => boolean} */
function matches({ name, description, members, first, last }, word) {
  const isOneOfItsYears = /^\d{4}$/.test(word) && first && last && first.slice(0, 4) <= word && word <= last.replace("0s", "9").slice(0, 4);
  const texts = [name, description ?? "", ...members.map((member) => nameOf(member.name))];
  return Boolean(isOneOfItsYears) || texts.some((text) => folded(text).includes(word));
}

/**
 * The field and the choice above the albums.
 * @param {() => void} onChange
 */
export function albumFinder(onChange) {
  const onInput = () => {
    rememberInTab("albums.search", field.value || null);
    onChange();
  };
  const fieldProps = { type: "search", "aria-label": t("Search the albums"), placeholder: t("Search"), autocomplete: "off", dir: "auto" };
  /** @type {HTMLInputElement} */
  const field = h("input", { ...fieldProps, value: recallInTab("albums.search") ?? "", on: { input: onInput } });

  const onChoice = () => {
    remember("albums.order", order.value);
    onChange();
  };
  const options = Object.entries(ORDERS).map(([value, { label }]) => h("option", { value }, label));
  /** @type {HTMLSelectElement} */
  const order = h("select", { "aria-label": t("Order"), value: chosenOrder(), on: { change: onChoice } }, options);

  return {
    element: h("div", { class: "album-finder", role: "search" }, field, order),

    get words() {
      return field.value.trim();
    },

    clear() {
      field.value = "";
      field.focus();
      onInput();
    },

    /** The albums that fit the search, in the chosen order. @param {Album[]} albums */
    arrange(albums) {
      const words = folded(field.value).split(/\s+/).filter(Boolean);
      const found = albums.filter((album) => words.every((word) => matches(album, word)));
      return inOrder(found, order.value);
    },
  };
}
