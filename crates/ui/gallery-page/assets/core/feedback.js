// Tells the user what was done, what failed and what is under way, and undoes changes.

import { ApiError } from "./api.js";
import { button, fill, h, icon } from "./dom.js";
import { isEnglish, t } from "./language.js";
import { isMe, nameOf } from "./names.js";
import { listed } from "./text.js";
import { progressSlot, raiseTray, toastSlot } from "./tray.js";
import { failedPhotoText, failureText, nodeText, undoneText } from "./wording.js";

/** @typedef {import("./api.js").Api} Api */
/** @typedef {{api: Api, commands: string[], doneText?: string}} Undoable `doneText` is what the page said of the change. */
/** @typedef {{label: string, onClick: () => unknown}} Action */

const TOAST_MS = 5000;
/** Long enough to read an error or to reach a button. */
const LONG_TOAST_MS = 12_000;

/**
 * Shows a short message in place of the one before. It stays while the pointer or the focus is on it.
 * @param {string} text
 * @param {{action?: Action | null, offer?: Action | null, kind?: "error" | "news"}} [options] `offer` is a second button. News never
 *   replace a message about the user's own doing.
 */
export function toast(text, { action, offer, kind } = {}) {
  /** @param {Action} chosen */
  const buttonFor = (chosen) => {
    const onClick = () => {
      element.remove();
      chosen.onClick();
    };
    return button({ label: chosen.label, kind: "plain", onClick });
  };
  const element = h(
    "div",
    { class: `toast ${kind ?? ""}` },
    kind === "error" && icon("warning"),
    h("p", null, text),
    offer && buttonFor(offer),
    action && buttonFor(action),
  );
  toastSlot.querySelector(kind === "news" ? ".news" : ".toast:not(.news)")?.remove();
  raiseTray();
  toastSlot.append(element);
  const hide = () => (element.matches(":hover, :focus-within") ? setTimeout(hide, TOAST_MS) : element.remove());
  setTimeout(hide, action || offer || kind === "error" ? LONG_TOAST_MS : TOAST_MS);
}

/**
 * Words whatever was thrown.
 * @param {unknown} error
 */
export function errorText(error) {
  const { code, message = String(error), hint, reason } = /** @type {import("./wording.js").Failure} */ (error ?? {});
  return failureText({ code, message, hint, reason });
}

/**
 * What the node says that it is doing; in another language only that it works.
 * @param {string} doing
 */
export const progressText = (doing) => (isEnglish ? nodeText(`${doing}…`) : t("Working…"));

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
 * @type {Undoable[]}
 */
const undoable = [];

/**
 * Lets Ctrl-Z take back a change that did not go through `change`.
 * @param {Undoable} entry
 */
export const noteUndoable = (entry) => undoable.push(entry);

/**
 * Takes a change back: by default the last one made on this page. Resolves to whether that worked.
 * @param {Undoable} [entry]
 */
export async function undo(entry = undoable.at(-1)) {
  if (!entry) {
    toast(t("There is nothing to undo"));
    return false;
  }
  const { api, commands, doneText } = entry;
  try {
    const answer = await api.run("undo", { commands });
    if (undoable.includes(entry)) undoable.splice(undoable.indexOf(entry), 1);
    const redo = () => change(api, api.run("undo", { commands: answer.commands }), doneText ?? t("Done again"));
    const text = withLaterWork(undoneText(answer, doneText), answer);
    toast(withFailures(withAudience(text, answer), answer), { action: answer.commands?.length ? { label: t("Redo"), onClick: redo } : null });
    return true;
  } catch (error) {
    showError(error);
    return false;
  }
}

/** @type {(text: string, answer: {later_work?: {user: string, fate: string}[]}) => string} */
function withLaterWork(text, { later_work: touched = [] }) {
  const remarks = touched.map(({ user, fate }) => {
    const who = nameOf(user);
    return fate === "goes" ? t("Changes by {who} went to the trash too", { who }) : t("Changes by {who} stay", { who });
  });
  return [text, ...new Set(remarks)].join(" · ");
}

