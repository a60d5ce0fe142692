// What has happened on the stage, as a list that can be unfolded.

import { fill, h } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { listed } from "../core/text.js";
import { recipeName } from "../editor/names.js";
import { AS_IT_IS } from "./state.js";

/** @type {(recipe: string) => string} */
export const proposalName = (recipe) => (recipe === AS_IT_IS ? t("Leave it as it is") : recipeName(recipe));
/** @type {(recipe: string) => string} */
const quoted = (recipe) => `“${proposalName(recipe)}”`;
/** @type {(look: string, votes: number) => string} */
export const wonText = (look, votes) => tn(votes, "{look} won with {n} vote", "{look} won with {n} votes", { look });

/** @type {Record<string, ((event: Record<string, any>) => string) | undefined>} */
const TEXTS = {
  "stage-opened": ({ who, name }) => t("{who} chose {name}", { who, name }),
  "stage-asked": ({ who }) => t("{who} has a suggestion", { who }),
  "stage-turn": ({ who }) => (who ? t("It is {who}’s turn", { who }) : t("Anybody may suggest")),
  "stage-proposed": ({ who, recipes }) => t("{who} suggested {looks}", { who, looks: listed(recipes.map(quoted)) }),
  "stage-voted": ({ who, recipe }) => t("{who} voted for {look}", { who, look: quoted(recipe) }),
  "stage-decided": ({ winner, votes }) => (winner ? wonText(quoted(winner), votes) : t("Nobody voted")),
  "stage-kept": ({ who, name }) => t("{who} kept the result as {name}", { who, name }),
  "stage-coordinator": ({ who }) => t("{who}’s computer counts the votes", { who }),
};

export function eventList() {
  const list = h("ol");
  return {
    element: h("details", { class: "stage-events muted" }, h("summary", null, t("What has happened")), list),
    /** @param {import("./state.js").Stage} stage */
    show({ events }) {
      const texts = events.flatMap((event) => TEXTS[event.kind]?.({ ...event, who: nameOf(event.user) }) ?? []);
      fill(list, texts.map((text) => h("li", null, text)));
    },
  };
}
