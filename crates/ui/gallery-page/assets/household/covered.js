// What a backup or a vault has done for the other people of a household.

import { h } from "../core/dom.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";

/** @typedef {import("../../replies.js").CoveredPerson} CoveredPerson */

/**
 * A paragraph for each person for whom it has not worked.
 * @param {CoveredPerson[]} [people]
 */
export function uncoveredNotes(people = []) {
  const failed = people.filter((person) => person.error);
  return failed.map(({ name, error }) => h("p", { class: "problem" }, t("Failed for {name}: {why}", { name: nameOf(name), why: error ?? "" })));
}
