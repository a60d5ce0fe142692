// Publishes an album or chosen photos: at once, or after a form.

import { h } from "../core/dom.js";
import { withProgress } from "../core/feedback.js";
import { chosenPasswordField, field, formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { LIMIT_DEFAULT, answerRights, answerTerms, withAnswersSetUp } from "./answers.js";
import { showLink } from "./link_rows.js";
import { lifeField, namesRight, originalsRight } from "./parts.js";

const OPTIONAL = { required: false };

/** Publishes to the remembered web space, for good, without a password, originals or names. @param {import("./share.js").Shared} shared */
export async function publishAtOnce({ api, images }) {
  await showLink(await withProgress(t("Working…"), (options) => api.run("publish", {}, images, options)));
}

/** @param {import("./share.js").Shared} shared @param {{collects?: boolean}} [options] Whether adding is on at first. */
export async function publishWithOptions({ api, me, images }, { collects = false } = {}) {
  const { tags } = await api.run("tags");
  /** @type {[string, object][]} */
  const selections = [[t("All photos"), {}], [t("Four stars or more"), { min_rating: 4 }]];
  for (const { tag } of tags) selections.push([t("With the tag {tag}", { tag }), { tags: [tag] }]);

  const link = await formDialog({
    title: images ? tn(images.length, "Publish {n} photo", "Publish {n} photos") : t("Publish {album}", { album: me.album }),
    fields: [
      !images && h("label", { class: "field" }, t("Which photos"), h("select", { name: "which" }, selections.map(([label], value) => h("option", { value }, label)))),
      field(t("For whom"), "label", { ...OPTIONAL, maxlength: 64 }),
      chosenPasswordField(t("A password for visitors (optional)"), "password", { ...OPTIONAL, autocapitalize: "none", spellcheck: false }),
      lifeField({ endless: true }),
      answerRights({ up_to: collects ? LIMIT_DEFAULT : null }),
      originalsRight(),
      namesRight(),
    ],
    yes: t("Publish"),
    submit: ({ which = "0", label, password, seconds, originals, names, ...switches }, options) => {
      const terms = { label, password: password || null, seconds: Number(seconds) || null, originals: Boolean(originals), names: Boolean(names) };
      const fields = { ...selections[Number(which)][1], ...terms, ...answerTerms(switches) };
      return withAnswersSetUp(api, () => api.run("publish", fields, images, options));
    },
  });
  if (link) await showLink(link);
}
