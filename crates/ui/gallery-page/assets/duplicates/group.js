// One group of copies of a photo, side by side.

import { button, h, icon } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { ago, bytes, day, listed } from "../core/text.js";
import { tileOf } from "../viewer/image.js";

/** @typedef {import("../viewer/image.js").Entry} Entry */
/**
 * @typedef {object} Actions
 * @property {((copies: Entry[]) => unknown) | null} keepFirst Null if the user may not remove anything.
 * @property {(copies: Entry[]) => unknown} keepAll
 * @property {(hash: string) => string} linkOf
 * @property {(hash: string) => unknown} open
 */

/** What goes when the first stays. The same file under two names takes its room once. @param {Entry[]} copies */
export const spareBytes = ([first, ...others]) => others.reduce((sum, copy) => sum + (copy.hash === first.hash ? 0 : (copy.size ?? 0)), 0);

/** The second click of a double click would hit the group that has moved up. @param {() => unknown} act */
const once = (act) => (/** @type {MouseEvent} */ event) => event.detail < 2 && act();

/** What members have given a copy. @param {Entry} copy */
function talk({ rating, caption, tags = [], comments = [] }) {
  const stars = rating?.mean && `★ ${Number(rating.mean.toFixed(1))}`;
  return [stars, caption && `“${caption}”`, tags.join(", "), comments.length && tn(comments.length, "{n} comment", "{n} comments")].filter(Boolean).join(" · ");
}

/** @param {import("../core/types.js").Api} api @param {Entry[]} copies The best first. @param {Actions} actions */
export function groupCard(api, copies, { keepFirst, keepAll, linkOf, open }) {
  /** @type {(copy: Entry, index: number) => HTMLElement} */
  const copyCard = (copy, index) => {
    const { width, height } = tileOf(copy);
    const click = (/** @type {Event} */ event) => {
      event.preventDefault();
      open(copy.hash);
    };
    const error = (/** @type {{target: Element}} */ { target }) => target.replaceWith(icon("photo"));
    const picture = h("img", { src: api.picture("small", copy), alt: "", loading: "lazy", on: { error } });
    const onClick = once(() => keepFirst?.([copy, ...copies.filter((other) => other !== copy)]));
    const keep = keepFirst && button(index ? { label: t("Keep this one"), onClick } : { label: t("Keep the best"), kind: "primary", onClick });
    const label = index ? t("Look at {name}", { name: copy.name }) : t("Look at {name}, the best copy", { name: copy.name });
    const mark = !index && h("span", { class: "copy-mark", "data-text": t("Best") }, icon("check"));
    return h(
      "li",
      { class: index ? "copy" : "copy best" },
      h("a", { href: linkOf(copy.hash), "aria-label": label, on: { click } }, picture, mark),
      h("strong", null, [width && height && `${width} × ${height}`, bytes(copy.size ?? 0)].filter(Boolean).map((text) => h("span", null, text))),
      h("bdi", { title: copy.name }, copy.name),
      h("small", { class: "muted" }, t("Added by {who}", { who: nameOf(copy.author ?? "") }), copy.added && `, ${ago(copy.added)}`),
      copy.albums && h("small", { class: "muted", dir: "auto" }, listed(copy.albums.map(({ name }) => name))),
      talk(copy) && h("small", { class: "muted copy-talk", dir: "auto" }, talk(copy)),
      keep,
    );
  };
  const taken = copies.find((copy) => copy.taken)?.taken;
  const title = h("div", { class: "grows" }, h("h2", null, day(taken)), h("small", { class: "muted" }, tn(copies.length, "{n} copy", "{n} copies")));
  const head = h("header", null, title, button({ label: t("Keep all"), kind: "plain", onClick: once(() => keepAll(copies)) }));
  return h("li", { class: "card copies", "aria-label": t("Copies of {name}", { name: copies[0].name }) }, head, h("ul", null, copies.map(copyCard)));
}
