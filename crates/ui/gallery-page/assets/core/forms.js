// Forms that wait for the node. After a failure they say why, and keep what was typed. It stays a draft until it is saved or cancelled.

import { closed, dialog } from "./dialogs.js";
import { button, fill, h } from "./dom.js";
import { forgetDrafts, keepDrafts } from "./drafts.js";
import { errorText, progressText, toast } from "./feedback.js";
import { t } from "./language.js";

/**
 * @typedef {object} FormOptions
 * @property {import("./dom.js").Child} fields
 * @property {string} yes The label of its button.
 * @property {{label: string, needsFields: boolean}} [other] A second way to send the form. Its values then have the key `other`.
 * @property {(values: Record<string, string>, options: import("./api.js").PostOptions) => Promise<unknown>} submit
 */

/**
 * A labelled line of text, which is required unless `props` says otherwise. With `data-trimmed`, its value has no spaces at its ends.
 * @param {string} label
 * @param {string} name Its key in the form's values.
 * @param {import("./dom.js").Props} [props]
 */
export const field = (label, name, props) =>
  h("label", { class: "field" }, label, h("input", { name, required: true, autocomplete: "off", dir: "auto", ...props }));

/** In characters. */
const ADVISED_PASSWORD_LENGTH = 8;

/**
 * A `field` in which a password is chosen. A short one gets a remark.
 * @param {Parameters<typeof field>} given
 */
export function chosenPasswordField(...given) {
  const remark = h("p", { class: "muted", role: "status", hidden: true }, t("A password this short is easy to guess. Use several words."));
  const label = field(...given);
  label.addEventListener("input", ({ target }) => {
    const { length } = [.../** @type {HTMLInputElement} */ (target).value];
    remark.hidden = length === 0 || length >= ADVISED_PASSWORD_LENGTH;
  });
  return [label, remark];
}

/**
 * @param {FormOptions & {back: {label: string, onClick: () => unknown}, signal: AbortSignal, error?: unknown}} options
 *   `signal` stops the request. `error` is shown at first.
 */
export function form({ fields, yes, other, submit, back, signal, error }) {
  const problem = h("p", { class: "problem", role: "alert" }, Boolean(error) && errorText(error));
  const doing = h("p", { class: "muted", role: "status" });
  const waiting = h("div", { class: "column", hidden: true }, h("progress", { "aria-label": yes }), doing);
  /** @type {(event: Event, values?: Record<string, string>) => Promise<void>} */
  const send = async (event, values = {}) => {
    event.preventDefault();
    if (!waiting.hidden) return;
    waiting.hidden = false;
    fill(problem);
    new FormData(element).forEach((value, name) => (values[name] = String(value)));
    for (const input of element.querySelectorAll("input")) {
      if ("trimmed" in input.dataset) values[input.name] = input.value.trim();
    }

    try {
      await submit(values, { signal, onProgress: (progress) => fill(doing, progressText(progress.doing)) });
      forgetDrafts(element);
    } catch (failure) {
      fill(problem, errorText(failure));
      // In a long form it may be out of sight.
      problem.scrollIntoView({ block: "nearest" });
    }
    waiting.hidden = true;
    fill(doing);
  };
  const leave = () => {
    // Other labels lead to another step, from which the user may come back.
    if (back.label === t("Cancel")) forgetDrafts(element);
    back.onClick();
  };
  const sendOther = (/** @type {Event} */ event) => (!other?.needsFields || element.reportValidity()) && send(event, { other: "yes" });
  const otherButton = other && button({ label: other.label, onClick: sendOther });
  const buttons = h("div", { class: "sheet-buttons" }, button({ ...back, onClick: leave }), otherButton, button({ label: yes, kind: "primary", submits: true }));
  /** @type {HTMLFormElement} */
  const element = h("form", { class: "column", on: { submit: send } }, fields, problem, waiting, buttons);
  keepDrafts(element, "form");
  return element;
}

/**
 * A form in a dialog. Resolves to what `submit` gave, or to null if the user cancels. `subject` is that of `dialog`.
 * @template T
 * @param {Omit<FormOptions, "submit"> & {title: string, subject?: string, submit: (...given: Parameters<FormOptions["submit"]>) => Promise<T>}} options
 * @returns {Promise<T | null>}
 */
export async function formDialog({ title, subject, fields, yes, other, submit }) {
  let result = null;
  const stop = new AbortController();
  const body = form({
    fields,
    yes,
    other,
    signal: stop.signal,
    back: { label: t("Cancel"), onClick: () => element.close() },
    submit: async (values, options) => {
      result = await submit(values, options);
      element.close();
    },
  });
  const element = dialog({ title, subject, body });
  body.querySelector("input")?.select();
  await closed(element);
  stop.abort();
  return result;
}

/**
 * A checkbox with its label.
 * @param {import("./dom.js").Child} label
 */
export function tickBox(label) {
  const input = h("input", { type: "checkbox" });
  return { input, element: h("label", { class: "choice" }, input, h("span", null, label)) };
}

/**
 * A button that copies a text.
 * @param {string} label
 * @param {string} text
 */
export function copyButton(label, text) {
  const onClick = async () => {
    try {
      await navigator.clipboard.writeText(text);
      toast(t("Copied"));
    } catch {
      toast(t("This browser does not let the page copy. Select the text and copy it yourself."), { kind: "error" });
    }
  };
  return button({ label, icon: "copy", onClick });
}
