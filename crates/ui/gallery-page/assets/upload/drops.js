// Takes the files and folders that are dropped on the page.

import { h, icon, useStyle } from "../core/dom.js";
import { toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { droppedFiles } from "./files.js";

/** @param {Awaited<ReturnType<typeof droppedFiles>>} dropped */
function tellWhatIsLeftOut({ chosen, unread, hasAppleLibrary, hasThumbnailsOrDeleted, hasOwnFolder }) {
  if (hasAppleLibrary) {
    toast(t("A library of Apple’s Photos was left out, as it also holds hidden and deleted photos. Export from Photos what you want to add."), { kind: "error" });
  } else if (hasOwnFolder) {
    toast(t("Folders that calotype wrote were left out, as they may hold photos of other albums."));
  } else if (hasThumbnailsOrDeleted) {
    toast(t("Folders of thumbnails or deleted files were left out."));
  } else if (!chosen.length && !unread.length) {
    toast(t("There is no photo or video in it"));
  }
}

/**
 * @param {HTMLElement} element It shows a hint while files are dragged over the page.
 * @param {AbortSignal} signal
 * @param {(dropped: Awaited<ReturnType<typeof droppedFiles>>) => unknown} take
 */
export function listenForDrops(element, signal, take) {
  useStyle(import.meta.url, "upload.css");
  const hint = h("div", { class: "upload-drop" }, icon("upload"), h("p", null, t("Drop photos, videos or folders to add them")));
  // A tile that is dragged within the page counts as a file too.
  let isOwnDrag = false;
  const hasFiles = (/** @type {DragEvent} */ event) => !isOwnDrag && event.dataTransfer?.types.includes("Files"); // untranslated
  const onOver = (/** @type {DragEvent} */ event) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    if (!hint.isConnected) element.append(hint);
  };
  const onDrop = async (/** @type {DragEvent} */ event) => {
    if (!event.dataTransfer || !hasFiles(event)) return;
    event.preventDefault();
    hint.remove();
    const dropped = await droppedFiles(event.dataTransfer);
    tellWhatIsLeftOut(dropped);
    await take(dropped);
  };
  // On the whole window: beside the element the browser would leave the page and open the file.
  addEventListener("dragover", onOver, { signal });
  addEventListener("drop", onDrop, { signal });
  addEventListener("dragleave", (event) => event.relatedTarget || hint.remove(), { signal });
  addEventListener("dragstart", () => (isOwnDrag = true), { signal });
  addEventListener("dragend", () => (isOwnDrag = false), { signal });
}
