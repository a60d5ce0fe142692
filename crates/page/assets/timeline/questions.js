// The dialogs that ask for a tag, a date and a place.

import { closed, dialog } from "../core/dialogs.js";
import { button, fill, h } from "../core/dom.js";
import { t } from "../core/language.js";

const TAGS_OFFERED_MAX = 16;

/**
 * Shows a form until a button takes its answer. Enter presses the last button.
 * @template Answer
 * @param {string} title @param {HTMLFormElement} form
 * @param {{label: string, answer: () => Answer, needsForm?: boolean}[]} choices
 * @returns {Promise<Answer | null>}
 */
async function askWith(title, form, choices) {
  let result = null;
  const buttons = choices.map(({ label, answer, needsForm = true }, index) => {
    const onClick = () => {
      if (needsForm && !form.reportValidity()) return;
      result = answer();
      element.close();
    };
    return button({ label, kind: index === choices.length - 1 ? "primary" : undefined, onClick });
  });
  form.append(h("button", { type: "submit", hidden: true }));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    buttons[buttons.length - 1].click();
  });
  const element = dialog({ title, body: form, buttons });
  await closed(element);
  return result;
}

/** @param {import("../core/api.js").Api} api @param {string} what */
export function askTag(api, what) {
  const input = h("input", { required: true, pattern: ".*\\S.*", maxlength: 200, autocomplete: "off", autocapitalize: "off", dir: "auto" });
  const known = h("div", { class: "row" });
  const offer = (/** @type {{tags: {tag: string, images: number}[]}} */ { tags }) => {
    const usual = tags.sort((a, b) => b.images - a.images).slice(0, TAGS_OFFERED_MAX);
    fill(known, usual.map(({ tag }) => h("button", { type: "button", class: "chip", on: { click: () => (input.value = tag) } }, tag)));
  };
  api.run("tags").then(offer, () => {});
  const form = h("form", { class: "column" }, h("label", { class: "field" }, t("Tag"), input), known);
  return askWith(`${t("Tag")} · ${what}`, form, [
    { label: t("Take the tag off"), answer: () => ({ word: input.value.trim(), removes: true }) },
    { label: t("Add the tag"), answer: () => ({ word: input.value.trim(), removes: false }) },
  ]);
}

/** Resolves to the fields of `set-date`. @param {string} what @param {string | null} taken */
export function askDate(what, taken) {
  const date = h("input", { type: "date", required: true, min: "1000-01-01", max: "9999-12-31", value: taken?.slice(0, 10) ?? "" });
  const time = h("input", { type: "time" });
  const shift = h("input", { placeholder: "-7h", autocomplete: "off", autocapitalize: "off" });
  shift.addEventListener("input", () => (date.disabled = time.disabled = shift.value.trim() !== ""));
  /** @type {(label: string, input: HTMLElement, hint?: string) => HTMLElement} */
  const field = (label, input, hint) => h("label", { class: "field" }, label, input, hint && h("small", { class: "muted" }, hint));
  const form = h(
    "form",
    { class: "column" },
    field(t("Day"), date),
    field(t("Time"), time, t("Left empty, each photo keeps its time of day.")),
    field(t("Or shift by"), shift, t("For a camera whose clock was wrong: -7h, 30m, 1d 2h, 2mo, -1y.")),
  );
  /** @type {() => object} */
  const answer = () => (date.disabled ? { shift: shift.value.trim() } : { to: `${date.value} ${time.value}`.trim() });
  /** @type {() => object} */
  const clear = () => ({ clear: true });
  return askWith(`${t("Change the date")} · ${what}`, form, [
    { label: t("As in the file"), answer: clear, needsForm: false },
    { label: t("Change"), answer },
  ]);
}

/** Resolves to the fields of `set-place`. @param {string} what @param {string} value */
export function askPlace(what, value) {
  const input = h("input", { required: true, pattern: ".*\\S.*", maxlength: 200, autocomplete: "off", dir: "auto", value });
  const hint = h("small", { class: "muted" }, t("A name, such as “Rome” or “Paris, Texas”, or coordinates: 41.89, 12.49. Members see it, guests do not."));
  const form = h("form", { class: "column" }, h("label", { class: "field" }, t("Place"), input, hint));
  /** @type {() => {to?: string, clear?: boolean}} */
  const answer = () => ({ to: input.value.trim() });
  /** @type {typeof answer} */
  const clear = () => ({ clear: true });
  return askWith(`${t("Set the place")} · ${what}`, form, [
    { label: t("As in the file"), answer: clear, needsForm: false },
    { label: t("Set"), answer },
  ]);
}
