// Proposing with one button. The stage lets one member propose at a time; if it is another's turn, this asks for the next one,
// and proposes when it comes.

import { toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { AS_IT_IS } from "./state.js";

/**
 * Carries out an act of the command `stage`, shows the stage anew, and tells whether the act counted.
 * @typedef {(act: string | object) => Promise<boolean>} Act
 */

/** How long a vote lasts if somebody who is here does not vote, in milliseconds. */
const VOTE_MS = 60_000;
/** Most recipes in one vote, as in the crate `stage`. */
const PROPOSALS_MAX = 8;

export class Proposer {
  /** @type {string[]} Recipes that wait for the user's turn. */
  #waiting = [];
  /** @type {import("./state.js").Stage | null} */
  #stage = null;
  /** @type {{hash: string, name: string} | null} The picture that proposals are for now. */
  #picture = null;
  /** The hash of the picture for which the waiting recipes were chosen. */
  #chosenFor = "";
  #isAsking = false;
  #view;
  #user;
  #act;

  /**
   * @param {{api: import("../core/api.js").Api, signal: AbortSignal}} view
   * @param {string} user
   * @param {Act} act
   */
  constructor(view, user, act) {
    this.#view = view;
    this.#user = user;
    this.#act = act;
  }

  get isWaiting() {
    return this.#waiting.length > 0;
  }

  /** Lets the user choose recipes, and proposes them as soon as they may. */
  async choose() {
    const { api, signal } = this.#view;
    const image = this.#picture;
    if (!image) return;

    const { chooseRecipes } = await import("../editor/choose.js");
    const recipes = await chooseRecipes({ api, image, title: t("Suggest"), yes: t("Start the vote"), countMax: PROPOSALS_MAX - 1 });
    if (!recipes || !this.#stage || !this.#picture || signal.aborted) return;

    this.#chosenFor = image.hash;
    // Of equal votes the first proposal wins, so a tie goes to a change, which somebody still has to keep.
    this.#waiting = [...new Set([...recipes, AS_IT_IS])];
    this.show(this.#stage, this.#picture);
    // "look" changes nothing; it shows that the recipes wait.
    if (this.isWaiting) this.#act("look");
  }

  /**
   * @param {import("./state.js").Stage} stage
   * @param {{hash: string, name: string}} picture The one on the stage, or the one from which the next vote starts.
   */
  show(stage, picture) {
    this.#stage = stage;
    this.#picture = picture;

    if (this.isWaiting && picture.hash !== this.#chosenFor) {
      this.#waiting = [];
      toast(t("Nothing was suggested: the photo has changed meanwhile."), { kind: "error" });
    }

    if (!this.isWaiting || this.#isAsking) return;
    const { performer, queue } = stage;
    // With nobody before the user, proposing asks by itself.
    if (performer === this.#user ? this.#hasRoom() : !performer && !queue.length) this.#propose();
    else if (performer !== this.#user && !queue.includes(this.#user)) this.#ask();
  }

  async #ask() {
    this.#isAsking = true;
    if (!(await this.#act("ask"))) this.#waiting = [];
    this.#isAsking = false;
    // The turn may have come meanwhile.
    this.#act("look");
  }

  /** Whether the waiting recipes fit into the vote that is open, if one is. */
  #hasRoom() {
    const round = this.#stage?.round;
    return !round?.deadline || new Set([...round.proposed, ...this.#waiting]).size <= PROPOSALS_MAX;
  }

  #propose() {
    this.#act({ propose: { recipes: this.#waiting.splice(0), vote_ms: VOTE_MS } });
  }
}
