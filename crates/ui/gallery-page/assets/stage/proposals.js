// The proposals of a vote. Each is a picture, and the button that votes for it.

import { fill, h, icon } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { avatar } from "../core/people.js";
import { backgroundOf } from "../editor/backgrounds.js";
import { isAlgorithm, recipeText, stepsOf } from "../editor/names.js";
import { QUICK_SIDE, quickRecipe } from "../editor/pictures.js";
import { proposalName } from "./events.js";
import { AS_IT_IS, algorithmPicture, ballotsOf } from "./state.js";

/** @import { Entry } from "../viewer/image.js" */

/**
 * @param {import("./view.js").Scene} scene
 * @param {(recipe: string) => void} onVote
 */
export function proposalList({ api, catalog, baseOf }, onVote) {
  const element = h("div", { class: "stage-proposals", role: "group", "aria-label": t("Suggestions") });
  const { width, height } = baseOf(AS_IT_IS).photo;
  element.style.setProperty("--ratio", String(width / height || 1.5));
  /** @type {Map<string, {button: HTMLButtonElement, tally: HTMLElement}>} They stay, and so do their pictures and the focus. */
  const cards = new Map();

  /** @type {(recipe: string, version: Entry | undefined) => HTMLElement} */
  const pictureOf = (recipe, version) => {
    const { photo, thumbnails } = baseOf(recipe);
    if (recipe === AS_IT_IS) return h("img", { alt: "", src: api.picture("large", photo, { with_boxes: true }) });
    if (version) return h("img", { alt: "", src: api.picture(version.local ? "large" : "small", version) });
    if (isAlgorithm(recipe)) return h("span", { class: "stage-unseen" }, icon("sparkle"), h("span", null, t("The picture has not reached this computer yet.")));

    const picture = h("img", { alt: "" });
    thumbnails.add(picture, quickRecipe(catalog, photo, stepsOf(recipe)) ?? recipe, QUICK_SIDE);
    return picture;
  };

  /** @type {(recipe: string, version: Entry | undefined) => {button: HTMLButtonElement, tally: HTMLElement}} */
  const cardOf = (recipe, version) => {
    const tally = h("span", { class: "stage-tally" });
    const words = h("span", { class: "stage-words" }, h("span", { class: "stage-mark" }, icon("check")), h("strong", null, proposalName(recipe)), tally);
    const props = { type: "button", class: "stage-proposal", title: recipe === AS_IT_IS ? null : recipeText(recipe), on: { click: () => onVote(recipe) } };
    return { button: h("button", props, pictureOf(recipe, version), words), tally };
  };

  /**
   * @param {import("./state.js").Stage} stage
   * @param {boolean} mayVote
   */
  function show(stage, mayVote) {
    const { round } = stage;
    element.hidden = !round;
    if (!round) return;
    const ballots = [...ballotsOf(stage)];
    const buttons = round.proposed.map((recipe) => {
      // A picture that was just generated may arrive after its proposal. The card is then made anew.
      const version = algorithmPicture(stage, recipe);
      const key = JSON.stringify([recipe, backgroundOf(recipe), version?.hash, version?.local]);
      const card = cards.get(key) ?? cardOf(recipe, version);
      cards.set(key, card);
      const voters = ballots.filter(([, chosen]) => chosen === recipe).map(([user]) => avatar(user));
      fill(card.tally, voters.slice(0, 4), h("span", null, tn(round.ballots[recipe] ?? 0, "{n} vote", "{n} votes")));
      card.button.disabled = !round.deadline || !mayVote;
      card.button.setAttribute("aria-pressed", String(round.mine === recipe));
      card.button.classList.toggle("won", round.winner === recipe);
      return card.button;
    });
    // Up to three stand in one row, more in two.
    const rows = buttons.length > 3 ? 2 : 1;
    element.style.setProperty("--rows", String(rows));
    element.style.setProperty("--columns", String(Math.ceil(buttons.length / rows)));
    if (buttons.length !== element.children.length || buttons.some((button, index) => element.children[index] !== button)) fill(element, buttons);
  }
  return { element, show };
}
