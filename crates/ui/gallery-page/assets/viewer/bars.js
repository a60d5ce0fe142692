// The controls that lie over the picture, and their fading.

import { button, fill, h, icon } from "../core/dom.js";
import { shownName } from "../core/edit_names.js";
import { t, tn } from "../core/language.js";
import { day, timeOfDay } from "../core/text.js";
import { FAVOURITE } from "../timeline/actions.js";
import { shortDay } from "../timeline/tile.js";
import { isMember } from "./image.js";
import { relabel } from "./player.js";
import { canShare } from "./share.js";
import { canBeShown, verifiedMark } from "./stack.js";
import { starButtons } from "./stars.js";

/** Milliseconds without a move of the mouse after which the controls fade. */
const FADE_MS = 2500;
/** Here the controls lie on black, and a finger has no cheap way to bring them back; a tap hides them. */
const UPRIGHT_TOUCH = "(hover: none) and (orientation: portrait)";

/**
 * @typedef {object} BarActions
 * @property {() => unknown} close
 * @property {(steps: number) => unknown} step
 * @property {() => unknown} edit
 * @property {() => unknown} share
 * @property {() => unknown} toggleSlideshow
 * @property {() => unknown} toggleFullScreen
 * @property {() => unknown} toggleDetails
 * @property {() => unknown} toggleCompare
 * @property {() => unknown} toggleOriginal
 * @property {() => unknown} showInAlbum
 * @property {() => unknown} showComments
 * @property {(anchor: Element) => unknown} showMenu
 * @property {(stars: number | null) => unknown} rate
 * @property {(isOn: boolean) => unknown} setHeart
 * @property {(anchor: Element) => unknown} chooseSpeed
 * @property {(plays: boolean, isMuted?: boolean) => unknown} playLive
 */

/**
 * @typedef {object} BarState
 * @property {import("./image.js").Me} me
 * @property {import("./image.js").Tile | null} tile
 * @property {import("./image.js").Details | null} details
 * @property {boolean} hasPrevious
 * @property {boolean} hasNext
 * @property {boolean} hasConflict
 * @property {boolean} mayEdit
 * @property {boolean} showsDetails
 * @property {boolean} compares
 * @property {boolean} peeks
 * @property {boolean} runsSlideshow
 */

/** @type {(label: string, iconName: string, onClick: (event: MouseEvent) => unknown, className?: string) => HTMLButtonElement} */
function control(label, iconName, onClick, className) {
  const element = button({ label, icon: iconName, kind: "plain", iconOnly: true, onClick });
  if (className) element.classList.add(className);
  return element;
}

/** @type {(onClick: () => unknown, ...children: import("../core/dom.js").Child[]) => HTMLButtonElement} */
const pill = (onClick, ...children) => h("button", { type: "button", class: "viewer-pill", on: { click: onClick } }, children);

/** A phone has no room for the whole date, and would cut its year off. @param {string} taken */
const dayInTitle = (taken) => (matchMedia("(max-width: 699.98px)").matches ? shortDay(taken, false, true) : day(taken));