/** @param {import("../../replies.js").StillShown} link */
function stillShownText({ host, by, computer, is_here: isHere }) {
  if (isHere) return t("The link at {host} shows the album as it was until this computer has updated it.", { host });
  return t("The link at {host} may show the album as it was until the computer of {who} has updated it.", { host, who: computer ? `${by} (${computer})` : by });
}

/** @param {{user: string}} link */
function endingText({ user }) {
  if (isMe(user)) return t("Your links are ending. One made on another computer ends once that is online.");
  return t("The links of {who} end as soon as their computer is online.", { who: nameOf(user) });
}

/**
 * Adds what outsiders see after a change. An edit may have left somebody out on purpose.
 * @type {(text: string, answer: object) => string}
 */
export function withAudience(text, answer) {
  if ("links_of_others" in answer && Array.isArray(answer.links_of_others) && answer.links_of_others.length) {
    const names = listed([...new Set(answer.links_of_others.map((link) => link.by))]);
    text += ` · ${t("The links of {names} may still give out what is hidden, if an older calotype serves them.", { names })}`;
  }

  const { still_shown: links = [], audience_changes: changes = [] } = /** @type {import("../../replies.js").Warnings} */ (answer);
  const ending = changes.flatMap(({ lost }) => lost.filter((link) => link.is_ending));
  text = [text, ...new Set([...links.map(stillShownText), ...ending.map(endingText)])].join(" · ");

  if (!("replacement_seen_by" in answer)) return text;
  return `${text} · ${t("A link or TV may show the new picture too.")}`;
}

/** @type {(text: string, answer: {failed?: unknown}) => string} */
function withFailures(text, { failed }) {
  if (!Array.isArray(failed) || !failed.length) return text;
  const named = failed.slice(0, 2).map(failedPhotoText);
  if (failed.length > named.length) named.push(t("and {n} more", { n: failed.length - named.length }));
  return [text, t("Not done: {reasons}", { reasons: named.join(" ") })].filter(Boolean).join(" · ");
}

/**
 * Waits for a change and says how it went, with Undo if it can be undone.
 * @template {object & Partial<Pick<import("./types.js").Commands["undo"], "commands" | "did" | "done">> & {failed?: unknown[]}} T
 * @param {Api} api
 * @param {T | Promise<T>} promiseOfAnswer
 * @param {string | ((answer: T) => string)} [doneText] By default the node's own words, if the page is in English.
 * @param {{text: string, action: Action | null} | null} [offer] What the user may want to do next. Undo does not repeat its text.
 * @returns {Promise<T | null>} The answer, or null after a failure.
 */
export async function change(api, promiseOfAnswer, doneText, offer) {
  try {
    const answer = await promiseOfAnswer;
    const done = typeof doneText === "function" ? doneText(answer) : (doneText ?? (isEnglish ? nodeText(answer.did ?? "") : ""));
    const entry = answer.commands?.length ? { api, commands: answer.commands, doneText: done || undefined } : null;
    if (entry) undoable.push(entry);
    const text = withFailures(answer.failed?.length && answer.done === 0 ? "" : done || (entry ? t("Done") : ""), answer);
    const kind = answer.failed?.length ? "error" : undefined;
    const action = entry && { label: t("Undo"), onClick: () => undo(entry) };
    if (text) toast([withAudience(text, answer), offer?.text].filter(Boolean).join(" · "), { kind, action, offer: offer?.action });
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
  const stop = onCancel && button({ label: t("Stop"), kind: "plain", onClick: onCancel });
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
    toast(t("Stopped. What is done stays."));
  });
  try {
    return await work({ signal: stop.signal, onProgress: ({ done, total }) => shown.set(done, total) });
  } finally {
    shown.end();
  }
}
