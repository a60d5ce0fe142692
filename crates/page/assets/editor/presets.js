// Looks of several steps: a few that are built in, and those that the album's members have used last. Both are plain recipes.

import { h } from "../core/dom.js";
import { t } from "../core/language.js";
import { isAlgorithm, recipeName, stepsOf } from "./names.js";
import { withStep } from "./order.js";
import { TILE_SIDE } from "./pictures.js";
import { fitsAnyPhoto } from "./placing.js";
import { translateLabel, words } from "./words.js";

/** @import { Session } from "./workbench.js" */

/** So many of the newest versions are searched for looks. */
const VERSIONS_READ = 200;
const RECENT_LOOKS_MAX = 6;

/** @type {(steps: string[], look: string[]) => boolean} */
const hasLook = (steps, look) => look.every((step) => steps.includes(step));

/**
 * The steps without a built-in look, which the next look replaces.
 * @param {string[]} steps
 */
export function withoutBuiltInLook(steps) {
  const look = words.looks.map(({ recipe }) => stepsOf(recipe)).find((look) => hasLook(steps, look));
  return steps.filter((step) => !look?.includes(step));
}

/**
 * @param {Session} session
 * @param {(step: string) => boolean} isOtherLook Such steps are replaced too.
 */
export function builtInLooks(session, isOtherLook) {
  const keptSteps = () => withoutBuiltInLook(session.draft.steps).filter((step) => !isOtherLook(step));
  return words.looks.map(({ label, recipe }) => {
    const look = stepsOf(recipe);
    return presetButton(session, translateLabel(label), look, () => look.reduce(withStep, keptSteps()));
  });
}

/**
 * A recent look replaces everything but the photo's own geometry and boxes.
 * @param {Session} session
 */
export async function recentLooks(session) {
  const { api, draft, signal } = session;
  const query = { versions: true, sort: "date", reverse: true, limit: VERSIONS_READ };
  // The editor works without them.
  const answer = await api.get("api/images", query, signal).catch(() => null);

  const recipes = (answer?.images ?? []).flatMap(({ recipe }) => (recipe && !isAlgorithm(recipe) ? recipe : []));
  const looks = new Set(recipes.map((recipe) => stepsOf(recipe).filter(fitsAnyPhoto).join("+")));
  looks.delete("");

  return [...looks].slice(0, RECENT_LOOKS_MAX).map((recipe) => {
    const look = stepsOf(recipe);
    const name = t("Recent: {look}", { look: recipeName(recipe) });
    return presetButton(session, name, look, () => [...draft.steps.filter((step) => !fitsAnyPhoto(step)), ...look]);
  });
}

/**
 * @param {Session} session
 * @param {string} name
 * @param {string[]} look
 * @param {() => string[]} newSteps
 */
function presetButton({ catalog, draft, thumbnails }, name, look, newSteps) {
  const picture = h("img", { alt: "", draggable: "false" });
  const smallSteps = look.map((step) => catalog.scale(step, TILE_SIDE / draft.side));
  thumbnails.add(picture, [`resize:${TILE_SIDE}`, ...smallSteps].join("+"), TILE_SIDE);

  const props = { type: "button", class: "editor-look", title: look.join("+"), on: { click: () => draft.set(newSteps()) } };
  const element = h("button", props, h("span", { class: "editor-sample" }, picture), h("span", { class: "editor-look-name" }, name));
  draft.follow(() => element.setAttribute("aria-pressed", String(hasLook(draft.steps, look))));
  return element;
}
