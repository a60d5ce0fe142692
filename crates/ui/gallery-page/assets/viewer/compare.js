// Two pictures over each other, with a line between them that can be moved.

import { h, useStyle } from "../core/dom.js";
import { t } from "../core/language.js";

/** To be awaited before the first slider is made. */
export const useCompareStyle = () => useStyle(import.meta.url, "compare.css");

/**
 * Shows `beforeUrl` left of a line and `afterUrl` right of it. The element fills its parent; the pictures keep their proportions.
 * @param {string} beforeUrl
 * @param {string} afterUrl
 * @returns {HTMLElement}
 */
export function compareSlider(beforeUrl, afterUrl) {
  // Keys and screen readers use this input. It is invisible, because its own knob cannot be as tall as the picture.
  const slider = h("input", { type: "range", min: "0", max: "100", "aria-label": t("Before and after") });
  const element = h(
    "div",
    { class: "compare" },
    h("img", { class: "compare-after", src: afterUrl, alt: t("After") }),
    h("img", { class: "compare-before", src: beforeUrl, alt: t("Before") }),
    h("span", { class: "compare-label", "aria-hidden": "true" }, t("Before")),
    h("span", { class: "compare-label compare-right", "aria-hidden": "true" }, t("After")),
    slider,
    h("div", { class: "compare-line" }),
  );

  /** @param {number} percent */
  function moveTo(percent) {
    slider.value = String(percent);
    slider.setAttribute("aria-valuetext", `${slider.value} %`);
    element.style.setProperty("--at", `${Math.min(100, Math.max(0, percent))}%`);
  }

  /** @param {PointerEvent} event */
  function follow(event) {
    const { left, width } = element.getBoundingClientRect();
    moveTo(((event.clientX - left) / width) * 100);
  }

  slider.addEventListener("input", () => moveTo(slider.valueAsNumber));
  element.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    event.preventDefault();
    event.stopPropagation();
    element.setPointerCapture(event.pointerId);
    follow(event);
  });
  element.addEventListener("pointermove", (event) => element.hasPointerCapture(event.pointerId) && follow(event));
  moveTo(50);
  return element;
}
