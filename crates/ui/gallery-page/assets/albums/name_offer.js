// An album's name is also the name of its folder in an export, so it cannot have a slash. The form offers one that is nearly the same.

import { fill, h } from "../core/dom.js";
import { t } from "../core/language.js";

const SLASHES = /[/\\]/g;

/**
 * A labelled field for an album's name, with the offer beneath it.
 * @param {HTMLElement} field
 */
export function withNameOffer(field) {
  const input = /** @type {HTMLInputElement} */ (field.querySelector("input"));
  const offer = h("div", { class: "row name-offer", hidden: true });

  /** @param {string} name */
  function take(name) {
    input.value = name;
    input.dispatchEvent(new Event("input", { bubbles: true }));
    input.focus();
  }

  input.addEventListener("input", () => {
    const name = input.value.replace(SLASHES, "–");
    offer.hidden = name === input.value;

    const choice = h("button", { type: "button", class: "chip", on: { click: () => take(name) } }, t("Use “{name}”", { name }));
    fill(offer, !offer.hidden && [h("small", { class: "muted" }, t("A name cannot have a slash.")), choice]);
  });
  return [field, offer];
}
