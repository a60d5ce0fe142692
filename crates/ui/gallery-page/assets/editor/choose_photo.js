// The dialog in which one chooses the other photo that a filter takes: for its colours, its style, or as a background.

import { dialog } from "../core/dialogs.js";
import { button, h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";

/** @import { Tile } from "../core/types.js" */

const PAGE_TILES = 60;
/** The longest name that is written into a recipe, which has 256 bytes; and the digits of a hash that stand for a longer one. */
const [NAME_LENGTH_MAX, HASH_DIGITS] = [40, 24];

/**
 * @param {import("../core/api.js").Api} api
 * @param {string} title
 * @returns {Promise<string | null>} The photo as a recipe names it.
 */
export function choosePhoto(api, title) {
  return new Promise((resolve) => {
    const list = h("div", { class: "editor-photos" });
    const search = h("input", { type: "search", placeholder: t("Name"), "aria-label": t("Find by name") });
    const empty = h("p", { class: "muted", hidden: true }, t("No such photo is on this computer."));
    let [offset, request] = [0, new AbortController()];

    /** @param {Tile} tile */
    const photoButton = (tile) => {
      const click = () => {
        resolve(nameInRecipe(tile));
        element.close();
      };
      const picture = h("img", { loading: "lazy", src: api.picture("small", tile), alt: tile.name });
      return h("button", { type: "button", title: tile.name, on: { click } }, picture);
    };
    const loadMore = async () => {
      request.abort();
      const { signal } = (request = new AbortController());
      try {
        const query = { offset, limit: PAGE_TILES, ...(search.value && { name: search.value }) };
        /** @type {{total: number, tiles: Tile[]}} */
        const { total, tiles } = await api.get("api/tiles", query, signal);
        if (!offset) list.replaceChildren();
        // The filter needs the whole file.
        list.append(...tiles.filter((tile) => tile.kind === "photo" && tile.local && tile.width).map(photoButton));
        offset += PAGE_TILES;
        more.hidden = offset >= total;
        empty.hidden = !more.hidden || list.childElementCount > 0;
      } catch (error) {
        if (!signal.aborted) showError(error);
      }
    };
    const more = button({ label: t("Show more"), onClick: loadMore });
    more.hidden = true;
    search.addEventListener("input", () => {
      offset = 0;
      loadMore();
    });
    const body = [search, empty, list, more];
    const element = dialog({ title, body });
    element.addEventListener("close", () => resolve(null));
    loadMore();
  });
}

/**
 * A `+` would end the step, and a name without an ending may be read as a style, a colour or a number.
 * @param {{name: string, hash: string}} photo
 */
export function nameInRecipe({ name, hash }) {
  const isPlain = name.length <= NAME_LENGTH_MAX && /^[^+]+\.[a-z][^+]*$/i.test(name) && name === name.trim();
  return isPlain ? name : hash.slice(0, HASH_DIGITS);
}
