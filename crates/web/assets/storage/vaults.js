// The album's vaults: what each lacks, and who has read it.

import { confirm, menu } from "../core/dialogs.js";
import { button, fillList, h, icon } from "../core/dom.js";
import { errorText, showError, toast, withProgress } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { isAtLeast } from "../core/rights.js";
import { ago, bytes, count, sentence } from "../core/text.js";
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
  if (vault.state === "unused") return "This machine does not use it yet.";
  if (vault.state === "unread") return "It has not been read yet.";
  if (vault.state === "waiting") return "You can look. Adding begins when a curator has been online.";
  if (vault.state === "sending") return `Sending${vault.to_send_bytes ? `: ${bytes(vault.to_send_bytes)} to go` : ""}. Leave this machine on.`;
  if (vault.state === "fetching") return `Fetching ${count(vault.to_fetch_files, "file")}.`;
  if (vault.lacking_files) return `It lacks ${count(vault.lacking_files, "file")} (${bytes(vault.lacking_bytes)}) that other machines have yet to send.`;
  const all = vault.previews_only ? "All previews are" : "All is";
  return vault.kind === "folder" ? `${all} written to the folder.` : `${all} in the vault: you can switch off.`;
}

/** @param {Vault} vault */
function factsText(vault) {
  const facts = [
    vault.read && `${bytes(vault.bytes)}, read ${ago(vault.read)}`,
    vault.checked && `checked ${ago(vault.checked)}`,
    vault.trusted && "counts as a copy",
    vault.unreadable && `${count(vault.unreadable, "file")} cannot be read yet`,
    vault.purges_pending && "a purge is under way",
  ];
  return facts.filter(Boolean).join(" · ");
}

/** @type {(reader: Vault["readers"][number], vault: Vault) => HTMLElement} */
function readerChip({ user, read, up_to_date: isCurrent, has_credentials: hasSecret }, { kind }) {
  const secret = hasSecret || kind === "folder" ? "" : "; may have an old secret";
  return h("li", { class: "chip" }, icon(isCurrent ? "check" : "clock"), h("span", null, h("bdi", null, user), isCurrent ? " is up to date" : ` read ${ago(read)}`, secret));
}

/** @param {Api} api */
async function check(api) {
  const { vaults: all } = await withProgress("Reading the vaults back", (options) => api.run("vaults", { check: true }, null, options));
  /** @param {Vault} vault */
  const result = ({ name, damaged, error }) => `${name}: ${error || damaged === undefined ? "not checked" : damaged ? `${count(damaged, "file")} damaged or missing, and sent again` : "no damage"}.`;
  toast(all.map(result).join(" "), { kind: all.some(({ damaged, error }) => damaged || error) ? "error" : undefined });
}

/** @param {Api} api */
async function tidy(api) {
  const text = "This deletes files in the vaults that newer ones have replaced. If a program syncs a vault’s folder, let it finish first.";
  if (!(await confirm({ title: "Tidy up?", text, yes: "Tidy up" }))) return;
  const { vaults: all } = await withProgress("Tidying up", (options) => api.run("vaults", { tidy: true }, null, options));
  toast(`Deleted ${count(all.reduce((sum, { tidied = 0 }) => sum + tidied, 0), "unused file")}`);
}

/** @type {(api: Api, vault: Vault) => Promise<void>} */
async function toggleTrust(api, { name, trusted }) {
  const text = "“Free up space” may then delete an original here after reading it back from the vault. If somebody empties the vault, such a photo may be lost.";
  if (!trusted && !(await confirm({ title: `Count ${name} as a copy?`, text, yes: "Count it", danger: true }))) return;
  await api.run("trust-vault", { name, trusted: !trusted });
}

/** @type {(api: Api, vault: Vault, isForAll: boolean) => Promise<void>} */
async function remove(api, { name }, isForAll) {
  const answer = await formDialog({
    title: `Remove ${name}?`,
    fields: [h("p", null, `${isForAll ? "All members stop" : "This machine stops"} using it. What is on your machines stays.`), isForAll && checkbox("delete", "Also delete its files, for good")],
    yes: "Remove",
    submit: (values, options) => api.run("remove-vault", { name, delete: "delete" in values }, null, options),
  });
  if (answer) toast(sentence(answer.done));
}

/** @param {import("../core/types.js").ViewContext} context */
export function vaults({ api, me, signal }) {
  /** @type {(work: () => Promise<unknown>) => () => Promise<unknown>} */
  const action = (work) => () => work().finally(load).catch(showError);
  const list = h("ul", { class: "vault-list" });
  const add = button({ label: "Add a vault", icon: "plus", onClick: action(() => addVault(api)) });
  const care = [button({ label: "Check", icon: "safe", onClick: action(() => check(api)) }), button({ label: "Tidy up", onClick: action(() => tidy(api)) })];

  /** @param {Vault} vault */
  function row(vault) {
    const isUnused = vault.state === "unused";
    const connect = action(() => addVault(api, vault));
    const items = [
      { label: vault.kind === "folder" ? "Name its folder" : "Enter its secret", icon: "key", onClick: connect },
      !isUnused && { label: vault.trusted ? "Do not count as a copy" : "Count as a copy", icon: "safe", onClick: action(() => toggleTrust(api, vault)) },
      { label: "Remove", icon: "trash", danger: true, onClick: action(() => remove(api, vault, isAtLeast(me, "curator"))) },
    ];
    /** @type {HTMLElement} */
    const more = button({ label: `More for ${vault.name}`, icon: "more", iconOnly: true, kind: "plain", onClick: () => menu(more, items) });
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
        isUnused ? button({ label: "Use it here", onClick: connect }) : h("small", { class: "muted" }, factsText(vault)),
        vault.readers.length > 0 && h("ul", { class: "row", "aria-label": "Who has read it" }, vault.readers.map((reader) => readerChip(reader, vault))),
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

  const about = "A vault keeps the album encrypted on a stick or in storage that you already have. Photos then reach members who are never online together, and outlive every machine.";
  const element = h("section", { class: "card column", "aria-label": "Vaults" }, h("h2", null, "Vaults"), h("p", { class: "muted" }, about), list, h("div", { class: "row" }, add, care));
  return { element, load };
}
