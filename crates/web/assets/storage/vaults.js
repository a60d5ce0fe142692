// The album's vaults: what each lacks, and who has read it.

import { confirm, menu } from "../core/dialogs.js";
import { button, fillList, h, icon } from "../core/dom.js";
import { errorText, showError, toast, withProgress } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { isEnglish, t, tn, tParts } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { isAtLeast } from "../core/rights.js";
import { ago, bytes, sentence } from "../core/text.js";
import { KINDS, addVault, checkbox } from "./add_vault.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../core/types.js").Commands["vaults"]["vaults"][number]} Vault */

/**
 * What the node knows of them, without asking any storage.
 * @type {(api: Api, signal?: AbortSignal) => Promise<Vault[]>}
 */
export const loadVaults = async (api, signal) => (await api.run("vaults", { cached: true }, null, { signal })).vaults;

/** @param {Vault} vault */
function stateText(vault) {
  if (vault.error) return errorText(vault.error);
  if (vault.state === "unused") return t("This computer does not use it yet.");
  if (vault.state === "unread") return t("It has not been read yet.");
  if (vault.state === "waiting") return t("You can look. Adding begins when a member who can edit has been online.");
  if (vault.state === "sending") {
    return vault.to_send_bytes ? t("Sending: {size} to go. Leave this computer on.", { size: bytes(vault.to_send_bytes) }) : t("Sending. Leave this computer on.");
  }
  if (vault.state === "fetching") return tn(vault.to_fetch_files, "Downloading {n} file.", "Downloading {n} files.");
  if (vault.lacking_files) {
    const size = bytes(vault.lacking_bytes);
    return tn(vault.lacking_files, "Other computers have yet to send {n} file ({size}).", "Other computers have yet to send {n} files ({size}).", { size });
  }
  if (vault.kind === "folder") return vault.previews_only ? t("All previews are written to the folder.") : t("All is written to the folder.");
  return vault.previews_only ? t("All previews are in the vault: you can switch off.") : t("All is in the vault: you can switch off.");
}

/** @param {Vault} vault */
function factsText(vault) {
  const facts = [
    vault.read && t("{size}, read {when}", { size: bytes(vault.bytes), when: ago(vault.read) }),
    vault.checked && t("checked {when}", { when: ago(vault.checked) }),
    vault.trusted && t("counts as a copy"),
    vault.unreadable && tn(vault.unreadable, "{n} file cannot be read yet", "{n} files cannot be read yet"),
    vault.purges_pending && t("files are being deleted for good"),
  ];
  return facts.filter(Boolean).join(" · ");
}

/** @type {(reader: Vault["readers"][number], vault: Vault) => HTMLElement} */
function readerChip({ user, read, up_to_date: isCurrent, has_credentials: hasSecret }, { kind }) {
  const secret = hasSecret || kind === "folder" ? "" : ` · ${t("may have an old secret")}`;
  const who = h("bdi", null, nameOf(user));
  const state = isCurrent ? tParts("{who} is up to date", { who }) : tParts("{who} read it {when}", { who, when: ago(read) });
  return h("li", { class: "chip" }, icon(isCurrent ? "check" : "clock"), h("span", null, state, secret));
}

/** @param {Api} api */
async function check(api) {
  const { vaults: all } = await withProgress(t("Reading the vaults back"), (options) => api.run("vaults", { check: true }, null, options));
  /** @param {Vault} vault */
  const result = ({ name, damaged, error }) => {
    if (error || damaged === undefined) return t("{name}: not checked.", { name });
    if (!damaged) return t("{name}: no damage.", { name });
    return tn(damaged, "{name}: {n} file damaged or missing, and sent again.", "{name}: {n} files damaged or missing, and sent again.", { name });
  };
  toast(all.map(result).join(" "), { kind: all.some(({ damaged, error }) => damaged || error) ? "error" : undefined });
}

/** @param {Api} api */
async function tidy(api) {
  const text = t("This deletes files in the vaults that newer ones have replaced. If a program syncs a vault’s folder, let it finish first.");
  if (!(await confirm({ title: t("Tidy up?"), text, yes: t("Tidy up") }))) return;
  const { vaults: all } = await withProgress(t("Tidying up"), (options) => api.run("vaults", { tidy: true }, null, options));
  toast(tn(all.reduce((sum, { tidied = 0 }) => sum + tidied, 0), "Deleted {n} unused file", "Deleted {n} unused files"));
}

