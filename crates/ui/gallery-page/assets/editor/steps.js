// The steps of the draft: a button for each, the sliders of the one that is selected, and the recipe as text.

import { h, icon } from "../core/dom.js";
import { t } from "../core/language.js";
import { stopsOf, withValues } from "./catalog.js";
import { TYPING } from "./draft.js";
import { fileSize } from "./geometry.js";
import { BEHIND, filterOf, NO_LOOK, stepName, stepsOf, withoutBehind } from "./names.js";
import { withFurtherStep } from "./order.js";
import { slider } from "./slider.js";
import { isStyle } from "./style_size.js";
import { words } from "./words.js";

/** @import { Session } from "./workbench.js" */

/** Filters that `backdrop` does not take. */
const NEVER_BEHIND = ["flip", "rotate", "crop", "resize", "background", "straighten", "unskew", "hide"];
/** Milliseconds after the last key until a typed recipe is tried. */
const TYPING_MS = 400;
/** The shortest long side that the slider of `resize` offers, in pixels. */
const RESIZE_MIN = 16;

/**
 * @param {Session} session
 * @param {{onBoxes: () => void, onGeometry: () => void, onStep: () => void}} listeners For the three kinds of button.
 */
export function stepList({ draft }, { onBoxes, onGeometry, onStep }) {
  const list = h("div", { class: "editor-steps", role: "group", "aria-label": t("Steps") });
  /** @type {(name: string, isSelected: boolean, onSelect: () => void, onRemove: () => void) => HTMLElement} */
  const chip = (name, isSelected, onSelect, onRemove) =>
    h(
      "span",
      { class: "editor-step" },
      h("button", { type: "button", "aria-pressed": String(isSelected), on: { click: onSelect } }, name),
      h("button", { type: "button", "aria-label": t("Remove {name}", { name }), on: { click: onRemove } }, icon("close")),
    );

  draft.follow(() => {
    const { steps, selected, geometrySteps, boxes } = draft;
    const first = geometrySteps.length;
    const chips = steps.flatMap((step, index) => {
      const rest = steps.filter((_, other) => other !== index);
      const select = () => {
        draft.select(index);
        onStep();
      };
      return index < first ? [] : chip(stepName(step), index === selected, select, () => draft.set(rest));
    });
    if (chips.length) {
      const toggle = () => draft.select(selected < 0 ? steps.length - 1 : -1);
      const props = { type: "button", class: "chip", "aria-pressed": String(selected < 0), on: { click: toggle } };
      chips.push(h("button", props, icon("plus"), t("Add a step")));
    }
    const geometry = geometrySteps.slice(boxes.length);
    if (geometry.length) chips.unshift(chip(geometry.map(stepName).join(", "), false, onGeometry, () => draft.replaceGeometry([])));
    if (boxes.length) chips.unshift(chip(`${stepName("hide")} (${boxes.length})`, false, onBoxes, () => draft.set(steps.slice(boxes.length))));
    const focused = [...list.querySelectorAll("button")].findIndex((element) => element === document.activeElement);
    list.replaceChildren(...(chips.length ? chips : [h("span", { class: "muted" }, t("Choose a filter to try it."))]));
    if (focused < 0) return;
    const buttons = [...list.querySelectorAll("button")];
    (buttons[focused] ?? buttons.at(-1) ?? list.closest("dialog")?.querySelector("[aria-selected=true]"))?.focus();
  });
  return list;
}

/**
 * Says that the result will have fewer pixels than the photo.
 * @param {Session} session
 */
export function sizeNote({ draft, addsSteps }) {
  const element = h("p", { class: "editor-size" });
  draft.follow(() => {
    // A style also reduces the other photos that get these steps, and they may be larger than the one in sight.
    const mayShrinkOthers = addsSteps && draft.steps.some(isStyle) && draft.side <= words.style_side;
    const side = mayShrinkOthers ? words.style_side : draft.lastSide;
    element.hidden = !mayShrinkOthers && side >= draft.side;
    element.textContent = t("This reduces the size to at most {side} pixels on the long side.", { side });
  });
  return element;
}

