// What has happened on the stage, as a list that can be unfolded.

import { fill, h } from "../core/dom.js";
import { count, listed } from "../core/text.js";
import { recipeName } from "../editor/names.js";
import { AS_IT_IS } from "./state.js";

/** @type {(recipe: string) => string} */
export const proposalName = (recipe) => (recipe === AS_IT_IS ? "Leave it as it is" : recipeName(recipe));
/** @type {(recipe: string) => string} */
const quoted = (recipe) => `“${proposalName(recipe)}”`;

/** @type {Record<string, ((event: Record<string, any>) => string) | undefined>} */
const TEXTS = {
  "stage-opened": ({ user, name }) => `${user} put ${name} on the stage`,
  "stage-asked": ({ user }) => `${user} asked to propose`,
  "stage-turn": ({ user }) => (user ? `It is ${user}’s turn` : "Anybody may propose"),
  "stage-proposed": ({ user, recipes }) => `${user} proposed ${listed(recipes.map(quoted))}`,
  "stage-voted": ({ user, recipe }) => `${user} voted for ${quoted(recipe)}`,
  "stage-decided": ({ winner, votes }) => (winner ? `${quoted(winner)} won with ${count(votes, "vote")}` : "Nobody voted"),
  "stage-kept": ({ user, name }) => `${user} kept the result as ${name}`,
  "stage-coordinator": ({ user }) => `${user}’s machine counts the votes`,
};

export function eventList() {
  const list = h("ol");
  return {
    element: h("details", { class: "stage-events muted" }, h("summary", null, "What has happened"), list),
    /** @param {import("./state.js").Stage} stage */
    show({ events }) {
      const texts = events.flatMap((event) => TEXTS[event.kind]?.(event) ?? []);
      fill(list, texts.map((text) => h("li", null, text)));
    },
  };
}
