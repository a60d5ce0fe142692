// A slider with its name and its value.

import { h } from "../core/dom.js";

/**
 * @param {{label: string, stops: number[], unit?: string, onInput: (value: number) => void}} options `stops` ascend.
 * @returns {{element: HTMLElement, show: (value: number) => void}}
 */
export function slider({ label, stops, unit = "", onInput }) {
  const input = h("input", { type: "range", min: "0", max: String(stops.length - 1) });
  const text = h("span", { class: "editor-value", "aria-hidden": "true" });
  input.addEventListener("input", () => onInput(stops[input.valueAsNumber]));
  /** @param {number} value */
  const show = (value) => {
    input.valueAsNumber = Math.min(stops.filter((stop) => stop < value).length, stops.length - 1);
    text.textContent = `${value}${unit}`;
    input.setAttribute("aria-valuetext", text.textContent);
  };
  return { element: h("label", { class: "editor-slider" }, h("span", {}, label), input, text), show };
}
