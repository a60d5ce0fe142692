// Tells the user what was done, what failed and what is under way, and undoes changes.

import { ApiError } from "./api.js";
import { button, fill, h, icon } from "./dom.js";
import { sentence } from "./text.js";
import { progressSlot, raiseTray, toastSlot } from "./tray.js";

/** @typedef {import("./api.js").Api} Api */

const TOAST_MS = 5000;
/** Long enough to read an error or to reach a button. */
const LONG_TOAST_MS = 12_000;

/**
 * Shows a short message in place of the one before. It stays while the pointer or the focus is on it.
 * @param {string} text
 * @param {{action?: {label: string, onClick: () => unknown} | null, kind?: "error" | "news"}} [options] News never replace a
 *   message about the user's own doing.
 */
export function toast(text, { action, kind } = {}) {
  const onClick = () => {
    element.remove();
    action?.onClick();
  };
  const element = h(
    "div",
    { class: `toast ${kind ?? ""}` },
    kind === "error" && icon("warning"),
    h("p", null, text),
    action && button({ label: action.label, kind: "plain", onClick }),
  );
  toastSlot.querySelector(kind === "news" ? ".news" : ".toast:not(.news)")?.remove();
  raiseTray();
  toastSlot.append(element);
  const hide = () => (element.matches(":hover, :focus-within") ? setTimeout(hide, TOAST_MS) : element.remove());
  setTimeout(hide, action || kind === "error" ? LONG_TOAST_MS : TOAST_MS);
}

/**
 * A failure's message and hint, as sentences.
 * @param {unknown} error
 */
export function errorText(error) {
  const { message, hint } = /** @type {{message?: string, hint?: string}} */ (error ?? {});
  return [message ?? String(error), hint ?? ""].filter(Boolean).map(sentence).join(" ");
}

/**
 * Shows why something failed. What was stopped on purpose is no failure.
 * @param {unknown} error
 * @returns {undefined}
 */
export function showError(error) {
  if (error instanceof Error && error.name === "AbortError") return;
  if (error instanceof Error && !(error instanceof ApiError)) console.error(error);
  toast(errorText(error), { kind: "error" });
}

/**
 * The changes that Ctrl-Z can take back, the last one at the end.
 * @type {{api: Api, commands: string[]}[]}
 */
const undoable = [];

/**
 * Lets Ctrl-Z take back a change that did not go through `change`.
 * @param {{api: Api, commands: string[]}} entry
 */
export const noteUndoable = (entry) => undoable.push(entry);

/**
 * Takes a change back: by default the last one made on this page. Resolves to whether that worked.
 * @param {{api: Api, commands: string[]}} [entry]
 */
export async function undo(entry = undoable.at(-1)) {
  if (!entry) {
    toast("There is nothing to undo");
    return false;
  }
  const { api, commands } = entry;
  try {
    const answer = await api.run("undo", { commands });
    if (undoable.includes(entry)) undoable.splice(undoable.indexOf(entry), 1);
    const redo = () => change(api, api.run("undo", { commands: answer.commands }), "Done again");
    const text = answer.did ? `Undone: ${answer.did}` : "Nothing was left to undo";
    toast(withFailures(text, answer), { action: answer.commands?.length ? { label: "Redo", onClick: redo } : null });
    return true;
  } catch (error) {
    showError(error);
    return false;
  }
}

/** @type {(text: string, answer: {failed?: unknown}) => string} */
function withFailures(text, { failed }) {
  if (!Array.isArray(failed) || !failed.length) return text;
  const named = failed.slice(0, 2).map((image) => `${image.name}: ${image.message}`);
  const more = failed.length > named.length ? `, and ${failed.length - named.length} more` : "";
  return `${text && `${text} · `}Not done: ${named.join("; ")}${more}`;
}

/**
 * Waits for a change and says how it went, with Undo if it can be undone.
 * @template {object & Partial<Pick<import("./types.js").Commands["undo"], "commands" | "did" | "done">> & {failed?: unknown[]}} T
 * @param {Api} api
 * @param {T | Promise<T>} promiseOfAnswer
 * @param {string | ((answer: T) => string)} [doneText] By default the node's own words.
 * @returns {Promise<T | null>} The answer, or null after a failure.
 */
export async function change(api, promiseOfAnswer, doneText) {
  try {
    const answer = await promiseOfAnswer;
    const entry = answer.commands?.length ? { api, commands: answer.commands } : null;
    if (entry) undoable.push(entry);
    const done = typeof doneText === "function" ? doneText(answer) : (doneText ?? sentence(answer.did ?? ""));
    const text = withFailures(answer.failed?.length && answer.done === 0 ? "" : done || (entry ? "Done" : ""), answer);
    const kind = answer.failed?.length ? "error" : undefined;
    if (text) toast(text, { kind, action: entry && { label: "Undo", onClick: () => undo(entry) } });
    return answer;
  } catch (error) {
    showError(error);
    return null;
  }
}

/**
 * Shows that long work is under way, until `end` is called.
 * @param {string} label
 * @param {() => unknown} [onCancel]
 */
export function progress(label, onCancel) {
  const text = h("p", null, label);
  const bar = h("progress", { "aria-label": label });
  const stop = onCancel && button({ label: "Stop", kind: "plain", onClick: onCancel });
  const element = h("div", { class: "toast working" }, h("div", null, text, bar), stop);
  raiseTray();
  progressSlot.append(element);
  return {
    /** @type {(done: number, total: number, detail?: string) => void} */
    set(done, total, detail) {
      if (total > 0) bar.value = done / total;
      fill(text, detail ?? (total > 0 ? `${label} · ${Math.floor((100 * done) / total)} %` : label));
    },
    end: () => element.remove(),
  };
}

/**
 * Shows the progress of long work, which the user can stop.
 * @template T
 * @param {string} label
 * @param {(options: import("./api.js").PostOptions) => Promise<T>} work
 */
export async function withProgress(label, work) {
  const stop = new AbortController();
  const shown = progress(label, () => {
    stop.abort();
    toast("Stopped. What is done stays.");
  });
  try {
    return await work({ signal: stop.signal, onProgress: ({ done, total }) => shown.set(done, total) });
  } finally {
    shown.end();
  }
}
