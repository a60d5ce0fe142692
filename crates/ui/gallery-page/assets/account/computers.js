// The computers of the account: adds one by a code, and shuts a lost one out.

import { dialog } from "../core/dialogs.js";
import { button, fillList, h, icon } from "../core/dom.js";
import { showError, toast, withProgress } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { keepCurrent } from "../core/news.js";
import { ownMachineName } from "../core/people.js";
import { ago, listed } from "../core/text.js";
import { receiptText, receiptWarnings, unrevokedTexts } from "../safety/access_texts.js";
import { unreadVaultsText, unreadVaultsWarning } from "../storage/vault_texts.js";
import { passwordField, run, section } from "./fields.js";

/** @typedef {import("../core/types.js").Commands["devices"]["devices"][number]} Computer */
/** @typedef {import("../core/types.js").Commands["revoke-device"]} Revocation */

const NAMES_SHOWN = 10;

const labelOf = (/** @type {{label: string | null, device: string}} */ { label, device }) => (label ? ownMachineName(label) : device.slice(0, 8));

/** The code ends with its dialog. */
async function addComputer() {
  const title = t("Add a computer");
  const made = await formDialog({ title, fields: passwordField(), yes: t("Make a code"), submit: (values, options) => run("approve-device", values, options) });
  if (!made) return;
  const element = dialog({
    title,
    body: [
      h("p", null, t("In calotype on the other computer, choose “I have an account” and enter:")),
      h("p", { class: "account-code", translate: "no" }, [made.code, made.central ?? made.network?.central].filter(Boolean).join("@")),
      made.network && h("p", { class: made.network.closed && "problem" }, made.network.closed ? t("Other computers cannot reach this one now.") : t("Both must be in the same network.")),
      h("p", { class: "muted" }, t("Keep this open. It works once, for ten minutes.")),
    ],
    buttons: [{ label: t("Cancel") }],
  });
  const stop = new AbortController();
  element.addEventListener("close", () => stop.abort());
  const added = await run("approval", {}, { signal: stop.signal }).finally(() => element.close());
  toast(t("{name} was added", { name: labelOf(added) }));
}

/** @param {Computer} computer */
async function shutOut(computer) {
  const { device } = computer;

  // This reads the vaults, which takes a while if one does not answer.
  const lastCopies = await withProgress(t("Checking the other copies"), (options) => run("last-copies", { device }, options));
  const { last_copies: names, unread_vaults: unread = [] } = lastCopies;

  const revoked = await formDialog({
    title: t("Shut {name} out?", { name: labelOf(computer) }),
    fields: [
      h("p", null, t("For a lost or stolen computer. It gets nothing new and can change nothing. This cannot be undone.")),
      names.length > 0 && [
        h("p", { class: "problem" }, tn(names.length, "Only it has the original of {n} photo, which would be lost.", "Only it has the originals of {n} photos, which would be lost.")),
        h("p", { class: "muted" }, names.slice(0, NAMES_SHOWN).join(", ")),
      ],
      unreadVaultsWarning(unread),
      passwordField(),
    ],
    yes: unread.length ? t("Shut out anyway") : t("Shut out"),
    submit: ({ password }, options) => run("revoke-device", { device, password }, options).catch(partialRevocation),
  });
  if (revoked) showRevocation(revoked);
}

/**
 * If another account is left on the computer, the command fails, although this account is revoked there.
 * @param {import("../core/api.js").ApiError} failure
 */
function partialRevocation(failure) {
  if (!failure.reply?.not_revoked) throw failure;
  return /** @type {Revocation} */ (failure.reply);
}

/** @param {Revocation} revoked */
function showRevocation({ shut_out: receipt, also_revoked: others = [], not_revoked: left = [], unread_vaults: unread = [], ...computer }) {
  const done = [receipt && receiptText(receipt), others.length > 0 && t("Also shut out for {names}", { names: listed(others.map(({ name }) => name)) })];
  const warnings = [...left.map((person) => unrevokedTexts(person).join(" · ")), ...(unread.length ? [unreadVaultsText(unread)] : [])];
  const doneText = done.filter(Boolean).join(" · ");

  if (!warnings.length) return toast(doneText, receipt && receiptWarnings(receipt).length ? { kind: "error" } : {});

  // Somebody has to act on these, so they stay until they are read.
  const body = [h("p", null, doneText), ...warnings.map((text) => h("p", { class: "problem" }, text))];
  dialog({ title: labelOf(computer), body, buttons: [{ label: t("OK") }] });
}

/** @param {Computer} computer */
function stateOf({ revoked, here, online, last_seen: seen }) {
  if (revoked) return t("No longer yours");
  if (here) return t("This computer");
  return online ? t("Online") : seen && t("Last seen {when}", { when: ago(seen) });
}

/** @param {AbortSignal} signal */
export async function computersSection(signal) {
  const list = h("ul", { class: "list" });
  const load = async () => fillList(list, (await run("devices", {}, { signal })).devices, row);
  const reloadAfter = (/** @type {Promise<void>} */ work) => work.then(load).catch(showError);
  /** @type {(computer: Computer) => HTMLElement} */
  const row = (computer) =>
    h(
      "li",
      null,
      icon("laptop"),
      h("div", { class: "grows" }, h("p", null, h("bdi", null, labelOf(computer))), h("small", { class: "muted" }, stateOf(computer))),
      !computer.here && (!computer.revoked || computer.unaware.length > 0) && button({ label: t("Shut out"), onClick: () => reloadAfter(shutOut(computer)) }),
    );
  await load();
  keepCurrent(load, ({ kind }) => kind.startsWith("peer-"), signal);
  const add = button({ label: t("Add a computer"), icon: "plus", onClick: () => reloadAfter(addComputer()) });
  return section(t("Your computers"), t("Each of them can open your albums."), list, h("div", { class: "row" }, add));
}
