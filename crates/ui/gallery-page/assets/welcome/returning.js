// The ways by which an account comes to a new computer.

import { EXACT, accountName, newPassword, newPasswordFields, run, wordsField } from "../account/fields.js";
import { folderField } from "../account/folders.js";
import { home } from "../core/api.js";
import { confirm, tell } from "../core/dialogs.js";
import { fill, h } from "../core/dom.js";
import { errorText, progress } from "../core/feedback.js";
import { field } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { nodeText } from "../core/wording.js";
import { uncoveredNotes } from "../household/covered.js";
import { lackingNote } from "../safety/backup.js";
import { withCertificateQuestion } from "../storage/certificate.js";
import { KINDS, placeFields } from "../storage/kinds.js";
import { someNames } from "../storage/vault_texts.js";
import { noteWordsKept } from "./words.js";

/** @typedef {import("../core/api.js").PostOptions} PostOptions */
/** @typedef {(values: Record<string, string>, options: PostOptions) => Promise<object | void>} Submit */
/** @typedef {{title: string, text: string, icon: string, fields: () => import("../core/dom.js").Child, submit: Submit}} WayBack */

/** @param {import("../core/dom.js").Child} body */
const tellOfReturn = (body) => tell(t("Your account is back"), body, t("Go on"));

function recoveryFields() {
  const server = field(t("Server, if one is written beside the words"), "host", { ...EXACT, required: false });
  const ofSource = h("div", { class: "column" }, server);
  const aboutPlace = h("p", { class: "muted" }, t("Name the place that you wrote beside the words. All your albums in it come back."));
  /** @param {{target: HTMLSelectElement}} event */
  const change = ({ target }) => fill(ofSource, target.value ? [aboutPlace, KINDS[target.value].fields("")] : server);
  const vaults = Object.entries(KINDS).map(([value, { label }]) => h("option", { value }, label));
  const source = h("select", { name: "source", on: { change } }, h("option", { value: "" }, t("The other members")), vaults);
  const name = field(t("Your name"), "name", { ...EXACT, autocomplete: "username" });
  return [name, wordsField(), newPasswordFields(), h("label", { class: "field" }, t("Where your albums come from"), source), ofSource];
}

/**
 * Brings the account back. The albums then come from their members.
 * @type {(fields: {name: string}, options: PostOptions) => Promise<import("../core/dom.js").Child>}
 */
async function recoverFromMembers(fields, options) {
  const { albums } = await run("recover", fields, options).catch(async (failure) => {
    const text = t("The server does not know {name} with these words. That is normal if it ran on the lost computer. Go on if the name is right.", { name: fields.name });
    if (failure.code !== "auth" || !(await confirm({ title: t("Use your recovery words"), text, yes: t("Go on") }))) throw failure;
    return run("recover", { ...fields, anew: true }, options);
  });
  return albums?.length === 0 && h("p", null, t("Your albums come back when you are in one network with a member, or join with a code that a member makes for you."));
}

/** @param {import("../../replies.js").MissingPhotos} missing */
function missingText({ album, names }) {
  const values = { album, names: someNames(names) };
  return tn(names.length, "The original of {n} photo of {album} did not come back: {names}.", "The originals of {n} photos of {album} did not come back: {names}.", values);
}

/**
 * The vault may be an older copy, so this names each protection of privacy that is off.
 * @param {import("../core/types.js").Commands["recover"]} reply
 */
function accountTexts({ vault_settings: settings, vault_central: central }) {
  const texts = [];
  if (settings) {
    const ways = settings.protections_off.filter((key) => key !== "strip_gps");
    texts.push(t("The settings of {computer} are back. Some take effect only when calotype starts again.", { computer: settings.computer }));
    if (settings.protections_off.includes("strip_gps")) texts.push(t("New photos keep the place where they were taken."));
    if (ways.length > 0) texts.push(t("These ways to find other computers are on: {names}.", { names: ways.join(", ") }));
  }
  if (central && !central.is_connected) {
    texts.push(t("This computer is not connected to your server {address}. Members may not hear that you shut a computer out.", { address: central.address }));
  }
  return texts;
}

/**
 * Brings the account back with all albums in a place, and says what came and what did not.
 * @type {(fields: object, options: PostOptions) => Promise<import("../core/dom.js").Child>}
 */
async function recoverFromVaults(fields, options) {
  let cause = "";
  const reply = await run("recover", fields, options).catch((failure) => {
    // If only some photos are missing, the account and all the rest are here.
    if (!failure.reply?.vault) throw failure;
    cause = nodeText(failure.hint);
    return /** @type {import("../core/types.js").Commands["recover"]} */ (failure.reply);
  });
  const { albums = [], vault: found, distinct_photos: distinctPhotos } = reply;
  if (!found) return null;

  const shortfalls = [...found.missing.map(missingText), ...found.problems.map((message) => errorText({ code: "partial", message }))];
  return [
    h("p", null, tn(albums.length, "{n} album is back.", "{n} albums are back."), " ", tn(distinctPhotos ?? found.photos, "{n} photo came from the vault.", "{n} photos came from the vault.")),
    shortfalls.map((text) => h("p", { class: "problem" }, text)),
    cause && h("p", { class: "muted" }, cause),
    shortfalls.length > 0 && h("p", null, t("Other members or another vault may have the rest. Each album’s Storage shows what is missing.")),
    found.unopened > 0 && h("p", null, tn(found.unopened, "Your words do not open {n} vault in this place.", "Your words do not open {n} vaults in this place.")),
    found.libraries.length > 0 && h("p", null, t("All your albums go to this place as before, later ones too.")),
    found.keeps_old_password && h("p", { class: "problem" }, t("The server cannot be reached, so your password stays the one that this computer had.")),
    accountTexts(reply).map((text) => h("p", null, text)),
  ];
}

/** @type {Submit} */
async function recover(values, options) {
  const account = { name: accountName(values.name), words: values.words, password: newPassword(values) };
  const fromMembers = { ...account, host: values.host || undefined };
  const outcome = values.source
    ? await withCertificateQuestion({ ...account, ...placeFields(values.source, values) }, (fields) => recoverFromVaults(fields, options))
    : await recoverFromMembers(fromMembers, options);

  await noteWordsKept();
  await tellOfReturn([outcome, h("p", null, t("If a computer was lost, shut it out under Account."))]);
}

/** It cannot be stopped. @type {Submit} */
async function restore(values) {
  const shown = progress(t("Restore a backup"));
  const work = home.post("api/computer/restore", values, { onProgress: ({ done, total }) => shown.set(done, total) });
  const { user, lacking, damaged, household } = await work.finally(shown.end);
  const damage = tn(damaged.length, "{n} file of the backup is damaged.", "{n} files of the backup are damaged.");
  if (!user) throw new Error(`${damage} ${t("Use your recovery words")}`);
  await tellOfReturn([
    h("p", null, t("This computer takes the place of the one that made the backup. Do not use calotype on both.")),
    h("p", null, t("Guest links have ended. Phones and TVs have to be connected again.")),
    damaged.length > 0 && h("p", { class: "problem" }, damage),
    lackingNote(lacking),
    uncoveredNotes(household),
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
  { title: t("Restore a backup"), text: t("Plug in its drive, and choose it."), icon: "storage", fields: folderField, submit: restore },
];
