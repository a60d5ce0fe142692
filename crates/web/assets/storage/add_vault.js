// The form for a vault's place and credentials, and what to know once it is added.

import { dialog } from "../core/dialogs.js";
import { fill, h } from "../core/dom.js";
import { field, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { bytes } from "../core/text.js";

/** @typedef {import("./vaults.js").Vault} Vault */

/** @type {typeof field} */
const exactField = (label, name, props) => field(label, name, { autocapitalize: "none", spellcheck: false, dir: "ltr", ...props });
const OPTIONAL = { required: false };
/** `new-password` keeps the browser from filling in that of the account. */
const SECRET = { ...OPTIONAL, type: "password", autocomplete: "new-password" };

/** @type {Record<string, {label: string, icon: string, fields: (value: string) => HTMLElement[]}>} */
export const KINDS = {
  folder: {
    label: t("A folder: stick, NAS or synced folder"),
    icon: "storage",
    fields: (value) => [exactField(t("Full path, on the computer that runs calotype"), "place", { value, placeholder: "/media/stick/album" })],
  },
  webdav: {
    label: t("Nextcloud or other WebDAV"),
    icon: "cloud",
    fields: (value) => [
      exactField(t("WebDAV address, or the link of a Nextcloud share"), "place", { value, type: "url", placeholder: "https://" }),
      exactField(t("User"), "user", OPTIONAL),
      exactField(t("Password"), "secret", SECRET),
    ],
  },
  s3: {
    label: t("An S3 bucket"),
    icon: "cloud",
    fields: (value) => [
      exactField(t("Bucket and folder"), "place", { value, placeholder: "s3://bucket/album" }),
      exactField(t("Endpoint (empty for Amazon)"), "endpoint", { ...OPTIONAL, placeholder: "https://" }),
      exactField(t("Region, if the provider names one"), "region", OPTIONAL),
      exactField(t("Key ID"), "user", OPTIONAL),
      exactField(t("Secret key"), "secret", SECRET),
    ],
  },
};

/** @type {(name: string, text: string) => HTMLElement} */
export const checkbox = (name, text) => h("label", { class: "vault-option" }, h("input", { type: "checkbox", name }), text);

/** @param {Vault} vault */
function showAdded({ name, kind, place, previews_only: previewsOnly, bytes: size, lacking_bytes: lacking }) {
  const room = bytes(size + lacking);
  const isFolder = kind === "folder";
  dialog({
    title: t("{name} is a vault of this album", { name }),
    body: [
      h("p", null, previewsOnly ? t("It will hold only the previews, encrypted: about {room}.", { room }) : t("It will hold the whole album, encrypted: about {room}.", { room })),
      h("p", null, isFolder ? t("Whoever can write to the folder can delete it.") : t("Whoever has its secret can delete it, and every member gets the secret.")),
      h("p", null, t("Write this down beside your 24 recovery words. Together they bring the album back when all computers are lost:")),
      h("p", { class: "vault-place" }, place),
      !isFolder && h("p", null, t("Write the user and the secret down too.")),
    ],
    buttons: [{ label: t("Done"), kind: "primary" }],
  });
}

/**
 * @param {import("../core/api.js").Api} api
 * @param {Vault} [known] One that the album has, to use it on this machine or to give it a new secret.
 */
export async function addVault(api, known) {
  const ofKind = h("div", { class: "column" });
  const showFields = () => fill(ofKind, KINDS[kind.value].fields(known?.place ?? ""));
  const choices = Object.entries(KINDS).map(([value, { label }]) => h("option", { value, selected: value === known?.kind }, label));
  /** @type {HTMLSelectElement} */
  const kind = h("select", { on: { change: showFields } }, choices);
  showFields();
  const added = await formDialog({
    title: known ? t("Connect to {name}", { name: known.name }) : t("Add a vault"),
    fields: known
      ? [ofKind, known.kind !== "folder" && h("p", { class: "muted" }, t("Leave user and secret empty to use those that the album has."))]
      : [h("label", { class: "field" }, t("Kind of storage"), kind), ofKind, field(t("Name (optional)"), "name", OPTIONAL), checkbox("previews_only", t("Previews only, no originals"))],
    yes: known ? t("Connect") : t("Add the vault"),
    submit: (values, options) => {
      const given = Object.fromEntries(Object.entries(values).filter(([, value]) => value));
      const place = values.place.trim().replace(/^"(.*)"$/, "$1");
      const scheme = kind.value === "s3" && !place.includes("://") ? "s3://" : "";
      return api.run("add-vault", { ...given, place: scheme + place, previews_only: known?.previews_only ?? "previews_only" in given }, null, options);
    },
  });
  if (added) showAdded(added.vault);
}
