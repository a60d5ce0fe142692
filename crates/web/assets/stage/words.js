// What the stage says about its state.

import { count, listed } from "../core/text.js";
import { proposalName } from "./events.js";
import { AS_IT_IS, ballotsOf } from "./state.js";

/** Names in a list of those who have not voted; more are counted. */
const NAMED_MAX = 4;

/**
 * @param {import("./state.js").Stage} stage
 * @param {{user: string, here: string[], mayKeep: boolean}} viewer
 * @returns {{title: string, text: string}}
 */
export function stageWords(stage, { user, here, mayKeep }) {
  const { round, style, result, performer } = stage;
  if (round?.deadline) {
    const ballots = ballotsOf(stage);
    const missing = here.filter((name) => !ballots.has(name));
    const names = missing.length > NAMED_MAX ? count(missing.length, "member") : listed(missing);
    if (!round.mine) return { title: "Which one do you like best?", text: "Choose a picture to vote for it." };
    if (!missing.length) return { title: "Everybody has voted", text: "The vote ends in a moment." };
    return { title: `Waiting for ${names}`, text: "You can still change your vote." };
  }
  const next = performer && performer !== user ? `It is ${performer}’s turn to propose.` : "Propose a few looks, and everybody who is here votes.";
  if (!style) return { title: round ? "Nobody voted" : "How should it look?", text: next };
  if (style === AS_IT_IS) return { title: "It stays as it is", text: next };
  if (result) return { title: `Kept as ${result}`, text: "It is in the album, on top of its original." };
  const votes = round?.winner ? ` with ${count(round.ballots[round.winner], "vote")}` : " before; this time nobody voted";
  const text = mayKeep ? "Keep it in the album? Nothing is added unless somebody does." : "A contributor can keep it in the album.";
  return { title: `${proposalName(style)} won${votes}`, text };
}
