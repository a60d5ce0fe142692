// The web space that this computer remembers for published links: sets it up, shows it, changes it and forgets it.

import { closed, confirm, dialog } from "../core/dialogs.js";
import { button, h, useStyle } from "../core/dom.js";
import { change, showError } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { bytes } from "../core/text.js";
import { cautionLines, providerGuide, testButton } from "../storage/guide.js";
import { setUpAnswers } from "./answers.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").WebSpaceReport} WebSpace */

/** Resolves to null if the user cancels. @param {Api} api */
export function setUpWebSpace(api) {
  const guide = providerGuide(api, { forWeb: true, first: "r2" });

  return formDialog({
    title: t("Set up a web space"),
    fields: [h("p", { class: "muted" }, t("You do this once. Photos go there encrypted, and its secret stays on this computer.")), guide.element],
    yes: t("Save"),
    submit: (_values, options) => api.run("web-space", guide.place(), null, options),
  });
}

/** @type {(api: Api, space: WebSpace) => Promise<unknown>} */
export async function showWebSpace(api, { place, url, files, bytes: size, cautions }) {
  await useStyle(import.meta.url, "../storage/guide.css");

  async function forget() {
    const isSure = await confirm({ title: t("Forget this web space?"), text: t("The links that are there go on working."), yes: t("Forget"), danger: true });
    return isSure && Boolean(await change(api, api.run("web-space", { forget: true })));
  }

  const body = [
    h("p", { class: "secret-text" }, place),
    h("p", null, t("Its address for browsers"), h("br"), h("span", { class: "secret-text" }, url)),
    h("p", { class: "muted" }, tn(files, "Your links have {n} file there: {size}.", "Your links have {n} files there: {size}.", { size: bytes(size) })),
    cautionLines(cautions),
    testButton(api, () => ({})).element,
    h("div", null, button({ label: t("Let visitors send photos"), icon: "upload", onClick: () => setUpAnswers(api).catch(showError) })),
  ];
  const buttons = [
    { label: t("Forget"), onClick: forget },
    { label: t("Change"), onClick: async () => Boolean(await setUpWebSpace(api)) },
  ];
  return closed(dialog({ title: t("Your web space"), body, buttons }));
}
