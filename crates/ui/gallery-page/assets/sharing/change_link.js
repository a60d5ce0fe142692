// The form that changes a published link. It asks before visitors get more than they had.

import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { toast } from "../core/feedback.js";
import { chosenPasswordField, field, formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { dateTime } from "../core/text.js";
import { answerRights, answerTerms, withAnswersSetUp } from "./answers.js";
import { LIVES, namesRight, originalsRight } from "./parts.js";

/** @typedef {import("../../replies.js").PublishedLink} Link */
/** @typedef {import("../../replies.js").ChangedLink} ChangedLink */
/** @typedef {[string, object][]} Choices Each label with the fields of the request that it stands for. */

const WIDENINGS = {
  "whole-album": t("All photos, also those that are added later"),
  "later-photos": t("Later photos that fit the selection"),
  originals: t("Originals, which may tell where they were taken"),
  names: t("The names of the people in the photos"),
  "no-password": t("Entry without a password"),
  longer: t("More time"),
  answers: t("A way to answer"),
};

/** Which photos a link shows, in a few words. @param {Link} link */
export function selectionText({ is_selection: isSelection, selection, chosen }) {
  if (!isSelection) return t("All photos");

  const { tags = [], people = [], min_rating: stars } = selection ?? {};
  const chosenText = chosen && tn(chosen, "{n} chosen photo", "{n} chosen photos");
  const starsText = stars && tn(stars, "{n} star or more", "{n} stars or more");
  const parts = [chosenText, ...tags.map((tag) => t("With the tag {tag}", { tag })), ...people, starsText].filter(Boolean);
  return parts.length > 0 ? parts.join(", ") : t("Some photos");
}

/** @type {(label: string, name: string, choices: Choices) => HTMLElement} */
function choiceField(label, name, choices) {
  const options = choices.map(([text], value) => h("option", { value }, text));
  return h("label", { class: "field" }, label, h("select", { name }, options));
}

/** Resolves to whether the change is to be made. @param {ChangedLink} trial */
async function confirmWidening({ gained, widened }) {
  const gains = [gained > 0 && tn(gained, "{n} more photo", "{n} more photos"), ...widened.map((kind) => WIDENINGS[kind])].filter(Boolean);
  if (gains.length === 0) return true;

  const text = h("ul", { class: "list" }, gains.map((gain) => h("li", null, gain)));
  return confirm({ title: t("Visitors will get more"), text, yes: t("Change the link") });
}

/**
 * Resolves to null if the user cancels.
 * @type {(api: import("../core/api.js").Api, link: Link) => Promise<ChangedLink | null>}
 */
export async function changeLink(api, link) {
  const { tags } = await api.run("tags");

  /** @type {Choices} */
  const selections = [[t("As it is: {what}", { what: selectionText(link) }), {}]];
  if (link.is_selection) selections.push([t("All photos"), { all_photos: true }]);
  selections.push([t("Four stars or more"), { all_photos: true, min_rating: 4 }]);
  for (const { tag } of tags) selections.push([t("With the tag {tag}", { tag }), { all_photos: true, tags: [tag] }]);

  const life = link.until ? t("Until {time}", { time: dateTime(link.until) }) : t("Until I end it");
  /** @type {Choices} */
  const lives = [[t("As it is: {what}", { what: life }), {}]];
  for (const [label, seconds] of LIVES) lives.push([label, { seconds }]);
  if (link.until) lives.push([t("Until I end it"), { forever: true }]);

  const changed = await formDialog({
    title: t("Change the link"),
    subject: link.id,
    fields: [
      field(t("For whom"), "label", { required: false, maxlength: 64, value: link.label ?? "" }),
      choiceField(t("Which photos"), "which", selections),
      choiceField(t("How long it works"), "life", lives),
      answerRights(link.answers),
      originalsRight(link.originals),
      namesRight(link.names),
      chosenPasswordField(t("A new password (optional)"), "password", { required: false, autocapitalize: "none", spellcheck: false }),
      link.has_password && h("label", { class: "guest-right" }, h("input", { type: "checkbox", name: "no_password" }), t("No password")),
      h("p", { class: "muted" }, t("With another password the link gets a new address, and the old one ends.")),
    ],
    yes: t("Save"),
    submit: async (values, options) => {
      const fields = {
        id: link.id,
        label: values.label,
        originals: Boolean(values.originals),
        names: Boolean(values.names),
        password: values.password || null,
        no_password: Boolean(values.no_password),
        ...answerTerms(values),
        ...selections[Number(values.which)][1],
        ...lives[Number(values.life)][1],
      };

      const trial = await api.run("change-link", { ...fields, dry_run: true }, null, options);
      const isAgreed = await confirmWidening(trial);
      return isAgreed ? withAnswersSetUp(api, () => api.run("change-link", fields, null, options)) : null;
    },
  });

  if (changed) toast(t("Saved. The web space is being updated."));
  return changed;
}
