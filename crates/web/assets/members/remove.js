// Removes a member, after naming the photos that only they have and offering to fetch these.

import { closed, dialog } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { toast, withProgress } from "../core/feedback.js";
import { bytes, count, listed } from "../core/text.js";
import { loadVaults } from "../storage/vaults.js";

const NAMES_SHOWN = 10;

/** @param {string[]} names */
const someOf = (names) => listed(names.length > NAMES_SHOWN ? [...names.slice(0, NAMES_SHOWN), `${names.length - NAMES_SHOWN} more`] : names);

/** @type {(user: string, names: string[]) => string} */
const onlyAt = (user, names) => `Only ${user} has the ${names.length === 1 ? "original" : "originals"} of ${count(names.length, "photo")}: ${someOf(names)}.`;

/** @type {(user: string, list: import("../../replies.js").LastCopyList, knowsSecret: boolean) => Promise<"fetch" | "remove" | null>} */
async function choose(user, { last_copies: names, in_trash: inTrash, within_reach: near, bytes: size }, knowsSecret) {
  let choice = null;
  const away = names.length - inTrash.length - near;
  const element = dialog({
    title: `Remove ${user}?`,
    body: [
      h("p", null, "They get nothing new and can change nothing. What they have added stays, and so does the copy on their machine."),
      knowsSecret && h("p", null, "They keep the secret of the album’s vault, and could empty it. Afterwards give it a new one under Storage."),
      names.length > 0 && h("p", { class: "problem" }, `${onlyAt(user, names)} Nothing can be fetched from a former member.`),
      near > 0 && h("p", null, `${count(near, "photo")} (${bytes(size)}) can be fetched now, and pinned to this machine.`),
      away > 0 && h("p", null, `${count(away, "photo")} can be fetched only while their machine is online.`),
      inTrash.length > 0 && h("p", null, `To fetch what is in the trash, restore it first: ${someOf(inTrash)}.`),
    ],
    buttons: [
      { label: "Cancel" },
      { label: names.length ? "Remove anyway" : "Remove", kind: "danger", onClick: () => (choice = "remove") },
      near > 0 && { label: "Fetch first", kind: "primary", onClick: () => (choice = "fetch") },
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
    const left = await withProgress("Fetching the photos", (options) => api.run("last-copies", { user, fetch: true }, null, options));
    choice = await choose(user, left, knowsSecret);
  }
  if (!choice) return;
  const { last_copies: names = [] } = await api.run("remove-user", { user });
  const done = `${user} is no member any more`;
  if (names.length) toast(`${done}. ${onlyAt(user, names)}`, { kind: "error" });
  else toast(done);
}
