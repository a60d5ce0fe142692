// Makes elements. Texts are only ever set as text, never as HTML.

import { ICONS } from "./icons.js";
import { clean } from "./text.js";

/** @typedef {Node | string | number | boolean | null | undefined | any[]} Child */
/** @typedef {{on?: Record<string, (event: any) => unknown>} & Record<string, any>} Props */

/**
 * @param {HTMLElement} element
 * @param {string} name
 * @param {unknown} value
 */
function setProp(element, name, value) {
  const isText = typeof value === "string" || typeof value === "number";
  if (name.startsWith("aria-")) element.setAttribute(name, clean(String(value)));
  else if (name in element && (!isText || name === "value" || /[A-Z]/.test(name))) Reflect.set(element, name, value);
  else if (isText) element.setAttribute(name, clean(String(value)));
  else element.toggleAttribute(name, Boolean(value));
}

/**
 * @param {Child[]} children
 * @returns {(Node | string)[]}
 */
const nodesOf = (children) =>
  children.flatMap((child) => {
    if (Array.isArray(child)) return nodesOf(child);
    if (child === null || child === undefined || typeof child === "boolean") return [];
    return child instanceof Node ? [child] : [clean(String(child))];
  });

/**
 * An element. `props` has attributes, properties, and listeners under `on`. Props and children that are null are left out.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Props | null} [props]
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function h(tag, props, ...children) {
  const element = document.createElement(tag);
  // The children come first: a `select` takes its value only if it has that option.
  element.append(...nodesOf(children));
  const { on, ...others } = props ?? {};
  for (const [type, listener] of Object.entries(on ?? {})) element.addEventListener(type, listener);
  for (const [name, value] of Object.entries(others)) if (value !== null && value !== undefined) setProp(element, name, value);
  return element;
}

/**
 * Replaces an element's children with those given, as `h` takes them.
 * @param {Element} element
 * @param {...Child} children
 */
export const fill = (element, ...children) => element.replaceChildren(...nodesOf(children));

/** @type {WeakMap<Element, string>} */
const shownItems = new WeakMap();

/**
 * Gives an element one child for each item. The children of items that have not changed stay, with their focus and pictures.
 * @template Item
 * @param {Element} list
 * @param {Item[]} items
 * @param {(item: Item) => Element} render
 */
export function fillList(list, items, render) {
  const before = [...list.children];
  const focusedAt = before.findIndex((child) => child.contains(document.activeElement));
  const unused = new Map(before.map((child) => [shownItems.get(child), child]));
  const children = items.map((item) => {
    const key = JSON.stringify(item);
    const child = unused.get(key) ?? render(item);
    unused.delete(key);
    shownItems.set(child, key);
    return child;
  });
  const wanted = new Set(children);
  for (const child of before) if (!wanted.has(child)) child.remove();
  let next = list.firstElementChild;
  for (const child of children) {
    if (child === next) next = next.nextElementSibling;
    else list.insertBefore(child, next);
  }
  if (focusedAt < 0 || list.contains(document.activeElement)) return;
  const control = (children[focusedAt] ?? children.at(-1))?.querySelector("a, button, input, select");
  if (control instanceof HTMLElement) control.focus({ preventScroll: true });
}

/**
 * An icon in the colour of the text. Screen readers skip it.
 * @param {string} name A key of `ICONS`.
 */
export function icon(name) {
  const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("class", `icon icon-${name}`);
  svg.setAttribute("aria-hidden", "true");
  const path = document.createElementNS(svg.namespaceURI, "path");
  if (!(name in ICONS)) console.error(`there is no icon "${name}"`);
  path.setAttribute("d", ICONS[name] ?? "");
  svg.append(path);
  return svg;
}

/**
 * @typedef {object} ButtonOptions
 * @property {string} label
 * @property {string} [icon]
 * @property {"primary" | "danger" | "plain"} [kind]
 * @property {boolean} [iconOnly] The label is then its tooltip and its name for screen readers.
 * @property {boolean} [submits] Whether it submits its form.
 * @property {(event: MouseEvent) => unknown} [onClick]
 */

/** @param {ButtonOptions} options */
export function button({ label, icon: iconName, kind, iconOnly, submits, onClick }) {
  const props = {
    type: submits ? "submit" : "button",
    class: ["button", kind, iconOnly && "icon-only"].filter(Boolean).join(" "),
    // A tool without words, such as the one that turns a photo, may be meant twice.
    on: onClick && { click: iconOnly ? onClick : oncePerDoubleClick(onClick) },
    ...(iconOnly && { "aria-label": label, title: label }),
  };
  return h("button", props, iconName && icon(iconName), !iconOnly && h("span", null, label));
}

/**
 * A double click must not ask the node twice. A handler that returns no promise, and so asks nothing, gets every click.
 * @param {(event: MouseEvent) => unknown} onClick
 */
function oncePerDoubleClick(onClick) {
  let hasAsked = false;
  return (/** @type {MouseEvent} */ event) => {
    if (hasAsked && event.detail > 1) return;
    hasAsked = onClick(event) instanceof Promise;
  };
}

/**
 * For work that makes something before it opens a dialog. While it runs, another call does nothing.
 * @template {unknown[]} Given
 * @param {(...given: Given) => Promise<unknown>} work
 */
export function oneAtATime(work) {
  let isBusy = false;
  return async (/** @type {Given} */ ...given) => {
    if (isBusy) return;
    isBusy = true;
    await work(...given).finally(() => (isBusy = false));
  };
}

/**
 * What a view shows in place of content that it does not have.
 * @param {{icon: string, title: string, text?: Child}} state
 * @param {...Child} actions
 */
export const emptyState = ({ icon: iconName, title, text }, ...actions) =>
  h("div", { class: "empty" }, icon(iconName), h("h2", null, title), text && h("p", null, text), h("div", { class: "row" }, actions));

/** @type {Map<string, Promise<void>>} */
const styles = new Map();

/**
 * Loads a style sheet once. If that fails, the next call tries again.
 * @param {string} base The caller's `import.meta.url`.
 * @param {string} name
 */
export function useStyle(base, name) {
  const href = new URL(name, base).href;
  const loaded =
    styles.get(href) ??
    new Promise((resolve) => {
      const error = () => {
        styles.delete(href);
        resolve(undefined);
      };
      document.head.append(h("link", { rel: "stylesheet", href, on: { load: () => resolve(undefined), error } }));
    });
  styles.set(href, loaded);
  return loaded;
}

/**
 * Whether a key goes into a field, so that it is no shortcut.
 * @param {Event} event
 */
export const isTyping = ({ target }) =>
  target instanceof Element && target.matches("textarea, select, input:not([type=checkbox]):not([type=radio]):not([type=range])");
