// An edit merges with what others have changed in its photo meanwhile. This file asks what to do if both have changed one value.

import { ApiError } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { t } from "../core/language.js";

/**
 * Saves an edit. After a clash it asks, and saves again with `overrules`.
 * @template Answer
 * @param {(overrules: boolean) => Promise<Answer>} save
 * @returns {Promise<Answer>}
 */
export async function withClashSettled(save) {
  try {
    return await save(false);
  } catch (error) {
    if (!(error instanceof ApiError) || error.reason?.kind !== "edit_clash") throw error;
  }

  const title = t("Somebody else has edited this photo meanwhile.");
  const text = t("Where both edits change the same thing, such as the look or the crop, this one will replace theirs.");
  if (!(await confirm({ title, text, yes: t("Save") }))) throw new ApiError({ code: "stopped", message: t("Nothing was changed.") });
  return save(true);
}
