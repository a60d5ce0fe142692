// The album's chat, and the list of what happened: side by side, and one at a time on a phone.

import { h, useStyle } from "../core/dom.js";
import { t } from "../core/language.js";
import { chat } from "./chat.js";
import { history } from "./history.js";

/** @type {(root: HTMLElement, context: import("../core/types.js").ViewContext) => Promise<void>} */
export async function show(root, context) {
  const [{ element: talk, isEmpty }, events] = await Promise.all([chat(context), history(context), useStyle(import.meta.url, "activity.css")]);
  const tabs = [talk, events].map((section) => {
    const click = () => choose(section);
    return h("button", { type: "button", class: "button", on: { click } }, section.getAttribute("aria-label"));
  });
  const choose = (/** @type {HTMLElement} */ chosen) =>
    [talk, events].forEach((section, index) => {
      section.classList.toggle("chosen", section === chosen);
      tabs[index].setAttribute("aria-pressed", String(section === chosen));
    });
  choose(isEmpty ? events : talk);
  const title = h("h1", null, t("Activity"));
  root.append(h("div", { class: "page activity" }, h("header", { class: "page-head" }, title, h("div", { class: "row tabs" }, tabs)), talk, events));
}
