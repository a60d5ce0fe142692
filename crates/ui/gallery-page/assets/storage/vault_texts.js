// What several views say about vaults.

import { h } from "../core/dom.js";
import { errorText } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { bytes, listed } from "../core/text.js";

const NAMES_SHOWN = 10;

/**
 * `a.jpg, b.jpg and 7 more`.
 * @param {string[]} names
 * @param {number} [total] How many there are, if `names` has only the first.
 */
export function someNames(names, total = names.length) {
  const shown = names.slice(0, NAMES_SHOWN);
  const othersCount = total - shown.length;

  return listed(othersCount > 0 ? [...shown, tn(othersCount, "{n} more", "{n} more")] : shown);
}

/**
 * What it is doing. Empty if there is only a loss or a closed file to tell of, as "all is in the vault" would be untrue then.
 * @param {import("../../replies.js").VaultStatus} vault
 */
export function stateText(vault) {
  if (vault.error) return errorText(vault.error);
  if (vault.state === "unused") return t("This computer does not use it yet.");
  if (vault.state === "unread") return t("It has not been read yet.");
  if (vault.state === "waiting") return t("You can look. Adding begins when a member who can invite has been online.");
  if (vault.state === "sending") {
    return vault.to_send_bytes ? t("Sending: {size} to go. Leave this computer on.", { size: bytes(vault.to_send_bytes) }) : t("Sending. Leave this computer on.");
  }
  if (vault.state === "fetching") return tn(vault.to_fetch_files, "Downloading {n} file.", "Downloading {n} files.");
  if (vault.lost_files > 0 || vault.closed > 0) return "";
  if (vault.lacking_files) {
    const size = bytes(vault.lacking_bytes);
    return tn(vault.lacking_files, "Other computers have yet to send {n} file ({size}).", "Other computers have yet to send {n} files ({size}).", { size });
  }
  if (vault.kind === "folder") return vault.previews_only ? t("All previews are written to the folder.") : t("All is written to the folder.");
  return vault.previews_only ? t("All previews are in the vault: you can switch off.") : t("All is in the vault: you can switch off.");
}

/** @param {import("../../replies.js").VaultStatus} vault One that has lost something. */
export function lossText({ lost_files: count, lost_names: lostNames = [] }) {
  const names = someNames(lostNames, count);
  return tn(count, "This vault has lost the original of {n} photo: {names}.", "This vault has lost the originals of {n} photos: {names}.", { names });
}

export const lossAdvice = () =>
  t("Members who have these photos send them again when they are online. Otherwise add the files again, or restore the vault’s files at your provider and check again.");

/**
 * Warns whoever hands out the secret of one of these vaults, if that is also the secret of a place for all albums.
 * @param {import("../../replies.js").VaultStatus[]} vaults
 */
export function otherAlbumsWarning(vaults) {
  const opensOtherAlbums = vaults.some(({ library, kind }) => library && kind !== "folder");
  return opensOtherAlbums && h("p", { class: "problem" }, t("With its secret they could also delete your other albums in the same place, but not read them."));
}

/** @param {number} count Of the log files that were not written for this computer. */
export const closedText = (count) =>
  tn(count, "This computer cannot open {n} file of the vault yet, so photos may be missing here.", "This computer cannot open {n} files of the vault yet, so photos may be missing here.");

/** @param {string[]} names Of the vaults that could not be read before a member or a computer is shut out. */
export const unreadVaultsText = (names) =>
  tn(
    names.length,
    "The vault {names} could not be read. New photos that wait only there are put on hold, and do not appear automatically.",
    "The vaults {names} could not be read. New photos that wait only there are put on hold, and do not appear automatically.",
    { names: someNames(names) },
  );

/**
 * The same as a part of the question before that step. Nothing if all vaults were read.
 * @param {string[]} names
 */
export const unreadVaultsWarning = (names) =>
  names.length > 0 && [h("p", { class: "problem" }, unreadVaultsText(names)), h("p", null, t("If this can wait, cancel, plug in or connect what is missing, and try again."))];
