// Finds the original of an edited photo and its whole recipe, so that each step can be changed and no quality is lost.

import { backgroundOf, loadBackgrounds, withBackgroundName } from "./backgrounds.js";
import { nameInRecipe } from "./choose_photo.js";
import { BOXES_MAX, Draft, RECIPE_BYTES_MAX, STEPS_MAX } from "./draft.js";
import { fileSize, turned } from "./geometry.js";
import { filterOf, isAlgorithm, stepsOf } from "./names.js";
import { loadPhoto } from "./photo.js";
import { isBox } from "./placing.js";
import { withoutUprightTurns } from "./upright.js";

/** @import { ImageId } from "../core/types.js" */

/**
 * Goes from a version to its source, and on to that one's, as long as their steps make one recipe.
 * @param {import("../core/api.js").Api} api
 * @param {ImageId & {turn: number}} version As the list in sight shows it.
 * @param {string[]} [albumIds] Among all photos: the albums that have its photo.
 * @returns {Promise<{photo: import("./photo.js").Photo, start: string}>}
 */
export async function resume(api, version, albumIds) {
  let details = await api.get(`api/image/${version.hash}`);
  const shownTurn = albumIds ? version.turn : (details.image.turn ?? 0);
  /** @type {string[]} */
  let steps = [];
  /** @type {ImageId} */
  let source = version;

  while (details.source && details.image.recipe) {
    const joined = [...stepsOf(withoutUprightTurns(details.image.recipe)), ...steps];
    if (joined.length === steps.length || !isEditable(joined)) break;
    steps = joined;
    source = details.source;
    details = await api.get(`api/image/${source.hash}`);
  }

  const photo = await loadPhoto(api, { ...source, album_ids: albumIds });
  const ordered = await api.get("api/recipe", { text: steps.join("+"), ...fileSize(photo), stored: true });
  const draft = new Draft(photo, stepsOf(ordered.recipe));
  // A new version is turned like its source, so a turn that only the edit has becomes a step.
  if (shownTurn !== photo.turn) draft.setGeometry(turned(draft.geometry, (shownTurn - photo.turn) / 90));

  await loadBackgrounds(api, [draft.recipe]);
  const background = backgroundOf(draft.recipe);
  return { photo, start: background ? withBackgroundName(draft.recipe, nameInRecipe(background)) : draft.recipe };
}

/** @param {string[]} steps */
function isEditable(steps) {
  const others = steps.filter((step) => !isBox(step));
  const fitsLimits = others.length <= STEPS_MAX && others.join("+").length <= RECIPE_BYTES_MAX && steps.length - others.length <= BOXES_MAX;

  // A recipe has only one other photo as its background. A later box may hide something of that photo, and so cannot come first.
  const background = steps.findIndex((step) => /^background:[0-9a-f]{64}/.test(step));
  const buildsOnBackground = background >= 0 && steps.slice(background + 1).some((step) => ["hide", "background"].includes(filterOf(step)));

  return fitsLimits && !buildsOnBackground && !steps.some(isAlgorithm);
}
