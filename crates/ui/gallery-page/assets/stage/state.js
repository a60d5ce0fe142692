// The state of an album's stage, where the members who are here vote on recipes for one photo.

import { isAbout } from "../core/news.js";
import { isAlgorithm } from "../editor/names.js";

/** @import { Api } from "../core/api.js" */
/** @import { Entry } from "../viewer/image.js" */

/**
 * @typedef {object} Round One vote.
 * @property {number} number
 * @property {string} by Who proposed.
 * @property {string[]} proposed
 * @property {Record<string, number>} ballots
 * @property {string | null} mine
 * @property {string | null} deadline By the node's clock; null when the vote has ended.
 * @property {string | null} winner
 */

/**
 * @typedef {object} Stage The answer of `api/stage`.
 * @property {Record<string, string>} [photos] For each named picture that is an edit: the name of its photo.
 * @property {string | null} image The name of the photo; null while no stage is open.
 * @property {string | null} hash
 * @property {string | null} performer Who may propose.
 * @property {string[]} queue Who waits for that.
 * @property {Round | null} round The last vote.
 * @property {string | null} style The recipe that won last.
 * @property {{percent: number, width: number, height: number, rows: number[][]} | null} made How far members who share work are
 *   with it.
 * @property {string | null} result The name under which it was kept.
 * @property {{hash: string, name: string}} [next_picture] From which the next vote starts, unless that is the one on the stage.
 * @property {{hash: string, name: string}} [newer_picture] During a vote: what the album has come to show in its place.
 * @property {Record<string, any>[]} events
 * @property {string} now The node's time.
 * @property {boolean} [isShownEdit] Whether the picture is the edit that the album shows of a photo. The page adds it.
 * @property {Entry[]} [versions] Those of the photo, the oldest first. The page adds them.
 */

/** The recipe that changes nothing. As a proposal it is "leave it as it is", and the prompt can vote for it too. */
export const AS_IT_IS = "rotate:0";

/** @type {(api: Api) => string} */
export const stageAddress = (api) => `#/album/${api.id}/stage`;

/** @type {(notice: import("../core/types.js").Notice, album: {api: Api, me: import("../core/types.js").Me}) => boolean} */
export const isStageNews = (notice, album) => notice.kind.startsWith("stage-") && isAbout(notice, album);

/**
 * What each member has voted for in the last vote.
 * @param {Stage} stage
 * @returns {Map<string, string>}
 */
export function ballotsOf({ events, round }) {
  const votes = events.filter((event) => event.kind === "stage-voted" && event.round === round?.number);
  return new Map(votes.map(({ user, recipe }) => [user, recipe]));
}

/** @type {(stage: Stage) => string[]} All that was proposed since the stage was opened. */
export const recipesOf = ({ events }) => events.flatMap((event) => (event.kind === "stage-proposed" ? event.recipes : []));

/**
 * The picture that a job service has made for a proposal, once this computer has heard of it. Of several, the oldest counts, as
 * for `stage keep`.
 * @type {(stage: Stage, recipe: string) => Entry | undefined}
 */
export const algorithmPicture = ({ versions = [] }, recipe) => (isAlgorithm(recipe) ? versions.find((version) => version.recipe === recipe) : undefined);

/**
 * The version that was kept, once this computer has heard of it. Its name alone may also be that of an earlier round's result.
 * @param {Pick<Stage, "style" | "result" | "versions">} stage
 */
export function keptVersion({ style, result, versions = [] }) {
  if (!result) return undefined;

  const candidates = versions.filter(({ recipe }) => recipe === style);
  /** @param {Entry} version */
  const hasName = (version) => version.name === result;
  return candidates.find(hasName) ?? candidates.at(-1) ?? versions.find(hasName);
}

/** The name of the photo on the stage. The file of an edit is named after its recipe. @param {Pick<Stage, "image" | "photos">} stage */
export const photoName = ({ image, photos }) => (image ? photos?.[image] ?? image : "");
