// The forms that ask for a tag, a date, a place and the size of JPEGs. Each stays open with its text if the node refuses it.

import { ApiError, home } from "../core/api.js";
import { fill, h } from "../core/dom.js";
import { formDialog, tickBox } from "../core/forms.js";
import { t } from "../core/language.js";
import { roughDateAsTyped } from "../core/text.js";

const TAGS_OFFERED_MAX = 16;
/** Milliseconds after the last key until the places of a name are looked up. */
const TYPING_MS = 300;
/** The long side of a JPEG for a message, in pixels. */
const SMALL_SIDE = 2048;

/** @type {(label: string, input: HTMLElement, hint?: string) => HTMLElement} */
const field = (label, input, hint) => h("label", { class: "field" }, label, input, hint && h("small", { class: "muted" }, hint));

/** @type {(name: string) => HTMLInputElement} */
const wordsInput = (name) => h("input", { name, required: true, pattern: ".*\\S.*", maxlength: 200, autocomplete: "off", dir: "auto", "data-trimmed": "yes" });

/**
 * @template Answer
 * @param {import("../core/api.js").Api} api Its tags are offered.
 * @param {string} what @param {import("../core/dom.js").Child} note
 * @param {(word: string, removes: boolean) => Promise<Answer>} submit
 */
export function askTag(api, what, note, submit) {
  const input = wordsInput("word");
  input.autocapitalize = "off";

  const known = h("div", { class: "row" });
  const offer = (/** @type {{tags: {tag: string, images: number}[]}} */ { tags }) => {
    const usual = tags.sort((a, b) => b.images - a.images).slice(0, TAGS_OFFERED_MAX);
    fill(known, usual.map(({ tag }) => h("button", { type: "button", class: "chip", on: { click: () => (input.value = tag) } }, tag)));
  };
  api.run("tags").then(offer, () => {});

  return formDialog({
    title: `${t("Tag")} · ${what}`,
    fields: [field(t("Tag"), input), known, note],
    yes: t("Add the tag"),
    other: { label: t("Take the tag off"), needsFields: true },
    submit: ({ word, other }) => submit(word, Boolean(other)),
  });
}

/**
 * @template Answer
 * @param {string} what @param {string | null} taken @param {import("../core/dom.js").Child} note
 * @param {(fields: object) => Promise<Answer>} submit Gets the fields of `set-date`.
 */
export function askDate(what, taken, note, submit) {
  const typedRoughly = roughDateAsTyped(taken);
  const date = h("input", { type: "date", required: true, min: "1000-01-01", max: "9999-12-31", value: typedRoughly ? "" : (taken?.slice(0, 10) ?? "") });
  const time = h("input", { type: "time" });
  const shift = h("input", { placeholder: "-7h", autocomplete: "off", autocapitalize: "off" });
  const rough = h("input", { placeholder: "1965", autocomplete: "off", value: typedRoughly ?? "" });
  const enableFields = () => {
    rough.disabled = shift.value.trim() !== "";
    date.disabled = time.disabled = rough.disabled || rough.value.trim() !== "";
  };
  for (const input of [shift, rough]) input.addEventListener("input", enableFields);
  enableFields();

  const typed = () => (rough.disabled ? { shift: shift.value.trim() } : { to: rough.value.trim() || `${date.value} ${time.value}`.trim() });
  return formDialog({
    title: `${t("Change the date")} · ${what}`,
    fields: [
      field(t("Day"), date),
      field(t("Time"), time, t("Left empty, each photo keeps its time of day.")),
      field(t("Or only roughly"), rough, t("A decade, a year or a month: 1960s, 1965, 1965-07.")),
      field(t("Or shift by"), shift, t("For a camera whose clock was wrong: -7h, 30m, 1d 2h, 2mo, -1y.")),
      note,
    ],
    yes: t("Change"),
    other: { label: t("As in the file"), needsFields: false },
    submit: ({ other }) => submit(other ? { clear: true } : typed()),
  });
}

