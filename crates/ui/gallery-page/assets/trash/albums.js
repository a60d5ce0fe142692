// The deleted albums in the trash.

import { quit, restoreAlbum } from "../albums/actions.js";
import { albumApi } from "../core/api.js";
import { button, fillList, h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { thumbnail } from "../core/thumbnail.js";

/** @typedef {import("./view.js").TrashedAlbum} TrashedAlbum */

/**
 * A button whose name for screen readers says which row it belongs to.
 * @type {(options: import("../core/dom.js").ButtonOptions, name: string) => HTMLElement}
 */
export function rowButton(options, name) {
  const element = button(options);
  element.setAttribute("aria-label", `${options.label}: ${name}`);
  return element;
}

/** @param {() => unknown} reload */
export function deletedAlbums(reload) {
  const list = h("ul", { class: "card list trash-rows" });
  const element = h("section", { class: "column" }, h("h2", null, t("Deleted albums")), list);

  /** @param {TrashedAlbum} album */
  function row({ id, name, deletion, card }) {
    const target = { api: albumApi(id), me: { album: name } };
    const whose = !deletion && t("{who} has deleted it, and only they can restore it.", { who: nameOf(card.owner) });
    const facts = [tn(card.count, "{n} photo", "{n} photos"), whose].filter(Boolean).join(" · ");

    const restore = () => restoreAlbum(target).then(reload);
    const leave = () => quit(target).then(reload, showError);
    return h(
      "li",
      null,
      thumbnail(target.api, card.cover),
      h("div", { class: "grows" }, h("p", null, h("a", { href: `#/album/${id}` }, h("bdi", null, name))), h("small", { class: "muted" }, facts)),
      h(
        "div",
        { class: "row" },
        deletion && rowButton({ label: t("Restore"), icon: "restore", onClick: restore }, name),
        rowButton({ label: t("Leave the album"), kind: "plain", onClick: leave }, name),
      ),
    );
  }

  /** @param {TrashedAlbum[]} albums */
  function draw(albums) {
    fillList(list, albums, row);
    element.hidden = !albums.length;
  }

  return { element, draw };
}