/** @param {BarActions} actions */
export function makeBars(actions) {
  const [title, subtitle] = [h("h2"), h("p")];
  const share = control(t("Share"), "share", actions.share);
  const edit = control(t("Edit"), "edit", actions.edit);
  const slideshow = control(t("Slideshow"), "slideshow", actions.toggleSlideshow, "viewer-wide");
  const speed = control(t("Speed of the slideshow"), "clock", () => actions.chooseSpeed(speed));
  const fullScreen = control(t("Full screen"), "fullscreen", actions.toggleFullScreen, "viewer-wide");
  const info = control(t("Details"), "info", actions.toggleDetails);
  const more = control(t("More"), "more", () => actions.showMenu(more));
  const previous = control(t("Previous"), "left", () => actions.step(-1), "viewer-previous");
  const next = control(t("Next"), "right", () => actions.step(1), "viewer-next");
  const live = pill(() => actions.playLive(true), icon("live"), t("Live"));
  const compare = pill(actions.toggleCompare, icon("compare"), t("Compare"));
  const original = pill(actions.toggleOriginal, icon("compare"), t("See the original"));
  const choose = pill(actions.showInAlbum, icon("check"), t("Show this one in the album"));
  const [stack, comments] = [pill(actions.toggleDetails), pill(actions.showComments)];
  const conflict = pill(actions.toggleDetails, icon("warning"), t("Conflicting edits"));
  conflict.classList.add("viewer-conflict");
  const mark = h("span", { class: "viewer-pill" });
  const caption = h("p", { class: "viewer-caption", dir: "auto" });
  const stars = starButtons(actions.rate, actions.setHeart);
  const player = h("div");

  live.addEventListener("pointerenter", ({ pointerType }) => pointerType === "mouse" && actions.playLive(true, true));
  live.addEventListener("pointerleave", ({ pointerType }) => pointerType === "mouse" && actions.playLive(false));
  fullScreen.hidden = !document.fullscreenEnabled;

  const heading = h("div", { class: "viewer-title", "aria-live": "polite" }, title, subtitle);
  const versions = h("div", { class: "viewer-marks viewer-versions" }, conflict, mark, choose, compare, original);
  const element = h(
    "div",
    { class: "viewer-bars" },
    h("div", { class: "viewer-top" }, control(t("Close"), "back", actions.close), heading, share, edit, speed, slideshow, fullScreen, info, more),
    previous,
    next,
    h("div", { class: "viewer-foot" }, versions, caption, player, h("div", { class: "viewer-marks" }, stars.element, live, stack, comments)),
  );

  /** @param {BarState} state */
  function draw({ me, tile, details, hasPrevious, hasNext, hasConflict, mayEdit, showsDetails, compares, peeks, runsSlideshow }) {
    const image = details?.image;
    const name = shownName(image?.name ?? tile?.name ?? "");
    const heads = tile?.taken ? [dayInTitle(tile.taken), [timeOfDay(tile.taken), name].filter(Boolean).join(" · ")] : [name, ""];
    // Screen readers say each change of the heading.
    [title, subtitle].forEach((line, index) => line.textContent === heads[index] || fill(line, heads[index]));
    fill(caption, image ? image.caption : tile?.caption);
    [previous.hidden, next.hidden] = [!hasPrevious, !hasNext];
    [edit.hidden, info.hidden, more.hidden, live.hidden] = [!mayEdit, !tile, !tile, !tile?.live];
    share.hidden = !tile || !canShare(tile);
    info.ariaPressed = String(showsDetails);
    relabel(slideshow, runsSlideshow ? t("Stop the slideshow") : t("Slideshow"), runsSlideshow ? "pause" : "slideshow");
    slideshow.classList.toggle("viewer-wide", !runsSlideshow);
    speed.hidden = !runsSlideshow;
    compare.hidden = !details?.source;
    compare.ariaPressed = String(compares);
    original.hidden = Boolean(me.guest) || !(tile?.shows || (peeks && image?.stack?.shows));
    original.ariaPressed = String(peeks);
    choose.hidden = !(mayEdit && tile && details && canBeShown(tile, details));
    conflict.hidden = !hasConflict || showsDetails;
    mark.hidden = image?.verified !== false || showsDetails;
    fill(mark, image?.recipe && verifiedMark(image));
    const beneath = (tile?.beneath ?? 0) - (tile?.live ? 1 : 0);
    stack.hidden = beneath < (tile?.shows ? 2 : 1) || showsDetails;
    fill(stack, icon("stack"), beneath === tile?.versions ? tn(beneath, "{n} version", "{n} versions") : tn(beneath + 1, "{n} file", "{n} files"));
    // The details are those of one album, whereas a tile counts the comments of all that have the photo.
    const said = (tile?.album_ids?.[1] ? tile.comments : (image?.comments?.length ?? tile?.comments)) ?? 0;
    stars.element.hidden = !tile || !isMember(me, "viewer");
    comments.hidden = stars.element.hidden && !(tile && me.may_comment);
    comments.ariaLabel = comments.title = said ? tn(said, "{n} comment", "{n} comments") : t("Comment");
    fill(comments, icon("comment"), said || null);
    stars.show(image?.rating ? image.rating.mine : tile?.is_favourite ? FAVOURITE : null);
  }

  return { element, player, draw };
}

/**
 * Lets the controls fade while the user only looks.
 * @param {HTMLElement} viewer has the class `calm` while they are faded
 * @param {HTMLElement} bars
 * @param {() => boolean} isPlaying
 */
export function fading(viewer, bars, isPlaying) {
  let timer = 0;
  let swallowsClick = false;
  const isFaded = () => viewer.classList.contains("calm");
  const fade = () => viewer.classList.add("calm");

  function wake() {
    viewer.classList.remove("calm");
    clearTimeout(timer);
    timer = setTimeout(() => {
      const isInUse = matchMedia("(hover: hover)").matches ? bars.querySelector("button:hover, input:hover") : bars.querySelector(":active");
      // Where there are only words, the controls hide nothing.
      const isNeeded = document.querySelector("dialog.menu, .viewer-surface > .viewer-words:not(:empty)");
      if (isInUse || isNeeded || (matchMedia(UPRIGHT_TOUCH).matches && !isPlaying())) wake();
      else fade();
    }, FADE_MS);
  }

  viewer.addEventListener("pointermove", ({ pointerType }) => pointerType === "mouse" && wake());
  bars.addEventListener("focusin", wake);
  // A finger cannot have meant a button that it did not see.
  bars.addEventListener("pointerdown", ({ pointerType }) => {
    swallowsClick = pointerType !== "mouse" && isFaded();
    wake();
  });
  const swallow = (/** @type {Event} */ event) => {
    if (swallowsClick) event.stopPropagation();
    swallowsClick = false;
  };
  bars.addEventListener("click", swallow, { capture: true });
  wake();
  return { wake, fade, toggle: () => (isFaded() ? wake() : fade()), stop: () => clearTimeout(timer) };
}
