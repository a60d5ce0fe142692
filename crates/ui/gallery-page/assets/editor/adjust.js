// The tab with the everyday sliders. Each stands for one step, which is left out while its slider is at 0.

import { h } from "../core/dom.js";
import { filterOf, stepName } from "./names.js";
import { withStep } from "./order.js";
import { numbersOf } from "./placing.js";
import { slider } from "./slider.js";

/** @type {(first: number, last: number, divisor?: number) => number[]} */
const range = (first, last, divisor = 1) => Array.from({ length: last - first + 1 }, (_, index) => (first + index) / divisor);
const PERCENT = range(-100, 100);

/** The stops of each slider, by its filter. */
export const SLIDERS = new Map([
  ["exposure", range(-30, 30, 10)],
  ["highlights", PERCENT],
  ["shadows", PERCENT],
  ["curve", PERCENT],
  ["warmth", PERCENT],
  ["saturation", PERCENT],
  ["sharpen", range(0, 30, 10)],
  ["vignette", range(0, 100)],
]);

/** @param {import("./workbench.js").Session} session */
export function adjustPanel({ catalog, draft }) {
  const sliders = [...SLIDERS].map(([filter, stops]) => {
    const findStep = () => draft.steps.find((step) => filterOf(step) === filter) ?? "";

    /** @param {number} value */
    const onInput = (value) => {
      const present = findStep();
      const step = present ? `${filter}:${[value, ...numbersOf(present).slice(1)].join(",")}` : catalog.grow(`${filter}:${value}`, draft.lastSide);
      const steps = value ? withStep(draft.steps, step) : draft.steps.filter((other) => other !== present);
      draft.set(steps, value ? steps.indexOf(step) : steps.length - 1, filter);
    };
    const { element, show } = slider({ label: stepName(filter), stops, onInput });
    element.dataset.filter = filter;
    element.addEventListener("dblclick", () => onInput(0));

    draft.follow(() => show(catalog.parametersOf(findStep())[0]?.value ?? 0));
    return element;
  });
  return h("div", { class: "editor-adjust" }, sliders);
}
