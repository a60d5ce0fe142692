// The editor as a way to choose recipes, which adds nothing to the album.

import { button, fill, h, icon } from "../core/dom.js";
import { t } from "../core/language.js";
import { recipeName, stepsOf } from "./names.js";
import { quickRecipe } from "./pictures.js";
import { forAnySize } from "./style_size.js";
import { openWorkbench } from "./workbench.js";

/** @typedef {{api: import("../core/api.js").Api, image: {hash: string, name: string}, title?: string, yes?: string}} Options */

/** Long side of the pictures of chosen recipes, in pixels. */
const CHOSEN_SIDE = 160;

/**
 * Lets the user choose a recipe for images of any size, by trying it on one of them.
 * @param {Options} options
 * @returns {Promise<string | null>}
 */
export function chooseRecipe({ api, image, title = t("Choose filters"), yes = t("Apply") }) {
  return openWorkbench(api, image, { title, yes, mayCrop: false, addsSteps: true, finish: (draft) => forAnySize(draft.steps, draft.side).join("+") });
}

/**
 * Lets the user choose several recipes for one image.
 * @param {Required<Options> & {countMax: number}} options
 * @returns {Promise<string[] | null>}
 */
export function chooseRecipes({ api, image, title, yes, countMax }) {
  /** @type {Set<string>} Those that were put aside. The draft counts too. */
  const chosen = new Set();

  /** @type {(session: import("./workbench.js").Session, isReady: () => boolean) => HTMLElement} */
  const extra = ({ catalog, draft, thumbnails }, isReady) => {
    const list = h("div", { class: "editor-chosen-list" });
    const note = h("span", { class: "muted", role: "status" });
    const putAside = () => {
      const { recipe } = draft;
      if (!isReady() || chosen.size + 1 >= countMax) return;
      const picture = h("img", { alt: "" });
      const click = () => {
        chosen.delete(recipe);
        entry.remove();
        another.focus();
        draft.select(draft.selected);
      };
      const label = t("Remove {name}", { name: recipeName(recipe) });
      const entry = h("button", { type: "button", class: "editor-sample", "aria-label": label, title: label, on: { click } }, picture, icon("close"));
      if (!chosen.has(recipe)) {
        list.append(entry);
        thumbnails.add(picture, quickRecipe(catalog, draft.photo, stepsOf(recipe)) ?? recipe, CHOSEN_SIDE);
      }
      chosen.add(recipe);
      draft.set([]);
    };
    const another = button({ label: t("And another"), icon: "plus", onClick: putAside });
    draft.follow(() => {
      const isFull = chosen.size + 1 >= countMax;
      another.setAttribute("aria-disabled", String(!draft.recipe || isFull));
      fill(note, isFull && t("The vote is full."));
    });
    return h("div", { class: "editor-chosen" }, list, another, note);
  };

  /** @param {import("./draft.js").Draft} draft */
  const finish = ({ recipe }) => [...new Set([...chosen, recipe])].filter(Boolean);
  return openWorkbench(api, image, { title, yes, mayCrop: true, addsSteps: true, finish, hasMore: () => chosen.size > 0, extra });
}
