// Who is in the photo, among the viewer's details.

import { h, icon } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { clean } from "../core/text.js";
import { describe, mayDescribe, redrawer } from "../viewer/talk.js";
import { addressOfPeople } from "./address.js";

/** @param {import("../viewer/talk.js").Subject} subject @returns {import("../viewer/talk.js").Section} */
export function peopleSection(subject) {
  const element = h("div", { class: "viewer-tags viewer-people" });
  const redraw = redrawer(element);
  return {
    element,
    show({ image: { people = [], turn = 0 } }) {
      const mayWrite = mayDescribe(subject);
      const chip = (/** @type {string} */ person) => {
        const name = clean(person);
        const click = () => describe(subject, "unname-person", { person }, t("Took the name {name} off", { name }));
        const label = subject.me.guest ? h("bdi", null, name) : h("a", { href: addressOfPeople(subject.api, person), dir: "auto" }, name);
        const remove = mayWrite && h("button", { type: "button", "aria-label": t("This is not {name}", { name }), on: { click } }, icon("close"));
        return h("li", { class: "chip" }, icon("person"), label, remove);
      };
      const click = () => import("./drawing.js").then(({ nameWithBox }) => nameWithBox(subject, turn)).catch(showError);
      redraw([people, turn, mayWrite], () => [
        people.length > 0 && h("ul", { "aria-label": t("People") }, people.map(chip)),
        mayWrite && h("button", { type: "button", class: "chip", on: { click } }, icon("plus"), t("Name a person")),
      ]);
    },
  };
}
