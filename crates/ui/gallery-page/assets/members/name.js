// Asks for the name by which the user is shown.

import { home, refreshWord } from "../core/api.js";
import { h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { isNameToShow } from "../core/names.js";

/** Resolves when the dialog is closed, and `nameOf` knows the new name. */
export async function askName() {
  const present = await home.run("set-name").catch(showError);
  if (!present) return;
  const { user } = present;
  const rule = t("A name is short, and has only letters, digits, spaces and . , - ' &");
  /** @param {{target: HTMLInputElement}} event */
  const input = ({ target }) => target.setCustomValidity(!target.value.trim() || isNameToShow(target.value) ? "" : rule);
  await formDialog({
    title: t("Change your name"),
    fields: [
      field(t("Your name"), "name", { value: present.name ?? "", placeholder: user, required: false, on: { input } }),
      h("p", { class: "muted" }, t("Everybody in your albums sees it. Your account stays {user}.", { user })),
    ],
    yes: t("Save"),
    submit: ({ name }) => home.run("set-name", { name }).then(refreshWord),
  });
}
