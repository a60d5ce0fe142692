// The stage: the members who are here look at one photo, propose recipes for it and vote on them.

import { home } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { button, emptyState, fill, h, icon, useStyle } from "../core/dom.js";
import { change, progress, showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { keepCurrent } from "../core/news.js";
import { avatar } from "../core/people.js";
import { isAtLeast } from "../core/rights.js";
import { go } from "../core/router.js";
import { duration } from "../core/text.js";
import { loadBackgrounds } from "../editor/backgrounds.js";
import { Catalog } from "../editor/catalog.js";
import { withClashSettled } from "../editor/clash.js";
import { filterOf, isAlgorithm, stepsOf } from "../editor/names.js";
import { loadPhoto } from "../editor/photo.js";
import { Thumbnails } from "../editor/pictures.js";
import { eventList } from "./events.js";
import { proposalList } from "./proposals.js";
import { Proposer } from "./proposer.js";
import { AS_IT_IS, ballotsOf, isStageNews, keptVersion, photoName, recipesOf } from "./state.js";
import { winnerPicture } from "./winner.js";
import { stageWords } from "./words.js";

/** @import { Api } from "../core/api.js" */
/** @import { Me } from "../core/types.js" */
/** @import { Photo } from "../editor/photo.js" */
/** @import { Stage } from "./state.js" */

/**
 * What the parts of the stage share while one photo is on it, and the album shows the same of that photo.
 * @typedef {object} Scene
 * @property {Api} api
 * @property {Catalog} catalog
 * @property {Photo} photo The picture on the stage.
 * @property {Photo | null} newer What the album has come to show in its place: the kept result, or somebody's edit.
 * @property {(recipe: string) => {photo: Photo, thumbnails: Thumbnails}} baseOf The picture on which a proposal is drawn.
 * @property {AbortSignal} signal
 */

/** News after which somebody else may be here, or the photo may have arrived or be turned. */
const OTHER_NEWS = ["peer-joined", "peer-left", "member-added", "member-removed", "image-added", "image-removed", "bytes-ready", "noted"];
/** Their numbers count the pixels of the picture for which they were proposed. */
const PLACED_FILTERS = ["hide", "crop", "unskew", "straighten"];
const CLOCK_MS = 250;
/** Members whose avatars are shown; further ones are counted. */
const SHOWN_MEMBERS_MAX = 8;

/**
 * @param {HTMLElement} root
 * @param {{api: Api, me: Me, signal: AbortSignal}} context
 */
export async function show(root, { api, me, signal }) {
  const [catalog] = await Promise.all([Catalog.load(api), useStyle(import.meta.url, "stage.css")]);
  root.classList.add("scrolls");
  /** @type {{key: string, end: AbortController, show?: (stage: Stage, here: string[]) => void} | null} */
  let shown = null;
  let loads = 0;
  // It outlasts a scene, because the next vote puts the kept result on the stage while other proposals may wait for that picture.
  const proposer = new Proposer({ api, signal }, me.user ?? "", act);
  signal.addEventListener("abort", () => shown?.end.abort());

  async function load() {
    const number = ++loads;
    /** @type {[Stage, import("../core/types.js").Home]} */
    const [stage, { albums }] = await Promise.all([api.get("api/stage", {}, signal), home.get("api/home", {}, signal)]);
    const photo = stage.image && stage.hash ? await loadPhoto(api, { hash: stage.hash, name: stage.image }).catch(unlessMissing) : null;
    const later = stage.newer_picture ?? stage.next_picture;
    const newer = later ? await loadPhoto(api, later).catch(unlessMissing) : null;
    await loadBackgrounds(api, recipesOf(stage));
    if (photo) {
      const { image, versions } = await api.get(`api/image/${photo.hash}`, {}, signal);
      stage.isShownEdit = image.stack?.shows?.hash === photo.hash;
      stage.versions = versions;
      // The rows that members make together have the winner on top of an edit, whereas it will replace the look of that edit.
      // They also lack what the photo has got since.
      if (image.recipe || newer) stage.made = null;
    }

    if (number !== loads || signal.aborted) return;
    const isKept = Boolean(newer && stage.result);
    const key = JSON.stringify([stage.image, photo, newer, isKept]);
    const hadFocus = root.contains(document.activeElement);
    if (key !== shown?.key) {
      shown?.end.abort();
      const end = new AbortController();
      const scene = photo && sceneOf({ api, catalog, photo, newer, signal: end.signal }, isKept);
      const open = scene && openStage(scene, me, act, proposer);
      fill(root, open?.element ?? noPhoto(api, stage, act));
      shown = { key, end, show: open?.show };
    }
    const members = albums.find((album) => album.id === api.id)?.members ?? [];
    shown.show?.(stage, members.flatMap(({ name, online }) => (online ? name : [])));
    if (hadFocus && !root.contains(document.activeElement)) root.querySelector("h2")?.focus();
  }

  /** @type {import("./proposer.js").Act} */
  async function act(deed) {
    const isDone = await api.run("stage", { act: deed }).then(() => true, (error) => (showError(error), false));
    // The news of the act load it too, but later.
    await load().catch(() => {});
    return isDone;
  }

  keepCurrent(load, (notice) => isStageNews(notice, { api, me }) || OTHER_NEWS.includes(notice.kind), signal);
  await load();
}

/**
 * A winner merges with what the album shows by then, so the proposals are drawn on that. A kept result has the winner already.
 * @param {Omit<Scene, "baseOf">} parts
 * @param {boolean} isKept
 * @returns {Scene}
 */
function sceneOf(parts, isKept) {
  const { api, photo, newer, signal } = parts;
  const onStage = { photo, thumbnails: new Thumbnails(api, photo, signal) };
  const inAlbum = newer && !isKept ? { photo: newer, thumbnails: new Thumbnails(api, newer, signal) } : onStage;

  const isPlaced = (/** @type {string} */ step) => PLACED_FILTERS.includes(filterOf(step));
  return { ...parts, baseOf: (recipe) => (stepsOf(recipe).some(isPlaced) ? onStage : inAlbum) };
}

/** @type {(error: {code?: string}) => Promise<null> | null} */
const unlessMissing = (error) => (error.code === "not_found" ? null : Promise.reject(error));

/**
 * @param {Api} api
 * @param {Stage} stage
 * @param {import("./proposer.js").Act} act
 */
function noPhoto(api, stage, act) {
  const { image, next_picture: next } = stage;
  const state = image
    ? { title: t("{name} is not in the album", { name: photoName(stage) }), text: t("It was removed, or has not reached this computer yet.") }
    : { title: t("Nothing is being edited together"), text: t("Open a photo and choose “Edit together” to suggest looks and vote.") };
  const back = button({ label: t("Back to the photos"), kind: "primary", onClick: () => go(`#/album/${api.id}`) });
  const close = !!image && button({ label: t("End the editing"), onClick: () => act("close") });

  // The picture on the stage may have been an edit, which somebody has undone.
  const reopen = async () => (await act("close")) && act({ open: { name: next?.name } });
  const goOn = !!next && button({ label: t("Edit together"), onClick: reopen });
  return [h("h1", { class: "visually-hidden" }, t("Edit together")), emptyState({ icon: "stage", ...state }, back, goOn, close)];
}

/**
 * @param {Scene} scene
 * @param {Me} me
 * @param {import("./proposer.js").Act} act
 * @param {Proposer} proposer
 */
function openStage(scene, me, act, proposer) {
  const { api, photo, signal } = scene;
  const user = me.user ?? "";
  const [mayAct, mayAdd] = [isAtLeast(me, "viewer"), isAtLeast(me, "contributor")];
  const winner = winnerPicture(scene);
  const proposals = proposalList(scene, (recipe) => act({ vote: { recipe } }));
  const events = eventList();
  /** When the vote ends, by this browser's clock. */
  let deadline = 0;
  let hasSomethingToLose = false;

  /** The answer has all commands, so that one Undo takes them back. */
  async function keepAndShow() {
    const kept = await withClashSettled((overrules) => api.run("stage", { act: { keep: { new_name: null, overrules } } }));
    const commands = kept.keep_id ? [kept.keep_id] : [];
    if (!isAlgorithm(kept.style ?? "")) return { ...kept, commands };

    // The picture of an algorithm is no edit, but a version that is in the album already.
    const { versions } = await api.get(`api/image/${photo.hash}`);
    const picture = keptVersion({ ...kept, versions });
    const shown = picture ? await api.run("set-top", {}, [picture]) : null;
    return { ...shown, commands: [...(shown?.commands ?? []), ...commands] };
  }

  async function keep() {
    const bar = progress(t("Adding the result to the album"));
    keepButton.disabled = true;
    await change(api, keepAndShow().finally(bar.end), t("The result is in the album"));

    await act("look");
    keepButton.disabled = false;
  }

  async function close() {
    const text = deadline ? t("The vote ends without a result.") : t("The result has not been kept.");
    if (hasSomethingToLose && !(await confirm({ title: t("End the editing for everybody?"), text, yes: t("End the editing"), danger: true }))) return;
    if (await act("close")) go(`#/album/${api.id}`);
  }

  const name = h("bdi");
  const people = h("ul", { class: "stage-people", "aria-label": t("Who is here") });
  const [title, text] = [h("h2", { tabindex: -1 }), h("p", { class: "muted" })];
  const start = h("p", { class: "muted", hidden: true }, t("Starts from the album’s current edit. Crops and hidden areas stay."));
  const clock = h("span", { class: "chip stage-clock", role: "timer" });
  const keepButton = button({ label: t("Keep it"), icon: "check", kind: "primary", onClick: keep });
  const proposeButton = button({ label: t("Suggest"), icon: "sparkle", onClick: () => proposer.choose() });
  const closeButton = button({ label: t("End the editing"), onClick: close });
  const head = h(
    "header",
    { class: "stage-head" },
    button({ label: t("Back to the photos"), icon: "back", iconOnly: true, kind: "plain", onClick: () => go(`#/album/${api.id}`) }),
    h("h1", null, h("small", { class: "muted" }, t("Edit together"), " "), name),
    people,
  );
  const call = h("div", { class: "stage-call" }, h("div", { role: "status" }, title, text, start), h("div", { class: "row" }, clock, keepButton, proposeButton));
  const foot = h("div", { class: "stage-foot" }, events.element, mayAct && closeButton);
  const element = h("div", { class: "stage" }, head, call, h("div", { class: "stage-floor" }, winner.element, proposals.element), foot);

  const showClock = () => {
    clock.hidden = !deadline;
    if (deadline) fill(clock, deadline > Date.now() ? t("{time} left", { time: duration(deadline - Date.now()) }) : t("Counting…"));
  };
  const timer = setInterval(showClock, CLOCK_MS);
  signal.addEventListener("abort", () => clearInterval(timer));

  /** @type {(stage: Stage, here: string[]) => void} */
  function show(stage, here) {
    const { round, style, result } = stage;
    const focused = element.contains(document.activeElement) ? document.activeElement : null;
    const isVoting = !!round?.deadline;
    const isUnkept = !isVoting && !!style && style !== AS_IT_IS && !result;
    // The deadline is by the node's clock, which may differ from a phone's.
    deadline = round?.deadline ? Date.now() + Date.parse(round.deadline) - Date.parse(stage.now) : 0;
    hasSomethingToLose = isVoting || isUnkept;
    element.classList.toggle("voting", isVoting);
    proposer.show(stage, stage.next_picture ?? photo);
    const words = stageWords(stage, { user, here, mayKeep: mayAdd });
    if (proposer.isWaiting) words.text += ` ${t("Your suggestions come next: stay on this page.")}`;
    // A screen reader would repeat words that are set anew.
    if (title.textContent !== words.title) fill(title, words.title);
    if (text.textContent !== words.text) fill(text, words.text);
    start.hidden = !stage.isShownEdit || Boolean(round);
    keepButton.hidden = !isUnkept || !mayAdd;
    proposeButton.hidden = !mayAct || proposer.isWaiting;
    proposeButton.classList.toggle("primary", keepButton.hidden && !isVoting);
    showPeople(people, here, isVoting ? ballotsOf(stage) : new Map());
    winner.element.hidden = isVoting;
    fill(name, photoName(stage));
    winner.show(stage);
    proposals.show(stage, mayAct);
    events.show(stage);
    showClock();
    if (focused?.matches(":disabled, [hidden]")) title.focus();
  }
  return { element, show };
}

/**
 * @param {HTMLElement} list
 * @param {string[]} here
 * @param {Map<string, string>} ballots
 */
function showPeople(list, here, ballots) {
  const entries = here.slice(0, SHOWN_MEMBERS_MAX).map((name) => {
    const mark = ballots.has(name) && h("span", { class: "stage-voted", role: "img", "aria-label": t("{who} has voted", { who: nameOf(name) }) }, icon("check"));
    return h("li", null, avatar(name, { online: true }), mark);
  });
  fill(list, entries, here.length > entries.length && h("li", { class: "muted" }, `+${here.length - entries.length}`));
}
