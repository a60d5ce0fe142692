// Removes a member, after naming the photos that only they have and offering to fetch these.

import { closed, dialog } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { toast, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { bytes, listed } from "../core/text.js";
import { loadVaults } from "../storage/vaults.js";

const NAMES_SHOWN = 10;

/** @param {string[]} names */
const someOf = (names) => listed(names.length > NAMES_SHOWN ? [...names.slice(0, NAMES_SHOWN), tn(names.length - NAMES_SHOWN, "{n} more", "{n} more")] : names);

/** @type {(user: string, names: string[]) => string} */
const onlyAt = (user, names) =>
  tn(names.length, "Only {who} has the original of {n} photo: {names}.", "Only {who} has the originals of {n} photos: {names}.", {
    who: nameOf(user),
    names: someOf(names),
  });

/** @type {(user: string, list: import("../../replies.js").LastCopyList, knowsSecret: boolean) => Promise<"fetch" | "remove" | null>} */
async function choose(user, { last_copies: names, in_trash: inTrash, within_reach: near, bytes: size }, knowsSecret) {
  let choice = null;
  const away = names.length - inTrash.length - near;
  const element = dialog({
    title: t("Remove {name}?", { name: nameOf(user) }),
    body: [
      h("p", null, t("They get nothing new and can change nothing. What they have added stays, and so does the copy on their computer.")),
      knowsSecret && h("p", null, t("They keep the secret of the album’s vault, and could empty it. Afterwards give it a new one under Storage.")),
      names.length > 0 && h("p", { class: "problem" }, `${onlyAt(user, names)} ${t("Nothing can be downloaded from a former member.")}`),
      near > 0 && h("p", null, tn(near, "{n} photo ({size}) can be downloaded now.", "{n} photos ({size}) can be downloaded now.", { size: bytes(size) })),
      away > 0 && h("p", null, tn(away, "{n} photo can be downloaded only while they are online.", "{n} photos can be downloaded only while they are online.")),
      inTrash.length > 0 && h("p", null, t("To download what is in the trash, restore it first: {names}.", { names: someOf(inTrash) })),
    ],
    buttons: [
      { label: t("Cancel") },
      { label: names.length ? t("Remove anyway") : t("Remove"), kind: "danger", onClick: () => (choice = "remove") },
      near > 0 && { label: t("Download first"), kind: "primary", onClick: () => (choice = "fetch") },
    ],
  });
  await closed(element);
  return choice;
}

/** @type {(api: import("../core/api.js").Api, user: string) => Promise<void>} */
export async function removeMember(api, user) {
  const knowsSecret = (await loadVaults(api)).some(({ kind }) => kind !== "folder");
  let choice = await choose(user, await api.run("last-copies", { user }), knowsSecret);
  while (choice === "fetch") {
    const left = await withProgress(t("Downloading the photos"), (options) => api.run("last-copies", { user, fetch: true }, null, options));
    choice = await choose(user, left, knowsSecret);
  }
  if (!choice) return;
  const { last_copies: names = [] } = await api.run("remove-user", { user });
  const done = t("{who} is no longer a member", { who: nameOf(user) });
  if (names.length) toast(`${done} · ${onlyAt(user, names)}`, { kind: "error" });
  else toast(done);
}
