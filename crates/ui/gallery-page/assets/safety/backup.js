// Lists the backups that this computer remembers, and makes a new one.

import { section } from "../account/fields.js";
import { chosenFolder, folderField, lastPart } from "../account/folders.js";
import { home } from "../core/api.js";
import { button, fill, fillList, h } from "../core/dom.js";
import { showError, toast, withProgress } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { ago } from "../core/text.js";
import { uncoveredNotes } from "../household/covered.js";
import { placeRow, whyNotCounted } from "./places.js";

/** @typedef {import("./verdict.js").Health} Health */

const NAMES_SHOWN = 10;

/** @param {{name: string}[]} images Those whose originals a backup lacks. */
export const lackingNote = (images) =>
  images.length > 0 && [
    h("p", { class: "problem" }, tn(images.length, "The backup lacks {n} original.", "The backup lacks {n} originals.")),
    h("p", { class: "muted" }, images.slice(0, NAMES_SHOWN).map(({ name }) => name).join(", ")),
  ];

/**
 * Asks for a drive, on which each computer gets a folder of its own.
 * @param {string} [reason] Why it asks, if the user did not.
 */
async function chooseTarget(reason) {
  const submit = async (/** @type {Record<string, string>} */ values) => {
    const [{ devices }, { folder }] = await Promise.all([home.run("devices"), chosenFolder(values)]);
    // Not `calotype-backup-…`: a file of such a name marks the folder that it is in as a backup.
    const name = `backup-calotype-${devices[0].device.slice(0, 6)}`;
    return lastPart(folder) === name ? { folder } : { folder, name };
  };
  return formDialog({ title: t("Backup"), fields: [reason && h("p", null, reason), folderField({ isForCopy: true })], yes: t("Back up now"), submit });
}

/** The newest comes first. @param {Health} health */
const backupsOf = (health) => (health.further_copies?.places ?? []).filter(({ kind }) => kind === "backup").sort((a, b) => b.date.localeCompare(a.date));

/** @type {(place: import("./places.js").FurtherPlace, position: number) => import("./places.js").Entry} */
function backupEntry(place, position) {
  const when = ago(place.date);
  const title = position === 0 ? t("Last backup: {when}", { when }) : t("Earlier backup: {when}", { when });
  const lines = place.presence === "away" ? [t("Its drive is not connected.")] : [];

  return { icon: "storage", title, where: place.name, lines, problem: whyNotCounted(place) };
}

/**
 * @param {import("../core/types.js").Home} me
 * @param {() => Promise<Health>} reload
 */
export function backupSection(me, reload) {
  const list = h("ul", { class: "safety-places" });
  const notes = h("div", { class: "safety-note", role: "status" });
  let lastFolder = "";

  // The node knows nothing of the backups of an earlier version, but the gallery has noted the last one that it made.
  /** @type {Promise<{last: {folder: string, at: string} | null}>} */
  const noted = me.local ? home.get("api/computer/last-backup").catch(() => ({ last: null })) : Promise.resolve({ last: null });

  /** @param {{folder: string, name?: string} | null} target */
  async function backUp(target) {
    if (!target) return;
    fill(notes);
    const { lacking, household, stopped } = await withProgress(t("Backup"), (options) => home.post("api/computer/backup", target, options));
    const health = await reload();

    const uncovered = uncoveredNotes(household);
    fill(notes, uncovered, lackingNote(lacking));

    // The verdict names the albums and files that this computer, and so the backup, does not have.
    const isComplete = !stopped && !lacking.length && !uncovered.length && !health.missing_albums && !health.unlisted_files;
    if (isComplete) toast(backupsOf(health)[0]?.is_separate ? t("The backup is complete") : t("The backup is made, but it is on this computer’s own disk"));
  }

  /** Its drive may be away, or the folder may have been deleted. The list of drives shows which. */
  async function backUpAgain() {
    await backUp({ folder: lastFolder }).catch(async (failure) => {
      if (failure.reason?.kind !== "missing_folder") throw failure;
      await backUp(await chooseTarget(t("The last backup is not in {folder}.", { folder: lastFolder })));
    });
  }

  const again = button({ label: t("Back up now"), onClick: () => backUpAgain().catch(showError) });
  const choose = button({ label: t("Choose a drive or folder"), onClick: () => chooseTarget().then(backUp).catch(showError) });

  /** @param {Health} health */
  async function draw(health) {
    const entries = backupsOf(health).map(backupEntry);
    const { last } = await noted;
    if (last && !entries.length) {
      entries.push({ icon: "storage", title: t("Last backup: {when}", { when: ago(last.at) }), where: last.folder, lines: [t("It counts as a copy after the next backup.")] });
    }

    fillList(list, entries, placeRow);
    list.hidden = !entries.length;
    lastFolder = entries[0]?.where ?? "";
    again.hidden = !lastFolder;
    element.hidden = !me.local && !entries.length;
  }

  const about = t("Copies your account and albums to another drive. Keep it safe: whoever has it can act as you.");
  const element = section(t("Backup"), about, list, notes, me.local && h("div", { class: "row" }, again, choose));
  return { element, draw };
}
