// The form for a vault's place and credentials, and what to know once it is added.

import { tell } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { field, formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { bytes } from "../core/text.js";
import { uncoveredNotes } from "../household/covered.js";
import { withCertificateQuestion } from "./certificate.js";
import { providerGuide } from "./guide.js";
import { KINDS, OPTIONAL, placeFields } from "./kinds.js";
import { closedCountOf, openClosedFiles } from "./vault_password.js";
import { closedText, someNames } from "./vault_texts.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").VaultStatus} Vault */
/** @typedef {import("./vault_password.js").VaultRequest} VaultRequest */

/** @type {(name: string, text: string) => HTMLElement} */
export const checkbox = (name, text) => h("label", { class: "vault-option" }, h("input", { type: "checkbox", name }), text);

/**
 * The choice between all albums and this one. Its value in the form is `scope`.
 * @param {{chosen: "all" | "album", ofAll: string, ofAlbum: string}} options The texts say what follows from each.
 */
export function scopeChoices({ chosen, ofAll, ofAlbum }) {
  /** @type {(value: string, label: string, effect: string) => HTMLElement} */
  function choice(value, label, effect) {
    const input = h("input", { type: "radio", name: "scope", value, checked: value === chosen });
    return h("label", { class: "vault-option vault-scope" }, input, h("span", null, h("strong", null, label), h("small", { class: "muted" }, effect)));
  }

  const choices = [choice("all", t("All my albums"), ofAll), choice("album", t("Only this album"), ofAlbum)];
  return h("div", { class: "vault-scopes", role: "radiogroup", "aria-label": t("For which albums") }, choices);
}

/** @type {(text: string, kind: string, place: string | null) => import("../core/dom.js").Child} */
const placeToWriteDown = (text, kind, place) => [
  h("p", null, text),
  h("p", { class: "vault-place" }, place),
  kind !== "folder" && h("p", null, t("Write the user and the secret down too.")),
];

/**
 * What to know about a new place for all albums.
 * @param {import("../../replies.js").AddedLibrary} library
 */
export function libraryNotes({ kind, place, albums, bytes: size, previews_only: previewsOnly, household }) {
  const room = bytes(size);
  const contents = previewsOnly
    ? tn(albums, "It will hold only the previews of {n} album, encrypted: about {room}.", "It will hold only the previews of {n} albums, encrypted: about {room}.", { room })
    : tn(albums, "It will hold {n} album, encrypted: about {room}.", "It will hold {n} albums, encrypted: about {room}.", { room });
  return [
    h("p", null, contents),
    h("p", null, t("Later albums go there too. No other member is told of it.")),
    household && h("p", null, t("The albums of your household go there too. Your recovery words bring each person back too, until they have confirmed their own.")),
    uncoveredNotes(household),
    placeToWriteDown(t("Write this down beside your 24 recovery words. Together they bring all albums back when all computers are lost:"), kind, place),
  ];
}

/** @param {import("../../replies.js").AddedLibrary} library */
function libraryResult(library) {
  const { name, new_secret: hasNewSecret, albums_with_old_secret: withOldSecret, household } = library;
  if (hasNewSecret) {
    const untold = t("The members of {albums} still have the old secret. You can give them the new one in each album’s Storage.", { albums: someNames(withOldSecret) });
    const body = [
      withOldSecret.length > 0 && h("p", null, untold),
      h("p", null, t("Enter it on your other computers too, and write it down beside your 24 recovery words.")),
      uncoveredNotes(household),
    ];
    return { title: t("All albums in {name} use the new secret", { name }), body };
  }

  return { title: t("{name} is a vault for all your albums", { name }), body: libraryNotes(library) };
}

/** @param {import("../../replies.js").AddedVault} added */
function vaultResult({ vault, shared, own_credentials: hasOwnSecret }) {
  const { name, kind, place } = vault;
  const room = bytes(vault.bytes + vault.lacking_bytes);
  const contents = vault.previews_only ? t("It will hold only the previews, encrypted: about {room}.", { room }) : t("It will hold the whole album, encrypted: about {room}.", { room });

  const body = [
    h("p", null, contents),
    !shared && h("p", null, t("No other member is told of it.")),
    kind === "folder" && h("p", null, t("Whoever can write to the folder can delete it.")),
    hasOwnSecret && h("p", null, t("The other members keep the secret that they had.")),
    kind !== "folder" && shared && !hasOwnSecret && h("p", null, t("Whoever has its secret can delete it, and every member gets the secret.")),
    placeToWriteDown(t("Write this down beside your 24 recovery words. Together they bring the album back when all computers are lost:"), kind, place),
  ];
  return { title: t("{name} is a vault of this album", { name }), body };
}

/**
 * Shows a form, sends the request that is made of its values, and tells what has come of that.
 * @param {Api} api
 * @param {{title: string, yes: string, fields: import("../core/dom.js").Child, requestOf: (values: Record<string, string>) => VaultRequest}} form
 */
async function askAndAdd(api, { requestOf, ...form }) {
  const sent = await formDialog({
    ...form,
    submit: (values, options) => {
      const { command, fields: typed } = requestOf(values);
      return withCertificateQuestion(typed, async (fields) => ({ request: { command, fields }, reply: await api.run(command, fields, null, options) }));
    },
  });
  if (!sent) return;

  const { request, reply } = sent;
  let closedCount = closedCountOf(reply);
  if (closedCount > 0) closedCount = await openClosedFiles(api, request, closedCount);

  const { title, body } = "vault" in reply ? vaultResult(reply) : libraryResult(reply);
  tell(title, [
    reply.moved_from && h("p", { class: "vault-moved" }, t("This computer no longer looks for it at {place}.", { place: reply.moved_from })),
    closedCount > 0 && h("p", { class: "problem" }, closedText(closedCount)),
    body,
  ]);
}

/** @type {(api: Api, me: {role?: string}) => Promise<void>} */
export function addVault(api, me) {
  const scope = scopeChoices({
    chosen: "all",
    ofAll: t("Later albums go there too. No other member is told of it."),
    ofAlbum: isAtLeast(me, "curator") ? t("Its secret stays with you, unless you share the vault with the members afterwards.") : t("No other member is told of it."),
  });

  const guide = providerGuide(api, { forWeb: false, first: "folder" });

  return askAndAdd(api, {
    title: t("Add a vault"),
    fields: [scope, guide.element, field(t("Name (optional)"), "name", OPTIONAL), checkbox("previews_only", t("Previews only, no originals"))],
    yes: t("Add the vault"),
    requestOf: (values) => ({
      command: values.scope === "all" ? "add-library" : "add-vault",
      // What is left out stays as it is, if the place is in use already.
      fields: { ...guide.place(), name: values.name || undefined, previews_only: values.previews_only ? true : undefined },
    }),
  });
}

/**
 * Says where a vault that the album has is on this computer, or gives it a new secret. In a place for all albums that counts for all.
 * @type {(api: Api, vault: Vault) => Promise<void>}
 */
export function connectVault(api, { name, kind, place, library, previews_only: previewsOnly }) {
  const fields = [
    library && h("p", null, t("What you enter here counts for all your albums.")),
    KINDS[kind].fields(library ?? place ?? ""),
    !library && kind !== "folder" && h("p", { class: "muted" }, t("Leave user and secret empty to use those that the album has.")),
  ];

  return askAndAdd(api, {
    title: t("Connect to {name}", { name }),
    fields,
    yes: t("Connect"),
    requestOf: (values) => {
      const given = placeFields(kind, values);
      return library ? { command: "add-library", fields: given } : { command: "add-vault", fields: { ...given, previews_only: previewsOnly } };
    },
  });
}