/** @type {(api: Api, vault: Vault) => Promise<void>} */
async function toggleTrust(api, { name, trusted }) {
  const text = t("“Free up space” may then delete an original here after reading it back from the vault. If somebody empties the vault, such a photo may be lost.");
  if (!trusted && !(await confirm({ title: t("Count {name} as a copy?", { name }), text, yes: t("Count it"), danger: true }))) return;
  await api.run("trust-vault", { name, trusted: !trusted });
}

/** @type {(api: Api, vault: Vault, isForAll: boolean) => Promise<void>} */
async function remove(api, { name }, isForAll) {
  const effect = isForAll ? t("All members stop using it.") : t("This computer stops using it.");
  const answer = await formDialog({
    title: t("Remove {name}?", { name }),
    fields: [h("p", null, effect, " ", t("What is on your computers stays.")), isForAll && checkbox("delete", t("Also delete its files, for good"))],
    yes: t("Remove"),
    submit: (values, options) => api.run("remove-vault", { name, delete: "delete" in values }, null, options),
  });
  if (answer) toast(isEnglish ? sentence(answer.done) : t("Done"));
}

/** @param {import("../core/types.js").ViewContext} context */
export function vaults({ api, me, signal }) {
  /** @type {(work: () => Promise<unknown>) => () => Promise<unknown>} */
  const action = (work) => () => work().finally(load).catch(showError);
  const list = h("ul", { class: "vault-list" });
  const add = button({ label: t("Add a vault"), icon: "plus", onClick: action(() => addVault(api)) });
  const care = [button({ label: t("Check"), icon: "safe", onClick: action(() => check(api)) }), button({ label: t("Tidy up"), onClick: action(() => tidy(api)) })];

  /** @param {Vault} vault */
  function row(vault) {
    const isUnused = vault.state === "unused";
    const connect = action(() => addVault(api, vault));
    const items = [
      { label: vault.kind === "folder" ? t("Name its folder") : t("Enter its secret"), icon: "key", onClick: connect },
      !isUnused && { label: vault.trusted ? t("Do not count as a copy") : t("Count as a copy"), icon: "safe", onClick: action(() => toggleTrust(api, vault)) },
      { label: t("Remove"), icon: "trash", danger: true, onClick: action(() => remove(api, vault, isAtLeast(me, "curator"))) },
    ];
    /** @type {HTMLElement} */
    const more = button({ label: t("More for {name}", { name: vault.name }), icon: "more", iconOnly: true, kind: "plain", onClick: () => menu(more, items) });
    return h(
      "li",
      { class: vault.state === "ok" && !vault.lacking_files ? "vault is-whole" : "vault" },
      icon(vault.error ? "warning" : KINDS[vault.kind].icon),
      h(
        "div",
        { class: "grows" },
        h("h3", null, h("bdi", null, vault.name)),
        vault.place && h("small", { class: "muted" }, vault.place),
        h("p", { class: vault.error ? "problem" : null }, stateText(vault)),
        isUnused ? button({ label: t("Use it here"), onClick: connect }) : h("small", { class: "muted" }, factsText(vault)),
        vault.readers.length > 0 && h("ul", { class: "row", "aria-label": t("Who has read it") }, vault.readers.map((reader) => readerChip(reader, vault))),
      ),
      more,
    );
  }

  async function load() {
    const all = await loadVaults(api, signal);
    fillList(list, all, row);
    list.hidden = !all.length;
    for (const element of care) element.hidden = all.every(({ state }) => state === "unused");
  }

  const about = t("A vault keeps the album encrypted on a stick or in storage that you already have. Photos then reach members who are never online together, and outlive every computer.");
  const element = h("section", { class: "card column", "aria-label": t("Vaults") }, h("h2", null, t("Vaults")), h("p", { class: "muted" }, about), list, h("div", { class: "row" }, add, care));
  return { element, load };
}
