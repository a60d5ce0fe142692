// Modal dialogs and menus. Each is in the document only while it is open.

import { button, h, icon } from "./dom.js";
import { forgetDrafts, keepDrafts } from "./drafts.js";
import { t } from "./language.js";
import { closedByBack } from "./router.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./dom.js").ButtonOptions} ButtonOptions */

const TEXT_FIELD = "textarea, input:not([type=checkbox]):not([type=radio]):not([type=range]):not([type=search])"; // untranslated

/** The dialogs that were closed without a decision, and so keep their drafts. @type {WeakSet<HTMLDialogElement>} */
const interrupted = new WeakSet();

/**
 * Closes a dialog that the user has neither saved nor cancelled. What was typed in it is there when it opens again.
 * @param {HTMLDialogElement} element
 */
export function interrupt(element) {
  if (element.open) interrupted.add(element);
  element.close();
}

/** @param {HTMLDialogElement} element */
function open(element) {
  const setOpen = closedByBack(() => interrupt(element));
  setOpen(true);
  element.addEventListener("close", () => {
    setOpen(false);
    element.remove();
  });
  // The shortcuts of the view beneath must not see these keys.
  element.addEventListener("keydown", (event) => event.stopPropagation());
  // The rest of the double click that has opened it must neither close it nor answer its question.
  let isNew = true;
  const dropRestOfDoubleClick = (/** @type {MouseEvent} */ event) => {
    isNew &&= event.detail > 1;
    if (!isNew) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  element.addEventListener("click", dropRestOfDoubleClick, { capture: true });
  document.body.append(element);
  element.showModal();
  return element;
}

/**
 * Closes a dialog at a click on its backdrop, but not at the end of a drag that began inside. Once something is typed, the click is
 * taken for a slip: a password would not be kept.
 * @param {HTMLDialogElement} element
 */
function closeAtBackdrop(element) {
  let beganOutside = false;
  let hasTyping = false;
  element.addEventListener("input", ({ target, isTrusted }) => (hasTyping ||= isTrusted && target instanceof Element && target.matches(TEXT_FIELD)));
  element.addEventListener("pointerdown", ({ target }) => (beganOutside = target === element));
  element.addEventListener("click", ({ target }) => beganOutside && target === element && !hasTyping && interrupt(element));
}

/** @type {(element: HTMLDialogElement, title: string, subject?: string) => void} */
function keepDraftsUntilDecision(element, title, subject) {
  keepDrafts(element, title, subject);

  // Escape cancels. A phone's gesture for Back sends the same event `cancel`, but without a key.
  let isEscape = false;
  element.addEventListener("keydown", ({ key }) => (isEscape = key === "Escape"));
  element.addEventListener("cancel", ({ target }) => target === element && !isEscape && interrupted.add(element));
  element.addEventListener("close", () => interrupted.has(element) || forgetDrafts(element));
}

/**
 * Opens a dialog. A button that is given by its options closes the dialog after its `onClick`, unless that resolves to false.
 * One that is given as an element is left as it is. Typed text is kept as a draft; `subject` says what it is about, if neither the
 * title nor the address does.
 * @param {{title: string, subject?: string, body?: Child, buttons?: (HTMLElement | ButtonOptions | null | false)[]}} options
 * @returns {HTMLDialogElement}
 */
export function dialog({ title, subject, body, buttons = [] }) {
  /** @type {(options: ButtonOptions) => HTMLElement} */
  const closing = (options) =>
    button({ ...options, onClick: async (event) => (await options.onClick?.(event)) === false || element.close() });
  const row = buttons.map((given) => (!given || given instanceof HTMLElement ? given : closing(given)));
  const element = h(
    "dialog",
    { class: "sheet", "aria-label": title },
    h(
      "div",
      { class: "sheet-content" },
      h("h2", null, title),
      h("div", { class: "sheet-body" }, body),
      row.length > 0 && h("div", { class: "sheet-buttons" }, row),
      h("div", { class: "sheet-close" }, closing({ label: t("Close"), icon: "close", iconOnly: true, kind: "plain" })),
    ),
  );
  closeAtBackdrop(element);
  keepDraftsUntilDecision(element, title, subject);
  return open(element);
}

/** @type {(element: HTMLDialogElement) => Promise<unknown>} */
export const closed = (element) => new Promise((resolve) => element.addEventListener("close", resolve));

/**
 * Opens a dialog that asks nothing, and resolves when it is closed.
 * @type {(title: string, body: Child, label?: string) => Promise<unknown>}
 */
export const tell = (title, body, label = t("Done")) => closed(dialog({ title, body, buttons: [{ label, kind: "primary" }] }));

/**
 * Asks a question. The focus is on Cancel if the answer can do harm.
 * @param {{title: string, text?: Child, yes?: string, danger?: boolean}} options
 */
export async function confirm({ title, text, yes = t("OK"), danger = false }) {
  let agreed = false;
  const element = dialog({
    title,
    body: typeof text === "string" ? h("p", null, text) : text,
    buttons: [{ label: t("Cancel") }, { label: yes, kind: danger ? "danger" : "primary", onClick: () => (agreed = true) }],
  });
  if (!danger) /** @type {HTMLElement | null} */ (element.querySelector(".primary"))?.focus();
  await closed(element);
  return agreed;
}

/**
 * Asks for a line of text. Resolves to null if the user cancels.
 * @param {{title: string, label: string, value?: string | null, type?: string, yes?: string, text?: string}} options
 * @returns {Promise<string | null>}
 */
export async function ask({ title, label, value, type = "text", yes = t("Save"), text }) {
  let answer = null;
  const input = h("input", { type, value: value ?? "", autocomplete: "off", dir: "auto" });
  const submit = (/** @type {Event} */ event) => {
    event.preventDefault();
    answer = input.value;
    element.close();
  };
  const form = h("form", { on: { submit } }, h("label", { class: "field" }, label, input));
  const buttons = [{ label: t("Cancel") }, button({ label: yes, kind: "primary", onClick: submit })];
  const element = dialog({ title, body: [text && h("p", null, text), form], buttons });
  input.select();
  await closed(element);
  return answer;
}

/**
 * Opens a menu at a button.
 * @param {Element} anchor
 * @param {({label: string, icon?: string, danger?: boolean, onClick: (event: MouseEvent) => unknown} | null | false)[]} items
 */
export function menu(anchor, items) {
  const entries = items.flatMap((item) => {
    if (!item) return [];
    const click = (/** @type {MouseEvent} */ event) => {
      element.close();
      item.onClick(event);
    };
    const props = { type: "button", role: "menuitem", class: item.danger ? "harmful" : null, on: { click } };
    return [h("button", props, item.icon && icon(item.icon), item.label)];
  });
  const keydown = (/** @type {KeyboardEvent} */ event) => {
    const at = entries.findIndex((entry) => entry === document.activeElement);
    const next = { ArrowDown: (at + 1) % entries.length, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    entries.at(next)?.focus();
  };
  const label = anchor.getAttribute("aria-label") ?? anchor.textContent;
  const list = h("div", { role: "menu", "aria-label": label }, entries);
  const element = h("dialog", { class: "menu", "aria-label": label, on: { keydown } }, list);
  closeAtBackdrop(element);
  open(element);
  const margin = 8;
  const { right, top, bottom } = anchor.getBoundingClientRect();
  const { offsetWidth: width, offsetHeight: height } = element;
  const fitsBelow = bottom + height + 2 * margin <= innerHeight;
  element.style.left = `${Math.max(margin, Math.min(right, innerWidth - margin) - width)}px`;
  element.style.top = `${fitsBelow ? bottom + margin : Math.max(margin, top - height - margin)}px`;
  return element;
}
