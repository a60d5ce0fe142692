// Reads vaults back, and tells what was repaired and what is lost.

import { tell } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { errorText, toast, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { closedText, lossAdvice, lossText } from "./vault_texts.js";

/** @typedef {import("../../replies.js").VaultStatus} Vault */

/**
 * What the check has found wrong with a vault, as sentences.
 * @param {Vault} vault
 * @returns {string[]}
 */
function findingsOf(vault) {
  const { damaged, error } = vault;
  const findings = [];

  if (vault.lost_files > 0) findings.push(lossText(vault));
  if (error) findings.push(errorText(error));
  if (vault.closed > 0) findings.push(closedText(vault.closed));

  if (damaged === undefined) {
    findings.push(vault.state === "unused" ? t("This computer does not use it yet.") : t("It could not be checked."));
  } else if (damaged > 0 && findings.length === 0) {
    const repaired = tn(damaged, "{n} file was damaged or missing, and was sent again.", "{n} files were damaged or missing, and were sent again.");
    const unrepaired = tn(damaged, "{n} file is damaged or missing, and another computer has to send it again.", "{n} files are damaged or missing, and other computers have to send them again.");
    findings.push(vault.lacking_files > 0 ? unrepaired : repaired);
  }
  return findings;
}

/** @param {Vault} vault */
function findingsSection(vault) {
  const { name, album } = vault;
  const heading = album ? t("{name}, in the album {album}", { name, album }) : name;
  const paragraphs = findingsOf(vault).map((text) => h("p", { class: vault.lost_files > 0 || vault.error ? "problem" : null }, text));

  return h("section", { class: "vault-findings" }, h("h3", { dir: "auto" }, heading), paragraphs);
}

/**
 * @param {import("../core/api.js").Api} api
 * @param {{allAlbums?: boolean}} [options]
 */
export async function checkVaults(api, { allAlbums = false } = {}) {
  /** @type {Vault[]} */
  let vaults;
  /** @type {unknown} */
  let failure = null;
  try {
    const fields = { check: true, all_albums: allAlbums };
    ({ vaults } = await withProgress(t("Checking the vaults"), (options) => api.run("vaults", fields, null, options)));
  } catch (error) {
    // A check that leaves something unrepaired fails, and still tells how each vault stands.
    vaults = /** @type {import("../core/api.js").ApiError} */ (error).reply?.vaults;
    if (!vaults) throw error;
    failure = error;
  }

  const troubled = vaults.filter((vault) => findingsOf(vault).length > 0);
  const soundCount = vaults.length - troubled.length;
  if (troubled.length === 0 && !failure) {
    const ofAllAlbums = tn(soundCount, "Checked {n} vault: no damage.", "Checked {n} vaults: no damage.");
    toast(allAlbums ? ofAllAlbums : vaults.map(({ name }) => t("{name}: no damage.", { name })).join(" "));
    return;
  }

  const hasLoss = troubled.some((vault) => vault.lost_files > 0);
  const isExplained = hasLoss || troubled.some((vault) => vault.error);
  tell(t("What the check has found"), [
    Boolean(failure) && !isExplained && h("p", { class: "problem" }, errorText(failure)),
    troubled.map(findingsSection),
    hasLoss && h("p", null, lossAdvice()),
    soundCount > 0 && h("p", { class: "muted" }, tn(soundCount, "{n} other vault has no damage.", "{n} other vaults have no damage.")),
  ]);
}
