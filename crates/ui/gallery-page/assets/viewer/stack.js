// The other files of an image's stack, and for a version how it was made.

import { button, h, icon } from "../core/dom.js";
import { progress, showError, toast } from "../core/feedback.js";
import { isEnglish, t } from "../core/language.js";
import { shownName } from "../core/edit_names.js";
import { bytes } from "../core/text.js";
import { nodeText } from "../core/wording.js";
import { loadBackgrounds } from "../editor/backgrounds.js";
import { isAlgorithm, recipeName, recipeText, stepName, stepsOf } from "../editor/names.js";
import { loadWords, words as recipeWords } from "../editor/words.js";
import { redrawer, write } from "./talk.js";

/** @typedef {import("./image.js").Entry} Entry */

const PART_NAMES = { top: t("The photo"), raw: "RAW", film: t("Video of the Live Photo"), version: t("Version") };

/** @param {Entry} version */
const isVerifiable = (version) => !isAlgorithm(version.recipe ?? "") && !version.media?.startsWith("video/");

/**
 * Whether this machine has found that the recipe gives the version.
 * @param {Entry} version
 */
export function verifiedMark(version) {
  if (!isVerifiable(version)) return h("span", { class: "viewer-mark muted" }, t("Cannot be checked"));
  if (version.verified) return h("span", { class: "viewer-mark good" }, icon("check"), t("Checked"));
  if (version.verified === false) return h("span", { class: "viewer-mark problem" }, icon("warning"), t("Does not match its edits"));
  return h("span", { class: "viewer-mark muted" }, t("Not checked yet"));
}

/**
 * Whether the picture in sight could be the one that the album shows, and is not.
 * @param {import("./image.js").Tile} tile
 * @param {import("./image.js").Details} details
 */
export function canBeShown(tile, { image: { stack }, source }) {
  if (stack?.part === "top") return Boolean(stack.shows && !tile.shows);
  return stack?.part === "version" && stack.shows?.hash !== tile.hash && !source?.media?.startsWith("video/");
}

/** @param {import("./talk.js").Subject} subject A version, or the original. */
export const showInAlbum = (subject) => write(subject, "set-top", {}, t("The album now shows {name}", { name: shownName(subject.image().name) }));

/** @param {import("./talk.js").Subject} subject */
async function verify({ api, image, reload }) {
  const stop = new AbortController();
  const bar = progress(t("Making the version again"), () => stop.abort());
  try {
    const { why } = await api.run("verify", {}, [image()], { onProgress: ({ done, total }) => bar.set(done, total), signal: stop.signal });
    if (why && isEnglish) toast(nodeText(why));
  } catch (error) {
    showError(error);
  }
  bar.end();
  await reload();
}

/**
 * @param {import("./talk.js").Subject} subject
 * @param {(entry: Entry) => unknown} onOpen
 * @returns {import("./talk.js").Section}
 */
export function stackSection(subject, onOpen) {
  const { api, me } = subject;
  const element = h("section", { hidden: true });
  const redraw = redrawer(element);

  /** @type {(entry: Entry, what: string) => HTMLElement} */
  function link(entry, what) {
    const error = (/** @type {{target: Element}} */ { target }) => target.remove();
    const picture = h("span", { class: "cover" }, icon("file"), h("img", { loading: "lazy", src: api.picture("small", entry), alt: "", on: { error } }));
    const isShown = entry.stack?.shows?.hash === entry.hash;
    const mark = isShown && h("span", { class: "viewer-mark good" }, icon("check"), t("Shown in the album"));
    const words = [h("bdi", null, shownName(entry.name)), h("small", { class: "muted" }, what), mark, entry.verified === false && verifiedMark(entry)];
    return h("button", { type: "button", class: "choice", on: { click: () => onOpen(entry) } }, picture, h("span", { class: "grows" }, words));
  }

  /** @param {Entry} version */
  function making(version) {
    const steps = stepsOf(version.recipe ?? "").map((step) => h("li", { class: "chip", title: recipeText(step) }, stepName(step)));
    const why = isVerifiable(version) ? version.verified && t("Nothing else was changed.") : t("Another program made it.");
    const mayVerify = !me.guest && isVerifiable(version) && typeof version.verified !== "boolean";
    return [
      h("h3", null, t("Edits")),
      h("ol", { class: "row" }, steps),
      h("p", { class: "row" }, verifiedMark(version), why && h("small", { class: "muted" }, why)),
      mayVerify && button({ label: t("Check now"), onClick: () => verify(subject) }),
    ];
  }

  /** @param {import("./image.js").Details} details */
  function draw(details) {
    const { image, source, versions = [], others = [] } = details;
    const describe = (/** @type {Entry} */ other) => `${PART_NAMES[other.stack?.part ?? "version"]} · ${bytes(other.size ?? 0)}`;
    const hasStack = Boolean(source || versions.length || others.length);
    element.hidden = !hasStack && !image.recipe;
    redraw([recipesIn(details).map(recipeText), recipeWords.looks.length, image.verified, source, versions, others], () => [
      image.recipe && making(image),
      image.recipe && source === null && h("p", { class: "muted" }, t("Its original is not in the album any more.")),
      hasStack && h("h3", null, t("Versions and files")),
      source && link(source, t("The original")),
      versions.map((version) => link(version, recipeName(version.recipe ?? ""))),
      others.map((other) => link(other, other.recipe ? recipeName(other.recipe) : describe(other))),
    ]);
  }

  /** @type {import("./image.js").Details} Another image may be in sight by the time that the names have come. */
  let inSight;
  return {
    element,
    show(details) {
      inSight = details;
      draw(details);
      if (recipesIn(details).some(Boolean)) loadWords(api).then(() => draw(inSight), () => {});
      // A guest's link may not include the photo that is the background.
      if (!me.guest) loadBackgrounds(api, recipesIn(details)).then(() => draw(inSight));
    },
  };
}

/** @type {(details: import("./image.js").Details) => string[]} */
const recipesIn = ({ image, versions = [], others = [] }) => [image, ...versions, ...others].map(({ recipe }) => recipe ?? "");
