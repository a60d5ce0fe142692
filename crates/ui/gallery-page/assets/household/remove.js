// Takes a person's home off this computer, as `household remove` does.

import { folderField } from "../account/folders.js";
import { home } from "../core/api.js";
import { closed, dialog, tell } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { progress } from "../core/feedback.js";
import { copyButton, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";

/**
 * Resolves to whether the person takes a copy along, or to null if the user cancels.
 * @type {(title: string) => Promise<boolean | null>}
 */
async function askForCopy(title) {
  /** @type {boolean | null} */
  let wantsCopy = null;
  /** @type {(answer: boolean) => () => void} */
  const choose = (answer) => () => {
    wantsCopy = answer;
  };

  const element = dialog({
    title,
    body: [
      h("p", null, t("This disconnects their phones and deletes their account here. Photos nobody else has are set aside until you delete them.")),
      h("p", null, t("Without a copy, their published links end.")),
    ],
    buttons: [
      { label: t("Cancel") },
      { label: t("Remove without a copy"), kind: "danger", onClick: choose(false) },
      { label: t("Copy to a drive first"), kind: "primary", onClick: choose(true) },
    ],
  });
  await closed(element);
  return wantsCopy;
}

/** @param {import("../../replies.js").RemovedPerson} removed */
function showRemoved({ name, backup, recovery_words: words }) {
  return tell(t("{name} was removed from this computer", { name: nameOf(name) }), [
    backup && h("p", null, t("Their account and their photos are in {folder}.", { folder: backup })),
    words && h("p", null, t("They have not kept their recovery words yet. Pass these on:")),
    words && h("div", { class: "column" }, h("p", { class: "card", lang: "en", translate: "no" }, words), copyButton(t("Copy the words"), words)),
    h("p", { class: "muted" }, t("They are still a member of your albums.")),
  ]);
}

/** @param {string} name */
export async function removePerson(name) {
  const title = t("Remove {name}?", { name: nameOf(name) });
  const wantsCopy = await askForCopy(title);
  if (wantsCopy === null) return;

  let to = null;
  if (wantsCopy) {
    const submit = async (/** @type {Record<string, string>} */ { folder }) => {
      // This fails if there is no such folder.
      await home.post("api/computer/folders", { folder });
      return { folder, name: `backup-calotype-${name}` };
    };
    to = await formDialog({ title, fields: folderField(), yes: t("Remove"), submit });
    if (!to) return;
  }

  const shown = progress(t("Remove {name}", { name: nameOf(name) }));
  const work = home.post("api/household/remove", { name, to }, { onProgress: ({ done, total }) => shown.set(done, total) });
  await showRemoved(await work.finally(shown.end));
}
