// Words the receipts of removals and revocations, and the warnings about who may still get photos that are not meant for them.

import { t } from "../core/language.js";
import { listed } from "../core/text.js";

/** @import { AccessReport, ShutOutReceipt, UnrevokedPerson, VoidRemoval } from "../../replies.js" */
/** @import { Finding } from "./verdict.js" */

/** @param {ShutOutReceipt} receipt */
function receiptTitle(receipt) {
  const { who, album, passed_on_to: passedOnTo } = receipt;
  const title = album === null ? t("{who} is shut out", { who }) : t("{who} is removed from {album}", { who, album });

  const isKnownToAll = !passedOnTo && receiptWarnings(receipt).length === 0;
  return isKnownToAll ? title : t("{what}, but not all computers may know it yet", { what: title });
}

/** @param {ShutOutReceipt} receipt */
const notHeardText = ({ who, not_heard: names }) => t("Not told yet: {names}. From there, {who} can still get new photos. Leave this computer on.", { who, names: listed(names) });

/** The sentences on who may still send photos; none if the receipt is complete. @param {ShutOutReceipt} receipt */
export function receiptWarnings(receipt) {
  const warnings = receipt.not_heard.length ? [notHeardText(receipt)] : [];
  const albums = receipt.awaited_albums ?? [];

  if (albums.length) warnings.push(t("Not here yet: {albums}. Their members may not have been told.", { albums: listed(albums) }));
  return warnings;
}

/** The whole receipt, for the message after a removal or a revocation. @param {ShutOutReceipt} receipt */
export const receiptText = (receipt) => [receiptTitle(receipt), ...receiptWarnings(receipt)].join(" · ");

/** @param {VoidRemoval} removal */
export function voidRemovalText({ who, album, is_certain: isCertain }) {
  if (isCertain) return t("Your removal of {who} from {album} does not count. Ask the owner to remove them.", { who, album });
  return t("Your removal of {who} from {album} may not count. Ask the owner to remove them.", { who, album });
}

/**
 * @param {UnrevokedPerson} person
 * @returns {[string, string]} A heading, and what that person has to do.
 */
export function unrevokedTexts({ name, is_certain: isCertain }) {
  const title = isCertain ? t("A computer that was shut out still gets new photos as {name}", { name }) : t("{name} may still have an account on that computer", { name });
  return [title, t("{name} has to shut it out too, under Account, with their own password.", { name })];
}

/**
 * The rows for the page about safety, the most urgent first.
 * @param {AccessReport} report
 * @returns {Finding[]}
 */
export function accessFindings({ receipts, void_removals: voidRemovals = [], not_revoked: notRevoked, paused, waiting, unlisted, unrecorded, by_backup: byBackup }) {
  /** @type {Finding[]} */
  const findings = [];
  /** @type {(level: Finding["level"], title: string, details?: string) => unknown} */
  const add = (level, title, details) => findings.push({ level, title, details });

  for (const person of notRevoked) add("unsafe", ...unrevokedTexts(person));
  for (const removal of voidRemovals) add("warning", voidRemovalText(removal));

  for (const { users, album, by } of unlisted) {
    const title = t("{by} may have removed {who} from {album}", { by, who: listed(users), album });
    add("warning", title, t("They still get photos from this computer, because its backup may be older than the removal."));
  }

  for (const { user, album, by, revoked, in_forerunner: inForerunner, readmitted } of paused) {
    let details = t("They get nothing from this computer, although that change has not arrived yet.");
    if (readmitted) details = t("They were let in again, and get nothing until that change has arrived.");
    else if (inForerunner) details = t("That was under the former owner. They get nothing until the album's owner removes or adds them again.");
    else if (revoked) details = t("That was on a computer that is shut out now. They get nothing until the album's owner removes or adds them again.");

    add("warning", t("{by} has removed {who} from {album}", { by, who: user, album }), details);
  }

  for (const { user, album, by } of waiting) {
    add("warning", t("{who} gets nothing of {album} yet", { who: user, album }), t("{by} may have lost the right to let them in.", { by }));
  }

  for (const { computer, albums } of unrecorded) {
    const title = t("It is not recorded in {albums} that {name} is shut out", { name: computer, albums: listed(albums) });
    add("warning", title, t("Members with an older calotype may accept it. Shut it out again under Account."));
  }

  const recipients = [...Object.keys(byBackup.members), ...byBackup.computers];
  if (recipients.length) {
    const details = t("New photos go to {names}, as on the day of the backup. If one of them was shut out since, do that again.", { names: listed(recipients) });
    add("warning", t("No other computer has answered since the restore"), details);
  }

  for (const receipt of receipts) {
    const warnings = receiptWarnings(receipt);
    if (warnings.length) add("warning", receiptTitle(receipt), warnings.join(" "));
    else add("safe", receiptTitle(receipt));
  }
  return findings;
}
