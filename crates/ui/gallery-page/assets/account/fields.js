// What the forms about the account share.

import { ApiError, home } from "../core/api.js";
import { h } from "../core/dom.js";
import { chosenPasswordField, field } from "../core/forms.js";
import { t } from "../core/language.js";

export const EXACT = { autocapitalize: "none", autocorrect: "off", spellcheck: false };

/** A failure in the page's own words. @param {string} message */
export const mistake = (message) => new ApiError({ code: "mistake", message });

/** @type {<Name extends keyof import("../core/types.js").Commands>(command: Name, fields: object, options?: import("../core/api.js").PostOptions) => Promise<import("../core/types.js").Reply<Name, object>>} */
export const run = (command, fields, options) => home.run(command, fields, null, options);

/** The account of "Anna Berg" is "Anna-Berg": an account's name has no spaces or commas. @param {string} name */
export const accountName = (name) => name.trim().replace(/[\s,]+/g, "-");

export const passwordField = () => field(t("Password"), "password", { type: "password", autocomplete: "current-password" });

export const wordsField = () =>
  h("label", { class: "field" }, t("Your recovery words"), h("textarea", { name: "words", required: true, rows: 4, autocomplete: "off", ...EXACT }));

export const newPasswordFields = (label = t("New password")) => [
  chosenPasswordField(label, "fresh", { type: "password", autocomplete: "new-password" }),
  field(t("Password again"), "again", { type: "password", autocomplete: "new-password" }),
];

/** @param {Record<string, string>} values Of a form with `newPasswordFields`. */
export function newPassword({ fresh, again }) {
  if (fresh !== again) throw mistake(t("The passwords do not match."));
  return fresh;
}

/** @type {(title: string, text: string, ...content: import("../core/dom.js").Child[]) => HTMLElement} */
export const section = (title, text, ...content) =>
  h("section", { class: "card column", "aria-label": title }, h("div", null, h("h2", null, title), h("p", { class: "muted" }, text)), content);
