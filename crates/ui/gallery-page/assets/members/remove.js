// Removes a member, after naming the photos that only they have and offering to fetch these.

import { closed, dialog } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { toast, withAudience, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { bytes } from "../core/text.js";
import { receiptWarnings, voidRemovalText } from "../safety/access_texts.js";
import { endingNote } from "../sharing/audience.js";
import { otherAlbumsWarning, someNames, unreadVaultsText, unreadVaultsWarning } from "../storage/vault_texts.js";
import { loadVaults } from "../storage/vaults.js";

/** @type {(user: string, names: string[]) => string} */
const onlyAt = (user, names) =>
  tn(names.length, "Only {who} has the original of {n} photo: {names}.", "Only {who} has the originals of {n} photos: {names}.", {
    who: nameOf(user),
    names: someNames(names),
  });

/** The warning about the links of a member who is to lose the right to share. @type {(api: import("../core/api.js").Api, user: string) => Promise<HTMLElement | false>} */
export async function linksEndingWith(api, user) {
  const { published } = await api.get("api/members");
  return endingNote(published?.filter(({ by }) => by === user));
}

/**
 * `knownVaults` are those whose secret the member has.
 * @type {(user: string, list: import("../../replies.js").LastCopyList, knownVaults: import("../../replies.js").VaultStatus[], ending: HTMLElement | false) => Promise<"fetch" | "remove" | null>}
 */
async function choose(user, { last_copies: names, in_trash: inTrash, within_reach: near, bytes: size, unread_vaults: unread = [] }, knownVaults, ending) {
  let choice = null;
  const away = names.length - inTrash.length - near;
  const element = dialog({
    title: t("Remove {name}?", { name: nameOf(user) }),
    body: [
      h("p", null, t("They keep their copy, but get nothing new. What they have added stays.")),
      ending,
      knownVaults.length > 0 && h("p", null, t("They keep the secret of the album’s vault, and could empty it. Afterwards give it a new one under Storage.")),
      otherAlbumsWarning(knownVaults),
      names.length > 0 && h("p", { class: "problem" }, `${onlyAt(user, names)} ${t("Nothing can be downloaded from a former member.")}`),
      near > 0 && h("p", null, tn(near, "{n} photo ({size}) can be downloaded now.", "{n} photos ({size}) can be downloaded now.", { size: bytes(size) })),
      away > 0 && h("p", null, tn(away, "{n} photo can be downloaded only while they are online.", "{n} photos can be downloaded only while they are online.")),
      inTrash.length > 0 && h("p", null, t("To download what is in the trash, restore it first: {names}.", { names: someNames(inTrash) })),
      unreadVaultsWarning(unread),
    ],
    buttons: [
      { label: t("Cancel") },
      { label: names.length || unread.length ? t("Remove anyway") : t("Remove"), kind: "danger", onClick: () => (choice = "remove") },
      near > 0 && { label: t("Download first"), kind: "primary", onClick: () => (choice = "fetch") },
    ],
  });
  await closed(element);
  return choice;
}

/** @type {(api: import("../core/api.js").Api, user: string) => Promise<void>} */
export async function removeMember(api, user) {
  const knownVaults = (await loadVaults(api)).filter(({ kind, shared }) => shared && kind !== "folder");

  // This reads the vaults, which takes a while if one does not answer.
  const lastCopies = await withProgress(t("Checking the other copies"), (options) => api.run("last-copies", { user }, null, options));
  const ending = await linksEndingWith(api, user);
  let choice = await choose(user, lastCopies, knownVaults, ending);
  while (choice === "fetch") {
    const left = await withProgress(t("Downloading the photos"), (options) => api.run("last-copies", { user, fetch: true }, null, options));
    choice = await choose(user, left, knownVaults, ending);
  }
  if (!choice) return;
  const answer = await api.run("remove-user", { user });
  const { last_copies: names = [], unread_vaults: unread = [], shut_out: receipt, void_removal: voidRemoval } = answer;
  const removed = withAudience(voidRemoval ? voidRemovalText(voidRemoval) : t("{who} is no longer a member", { who: nameOf(user) }), answer);
  const done = [removed, ...(receipt ? receiptWarnings(receipt) : [])].join(" · ");
  const warnings = [names.length > 0 && onlyAt(user, names), unread.length > 0 && unreadVaultsText(unread)].filter(Boolean);
  if (warnings.length) toast(`${done} · ${warnings.join(" ")}`, { kind: "error" });
  else toast(done, voidRemoval || receipt?.not_heard.length ? { kind: "error" } : {});
}