/**
 * @template Answer
 * @param {string} what @param {import("../core/dom.js").Child} note
 * @param {(fields: {to?: string, clear?: boolean}) => Promise<Answer>} submit Gets the fields of `set-place`.
 */
export function askPlace(what, note, submit) {
  const hint = t("A town, a region or coordinates. Only members see it.");
  const input = wordsInput("to");
  const list = h("div", { role: "radiogroup", "aria-label": t("Place"), hidden: true });
  /** The text whose places are listed. */
  let listedFor = "";

  async function listPlaces() {
    const name = input.value.trim();
    const { places } = await home.get("api/places", { name });
    if (name !== input.value.trim() || name === listedFor) return;

    listedFor = name;
    list.hidden = places.length === 0;
    fill(list, places.map((place, index) => h("label", { class: "choice" }, h("input", { type: "radio", name: "position", value: place.position, checked: index === 0 }), place.name)));
  }

  let timer = 0;
  input.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(() => listPlaces().catch(() => {}), TYPING_MS);
  });

  /** @param {Record<string, string>} values */
  async function submitSeen({ to, position }) {
    if (to === listedFor) return submit({ to: position ?? to });

    // "Home" is a town in Washington too, so photos get no place whose whole name the user has not seen.
    await listPlaces();
    if (!list.hidden) throw new ApiError({ code: "", message: t("Choose the place from the list.") });
    return submit({ to });
  }

  return formDialog({
    title: `${t("Set the place")} · ${what}`,
    fields: [field(t("Place"), input, hint), list, note],
    yes: t("Set"),
    other: { label: t("As in the file"), needsFields: false },
    submit: (values) => (values.other ? submit({ clear: true }) : submitSeen(values)),
  });
}

/** Resolves to the fields `jpegs`, `strip_gps`, `credit` and `names` of `api/download`, or to null. @param {string} what */
export function askJpegSize(what) {
  /** @type {(value: string, label: string, hint: string) => HTMLElement} */
  const choice = (value, label, hint) =>
    h("label", { class: "choice" }, h("input", { type: "radio", name: "side", value, checked: !value }), h("span", null, label, h("small", { class: "muted" }, hint)));

  const sizes = [
    choice("", t("Full size"), t("For prints")),
    choice(String(SMALL_SIDE), t("Small"), t("For a message: at most {n} pixels on the long side", { n: SMALL_SIDE })),
  ];
  const withoutPlace = tickBox(t("Remove the place from photos and videos"));
  const credit = tickBox(t("Credit the uploader if a photo names no photographer"));
  credit.input.disabled = true;

  // A small picture is meant for others, and only such a picture gets a credit.
  sizes[0].addEventListener("change", () => Object.assign(credit.input, { disabled: true, checked: false }));
  sizes[1].addEventListener("change", () => {
    withoutPlace.input.checked = true;
    credit.input.disabled = false;
  });

  const quality = h("input", { type: "number", name: "quality", min: 1, max: 100, step: 1 });
  const names = h("input", { name: "names", pattern: "[^.\\/\\\\][^\\/\\\\]*", maxlength: 60, autocomplete: "off", dir: "auto" });

  return formDialog({
    title: `${t("Download")} · ${what}`,
    fields: [
      h("div", null, sizes),
      withoutPlace.element,
      credit.element,
      field(t("JPEG quality"), quality, t("From 1 to 100. Left empty, it suits the size.")),
      field(t("Numbered file names"), names, t("For example weekend-##. Left empty, the photos keep their names.")),
    ],
    yes: t("Download"),
    submit: async ({ side }) => ({
      jpegs: { long_side: Number(side) || null, quality: Number(quality.value) || null },
      strip_gps: withoutPlace.input.checked,
      credit: credit.input.checked,
      names: names.value.trim() || null,
    }),
  });
}
