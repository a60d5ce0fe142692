// The form for a vault's place and credentials, and what to know once it is added.

import { dialog } from "../core/dialogs.js";
import { fill, h } from "../core/dom.js";
import { field, formDialog } from "../core/forms.js";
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
    label: "A folder: stick, NAS or synced folder",
    icon: "storage",
    fields: (value) => [exactField("Full path, on the computer that runs calotype", "place", { value, placeholder: "/media/stick/album" })],
  },
  webdav: {
    label: "Nextcloud or other WebDAV",
    icon: "cloud",
    fields: (value) => [
      exactField("WebDAV address, or the link of a Nextcloud share", "place", { value, type: "url", placeholder: "https://" }),
      exactField("User", "user", OPTIONAL),
      exactField("Password", "secret", SECRET),
    ],
  },
  s3: {
    label: "An S3 bucket",
    icon: "cloud",
    fields: (value) => [
      exactField("Bucket and folder", "place", { value, placeholder: "s3://bucket/album" }),
      exactField("Endpoint (empty for Amazon)", "endpoint", { ...OPTIONAL, placeholder: "https://" }),
      exactField("Region, if the provider names one", "region", OPTIONAL),
      exactField("Key ID", "user", OPTIONAL),
      exactField("Secret key", "secret", SECRET),
    ],
  },
};

/** @type {(name: string, text: string) => HTMLElement} */
export const checkbox = (name, text) => h("label", { class: "vault-option" }, h("input", { type: "checkbox", name }), text);

/** @param {Vault} vault */
function showAdded({ name, kind, place, previews_only: previewsOnly, bytes: size, lacking_bytes: lacking }) {
  const isFolder = kind === "folder";
  dialog({
    title: `${name} is a vault of this album`,
    body: [
      h("p", null, `It will hold ${previewsOnly ? "the previews, but no originals" : "the whole album"}, encrypted: about ${bytes(size + lacking)}.`),
      h("p", null, isFolder ? "Whoever can write to the folder can delete it." : "Whoever has its secret can delete it, and every member gets the secret."),
      h("p", null, `Write this down beside your 24 recovery words${isFolder ? "" : ", with the user and the secret"}. Together they bring the album back when all machines are lost:`),
      h("p", { class: "vault-place" }, place),
    ],
    buttons: [{ label: "Done", kind: "primary" }],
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
    title: known ? `Connect to ${known.name}` : "Add a vault",
    fields: known
      ? [ofKind, known.kind !== "folder" && h("p", { class: "muted" }, "Leave user and secret empty to use those that the album has.")]
      : [h("label", { class: "field" }, "Kind of storage", kind), ofKind, field("Name (optional)", "name", OPTIONAL), checkbox("previews_only", "Previews only, no originals")],
    yes: known ? "Connect" : "Add the vault",
    submit: (values, options) => {
      const given = Object.fromEntries(Object.entries(values).filter(([, value]) => value));
      const place = values.place.trim().replace(/^"(.*)"$/, "$1");
      const scheme = kind.value === "s3" && !place.includes("://") ? "s3://" : "";
      return api.run("add-vault", { ...given, place: scheme + place, previews_only: known?.previews_only ?? "previews_only" in given }, null, options);
    },
  });
  if (added) showAdded(added.vault);
}
