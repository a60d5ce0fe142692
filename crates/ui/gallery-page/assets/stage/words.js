// What the stage says about its state.

import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { listed } from "../core/text.js";
import { proposalName, wonText } from "./events.js";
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
    const names = missing.length > NAMED_MAX ? tn(missing.length, "{n} member", "{n} members") : listed(missing.map(nameOf));
    if (!round.mine) return { title: t("Which one do you like best?"), text: t("Choose one to vote.") };
    if (!missing.length) return { title: t("Everybody has voted"), text: t("The vote ends in a moment.") };
    return { title: t("Waiting for {names}", { names }), text: t("You can still change your vote.") };
  }
  const isAnothersTurn = performer && performer !== user;
  const next = isAnothersTurn ? t("It is {who}’s turn to suggest.", { who: nameOf(performer) }) : t("Suggest a few looks. Everybody here votes.");
  if (!style) return { title: round ? t("Nobody voted") : t("How should it look?"), text: next };
  if (style === AS_IT_IS) return { title: t("It stays as it is"), text: next };
  if (result) {
    const isOutdated = stage.next_picture && stage.next_picture.name !== result;
    const start = isOutdated ? t("The next vote starts from the album’s current edit.") : t("The next vote starts from it.");
    return { title: t("Kept as {name}", { name: result }), text: `${t("It is in the album, with its original.")} ${start}` };
  }
  const look = proposalName(style);
  const text = mayKeep ? t("Keep it to show it in the album.") : t("A member who can add photos can keep it in the album.");
  return { title: round?.winner ? wonText(look, round.ballots[round.winner]) : t("{look} won before; this time nobody voted", { look }), text };
}
