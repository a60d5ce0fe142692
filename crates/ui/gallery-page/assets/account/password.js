// Changes the account's password.

import { tell } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { toast } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { listed } from "../core/text.js";
import { newPassword, newPasswordFields, passwordField, run, wordsField } from "./fields.js";

/** If the old one is forgotten, the recovery words do instead. */
export async function changePassword({ isForgotten = false } = {}) {
  const changed = await formDialog({
    title: t("Change the password"),
    fields: [isForgotten ? wordsField() : passwordField(), newPasswordFields()],
    yes: t("Save"),
    submit: async (values, options) => run("change-password", { password: values.password, words: values.words, new_password: newPassword(values) }, options),
  });
  if (!changed) return;
  const title = t("Password changed");
  if (!changed.other_devices.length) return toast(title);
  const text = t("Also change it on your other computers: {names}.", { names: listed(changed.other_devices) });
  tell(title, h("p", null, text), t("OK"));
}
