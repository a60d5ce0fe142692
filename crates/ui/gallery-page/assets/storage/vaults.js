// The album's vaults: what each lacks, and who has read it.

import { confirm, menu } from "../core/dialogs.js";
import { button, fillList, h, icon } from "../core/dom.js";
import { showError, toast, withProgress } from "../core/feedback.js";
import { t, tn, tParts } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { ago, bytes } from "../core/text.js";
import { addVault, connectVault } from "./add_vault.js";
import { KINDS } from "./kinds.js";
import { openWithPassword, vaultActions } from "./vault_actions.js";
import { checkVaults } from "./vault_check.js";
import { closedText, lossAdvice, lossText, stateText } from "./vault_texts.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../core/types.js").Commands["vaults"]["vaults"][number]} Vault */

/**
 * What the node knows of them, without asking any storage.
 * @type {(api: Api, signal?: AbortSignal) => Promise<Vault[]>}
 */
export const loadVaults = async (api, signal) => (await api.run("vaults", { cached: true }, null, { signal })).vaults;

/**
 * Whether it is a part of a place for all albums, and who knows of it.
 * @param {Vault} vault
 */
function scopeText({ library, shared }) {
  const members = shared ? t("Shared with this album’s members.") : t("No other member is told of it.");
  return library ? `${t("It is part of your place for all albums.")} ${members}` : members;
}

/** @param {Vault} vault */
function factsText(vault) {
  const incompleteCount = vault.unreadable - vault.closed;
  const facts = [
    vault.read && t("{size}, read {when}", { size: bytes(vault.bytes), when: ago(vault.read) }),
    vault.checked && t("checked {when}", { when: ago(vault.checked) }),
    vault.trusted && t("counts as a copy"),
    incompleteCount > 0 && tn(incompleteCount, "{n} file cannot be read yet", "{n} files cannot be read yet"),
    vault.purges_pending && t("files are being deleted permanently"),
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
async function tidy(api) {
  const text = t("This deletes files in the vaults that newer ones have replaced. If a program syncs a vault’s folder, let it finish first.");
  if (!(await confirm({ title: t("Tidy up?"), text, yes: t("Tidy up") }))) return;
  const { vaults: all } = await withProgress(t("Tidying up"), (options) => api.run("vaults", { tidy: true }, null, options));
  toast(tn(all.reduce((sum, { tidied = 0 }) => sum + tidied, 0), "Deleted {n} unused file", "Deleted {n} unused files"));
}

/** @param {import("../core/types.js").ViewContext} context */
export function vaults({ api, me, signal }) {
  /** @type {(work: () => Promise<unknown>) => () => Promise<unknown>} */
  const action = (work) => () => work().finally(load).catch(showError);
  const list = h("ul", { class: "vault-list" });
  const add = button({ label: t("Add a vault"), icon: "plus", onClick: action(() => addVault(api, me)) });
  const care = [button({ label: t("Check"), icon: "safe", onClick: action(() => checkVaults(api)) }), button({ label: t("Tidy up"), onClick: action(() => tidy(api)) })];

  /** @param {Vault} vault */
  function row(vault) {
    const isUnused = vault.state === "unused";
    const hasLoss = vault.lost_files > 0;
    const hasProblem = Boolean(vault.error) || hasLoss || vault.closed > 0;
    const isWhole = vault.state === "ok" && !vault.lacking_files && !hasProblem;
    const state = stateText(vault);

    // An album's own folder in a place for all albums matters only to members, who may have to name it.
    const place = vault.shared ? vault.place : (vault.library ?? vault.place);

    const connect = action(() => connectVault(api, vault));
    const items = vaultActions(api, me, vault).map(({ run, ...item }) => ({ ...item, onClick: action(run) }));
    /** @type {HTMLElement} */
    const more = button({ label: t("More for {name}", { name: vault.name }), icon: "more", iconOnly: true, kind: "plain", onClick: () => menu(more, items) });
    return h(
      "li",
      { class: isWhole ? "vault is-whole" : "vault" },
      icon(hasProblem ? "warning" : KINDS[vault.kind].icon),
      h(
        "div",
        { class: "grows" },
        h("h3", null, h("bdi", null, vault.name)),
        place && h("small", { class: "muted" }, place),
        h("small", { class: "muted" }, scopeText(vault)),
        hasLoss && [h("p", { class: "problem" }, lossText(vault)), h("p", null, lossAdvice())],
        state && h("p", { class: vault.error ? "problem" : null }, state),
        vault.closed > 0 && [
          h("p", { class: "problem" }, closedText(vault.closed)),
          button({ label: t("Open the vault with your password"), onClick: action(() => openWithPassword(api, vault)) }),
        ],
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

  const about = t("A vault is an encrypted copy on a drive or in cloud storage. A shared one also brings photos to members while you are offline.");
  const element = h("section", { class: "card column", "aria-label": t("Vaults") }, h("h2", null, t("Vaults")), h("p", { class: "muted" }, about), list, h("div", { class: "row" }, add, care));
  return { element, load };
}
