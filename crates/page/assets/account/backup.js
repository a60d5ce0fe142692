// Makes a backup, and says when the last one was made.

import { home } from "../core/api.js";
import { button, fill, h } from "../core/dom.js";
import { showError, toast, withProgress } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { ago } from "../core/text.js";
import { uncoveredNotes } from "../household/covered.js";
import { section } from "./fields.js";
import { folderField, lastPart } from "./folders.js";

const NAMES_SHOWN = 10;

/** @param {{name: string}[]} images Those whose originals a backup lacks. */
export const lackingNote = (images) =>
  images.length > 0 && [
    h("p", { class: "problem" }, tn(images.length, "The backup lacks {n} original.", "The backup lacks {n} originals.")),
    h("p", { class: "muted" }, images.slice(0, NAMES_SHOWN).map(({ name }) => name).join(", ")),
  ];

/** Asks for a drive, on which each computer gets a folder of its own. */
async function chooseTarget() {
  const submit = async (/** @type {Record<string, string>} */ { folder }) => {
    const [{ devices }] = await Promise.all([home.run("devices"), home.post("api/computer/folders", { folder })]);
    // Not `calotype-backup-…`: a file of such a name marks the folder that it is in as a backup.
    const name = `backup-calotype-${devices[0].device.slice(0, 6)}`;
    return lastPart(folder) === name ? { folder } : { folder, name };
  };
  return formDialog({ title: t("Backup"), fields: folderField(), yes: t("Back up now"), submit });
}

export async function backupSection() {
  const state = h("div", { class: "column" });

  /** @param {{folder: string, name?: string} | null} target */
  async function backUp(target) {
    if (!target) return;
    const work = withProgress(t("Backup"), (options) => home.post("api/computer/backup", target, options));
    const { lacking, household } = await work;
    const uncovered = uncoveredNotes(household);
    if (!lacking.length && !uncovered.length) toast(t("The backup is complete"));
    await load();
    state.prepend(...uncovered, ...(lackingNote(lacking) || []));
  }

  async function load() {
    const { last } = await home.get("api/computer/last-backup");
    const again = last && button({ label: t("Back up now"), onClick: () => backUp({ folder: last.folder }).catch(showError) });
    const choose = button({ label: t("Choose a drive or folder"), onClick: () => chooseTarget().then(backUp).catch(showError) });
    fill(
      state,
      last && h("p", null, t("Last backup: {when}", { when: ago(last.at) }), h("br"), h("small", { class: "muted" }, last.folder)),
      h("div", { class: "row" }, again, choose),
    );
  }

  await load();
  return section(t("Backup"), t("Copies your account and albums to another drive. Keep it safe: whoever has it can act as you."), state);
}
