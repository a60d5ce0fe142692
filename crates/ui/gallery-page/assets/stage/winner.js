// The large picture of the stage: the photo, and over it the recipe that won, as it is made. Members who share work make it in
// strips, which are drawn as they arrive. Otherwise this machine makes it, and a clip plays while its frames come.
// The picture of an algorithm is in the album already.

import { fill, h } from "../core/dom.js";
import { errorText } from "../core/feedback.js";
import { t } from "../core/language.js";
import { backgroundOf } from "../editor/backgrounds.js";
import { isAlgorithm, stepsOf } from "../editor/names.js";
import { fetchFiltered, QUICK_SIDE, quickRecipe } from "../editor/pictures.js";
import { proposalName } from "./events.js";
import { AS_IT_IS, algorithmPicture, keptVersion } from "./state.js";

/** @import { Stage } from "./state.js" */

/** The longest side that is shown, in pixels. */
const SIDE_MAX = 2048;

/** @param {import("./view.js").Scene} scene */
export function winnerPicture({ api, catalog, photo: onStage, newer, baseOf, signal }) {
  const element = h("div", { class: "stage-picture", role: "img" });
  const status = h("p", { class: "stage-making", role: "status" });
  /** @type {string | null} What the layers are made for. */
  let shown = null;
  let stop = new AbortController();
  signal.addEventListener("abort", () => stop.abort());
  /** @type {((made: NonNullable<Stage["made"]>) => void) | null} */
  let drawStrips = null;

  /** @param {string} recipe */
  const original = (recipe) => h("img", { src: api.picture("large", baseOf(recipe).photo, { covered: true }), alt: "", class: recipe ? "pale" : null });

  /**
   * Shows the recipe on a smaller copy, until the whole is made.
   * @param {HTMLImageElement} below
   * @param {string} recipe
   */
  async function sketch(below, recipe) {
    const { photo } = baseOf(recipe);
    const quick = quickRecipe(catalog, photo, stepsOf(recipe));
    if (!quick || quick === recipe) return;
    const wanted = { recipe: quick, side: QUICK_SIDE, signal: stop.signal };
    const url = await fetchFiltered(api, photo, wanted).catch(() => null);
    if (!url) return;
    below.addEventListener("load", () => URL.revokeObjectURL(url));
    below.src = url;
  }

  /** @type {(recipe: string, below: HTMLElement) => HTMLElement} */
  function madeHere(recipe, below) {
    const { signal: stopped } = stop;
    const { photo } = baseOf(recipe);
    const query = { recipe, side: SIDE_MAX, turn: photo.turn, moves: true };
    const load = () => {
      below.remove();
      if (!stopped.aborted) fill(status);
    };
    // An `img` does not tell why it failed, so the picture is asked for once more.
    const error = () =>
      fetchFiltered(api, photo, { recipe, side: SIDE_MAX, signal: stopped }).then(
        (url) => (picture.src = url),
        (failure) => stopped.aborted || fill(status, errorText(failure)),
      );
    const picture = h("img", { src: api.url(`filtered/${photo.hash}`, query), alt: "", on: { load } });
    picture.addEventListener("error", error, { once: true });
    // Ends the request, and with it the work.
    stopped.addEventListener("abort", () => picture.removeAttribute("src"));
    fill(status, t("Making the picture…"));
    return picture;
  }

  /** @type {(recipe: string, made: Stage["made"]) => void} */
  function showFiltered(recipe, made) {
    const below = original(recipe);
    const canvas = recipe && made ? h("canvas", { width: 0, height: 0 }) : null;
    drawStrips = canvas && stripDrawer(canvas, (row) => api.url(`made/${onStage.hash}/${row}`, { recipe }), onStage.turn, () => below.remove());
    if (recipe) sketch(below, recipe);
    fill(element, below, canvas ?? (recipe ? madeHere(recipe, below) : null));
  }

  /** @type {(recipe: string, version: {hash: string, local?: boolean} | undefined) => void} */
  function showVersion(recipe, version) {
    drawStrips = null;
    fill(element, original(recipe));
    fill(status, t("The picture has not reached this computer yet."));
    if (!version) return;

    const { signal: stopped } = stop;
    const picture = h("img", { src: api.picture(version.local ? "large" : "small", version), alt: "" });
    picture.addEventListener("load", () => {
      if (stopped.aborted) return;
      fill(element, picture);
      fill(status);
    });
  }

  /** @param {Stage} stage */
  function show(stage) {
    const { style, made } = stage;
    const recipe = style && style !== AS_IT_IS ? style : "";
    // An earlier release has the picture made again when it keeps it.
    const ofAlgorithm = isAlgorithm(recipe) ? (keptVersion(stage) ?? algorithmPicture(stage, recipe)) : undefined;
    // What was kept may have merged with a later edit, so it is not made again here.
    const version = stage.result && newer ? newer : ofAlgorithm;
    const sources = [version?.hash, version?.local, !!made, backgroundOf(recipe)];
    const wanted = recipe && JSON.stringify([recipe, sources]);
    if (wanted !== shown) {
      shown = wanted;
      stop.abort();
      stop = new AbortController();
      fill(status);
      if (version || isAlgorithm(recipe)) showVersion(recipe, version);
      else showFiltered(recipe, made);
      element.setAttribute("aria-label", recipe ? t("{name} with {look}", { name: onStage.name, look: proposalName(recipe) }) : onStage.name);
    }
    if (!drawStrips || !made) return;
    drawStrips(made);
    fill(status, made.percent < 100 && `${t("Making the picture together")} · ${made.percent} %`);
  }
  return { element: h("div", { class: "stage-winner" }, element, status), show };
}

/**
 * @param {HTMLCanvasElement} canvas
 * @param {(firstRow: number) => string} urlOf
 * @param {number} turn Strips are rows of the file, which the album may show turned.
 * @param {() => void} onWhole
 * @returns {(made: NonNullable<Stage["made"]>) => void} Draws the strips that are not drawn yet.
 */
function stripDrawer(canvas, urlOf, turn, onWhole) {
  const requested = new Set();
  let rowsDrawn = 0;
  return (made) => {
    const context = canvas.getContext("2d");
    if (!context || !made.rows.length) return;
    const scale = Math.min(1, SIDE_MAX / Math.max(made.width, made.height));
    const [width, height] = [made.width, made.height].map((side) => Math.max(1, Math.round(side * scale)));
    if (!canvas.width) {
      [canvas.width, canvas.height] = turn % 180 ? [height, width] : [width, height];
      context.translate(canvas.width / 2, canvas.height / 2);
      context.rotate((turn * Math.PI) / 180);
      context.translate(-width / 2, -height / 2);
    }
    for (const rows of made.rows.filter(([first]) => !requested.has(first))) {
      const [top, bottom] = rows.map((row) => Math.round((row * height) / made.height));
      const load = () => {
        context.drawImage(strip, 0, top, width, bottom - top);
        rowsDrawn += rows[1] - rows[0];
        if (rowsDrawn >= made.height) onWhole();
      };
      // After a failure it is asked for again with the next news.
      const strip = h("img", { src: urlOf(rows[0]), on: { load, error: () => requested.delete(rows[0]) } });
      requested.add(rows[0]);
    }
  };
}
