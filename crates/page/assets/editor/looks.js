// All filters and styles of the catalog as small pictures of the photo, in groups. Choosing one changes the draft.

import { h, icon } from "../core/dom.js";
import { toast } from "../core/feedback.js";
import { isEnglish, t } from "../core/language.js";
import { choosePhoto } from "./choose_photo.js";
import { STEPS_MAX } from "./draft.js";
import { mirrored, turned } from "./geometry.js";
import { BEHIND, filterOf, stepName } from "./names.js";

/** @import { Session } from "./workbench.js" */

/**
 * @typedef {object} Look
 * @property {import("./catalog.js").Filter} filter
 * @property {string} step Only the filter's name if it takes another photo, which is chosen first.
 */

export const GROUPS = [t("Filters"), t("Styles"), t("Adjust"), t("Background")];
const [FILTERS, STYLES, ADJUST, BACKGROUND] = GROUPS;
/** Filters that add up. Of each other kind, a new choice replaces the one before. */
const ADJUSTMENTS = [
  "auto", "brightness", "contrast", "saturation", "warmth", "shadows", "highlights", "sharpen", "vignette", "autolevels", "gamma",
  "levels", "clahe", "equalize", "median", "blur", "box", "flip", "rotate", "crop", "resize",
];
const TAKE_A_PHOTO = ["transfer", "style", "background"];
const GOOD_BEHIND = ["grayscale", "pencil", "style:starry"];
/** Long side of the small pictures, in pixels. */
const TILE_SIDE = 240;
/** The long side in pixels of a photo for which the lengths in the catalog's examples look good. */
const EXAMPLE_SIDE = 1000;

/** @param {string} step */
function groupOf(step) {
  const filter = filterOf(step);
  if (ADJUSTMENTS.includes(filter)) return ADJUST;
  return { style: STYLES, backdrop: BACKGROUND, background: BACKGROUND }[filter] ?? FILTERS;
}

/**
 * Steps of the same kind replace each other.
 * @param {string} step
 */
function kindOf(step) {
  return { [ADJUST]: filterOf(step), [BACKGROUND]: "behind" }[groupOf(step)] ?? "look";
}

/**
 * @param {import("./catalog.js").Filter} filter
 * @returns {Look[]}
 */
function looksOf(filter) {
  const { name, example, choices } = filter;
  const steps = choices?.map((choice) => `${name}:${choice}`) ?? (TAKE_A_PHOTO.includes(name) ? [] : [example]);
  if (TAKE_A_PHOTO.includes(name)) steps.unshift(name);
  if (name === "backdrop") steps.push(...GOOD_BEHIND.map((step) => BEHIND + step));
  return steps.map((step) => ({ filter, step }));
}

/**
 * The pictures of a group.
 * @param {Session} session
 * @param {string} group
 * @param {(() => void) | null} openCrop Null if the recipe must fit photos of any size.
 */
export function lookList(session, group, openCrop) {
  const looks = session.catalog.filters.flatMap(looksOf).filter(({ step }) => groupOf(step) === group && (openCrop || filterOf(step) !== "crop"));
  if (group === ADJUST) looks.sort((a, b) => ADJUSTMENTS.indexOf(a.filter.name) - ADJUSTMENTS.indexOf(b.filter.name));
  const buttons = looks.map((look) => lookButton(session, look, openCrop));
  return h("div", { class: "editor-looks" }, buttons);
}

/**
 * @param {Session} session
 * @param {Look} look
 * @param {(() => void) | null} openCrop
 */
function lookButton({ api, catalog, draft, thumbnails }, { filter, step }, openCrop) {
  const name = stepName(step);
  const takesPhoto = TAKE_A_PHOTO.includes(step);
  const picture = h("img", { alt: "", draggable: "false" });
  /** @type {(shown: string) => void} */
  const showSample = (shown) => thumbnails.add(picture, `resize:${TILE_SIDE}+${shown}`, TILE_SIDE);
  const needsNoSample = takesPhoto || ["crop", "resize", "flip"].includes(filter.name);
  if (needsNoSample) picture.src = api.picture("small", draft.photo);
  else showSample(step);

  /** @param {string} chosen */
  const put = (chosen) => {
    const { steps, selected } = draft;
    const sameKind = steps.flatMap((other, index) => (kindOf(other) === kindOf(chosen) ? index : []));
    const index = sameKind.includes(selected) ? selected : sameKind.at(-1);
    if (selected >= 0 && index !== undefined) draft.replace(index, chosen);
    else if (steps.length < STEPS_MAX) draft.set([...steps, chosen]);
    else toast(t("No further step can be added"));
  };
  const choose = async () => {
    const present = draft.steps.findIndex((other) => stepName(other) === name);
    if (takesPhoto) {
      const other = await choosePhoto(api, name);
      if (!other) return;
      put(`${step}:${other}`);
      showSample(`${step}:${other}`);
    } else if (filter.name === "crop") openCrop?.();
    else if (filter.name === "flip") draft.setGeometry(mirrored(draft.geometry));
    else if (filter.name === "rotate") draft.setGeometry(turned(draft.geometry, 1));
    else if (present >= 0 && draft.selected >= 0) draft.select(present);
    else if (filter.name === "resize") put(`resize:${Math.ceil(draft.side / 2)}`);
    else put(catalog.scale(step, Math.max(1, draft.side / EXAMPLE_SIDE)));
    // The sliders may have taken its place.
    element.scrollIntoView({ block: "nearest", inline: "nearest" });
  };

  const element = h(
    "button",
    { type: "button", class: "editor-look", title: isEnglish ? filter.description : null, "data-filter": filter.name, on: { click: choose } },
    h("span", { class: "editor-sample" }, picture, takesPhoto && icon("plus")),
    takesPhoto ? `${name}…` : name,
  );
  draft.follow(() => element.setAttribute("aria-pressed", String(draft.steps.some((other) => stepName(other) === name))));
  return element;
}
