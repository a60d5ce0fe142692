// Publishes an album or chosen photos. Before that it offers the link that exists, or sets up a web space if there is none.

import { h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { chosenPasswordField, field, formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { cautionLines } from "../storage/guide.js";
import { LIMIT_DEFAULT, answerRights, answerTerms, withAnswersSetUp } from "./answers.js";
import { getsNote } from "./audience.js";
import { rightsOf, showLink } from "./link_rows.js";
import { leastGiving, lifeField, moreOptions, namesRight, originalsRight } from "./parts.js";
import { setUpWebSpace, showWebSpace } from "./web_space.js";

/** @typedef {import("./share.js").Shared} Shared */

const OPTIONAL = { required: false };

/** @param {Shared} shared */
export async function publish(shared) {
  const { api, images } = shared;
  const existing = !images && leastGiving((await api.run("published")).links.filter((link) => !link.is_selection && link.state !== "ending"), rightsOf);
  if (existing && !(await showLink(existing, { isOffer: true }))) return;

  const loadSpace = () => api.run("web-space", {}, images);
  const remembered = await loadSpace();
  if (remembered.url) return askAndPublish(shared, remembered);

  const saved = await setUpWebSpace(api);
  if (!saved) return;

  // Only the test of a new web space tells whether it keeps versions.
  const space = await loadSpace();
  space.cautions.push(...saved.cautions.filter(({ kind }) => kind === "keeps-versions"));
  await askAndPublish(shared, space, Boolean(saved.sending));
}

/** The small ways out of the form. @type {(shared: Shared, spaceUrl: string) => HTMLElement} */
function sideWays({ api, images }, spaceUrl) {
  // The form closes, because the web space that it names may be changed or forgotten there.
  async function manage() {
    element.closest("dialog")?.close();
    await showWebSpace(api, await api.run("web-space"));
  }

  const label = t("Your web space: {host}", { host: new URL(spaceUrl).host });
  /** @type {HTMLElement} */
  const element = h(
    "div",
    { class: "row" },
    !images && h("a", { class: "share-aside", href: `#/album/${api.id}/visitor/all` }, t("View as a visitor")),
    h("button", { type: "button", class: "share-aside", on: { click: () => manage().catch(showError) } }, label),
  );
  return element;
}

/**
 * @param {Shared} shared
 * @param {import("../../replies.js").WebSpaceReport} space
 * @param {boolean} [collects] Whether adding is on at first.
 */
async function askAndPublish(shared, space, collects = false) {
  const { api, me, images } = shared;
  const { tags } = await api.run("tags");
  /** @type {[string, object][]} */
  const selections = [[t("All photos, also those that are added later"), {}], [t("Four stars or more"), { min_rating: 4 }]];
  for (const { tag } of tags) selections.push([t("With the tag {tag}", { tag }), { tags: [tag] }]);

  const passwordField = chosenPasswordField(t("A password for visitors (optional)"), "password", { ...OPTIONAL, autocapitalize: "none", spellcheck: false });
  const link = await formDialog({
    title: images ? tn(images.length, "Publish {n} photo", "Publish {n} photos") : t("Publish {album}", { album: me.album }),
    fields: [
      cautionLines(space.cautions),
      !images && h("label", { class: "field" }, t("Which photos"), h("select", { name: "which" }, selections.map(([label], value) => h("option", { value }, label)))),
      field(t("For whom"), "label", { ...OPTIONAL, maxlength: 64 }),
      lifeField({ endless: true }),
      moreOptions([passwordField, answerRights({ up_to: collects ? LIMIT_DEFAULT : null }), originalsRight(), namesRight()], collects),
      await getsNote(api, "visitors_get", !images),
      sideWays(shared, space.url ?? ""),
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
