// The editor's window: the photo on the whole screen, the filters beside or below it, and a bar with the way out. What is done
// with the recipe in the end is the caller's business.

import { confirm, menu } from "../core/dialogs.js";
import { button, fill, h, isTyping, useStyle } from "../core/dom.js";
import { errorText, showError, toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { closedByBack } from "../core/router.js";
import { toastSlot } from "../core/tray.js";
import { useCompareStyle } from "../viewer/compare.js";
import { adjustPanel } from "./adjust.js";
import { Catalog } from "./catalog.js";
import { cropTool } from "./crop.js";
import { Draft } from "./draft.js";
import { hideTool } from "./hide.js";
import { GROUPS, lookList } from "./looks.js";
import { stepsOf } from "./names.js";
import { loadPhoto } from "./photo.js";
import { Thumbnails } from "./pictures.js";
import { Preview } from "./preview.js";
import { recipeField, sizeNote, stepList, stepSliders } from "./steps.js";

/** @import { Api } from "../core/api.js" */

/**
 * What the parts of an open editor share. `signal` aborts when it closes.
 * @typedef {{api: Api, catalog: Catalog, draft: Draft, thumbnails: Thumbnails, addsSteps: boolean, signal: AbortSignal}} Session
 */

/**
 * @template Result
 * @typedef {object} Purpose
 * @property {string} title
 * @property {string} yes The label of the button that ends the work.
 * @property {boolean} mayCrop
 * @property {boolean} [addsSteps] Whether the recipe will be added to the edits that photos have. Otherwise it is the whole edit.
 * @property {string} [start] The recipe to begin with.
 * @property {(draft: Draft, signal: AbortSignal) => Promise<Result | null> | Result} finish If it gives null or fails, the editor
 *   stays open.
 * @property {(draft: Draft, signal: AbortSignal) => Promise<boolean>} [saveAsNew] Makes a photo of its own, and says whether that
 *   worked. The editor stays open, since a scan may have more prints.
 * @property {() => boolean} [hasMore] Whether there is work besides the draft.
 * @property {(session: Session, isReady: () => boolean) => HTMLElement} [extra] Makes what stands below the photo.
 */

const [ADJUST, CROP, HIDE] = [t("Adjust"), t("Crop"), t("Hide|a face")];
const MORE = GROUPS.at(-1);
/** As in `editor.css`. A phone has room for the field "As text" only under More. */
const PHONE = "(max-width: 699.98px) and (orientation: portrait), (max-height: 499.98px) and (orientation: landscape)";
let isOpen = false;

/**
 * Opens the editor, and resolves when it closes: to what `finish` gave, or to null.
 * @template Result
 * @param {Api} api
 * @param {{hash: string, name: string}} image
 * @param {Purpose<Result>} purpose
 * @returns {Promise<Result | null>}
 */
export async function openWorkbench(api, image, purpose) {
  if (isOpen) return null;
  isOpen = true;
  const end = new AbortController();
  try {
    const styles = [useStyle(import.meta.url, "editor.css"), useCompareStyle()];
    const [catalog, photo] = await Promise.all([Catalog.load(api), loadPhoto(api, image), ...styles]);
    if (!photo.width) {
      toast(t("{name} cannot be edited: it is no photo that calotype can read.", { name: photo.name }), { kind: "error" });
      return null;
    }
    const { signal } = end;
    const draft = new Draft({ ...photo, own_boxes: Boolean(purpose.start) }, stepsOf(purpose.start ?? ""));
    const thumbnails = new Thumbnails(api, photo, signal);
    return await run({ api, catalog, draft, thumbnails, addsSteps: Boolean(purpose.addsSteps), signal }, purpose);
  } catch (error) {
    showError(error);
    return null;
  } finally {
    isOpen = false;
    end.abort();
  }
}

/**
 * @template Result
 * @param {Session} session
 * @param {Purpose<Result>} purpose
 * @returns {Promise<Result | null>}
 */
function run(session, { title, yes, mayCrop, start = "", finish, saveAsNew, hasMore, extra }) {
  const { draft, signal } = session;
  /** @type {Result | null} */
  let result = null;
  let [isRecipeWrong, isFinishing, isComparing, isAsking] = [false, false, false, false];
  const hasWork = () => draft.recipe !== start || !!hasMore?.();
  /** @type {string | null} */
  let savedAsNew = null;
  const wouldLoseWork = () => hasWork() && draft.recipe !== savedAsNew;

  const problem = h("p", { id: "editor-error", class: "problem", role: "alert" });
  const recipe = recipeField(session);
  const isPhone = matchMedia(PHONE).matches;
  const preview = new Preview(session, (error) => {
    fill(problem, error && errorText(error));
    isRecipeWrong = error?.code === "usage";
    showButtons();
  });
  const tools = new Map(mayCrop ? [[CROP, cropTool(session)], [HIDE, hideTool(session)]] : []);
  /** @type {Map<string, HTMLElement>} */
  const panels = new Map([[GROUPS[0], lookList(session, GROUPS[0])], [ADJUST, adjustPanel(session)]]);
  for (const [name, tool] of tools) panels.set(name, tool.controls);
  for (const group of GROUPS.slice(1)) panels.set(group, lookList(session, group));

  const sliders = stepSliders(session);
  const canvas = h("div", { class: "editor-canvas" }, preview.element, [...tools.values()].map((tool) => tool.area));
  const tabs = tabList(panels, (shown) => {
    preview.element.hidden = tools.has(shown);
    sliders.hidden = tools.has(shown) || shown === ADJUST;
    recipe.element.hidden = isPhone && shown !== MORE;
    for (const [name, tool] of tools) tool.area.hidden = name !== shown;
    showDraft();
  });

  const undoButton = button({ label: t("Undo the last change"), icon: "undo", iconOnly: true, kind: "plain", onClick: () => draft.undo() });
  const resetButton = button({ label: t("Reset"), kind: "plain", onClick: () => draft.set([]) });
  const compareButton = button({ label: t("Before and after"), icon: "compare", iconOnly: true, kind: "plain", onClick: toggleComparing });
  const yesButton = button({ label: yes, kind: "primary", onClick: tryFinishing });
  const openMenu = () => menu(moreButton, [{ label: t("Save as a new photo"), icon: "plus", onClick: trySavingAsNew }]);
  /** @type {HTMLButtonElement} */
  const moreButton = button({ label: t("More ways to save"), icon: "more", iconOnly: true, kind: "plain", onClick: openMenu });
  const bar = h(
    "div",
    { class: "editor-bar" },
    button({ label: t("Close the editor"), icon: "close", iconOnly: true, kind: "plain", onClick: tryLeaving }),
    h("h2", null, title),
    [resetButton, undoButton, compareButton, saveAsNew && moreButton, yesButton],
  );
  const steps = stepList(session, {
    onBoxes: () => mayCrop && tabs.show(HIDE, true),
    onGeometry: () => mayCrop && tabs.show(CROP, true),
    onStep: () => sliders.hidden && tabs.show(GROUPS[0]),
  });
  const below = h("div", { class: "editor-below" }, sliders, sizeNote(session), steps, !isPhone && recipe.element, problem);
  const panel = h("div", { class: "editor-panel" }, tabs.list, tabs.panel, isPhone && recipe.element, below);
  const main = h("div", { class: "editor-main" }, canvas, extra?.(session, () => !!draft.recipe && !isRecipeWrong));
  const element = h("dialog", { class: "editor", "aria-label": title, on: { keydown } }, bar, main, panel);

  function showButtons() {
    yesButton.disabled = !hasWork() || isRecipeWrong;
    moreButton.disabled = !draft.recipe || isRecipeWrong;
    // Not `disabled`, which would drop the focus at the last undo.
    undoButton.setAttribute("aria-disabled", String(!draft.canUndo));
    resetButton.setAttribute("aria-disabled", String(!draft.recipe));
    compareButton.setAttribute("aria-pressed", String(isComparing && !preview.element.hidden));
    recipe.input.setAttribute("aria-invalid", String(isRecipeWrong));
  }

  function showDraft() {
    // A tool draws by itself.
    if (!preview.element.hidden) preview.update();
    showButtons();
  }

  function toggleComparing() {
    isComparing = Boolean(preview.element.hidden) || !isComparing;
    if (preview.element.hidden) tabs.show(GROUPS[0]);
    preview.compare(isComparing);
    showButtons();
  }

  async function tryFinishing() {
    if (isFinishing) return;
    await recipe.read();
    if (isFinishing || yesButton.disabled) return;
    result = await whileLocked(() => finish(draft, signal));
    if (result !== null) element.close();
  }

  async function trySavingAsNew() {
    if (isFinishing || !saveAsNew) return;
    await recipe.read();
    if (!isFinishing && await whileLocked(() => saveAsNew(draft, signal))) savedAsNew = draft.recipe;
  }

  /**
   * Keeps the draft from changing while it is saved. Shows an error, and then gives null.
   * @template Outcome
   * @param {() => Promise<Outcome | null> | Outcome} work
   */
  async function whileLocked(work) {
    isFinishing = main.inert = panel.inert = undoButton.inert = resetButton.inert = true;
    try {
      return await work();
    } catch (error) {
      showError(error);
      return null;
    } finally {
      isFinishing = main.inert = panel.inert = undoButton.inert = resetButton.inert = false;
    }
  }

  async function tryLeaving() {
    if (isAsking) return;
    isAsking = true;
    const mayLeave = !wouldLoseWork() || (await confirm({ title: t("Discard your changes?"), yes: t("Discard"), danger: true }));
    isAsking = false;
    if (mayLeave) element.close();
  }

  /** @param {KeyboardEvent} event */
  function keydown(event) {
    // The shortcuts of the viewer beneath must not see these keys.
    event.stopPropagation();
    const key = event.ctrlKey || event.metaKey ? `Ctrl+${event.key}` : event.key;
    // A browser lets a page refuse `cancel` only once in a row, so Escape is taken before it becomes one.
    if (key === "Escape") tryLeaving();
    else if (key === "Ctrl+s") tryFinishing();
    else if (isTyping(event) || isFinishing) return;
    else if (key === "Ctrl+z") draft.undo();
    else if (key === "b") toggleComparing();
    else return;
    event.preventDefault();
  }

  // The editor takes its entry in the history again, because the user may decide to stay.
  const setOpen = closedByBack(() => {
    setOpen(true);
    tryLeaving();
  });
  setOpen(true);

  // A phone's gesture for "back" cancels the dialog, and does not touch the history.
  element.addEventListener("cancel", (event) => {
    event.preventDefault();
    if (event.cancelable) tryLeaving();
  });
  addEventListener("hashchange", () => setTimeout(tryLeaving), { signal });
  addEventListener("beforeunload", (event) => wouldLoseWork() && event.preventDefault(), { signal });
  // The last message would cover the photo.
  toastSlot.replaceChildren();
  document.body.append(element);
  element.showModal();
  tabs.show(GROUPS[0], true);
  draft.follow(showDraft);
  return new Promise((resolve) =>
    element.addEventListener("close", () => {
      setOpen(false);
      element.remove();
      resolve(result);
    }),
  );
}

/**
 * @param {Map<string, HTMLElement>} panels By the names of their tabs.
 * @param {(name: string) => void} onShow
 */
function tabList(panels, onShow) {
  const names = [...panels.keys()];
  const panel = h("div", { id: "editor-tab-panel", class: "editor-tab-panel", role: "tabpanel", tabindex: -1 });
  const tabs = names.map((name, index) => {
    /** @param {KeyboardEvent} event */
    const keydown = (event) => {
      const next = { ArrowRight: (index + 1) % names.length, ArrowLeft: index - 1, Home: 0, End: -1 }[event.key];
      if (next !== undefined) show(names.at(next) ?? name, true);
    };
    return h("button", { type: "button", role: "tab", "aria-controls": panel.id, on: { click: () => show(name), keydown } }, name);
  });
  /** @type {(name: string, takesFocus?: boolean) => void} */
  const show = (name, takesFocus) => {
    tabs.forEach((tab, index) => {
      tab.setAttribute("aria-selected", String(names[index] === name));
      tab.tabIndex = names[index] === name ? 0 : -1;
    });
    if (takesFocus) tabs[names.indexOf(name)].focus();
    panel.setAttribute("aria-label", name);
    fill(panel, panels.get(name));
    panel.scrollTo(0, 0);
    onShow(name);
  };
  return { list: h("div", { class: "editor-tabs", role: "tablist", "aria-label": t("Tools") }, tabs), panel, show };
}
