// Lets the user choose a folder of this computer.

import { home } from "../core/api.js";
import { fillList, h, icon, useStyle } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { EXACT } from "./fields.js";

/** @typedef {{folders: string[], drives?: string[], on_own_disk?: boolean}} FolderList */

/** While the drives are shown, the page looks this often for one that was plugged in. */
const LOOK_AGAIN_MS = 2000;

export const lastPart = (/** @type {string} */ path) => path.split(/[\\/]/).filter(Boolean).at(-1) ?? path;

export const ownDiskText = () => t("This folder is on the same disk as your photos. If it fails, you lose both.");

/** For an empty path: the drives, and then the user's own folder. @type {(folder: string) => Promise<FolderList>} */
const listFolders = (folder) => home.post("api/computer/folders", { folder });

/**
 * The folder of a form with `folderField`. It fails if there is none, so that nothing is written where a drive has been.
 * @param {Record<string, string>} values
 */
export async function chosenFolder({ folder }) {
  const { on_own_disk: isOnOwnDisk } = await listFolders(folder);
  return { folder, isOnOwnDisk };
}

/**
 * The field `folder` of a form. Below it are the drives, and then the folders in the chosen one.
 * @param {{isForCopy?: boolean}} [options] For a copy, it warns of a folder on the computer's own disk.
 */
export function folderField({ isForCopy = false } = {}) {
  useStyle(import.meta.url, "account.css");
  const input = h("input", { name: "folder", required: true, autocomplete: "off", on: { change: checkTyped }, ...EXACT });
  const list = h("div", { class: "account-folders", role: "group", "aria-label": t("Choose a drive or folder"), tabindex: -1 });
  const advice = h("p", { class: "account-advice", role: "status" });
  /** The folders that were opened, one in the other. @type {string[]} */
  let opened = [];

  /** @param {FolderList} known */
  function advise({ drives, on_own_disk: isOnOwnDisk }) {
    if (!isForCopy) return;
    const text = isOnOwnDisk ? ownDiskText() : drives?.length === 0 ? t("No drive found. Plug one in.") : "";

    if (advice.textContent !== text) advice.textContent = text;
    advice.classList.toggle("problem", Boolean(isOnOwnDisk));
  }

  /** A folder that does not exist is reported when the form is sent. */
  function checkTyped() {
    if (isForCopy) listFolders(input.value).then(advise, () => advise({ folders: [] }));
  }

  /** @param {{label: string, path?: string, iconName: string, trail: string[]}} entry */
  function choice({ label, path, iconName, trail }) {
    const click = () => {
      input.value = trail.at(-1) ?? "";
      list.focus();
      opened = trail;
      show().catch(showError);
    };
    const words = h("span", null, h("bdi", null, label), path && [" ", h("small", { class: "muted" }, h("bdi", null, path))]);
    return h("button", { type: "button", class: "choice", on: { click } }, icon(iconName), words);
  }

  async function show() {
    const trail = opened;
    const known = await listFolders(trail.at(-1) ?? "");
    if (trail !== opened) return;

    const entries = known.folders.map((path) => {
      if (trail.length) return { label: lastPart(path), iconName: "right", trail: [...trail, path] };
      return known.drives?.includes(path) ? { label: lastPart(path), path, iconName: "storage", trail: [path] } : { label: path, iconName: "laptop", trail: [path] };
    });
    const back = trail.length ? [{ label: t("Back"), iconName: "back", trail: trail.slice(0, -1) }] : [];
    fillList(list, [...back, ...entries], choice);
    advise(known);
  }

  const timer = setInterval(() => {
    if (!list.isConnected) clearInterval(timer);
    else if (!input.value) show().catch(() => {});
  }, LOOK_AGAIN_MS);

  show().catch(showError);
  return [h("label", { class: "field" }, t("Choose a drive or folder"), input), list, advice];
}
