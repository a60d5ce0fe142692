// Has the node look at the photos, and shows how far it is.

import { progress, progressText, showError, toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { bytes } from "../core/text.js";

/** How often a search that is on the screen is made anew meanwhile, in milliseconds. */
const SEARCH_AGAIN = 10_000;
/** Work that takes less time shows no progress, in milliseconds. */
const QUIET_MS = 500;

/** Sends `change` when indexing begins and ends, and now and then between. */
export const indexing = new EventTarget();
let isRunning = false;

export const isIndexing = () => isRunning;

/** `Downloading the model… 120 MB of 815 MB`. @param {import("../core/types.js").Progress} report */
function reportText({ doing, done, total, unit }) {
  const amount = (/** @type {number} */ n) => (unit === "bytes" ? bytes(n) : n);
  return [progressText(doing), total && t("{done} of {total}", { done: amount(done), total: amount(total) })].filter(Boolean).join(" ");
}

/**
 * Gives a command for which the node may first have to read photos that are new to it.
 * @template {keyof import("../core/types.js").Commands} Name
 * @param {import("../core/types.js").Api} api @param {Name} command @param {object} fields @param {AbortSignal} signal
 */
export function runReading(api, command, fields, signal) {
  const start = performance.now();
  /** @type {ReturnType<typeof progress> | undefined} */
  let shown;
  const onProgress = (/** @type {import("../core/types.js").Progress} */ report) => {
    if (performance.now() - start > QUIET_MS) (shown ??= progress(t("Reading the photos"))).set(report.done, report.total, reportText(report));
  };
  return api.run(command, fields, null, { signal, onProgress }).finally(() => shown?.end());
}

/**
 * Fetches the model and has it look at all photos. That goes on while the user is in other views of the page.
 * @param {import("../core/types.js").Api} api @param {boolean} download Whether the user has agreed to the download.
 */
export async function index(api, download) {
  if (isRunning) return;
  const tell = () => indexing.dispatchEvent(new Event("change"));
  const stop = new AbortController();
  const shown = progress(t("Preparing the search"), () => {
    stop.abort();
    toast(t("Stopped. What is done stays."));
  });
  const timer = setInterval(tell, SEARCH_AGAIN);
  isRunning = true;
  tell();
  try {
    await api.run("index", { download }, null, { signal: stop.signal, onProgress: (report) => shown.set(report.done, report.total, reportText(report)) });
    toast(t("The photos can now be found by what is in them"));
  } catch (error) {
    showError(error);
  }
  clearInterval(timer);
  shown.end();
  isRunning = false;
  tell();
}