/** @param {Session} session */
export function stepSliders({ catalog, draft }) {
  const element = h("div", { class: "editor-sliders" });
  /** What the sliders were made for. They stay while it does, because one may be held. */
  let madeFor = "";
  let showValues = () => {};
  const step = () => (draft.selected < draft.geometrySteps.length || draft.steps[draft.selected] === NO_LOOK ? "" : draft.steps[draft.selected]);
  const parameters = () => {
    const side = /^resize:(\d+)$/.exec(step())?.[1];
    if (!side) return catalog.parametersOf(step());
    return [{ label: t("Long side"), value: Number(side), min: RESIZE_MIN, max: Math.max(RESIZE_MIN, draft.side), isWhole: true, isPixels: true }];
  };

  const make = () => {
    const sliders = parameters().map((parameter, index) => {
      /** @param {number} value */
      const onInput = (value) => {
        const values = parameters().map((other, place) => (place === index ? value : other.value));
        draft.replace(draft.selected, withValues(step(), values), `${madeFor} ${index}`);
      };
      // A look at 0 is None, which has no slider.
      const stops = stopsOf(parameter).filter((stop) => stop > 0 || filterOf(step()) !== "look");
      return slider({ label: parameter.label, stops, onInput });
    });
    const behind = h("input", { type: "checkbox" });
    behind.addEventListener("change", () => {
      // Behind people a step is of another kind, and so has another place in the edit.
      const changed = (behind.checked ? BEHIND : "") + withoutBehind(step());
      const others = draft.steps.filter((_, index) => index !== draft.selected);
      const steps = withFurtherStep(others, changed);
      draft.set(steps, steps.lastIndexOf(changed));

      // A step that has moved gets a new box, and the keyboard would lose its place.
      /** @type {HTMLElement | null} */
      const box = element.querySelector("[type=checkbox]");
      box?.focus();
    });
    const filter = catalog.filterFor(step());
    element.replaceChildren(...sliders.map((each) => each.element));
    if (filter?.name === "balance") element.append(h("p", null, t("Choose a spot that should be grey or white.")));
    else if (filter && !NEVER_BEHIND.includes(filter.name)) element.append(h("label", { class: "editor-check" }, behind, t("Only behind people")));
    if (draft.selected < 0 && draft.steps.length) element.append(h("p", { class: "muted" }, t("The next filter is added on top.")));
    showValues = () => {
      parameters().forEach(({ value }, index) => sliders[index].show(value));
      behind.checked = step().startsWith(BEHIND);
    };
  };

  draft.follow(() => {
    const wanted = [draft.selected, draft.steps.length, draft.side, filterOf(withoutBehind(step())), parameters().length].join();
    if (wanted !== madeFor) make();
    madeFor = wanted;
    showValues();
  });
  return element;
}

/**
 * @param {Session} session
 * @returns {{element: HTMLElement, input: HTMLInputElement, read: () => Promise<void>}} `read` takes what was typed without the usual pause.
 */
export function recipeField({ api, draft, signal }) {
  const props = { type: "text", placeholder: "sepia+blur:2", autocomplete: "off", autocapitalize: "off", "aria-describedby": "editor-error" };
  const input = h("input", props);
  input.spellcheck = false;
  let timer = 0;
  /** The recipe that the words in the field stand for, while they are other words. */
  let meantRecipe = "";
  let spelling = Promise.resolve();

  /**
   * Has the program write the draft's words as steps, in the order in which they will be saved. If they are no recipe, the preview says why.
   * @param {string} text
   */
  const spellOut = async (text) => {
    const answer = await api.get("api/recipe", { text, ...fileSize(draft.photo), turn: draft.photo.turn }, signal).catch(() => null);
    if (!answer || draft.recipe !== text || answer.recipe === text) return;

    const steps = stepsOf(answer.recipe);
    meantRecipe = answer.recipe;
    draft.set(steps, steps.length - 1, TYPING);
  };

  const read = () => {
    clearTimeout(timer);
    const steps = stepsOf(input.value);
    if (![steps.join("+"), meantRecipe || null].includes(draft.recipe) && !signal.aborted) {
      draft.set(steps, steps.length - 1, TYPING);
      if (steps.length) spelling = spellOut(draft.recipe);
    }
    return spelling;
  };
  input.addEventListener("input", () => {
    meantRecipe = "";
    clearTimeout(timer);
    timer = setTimeout(read, TYPING_MS);
  });
  input.addEventListener("change", read);

  // Words stay as they are while they are typed.
  const showDraft = () => {
    const isBeingTyped = document.activeElement === input && meantRecipe !== "" && meantRecipe === draft.recipe;
    if (isBeingTyped || stepsOf(input.value).join("+") === draft.recipe) return;
    input.value = draft.recipe;
    meantRecipe = "";
  };
  input.addEventListener("blur", () => meantRecipe && showDraft());
  draft.follow(showDraft);
  return { element: h("label", { class: "editor-recipe" }, h("span", { class: "muted" }, t("As text")), input), input, read };
}
