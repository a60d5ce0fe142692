// Lets the user choose a folder of this computer.

import { home } from "../core/api.js";
import { fill, h, icon, useStyle } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { EXACT } from "./fields.js";

export const lastPart = (/** @type {string} */ path) => path.split(/[\\/]/).filter(Boolean).at(-1) ?? path;

/** The field `folder` of a form. Below it are the drives, and then the folders in the chosen one. */
export function folderField() {
  useStyle(import.meta.url, "account.css");
  const input = h("input", { name: "folder", required: true, autocomplete: "off", ...EXACT });
  const list = h("div", { class: "account-folders", role: "group", "aria-label": t("Choose a drive or folder"), tabindex: -1 });

  /** @type {(label: string, iconName: string, trail: string[]) => HTMLElement} */
  function choice(label, iconName, trail) {
    const click = () => {
      input.value = trail.at(-1) ?? "";
      list.focus();
      show(trail).catch(showError);
    };
    return h("button", { type: "button", class: "choice", on: { click } }, icon(iconName), h("bdi", null, label));
  }

  /** @param {string[]} trail The folders that were opened, one in the other. */
  async function show(trail) {
    const folder = trail.at(-1) ?? "";
    const { folders } = await home.post("api/computer/folders", { folder });
    const choices = folders.map((path) => choice(folder ? lastPart(path) : path, folder ? "right" : "storage", [...trail, path]));
    fill(list, folder && choice(t("Back"), "back", trail.slice(0, -1)), choices);
  }

  show([]).catch(showError);
  return [h("label", { class: "field" }, t("Choose a drive or folder"), input), list];
}
