// What the menu of a vault can do. A vault that has `library` is one album's folder in a place for all albums.

import { ApiError } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { errorText, toast, withProgress } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { isEnglish, t } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { nodeText } from "../core/wording.js";
import { checkbox, connectVault, scopeChoices } from "./add_vault.js";
import { checkVaults } from "./vault_check.js";
import { openClosedFiles } from "./vault_password.js";
import { closedText } from "./vault_texts.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").VaultStatus} Vault */

/** @type {(api: Api, vault: Vault) => Promise<void>} */
export async function openWithPassword(api, vault) {
  const command = vault.library ? "add-library" : "add-vault";
  const closedCount = await openClosedFiles(api, { command, fields: { place: vault.library ?? vault.place } }, vault.closed);

  if (closedCount > 0) toast(closedText(closedCount), { kind: "error" });
  else toast(t("This computer can open the whole vault now."));
}

/** @type {(api: Api, vault: Vault) => Promise<void>} */
async function share(api, { name, kind, place, library }) {
  const libraryWarning =
    kind === "folder"
      ? t("Each member has to name this album’s folder on their computer. Whoever can write to the whole place could delete your other albums there, but cannot read them.")
      : t("Every member gets the secret of this place. With it they could delete your other albums there, but cannot read them.");
  const ownWarning = kind === "folder" ? t("Whoever can write to the folder can delete it.") : t("Whoever has its secret can delete it, and every member gets the secret.");
  const warning = library ? libraryWarning : ownWarning;
  const text = [h("p", null, t("Members then get this album’s photos through the vault, also while you are off.")), h("p", { class: "problem" }, warning)];
  if (!(await confirm({ title: t("Share {name} with this album’s members?", { name }), text, yes: t("Share the vault"), danger: true }))) return;

  await withProgress(t("Working…"), (options) => api.run("add-vault", { place: library ?? place, share: true }, null, options));
  toast(t("Shared with this album’s members."));
}

/** @type {(api: Api, vault: Vault) => Promise<void>} */
async function keepOriginals(api, { name, place, library, shared }) {
  const text = library ? t("It then takes the originals of all your albums, which need much more space.") : t("It then takes this album’s originals, which need much more space.");
  if (!(await confirm({ title: t("Keep originals in {name} too?", { name }), text, yes: t("Keep originals too") }))) return;

  await withProgress(t("Working…"), async (options) => {
    if (library) await api.run("add-library", { place: library, previews_only: false }, null, options);

    // What the members were told of a vault counts more than the setting of its place.
    if (shared || !library) await api.run("add-vault", { place, with_originals: true }, null, options);
  });
}

/** @type {(api: Api, vault: Vault) => Promise<void>} */
async function toggleTrust(api, { name, trusted }) {
  const text = t("“Free up space” may then delete an original here after reading it back from the vault. If somebody empties the vault, such a photo may be lost.");
  if (!trusted && !(await confirm({ title: t("Count {name} as a copy?", { name }), text, yes: t("Count it"), danger: true }))) return;
  await api.run("trust-vault", { name, trusted: !trusted });
}

/** @type {(name: string, isForAllAlbums: boolean) => Promise<boolean>} */
function confirmDeletion(name, isForAllAlbums) {
  const effect = isForAllAlbums
    ? t("The files of all your albums are deleted there. Your recovery words then bring nothing back from it.")
    : t("The files of this album are deleted there. Your recovery words then cannot bring the album back from it.");
  const text = [h("p", { class: "problem" }, effect), h("p", null, t("This cannot be undone. Nothing is deleted if the vault may have a photo that this computer has not."))];

  return confirm({ title: t("Delete the files of {name}?", { name }), text, yes: t("Delete the files"), danger: true });
}

/**
 * Asks whether a vault is to go although it may have the only copy of some photos.
 * @param {string} name
 * @param {ApiError} refusal Its message names the photos.
 */
function confirmOnlyCopies(name, { message }) {
  const text = [h("p", { class: "problem" }, errorText({ message })), h("p", null, t("Some photos may be only in this vault. To keep them, add another vault first."))];

  return confirm({ title: t("Remove {name}?", { name }), text, yes: t("Remove anyway"), danger: true });
}

/** @type {(api: Api, vault: Vault, isCurator: boolean) => Promise<void>} */
async function remove(api, { name, library, shared }, isCurator) {
  const effect = shared && isCurator ? t("All members stop using it.") : t("This computer stops using it.");
  const scope = library
    ? scopeChoices({ chosen: "album", ofAlbum: effect, ofAll: t("No album goes there any more, not even a later one. Where you have shared it, the members stop using it too.") })
    : h("p", null, effect);
  const mayDelete = isCurator || !shared;

  /** @type {import("../core/types.js").Commands["remove-vault"] | null} */
  const answer = await formDialog({
    title: t("Remove {name}?", { name }),
    fields: [scope, h("p", null, t("What is on your computers stays.")), mayDelete && checkbox("delete", t("Also delete its files permanently"))],
    yes: t("Remove"),
    submit: async (values, options) => {
      const isForAllAlbums = values.scope === "all";
      const deletes = "delete" in values;
      if (deletes && !(await confirmDeletion(name, isForAllAlbums))) return null;

      // The vault of one album may have another name than its place, so the place is named by its address.
      const fields = { name: isForAllAlbums ? library : name, delete: deletes, all_albums: isForAllAlbums };
      try {
        return await api.run("remove-vault", fields, null, options);
      } catch (error) {
        const needsConsent = error instanceof ApiError && error.reason?.kind === "only_copy_in_vault";
        if (!needsConsent) throw error;

        if (!(await confirmOnlyCopies(name, error))) return null;
        return api.run("remove-vault", { ...fields, anyway: true }, null, options);
      }
    },
  });
  if (answer) toast(isEnglish ? nodeText(answer.done) : t("Done"));
}

/**
 * The items of a vault's menu that the user's role allows.
 * @param {Api} api
 * @param {{role?: string}} me
 * @param {Vault} vault
 * @returns {{label: string, icon: string, danger?: boolean, run: () => Promise<unknown>}[]}
 */
export function vaultActions(api, me, vault) {
  const isUsed = vault.state !== "unused";
  const isCurator = isAtLeast(me, "curator");
  const isInLibrary = Boolean(vault.library);
  const mayShare = isUsed && isCurator && (!vault.shared || vault.kind !== "folder");
  const mayTakeOriginals = isUsed && vault.previews_only && (isCurator || !vault.shared);
  const secretLabel = isInLibrary ? t("Enter a new secret") : t("Enter its secret");

  const items = [
    { label: vault.kind === "folder" ? t("Name its folder") : secretLabel, icon: "key", run: () => connectVault(api, vault) },
    mayShare && { label: vault.shared ? t("Give the members your secret") : t("Share with the members"), icon: "members", run: () => share(api, vault) },
    mayTakeOriginals && { label: t("Keep originals too"), icon: "photo", run: () => keepOriginals(api, vault) },
    isInLibrary && { label: t("Check all albums"), icon: "albums", run: () => checkVaults(api, { allAlbums: true }) },
    isUsed && { label: vault.trusted ? t("Do not count as a copy") : t("Count as a copy"), icon: "safe", run: () => toggleTrust(api, vault) },
    { label: t("Remove"), icon: "trash", danger: true, run: () => remove(api, vault, isCurator) },
  ];
  return items.filter((item) => item !== false);
}
