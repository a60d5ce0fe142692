// Makes a code or a link that lets somebody into the album, and shows it.

import { closed, confirm, dialog } from "../core/dialogs.js";
import { button, fill, h, icon, useStyle } from "../core/dom.js";
import { change } from "../core/feedback.js";
import { copyButton, field, formDialog } from "../core/forms.js";
import { isEnglish, locale, t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { onNews } from "../core/news.js";
import { nodeText } from "../core/wording.js";
import { otherAlbumsWarning } from "../storage/vault_texts.js";
import { loadVaults } from "../storage/vaults.js";
import { ROLES, rolesToGive } from "./roles.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").Network} Network */
/** @typedef {import("../../replies.js").InviteCode} Invite */

/** @param {Pick<Invite, "role" | "uses" | "expires">} invite */
export function termsOf({ role, uses, expires }) {
  const until = new Date(expires).toLocaleString(locale, { weekday: "short", day: "numeric", month: "short", hour: "2-digit", minute: "2-digit" });
  return `${ROLES[role]?.label ?? role} · ${tn(uses, "For {n} person, until {until}.", "For {n} people, until {until}.", { until })}`;
}

const whereToGetIt = () =>
  h("p", { class: "muted" }, t("They need calotype on a computer. Send them the package that you installed."));

/** @param {Network} network */
function reachOf({ closed, addresses, internet }) {
  if (closed) return `${t("It works on this computer only.")} ${isEnglish ? nodeText(closed) : ""}`;
  if (!addresses.length) return t("This computer is in no network, so the code works only here.");
  if (internet) return t("It works in your local network and across the internet, while calotype runs here.");
  return t("It works in your local network, while calotype runs here.");
}

/**
 * A new code is quickly made, but a link may have been sent to many people, so that asks first.
 * @type {(api: Api, invite: {number: number, code?: string | null}) => Promise<unknown>}
 */
export async function cancelInvite(api, { number, code }) {
  const text = t("Whoever has not used it yet needs a new link.");
  if (!code && !(await confirm({ title: t("End this link?"), text, yes: t("End the link"), danger: true }))) return null;

  return change(api, api.run("cancel-invite", { number }), code ? t("The code has ended") : t("The link has ended"));
}

/** @type {(api: Api, invite: import("../../replies.js").MadeLink, vaults: import("../../replies.js").VaultStatus[]) => Promise<unknown>} */
function showLink(api, invite, vaults) {
  const place = invite.needs_place && [" ", t("They also have to say where {name} is.", { name: invite.vault })];
  const element = dialog({
    title: t("Send them this link"),
    body: [
      h("div", { class: "code-box" }, h("p", { class: "code long" }, invite.link), copyButton(t("Copy"), invite.link)),
      h("p", null, t("They paste it into calotype under “Join with a code”, and see the album at once, also while you are off."), place),
      h("p", null, t("Send it privately: whoever sees it can read the album unnoticed, and empty its vault.")),
      whereToGetIt(),
      otherAlbumsWarning(vaults.filter(({ name }) => name === invite.vault)),
      h("p", { class: "muted" }, termsOf(invite)),
    ],
    buttons: [{ label: t("End the link"), onClick: async () => Boolean(await cancelInvite(api, invite)) }, { label: t("Done"), kind: "primary" }],
  });
  return closed(element);
}

/**
 * Resolves when the dialog is closed.
 * @type {(api: Api, invite: Invite) => Promise<unknown>}
 */
function showCode(api, invite) {
  const { code, network } = invite;
  const server = invite.central ?? network?.central;
  const command = `calotype join ${code}@${server}`; // untranslated
  const arrivals = h("p", { class: "arrivals", role: "status" });
  const cancel = button({ label: t("End the code"), onClick: async () => (await cancelInvite(api, invite)) && element.close() });
  /** @type {HTMLDialogElement} */
  const element = dialog({
    title: t("Tell them this code"),
    body: [
      h("div", { class: "code-box" }, h("p", { class: "code" }, code), copyButton(t("Copy"), code)),
      h("p", null, t("They choose “Join with a code” in calotype. Anyone with the code can join.")),
      whereToGetIt(),
      server && h("p", null, t("If their calotype does not know your server, they run “{command}”.", { command })),
      h("p", { class: "muted" }, termsOf(invite), " ", network && reachOf(network)),
      arrivals,
    ],
    buttons: [cancel, { label: t("Done"), kind: "primary" }],
  });
  const open = new AbortController();
  onNews(({ kind, number, user }) => {
    if (number !== invite.number) return;
    if (kind === "code-used") fill(arrivals, icon("select"), t("{who} has joined", { who: nameOf(user) }));
    if (kind === "code-burnt") fill(arrivals, icon("warning"), t("Somebody typed wrong words, which took one place of this code"));
  }, open.signal);
  return new Promise((resolve) => element.addEventListener("close", () => resolve(open.abort())));
}

/** @param {{api: Api, me: {album: string, role?: string}}} album */
export async function openInvite({ api, me }) {
  const [vaults] = await Promise.all([loadVaults(api).catch(() => []), useStyle(import.meta.url, "members.css")]);
  const hasVault = vaults.some(({ state, shared }) => shared && state !== "unused");
  const aboutLink = h("span", null, h("strong", null, t("A link instead of a code")), h("small", { class: "muted" }, t("It goes through the album’s vault, and works while you are off.")));
  const choice = (/** @type {string} */ role) =>
    h(
      "label",
      { class: "role-choice" },
      h("input", { type: "radio", name: "role", value: role, checked: role === "contributor" }),
      h("span", null, h("strong", null, ROLES[role].label), h("small", { class: "muted" }, ROLES[role].may)),
    );
  const invite = await formDialog({
    title: t("Invite to {album}", { album: me.album }),
    fields: [
      h("div", { class: "role-choices", role: "radiogroup", "aria-label": t("What they may do") }, rolesToGive(me).map(choice)),
      field(t("For how many people"), "uses", { type: "number", min: 1, value: "1" }),
      hasVault && h("label", { class: "role-choice" }, h("input", { type: "checkbox", name: "link" }), aboutLink),
    ],
    yes: hasVault ? t("Invite") : t("Make a code"),
    submit: ({ role, uses, link }, options) => api.run(link ? "invite-link" : "invite", { role, uses: Number(uses) }, null, options),
  });
  if (invite) await ("link" in invite ? showLink(api, invite, vaults) : showCode(api, invite));
}
