// The buttons above the photos that guests and visitors both have: the order, and the slideshow.

import { button } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";

/** @typedef {Awaited<ReturnType<typeof import("../timeline/timeline.js").showTimeline>>} Timeline */

/**
 * A button that shows only its icon on a narrow screen.
 * @param {import("../core/dom.js").ButtonOptions} options
 */
export function tool(options) {
  const element = button({ kind: "plain", ...options });
  element.classList.add("visitor-tool");
  element.title = options.label;
  return element;
}

/** @param {Timeline} timeline */
function orderButton({ tiles, turnOrder }) {
  const onClick = () => {
    turnOrder();
    element.ariaPressed = String(tiles.isOldestFirst);
  };

  const element = tool({ label: t("Oldest first"), icon: "sort", onClick });
  element.ariaPressed = String(tiles.isOldestFirst);

  const showWhetherNeeded = () => (element.hidden = tiles.isArranged);
  tiles.onChange(showWhetherNeeded);
  showWhetherNeeded();
  return element;
}

/** @param {Timeline} timeline */
export function addTools(timeline) {
  const onClick = () => timeline.startSlideshow().catch(showError);
  const slideshow = tool({ label: t("Start a slideshow"), icon: "slideshow", onClick });

  timeline.head.tools.prepend(slideshow, orderButton(timeline));
}
