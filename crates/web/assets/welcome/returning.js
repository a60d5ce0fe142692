// The ways by which an account comes to a new computer.

import { lackingNote } from "../account/backup.js";
import { EXACT, accountName, newPassword, newPasswordFields, run, withoutCommands, wordsField } from "../account/fields.js";
import { folderField } from "../account/folders.js";
import { home } from "../core/api.js";
import { closed, confirm, dialog } from "../core/dialogs.js";
import { fill, h } from "../core/dom.js";
import { progress } from "../core/feedback.js";
import { field } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { KINDS } from "../storage/add_vault.js";
import { noteWordsKept } from "./words.js";

/** @typedef {(values: Record<string, string>, options: import("../core/api.js").PostOptions) => Promise<object | void>} Submit */
/** @typedef {{title: string, text: string, icon: string, fields: () => import("../core/dom.js").Child, submit: Submit}} WayBack */

/** @param {import("../core/dom.js").Child} body */
const tellOfReturn = (body) => closed(dialog({ title: t("Your account is back"), body, buttons: [{ label: t("Go on"), kind: "primary" }] }));

function recoveryFields() {
  const server = field(t("Server, if one is written beside the words"), "host", { ...EXACT, required: false });
  const ofSource = h("div", { class: "column" }, server);
  /** @param {{target: HTMLSelectElement}} event */
  const change = ({ target }) => fill(ofSource, KINDS[target.value]?.fields("") ?? server);
  const vaults = Object.entries(KINDS).map(([value, { label }]) => h("option", { value }, label));
  const source = h("select", { on: { change } }, h("option", { value: "" }, t("The other members")), vaults);
  const name = field(t("Your name"), "name", { ...EXACT, autocomplete: "username" });
  return [name, wordsField(), newPasswordFields(), h("label", { class: "field" }, t("Where your albums come from"), source), ofSource];
}

/** @type {Submit} */
async function recover({ name, fresh, again, ...others }, options) {
  const given = Object.fromEntries(Object.entries(others).filter(([, value]) => value));
  const fields = { ...given, name: accountName(name), password: newPassword({ fresh, again }) };
  const { albums } = await run("recover", fields, options).catch(async (failure) => {
    const text = t("The server does not know {name} with these words. That is normal if it ran on the lost computer. Go on if the name is right.", { name: fields.name });
    if (failure.code !== "auth" || given.place || !(await confirm({ title: t("Use your recovery words"), text, yes: t("Go on") }))) throw failure;
    return run("recover", { ...fields, anew: true }, options);
  });
  await noteWordsKept();
  await tellOfReturn([
    albums?.length === 0 && h("p", null, t("Your albums come back when you are in one network with a member, or join with a code that a member makes for you.")),
    h("p", null, t("If a computer was lost, shut it out under Account.")),
  ]);
}

/** It cannot be stopped. @type {Submit} */
async function restore(values) {
  const shown = progress(t("Restore a backup"));
  const work = home.post("api/computer/restore", values, { onProgress: ({ done, total }) => shown.set(done, total) });
  const { user, lacking, damaged } = await work.catch(withoutCommands).finally(shown.end);
  const damage = tn(damaged.length, "{n} file of the backup is damaged.", "{n} files of the backup are damaged.");
  if (!user) throw new Error(`${damage} ${t("Use your recovery words")}`);
  await tellOfReturn([
    h("p", null, t("This computer takes the place of the one that made the backup. Do not use calotype on both.")),
    damaged.length > 0 && h("p", { class: "problem" }, damage),
    lackingNote(lacking),
  ]);
}

/** @type {WayBack[]} */
export const WAYS_BACK = [
  {
    title: t("Add this computer"),
    text: t("On your other computer, open Account and choose “Add a computer”."),
    icon: "laptop",
    fields: () => field(t("Code"), "code", { ...EXACT, placeholder: "7-carpet-monkey-lamp" }),
    submit: (values, options) => run("link", values, options),
  },
  { title: t("Use your recovery words"), text: t("Your computer is lost, and you have the 24 words."), icon: "key", fields: recoveryFields, submit: recover },
  { title: t("Restore a backup"), text: t("Plug in its drive, and choose the backup’s folder."), icon: "storage", fields: folderField, submit: restore },
];
