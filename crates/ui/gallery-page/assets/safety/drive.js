// The main button of Safety, which makes a vault for all albums on a drive.

import { chosenFolder, folderField, lastPart, ownDiskText } from "../account/folders.js";
import { home } from "../core/api.js";
import { button, fill, h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { libraryNotes } from "../storage/add_vault.js";
import { openClosedFiles } from "../storage/vault_password.js";
import { closedText } from "../storage/vault_texts.js";
import { loadVaultPlaces } from "./places.js";

/** The vault's own folder, so that its files do not lie among the user's. A second computer finds the same vault there. */
const VAULT_FOLDER = "calotype-vault";
/** The folder names that are good names for a vault. */
const PLAIN_NAME = /^[\p{L}\p{N}][\p{L}\p{N} _-]{0,28}[\p{L}\p{N}]$/u;

/**
 * The fields of the request for a vault in a folder.
 * @param {string} folder
 * @param {import("./places.js").VaultPlace[]} known The vaults that are in use.
 */
function vaultIn(folder, known) {
  const name = lastPart(folder);
  if (name === VAULT_FOLDER) return { place: folder };

  const separator = folder.startsWith("/") ? "/" : "\\";
  const place = folder.replace(/[\\/]*$/, separator) + VAULT_FOLDER;

  // A new vault is named after its drive. Without a name the node keeps the old one, or finds a free one.
  const isTaken = known.some((vault) => vault.name === name || vault.place === place);
  return PLAIN_NAME.test(name) && !isTaken ? { place, name } : { place };
}

/**
 * @param {import("../core/types.js").Home} me
 * @param {() => Promise<unknown>} reload
 */
export function driveAction(me, reload) {
  const note = h("div", { class: "safety-note", role: "status" });

  /** @type {(values: Record<string, string>, options: import("../core/api.js").PostOptions) => Promise<{fields: object, isOnOwnDisk?: boolean, added: import("../../replies.js").AddedLibrary}>} */
  async function addVault(values, options) {
    const [{ folder, isOnOwnDisk }, known] = await Promise.all([chosenFolder(values), loadVaultPlaces(me)]);
    const fields = { ...vaultIn(folder, known), previews_only: false };
    return { fields, isOnOwnDisk, added: await home.run("add-library", fields, null, options) };
  }

  async function keepCopy() {
    const sent = await formDialog({ title: t("Keep a copy on a drive"), fields: folderField({ isForCopy: true }), yes: t("Keep the copy here"), submit: addVault });
    if (!sent) return;

    const { fields, isOnOwnDisk, added } = sent;
    const closedCount = added.closed > 0 ? await openClosedFiles(home, { command: "add-library", fields }, added.closed) : 0;

    // This does not say that the photos are safe. The verdict does, once they have arrived on another disk.
    const problems = [isOnOwnDisk && ownDiskText(), closedCount > 0 && closedText(closedCount)];
    fill(note, problems.map((text) => text && h("p", { class: "problem" }, text)), libraryNotes(added));
    about.hidden = true;
    await reload();
  }

  const keep = button({ label: t("Keep a copy on a drive"), icon: "storage", kind: "primary", onClick: () => keepCopy().catch(showError) });
  const about = h("p", { class: "muted" }, t("An encrypted copy of all albums (a vault), updated whenever the drive is connected."));
  return h("div", { class: "column" }, h("div", { class: "safety-action" }, keep, about), note);
}
