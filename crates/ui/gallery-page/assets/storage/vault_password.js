// Opens the files of a vault that were written before this computer joined the account. The account's password does that.

import { passwordField } from "../account/fields.js";
import { home } from "../core/api.js";
import { tell } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { closedText } from "./vault_texts.js";

/** @typedef {{command: "add-library" | "add-vault", fields: object}} VaultRequest */
/** @typedef {import("../core/types.js").Commands["add-library" | "add-vault"]} VaultReply */

/** @param {VaultReply} reply */
export const closedCountOf = (reply) => ("vault" in reply ? reply.vault.closed : reply.closed);

/**
 * Asks for the password, and sends the request with it.
 * @param {import("../core/api.js").Api} api
 * @param {VaultRequest} request
 * @param {number} closedCount
 * @returns {Promise<number>} How many files are still closed.
 */
export async function openClosedFiles(api, { command, fields }, closedCount) {
  const title = t("Open the vault with your password");
  const problem = h("p", null, closedText(closedCount));

  // The node takes the account's password only from a browser on its own computer.
  const { local: isLocal } = await home.get("api/home");
  if (!isLocal) {
    const advice = h("p", null, t("Open this page on the computer that runs calotype, and enter your password there."));
    await tell(title, [problem, advice], t("OK"));
    return closedCount;
  }

  const reply = await formDialog({
    title,
    fields: [problem, h("p", null, t("Enter the password of your calotype account, not that of the storage.")), passwordField()],
    yes: t("Open the vault"),
    submit: ({ password }, options) => api.run(command, { ...fields, password }, null, options),
  });
  return reply ? closedCountOf(reply) : closedCount;
}
