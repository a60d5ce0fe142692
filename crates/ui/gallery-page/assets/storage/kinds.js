// The three kinds of storage, with the fields that name a place of each.

import { field } from "../core/forms.js";
import { t } from "../core/language.js";

/** @type {typeof field} */
export const exactField = (label, name, props) => field(label, name, { autocapitalize: "none", spellcheck: false, dir: "ltr", ...props });
export const OPTIONAL = { required: false };
/** `new-password` keeps the browser from filling in that of the account. */
export const SECRET = { ...OPTIONAL, type: "password", autocomplete: "new-password" };

/** @type {Record<string, {label: string, icon: string, fields: (value: string) => HTMLElement[]}>} */
export const KINDS = {
  folder: {
    label: t("A folder: USB drive, NAS or synced folder"),
    icon: "storage",
    fields: (value) => [exactField(t("Full path, on the computer that runs calotype"), "place", { value, placeholder: "/media/stick/photos" })],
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
      exactField(t("Bucket and folder"), "place", { value, placeholder: "s3://bucket/photos" }),
      exactField(t("Endpoint (empty for Amazon)"), "endpoint", { ...OPTIONAL, placeholder: "https://" }),
      exactField(t("Region, if the provider names one"), "region", OPTIONAL),
      exactField(t("Key ID"), "user", OPTIONAL),
      exactField(t("Secret key"), "secret", SECRET),
    ],
  },
};

/**
 * What was typed into the fields of one of the `KINDS`, as the node takes it.
 * @param {string} kind
 * @param {Record<string, string>} values
 */
export function placeFields(kind, { place: typed, endpoint, region, user, secret }) {
  // The file manager of Windows copies a path with quotes.
  const place = typed.trim().replace(/^"(.*)"$/, "$1");
  const scheme = kind === "s3" && !place.includes("://") ? "s3://" : "";
  const others = Object.entries({ endpoint, region, user, secret }).filter(([, value]) => value);

  return { place: scheme + place, ...Object.fromEntries(others) };
}
