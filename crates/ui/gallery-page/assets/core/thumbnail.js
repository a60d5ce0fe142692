// Small pictures in lists.

import { h, icon } from "./dom.js";

/**
 * An image's small picture in a square, or a placeholder while there is none.
 * @param {import("./api.js").Api} api
 * @param {{hash: string, turn?: number} | null} image
 */
export function thumbnail(api, image) {
  const on = { error: (/** @type {{target: Element}} */ { target }) => target.remove() };
  return h("span", { class: "cover" }, icon("photo"), image && h("img", { loading: "lazy", src: api.picture("small", image), alt: "", on }));
}
