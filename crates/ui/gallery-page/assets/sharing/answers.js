// For members: the switches by which a published link takes answers, and what its web space needs for that.

import { ApiError } from "../core/api.js";
import { button, h } from "../core/dom.js";
import { toast } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { go } from "../core/router.js";
import { isAboutSending, sendingGuideFor } from "../storage/guide.js";
import { right } from "./parts.js";

/** @typedef {import("../core/api.js").Api} Api */

const GB = 1_000_000_000;
/** How much the visitors of a new link may send altogether. */
export const LIMIT_DEFAULT = 10 * GB;

/** The switches of a form. @param {Partial<import("../../replies.js").LinkAnswers>} [answers] What the link takes now. */
export function answerRights(answers) {
  const add = right("add", t("They may add photos"), t("Also while this computer is off. The web space must be set up for that."), Boolean(answers?.up_to));
  const limit = field(t("How much altogether, in GB"), "up_to", { type: "number", inputmode: "decimal", min: 1 / GB, max: 1_000_000, step: "any", value: (answers?.up_to ?? LIMIT_DEFAULT) / GB });
  const show = right("show_answers", t("Show their photos at once"), t("Otherwise a member approves them first."), answers?.show);
  const comment = right("comment", t("They may comment and give hearts"), t("Only members see what they write."), answers?.comment);

  const inputOf = (/** @type {HTMLElement} */ label) => /** @type {HTMLInputElement} */ (label.querySelector("input"));

  function follow() {
    const isOff = !inputOf(add).checked;
    show.hidden = isOff;
    limit.hidden = isOff;
    inputOf(limit).disabled = isOff;
  }
  add.addEventListener("change", follow);
  follow();
  return [add, limit, show, comment];
}

/** The fields of a request for what those switches say. @param {Record<string, string>} values */
export const answerTerms = ({ add, up_to: limit, comment, show_answers: show }) => ({
  add: Boolean(add),
  up_to: add ? Math.round(Number(limit) * GB) : null,
  comment: Boolean(comment),
  show_answers: Boolean(add && show),
});

/**
 * Shows the steps by which the remembered web space takes answers. Resolves to whether it does then.
 * @param {Api} api
 * @param {string} [reason] Why it does not now.
 */
export async function setUpAnswers(api, reason) {
  const guide = sendingGuideFor(await api.run("web-space"));

  const isReady = await formDialog({
    title: t("Let visitors send photos"),
    fields: [reason && h("p", { class: "muted" }, reason), guide.element],
    yes: t("Save"),
    submit: async (_values, options) => {
      const wish = guide.sending();
      const { sending } = await api.run("test-place", { sending: wish }, null, options);
      if (sending?.problem) throw new ApiError(sending.problem);

      if (wish.answer_key) await api.run("web-space", wish, null, options);
      return true;
    },
  });

  if (isReady) toast(t("Links in this web space can take answers."));
  return Boolean(isReady);
}

/**
 * Makes or changes a link. If its web space is not set up for answers, the steps for that are shown, and then it is tried again.
 * @template T
 * @param {Api} api
 * @param {() => Promise<T>} attempt
 */
export async function withAnswersSetUp(api, attempt) {
  try {
    return await attempt();
  } catch (failure) {
    if (!isAboutSending(failure)) throw failure;
    if (!(await setUpAnswers(api, t("Visitors cannot send photos there yet.")))) throw failure;
    return attempt();
  }
}

/** Leads to what visitors have sent. It is hidden while that is nothing. @param {import("./share.js").Shared} album */
export async function answersSection({ api }) {
  // A phone that is paired for a limited time may not ask.
  const answers = await api.run("answers").catch(() => null);

  const open = button({ label: t("Answers of visitors"), icon: "clock", onClick: () => go(`#/album/${api.id}/waiting`) });
  return h("section", { class: "share-way", hidden: !answers?.senders.length }, open);
}
