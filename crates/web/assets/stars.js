// Five stars to click on.

import { countText, makeElement } from "./text.js";

/** Puts five stars into an element. `onRate` is called with the number clicked, or null if that is the current rating. */
export function addStars(element, onRate, tabIndex = 0) {
  let rating = null;
  const stars = [1, 2, 3, 4, 5].map((n) => {
    const star = makeElement("button", "star", "★");
    star.type = "button";
    star.tabIndex = tabIndex;
    star.ariaLabel = countText(n, "star");
    star.onclick = () => onRate(n === rating ? null : n);
    return star;
  });
  element.append(...stars);
  return {
    element,
    show(newRating) {
      rating = newRating;
      stars.forEach((star, index) => {
        star.classList.toggle("filled", index < (rating ?? 0));
        star.setAttribute("aria-pressed", index + 1 === rating);
      });
    },
  };
}
