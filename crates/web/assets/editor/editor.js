// Edits one photo, and saves the result as a version of it.

import { change, progress, toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { openWorkbench } from "./workbench.js";

/** @import { Api } from "../core/api.js" */

/**
 * Opens the editor.
 * @param {{api: Api, me?: import("../core/types.js").Me, image: {hash: string, name: string}}} options
 * @returns {Promise<string | null>} The hash of the version; null if none was saved.
 */
export async function openEditor({ api, image }) {
  const saved = await openWorkbench(api, image, {
    title: image.name,
    yes: t("Save"),
    mayCrop: true,
    finish: (draft, signal) => save(api, draft, signal),
  });
  if (!saved) return null;
  await change(api, Promise.resolve(saved.answer), saved.text);
  return saved.hash;
}

/**
 * @param {Api} api
 * @param {import("./draft.js").Draft} draft
 * @param {AbortSignal} closed
 * @returns {Promise<{answer: unknown, text: string, hash: string | null} | null>}
 */
async function save(api, { photo, recipe }, closed) {
  const images = [{ hash: photo.hash, name: photo.name }];
  // The album can show a photo turned, which costs no second file.
  const degrees = /^rotate:(90|180|270)$/.exec(recipe)?.[1];
  if (degrees) return { answer: await api.run("turn", { quarters: Number(degrees) / 90 }, images), text: t("Turned {name}", { name: photo.name }), hash: null };

  const stop = new AbortController();
  closed.addEventListener("abort", () => stop.abort());
  const bar = progress(t("Saving the version"), () => {
    stop.abort();
    toast(t("Saving was stopped"));
  });
  /** @param {import("../core/types.js").Progress} report */
  const onProgress = ({ done, total }) => bar.set(done, total);
  const answer = await api.run("filter", { recipe }, images, { onProgress, signal: stop.signal }).finally(bar.end);
  const [version] = answer.images ?? [];
  if (!version) {
    await change(api, Promise.resolve(answer));
    return null;
  }
  return { answer, text: answer.done ? `Saved as ${version.name}` : `The album has this already: ${version.name}`, hash: version.hash };
}
