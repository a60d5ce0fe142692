// All filters and styles of the catalog as small pictures of the photo, in groups. Choosing one changes the draft.

import { h, icon } from "../core/dom.js";
import { onNewEdition } from "../core/editions.js";
import { toast } from "../core/feedback.js";
import { isEnglish, t } from "../core/language.js";
import { SLIDERS } from "./adjust.js";
import { choosePhoto } from "./choose_photo.js";
import { STEPS_MAX } from "./draft.js";
import { mirrored, turned } from "./geometry.js";
import { BEHIND, filterOf, NO_LOOK, stepName } from "./names.js";
import { kindOf, withFurtherStep, withStep } from "./order.js";
import { TILE_SIDE } from "./pictures.js";
import { recentLooks } from "./presets.js";
import { isStyle } from "./style_size.js";

/** @import { Session } from "./workbench.js" */

/**
 * @typedef {object} Look
 * @property {import("./catalog.js").Filter} filter
 * @property {string} step Only the filter's name if it takes another photo, which is chosen first.
 */

export const GROUPS = [t("Filters"), t("Styles"), t("Background"), t("More")];
const [FILTERS, STYLES, BACKGROUND, MORE] = GROUPS;
/** What the editor opens on. */
const FIRST_FILTERS = ["enhance", "balance", "unfade", "look", "grayscale"];
/** These clip light or dark shades, and other filters do their jobs without that. */
const CLIPPING = ["sepia", "contrast", "brightness"];
/** The others have a tool or a slider instead of a picture. */
const WITHOUT_PICTURE = [...CLIPPING, "crop", "straighten", "unskew", "hide", ...SLIDERS.keys()];
const TAKE_A_PHOTO = ["transfer", "style", "background"];
const GOOD_BEHIND = ["grayscale", "pencil", "style:starry"];

/** @param {string} step */
function groupOf(step) {
  const filter = filterOf(step);
  if (FIRST_FILTERS.includes(filter)) return FILTERS;
  return { style: STYLES, backdrop: BACKGROUND, background: BACKGROUND }[filter] ?? MORE;
}

/**
 * The pictures of one group that treat the background are tried one after the other, so they replace each other too.
 * @param {string} step
 */
const slotOf = (step) => (groupOf(step) === BACKGROUND ? "behind" : kindOf(step));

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
 */
export function lookList(session, group) {
  const filters = session.catalog.filters.filter(({ name }) => groupOf(name) === group && !WITHOUT_PICTURE.includes(name));
  const buttons = filters.flatMap(looksOf).map((look) => lookButton(session, look));
  const list = h("div", { class: "editor-looks" }, [FILTERS, STYLES].includes(group) && noneButton(session), buttons);

  if (group === FILTERS) recentLooks(session).then((recent) => list.append(...recent));
  return list;
}

/**
 * Takes the look or the style off. Corrections such as Enhance stay, for one photo as for many.
 * @param {Session} session
 */
function noneButton({ draft, thumbnails, addsSteps }) {
  const picture = h("img", { alt: "", draggable: "false" });
  thumbnails.add(picture, `resize:${TILE_SIDE}+${NO_LOOK}`, TILE_SIDE);

  const withoutLook = () => {
    const others = draft.steps.filter((step) => kindOf(step) !== "look");
    return addsSteps ? withStep(others, NO_LOOK) : others;
  };
  const props = { type: "button", class: "editor-look", on: { click: () => draft.set(withoutLook()) } };
  const element = h("button", props, h("span", { class: "editor-sample" }, picture), t("None|filter"));
  draft.follow(() => element.setAttribute("aria-pressed", String(withoutLook().join("+") === draft.recipe)));
  return element;
}

/**
 * @param {Session} session
 * @param {Look} look
 */
function lookButton({ api, catalog, draft, thumbnails, signal }, { filter, step }) {
  const name = stepName(step);
  const takesPhoto = TAKE_A_PHOTO.includes(step);
  const picture = h("img", { alt: "", draggable: "false" });
  /** @type {(shown: string) => void} */
  const showSample = (shown) => thumbnails.add(picture, `resize:${TILE_SIDE}+${shown}`, TILE_SIDE);
  const needsNoSample = takesPhoto || ["resize", "flip"].includes(filter.name);
  const showPlain = () => picture.dataset.state || (picture.src = api.picture("small", draft.photo));
  if (!needsNoSample) showSample(step);
  showPlain();
  onNewEdition(showPlain, signal);

  /** @param {string} chosen */
  const put = (chosen) => {
    const { steps, selected } = draft;
    const sameSlot = steps.flatMap((other, index) => (slotOf(other) === slotOf(chosen) ? index : []));
    const index = sameSlot.includes(selected) ? selected : sameSlot.at(-1);
    if (selected >= 0 && index !== undefined) return draft.replace(index, chosen);

    const longer = selected >= 0 ? withStep(steps, chosen) : withFurtherStep(steps, chosen);
    if (longer.length - draft.boxes.length > STEPS_MAX) toast(t("No further step can be added"));
    else draft.set(longer, longer.lastIndexOf(chosen));
  };
  const choose = async () => {
    const present = draft.steps.findIndex((other) => stepName(other) === name);
    if (takesPhoto) {
      const other = await choosePhoto(api, name);
      if (!other) return;
      put(`${step}:${other}`);
      showSample(`${step}:${other}`);
    } else if (filter.name === "flip") draft.setGeometry(mirrored(draft.geometry));
    else if (filter.name === "rotate") draft.setGeometry(turned(draft.geometry, 1));
    else if (present >= 0 && draft.selected >= 0) draft.select(present);
    else if (filter.name === "resize") put(`resize:${Math.ceil(draft.side / 2)}`);
    // Another look takes the place of a style, and the photo then has its full size again.
    else put(catalog.grow(step, kindOf(step) === "look" && draft.selected >= 0 && draft.steps.some(isStyle) ? draft.side : draft.lastSide));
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
