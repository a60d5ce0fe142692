// Five stars to click on, and the heart, which stands for all five.

import { h, icon } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { FAVOURITE } from "../timeline/actions.js";

/**
 * @param {(stars: number | null) => unknown} onRate gets null for a click on the rating that is given already
 * @param {(isOn: boolean) => unknown} onHeart
 */
export function starButtons(onRate, onHeart) {
  /** @type {number | null} */
  let given = null;
  const buttons = [1, 2, 3, 4, 5].map((stars) => {
    const click = () => onRate(stars === given ? null : stars);
    return h("button", { type: "button", "aria-label": tn(stars, "{n} star", "{n} stars"), on: { click } }, icon("star"));
  });
  const toggleHeart = () => onHeart(given !== FAVOURITE);
  const label = t("Favourite");
  const heart = h("button", { type: "button", class: "viewer-heart", "aria-label": label, title: label, on: { click: toggleHeart } }, icon("heart"));
  return {
    element: h("div", { class: "viewer-stars", role: "group", "aria-label": t("Your stars") }, heart, buttons),
    /** @param {number | null} stars */
    show(stars) {
      given = stars;
      heart.setAttribute("aria-pressed", String(stars === FAVOURITE));
      buttons.forEach((star, index) => {
        star.classList.toggle("filled", index < (stars ?? 0));
        star.setAttribute("aria-pressed", String(index + 1 === stars));
      });
    },
  };
}

/**
 * Somebody's rating, to look at.
 * @param {number} stars
 */
export function starRow(stars) {
  const icons = [1, 2, 3, 4, 5].map((n) => h("span", { class: n <= stars ? "filled" : null }, icon("star")));
  return h("span", { class: "viewer-stars small", role: "img", "aria-label": tn(stars, "{n} star", "{n} stars") }, icons);
}
