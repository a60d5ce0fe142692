// Asks for the name of a person, and offers those that the album has.

import { fill, h } from "../core/dom.js";
import { field, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";

/** @typedef {import("../core/types.js").Api} Api */

const NAME_MAX = 200;

/** The field `person` of a form. @param {Api} api @param {string} [value] */
export function personField(api, value) {
  const known = h("datalist", { id: "known-people" });
  api.run("people").then(({ people }) => fill(known, people.map(({ name }) => h("option", { value: name }))), () => {});
  return [field(t("Name"), "person", { value, list: known.id, maxlength: NAME_MAX, autocapitalize: "words" }), known];
}

export const seenByAll = () => h("p", { class: "muted" }, t("All members of this album will see the name."));

/**
 * Resolves to null if the user cancels.
 * @param {Api} api @param {string} title @param {string} [value] @param {import("../core/dom.js").Child} [note] Says who will see the name.
 */
export const askPerson = (api, title, value, note) =>
  formDialog({ title, fields: [personField(api, value), note || seenByAll()], yes: t("Save"), submit: async ({ person }) => person.trim() });
