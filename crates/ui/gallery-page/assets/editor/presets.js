// The edits that the album's members have used last, without what fits only their own photos.

import { h } from "../core/dom.js";
import { t } from "../core/language.js";
import { isAlgorithm, recipeName, stepsOf } from "./names.js";
import { TILE_SIDE } from "./pictures.js";
import { fitsAnyPhoto } from "./placing.js";

/** @import { Session } from "./workbench.js" */

/** So many of the newest versions are searched for looks. */
const VERSIONS_READ = 200;
const RECENT_LOOKS_MAX = 6;

/** @type {(steps: string[], look: string[]) => boolean} */
const hasLook = (steps, look) => look.every((step) => steps.includes(step));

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
