// The providers that the guide knows: their steps, their fields, and how a place is made of these. docs/reference/web-space.md has the
// same steps, and says which of them were compared with the provider's own documentation.

import { t } from "../core/language.js";
import { KINDS, OPTIONAL, SECRET, exactField, placeFields } from "./kinds.js";
import { NGINX_RULE, answersPolicy, corsRule, minioAnswers, minioReading, ownPolicy, readingPolicy } from "./pasted.js";

/**
 * @typedef {Record<string, string>} Values What was typed into a form.
 * @typedef {object} Provider
 * @property {string} label
 * @property {string} cost What is free there.
 * @property {boolean} isTried Whether calotype was ever run against it.
 * @property {(forWeb: boolean) => (string | false)[]} steps A web space is public, and a vault is not.
 * @property {(forWeb: boolean) => (HTMLElement | false)[]} fields
 * @property {(values: Values) => Values} place The place, as the node takes it.
 * @property {(values: Values) => string} url Where browsers find it.
 * @property {(path: string, forWeb: boolean) => (Pasted | false)[]} [texts] What the steps ask to paste.
 * @property {Sending} [sending] Left out if visitors cannot send there.
 * @property {string} [sendingNote] What to know of that before paying.
 * @typedef {[title: string, text: string]} Pasted
 * @typedef {object} Sending What a web space needs so that visitors can send.
 * @property {string} step
 * @property {"typed" | "suggested"} [secondKey] Whether it needs one, and whether the provider or the page makes it up.
 * @property {(place: {path: string, url: string, key: {user: string, secret: string}}) => Pasted[]} texts
 */

const bucketField = () => exactField(t("Bucket, or bucket/folder"), "place");
const urlField = (props = {}) => exactField(t("Its address for browsers"), "url", { placeholder: "https://", inputmode: "url", ...props });

/** The labels are those of the provider's own pages. @type {(id: string, secret: string) => HTMLElement[]} */
const keyFields = (id, secret) => [exactField(id, "user"), exactField(secret, "secret", { ...SECRET, required: true })];

/** `bucket/folder`, however it was typed. @param {Values} values */
export const pathOf = ({ place }) => place.trim().replace(/^s3:\/\/|\/+$/g, "");

/** A host name of the bucket's own keeps other customers' pages away from what the album keeps in a browser. @type {(values: Values, host: string) => string} */
function bucketUrl(values, host) {
  const [bucket, ...folders] = pathOf(values).split("/");

  // A certificate covers only one label before the host.
  if (bucket.includes(".")) return `https://${host}/${pathOf(values)}`;
  return [`https://${bucket}.${host}`, ...folders].join("/");
}

/** @type {Sending} */
const BY_NGINX = {
  step: t("Add the rule below to the nginx server that shows the folder. A folder that is uploaded later cannot take photos."),
  texts: () => [["nginx", NGINX_RULE]],
};

/** @type {Record<string, Provider>} */
export const PROVIDERS = {
  r2: {
    label: "Cloudflare R2", // untranslated
    cost: t("10 GB are free, and so are downloads."),
    isTried: false,
    steps: (forWeb) => [
      t("In Cloudflare’s dashboard, open R2, go through the checkout of its subscription, and create a bucket."),
      forWeb && t("In its Settings, enable the “Public Development URL”, or add a domain of yours. That is its address for browsers.") + " " + t("Some networks block r2.dev."),
      t("Under “API Tokens”, create a token with “Object Read & Write” for this bucket. The next page shows the endpoint and both keys."),
    ],
    fields: (forWeb) => [
      bucketField(),
      exactField(t("Endpoint"), "endpoint", { placeholder: "https://….r2.cloudflarestorage.com" }),
      ...keyFields("Access Key ID", "Secret Access Key"), // untranslated
      forWeb && urlField({ placeholder: "https://pub-….r2.dev" }),
    ],
    place: (values) => placeFields("s3", values),
    url: (values) => [values.url.trim().replace(/\/+$/, ""), ...pathOf(values).split("/").slice(1)].join("/"),
    sendingNote: t("R2 may not take photos from visitors. If the test says so, choose another provider."),
    sending: { step: t("Paste the text below as the bucket’s CORS policy."), texts: ({ url }) => [["CORS", corsRule(url)]] },
  },
  amazon: {
    label: "Amazon S3", // untranslated
    cost: t("Nothing is free permanently: new accounts get credit for six months, and then need the paid plan to keep their files. Downloads cost money beyond 100 GB a month."),
    isTried: false,
    steps: (forWeb) => [
      t("In the S3 console, create a bucket, and note its region."),
      forWeb && t("Under Permissions, turn “Block public access” off, also in the account’s own settings, and paste the text below as the bucket’s policy."),
      t("In IAM, create a user with the policy below, and an access key for that user."),
    ],
    fields: () => [bucketField(), exactField(t("Region"), "region", { placeholder: "eu-central-1" }), ...keyFields("Access key ID", "Secret access key")], // untranslated
    place: (values) => placeFields("s3", { ...values, region: values.region.trim() }),
    url: (values) => bucketUrl(values, `s3.${values.region.trim()}.amazonaws.com`),
    texts: (path, forWeb) => [forWeb && [t("The bucket’s policy"), readingPolicy(path)], [t("The user’s policy"), ownPolicy(path)]],
    sending: {
      step: `${t("Create a second user with its policy below, and an access key for it.")} ${t("Paste the text below as the bucket’s CORS policy.")}`,
      secondKey: "typed",
      texts: ({ path, url }) => [[t("The second user’s policy"), answersPolicy(path)], ["CORS", corsRule(url)]],
    },
  },
  b2: {
    label: "Backblaze B2", // untranslated
    cost: t("10 GB are free. Many downloads cost money."),
    isTried: false,
    steps: (forWeb) => [
      forWeb ? t("Under Buckets, create a public bucket, and copy its endpoint. The first one needs a verified email address and a small payment.") : t("Under Buckets, create a private bucket, and copy its endpoint."),
      forWeb && t("In its “Lifecycle Settings”, keep only the last version. Otherwise deleted files stay."),
      t("Under “Application Keys”, add a key that may read and write this bucket. The master key does not work."),
    ],
    fields: () => [bucketField(), exactField(t("Endpoint"), "endpoint", { placeholder: "s3.….backblazeb2.com" }), ...keyFields("keyID", "applicationKey")],
    place: (values) => placeFields("s3", values),
    url: (values) => bucketUrl(values, /s3\.[\w-]+\.backblazeb2\.com/.exec(values.endpoint)?.[0] ?? values.endpoint),
    sendingNote: t("Visitors cannot send photos or comments there. For that, choose another provider before you pay."),
  },
  s3: {
    label: t("MinIO or another S3 server"),
    cost: t("You have as much space as your server has."),
    isTried: true,
    steps: (forWeb) => [t("Create a bucket, and an access key that may list, read, write and delete there."), forWeb && t("Let everybody read it. For MinIO, the command is below.")],
    fields: (forWeb) => [
      bucketField(),
      exactField(t("Endpoint"), "endpoint", { placeholder: "https://" }),
      exactField(t("Region, if the provider names one"), "region", OPTIONAL),
      ...keyFields(t("Key ID"), t("Secret key")),
      forWeb && exactField(t("Its address for browsers, if that is not at the endpoint"), "url", { ...OPTIONAL, inputmode: "url" }),
    ],
    place: (values) => placeFields("s3", values),
    url: (values) => values.url.trim() || `${values.endpoint.trim().replace(/\/+$/, "")}/${pathOf(values)}`,
    texts: (path, forWeb) => [forWeb && ["MinIO", minioReading(path)]],
    sending: {
      step: t("Visitors need a second key that may only write answers. The commands below make it; put your server’s alias for ALIAS."),
      secondKey: "suggested",
      texts: ({ path, key }) => [["MinIO", minioAnswers(path, key)]],
    },
  },
  webdav: {
    label: KINDS.webdav.label,
    cost: t("You have as much space as your server has."),
    isTried: true,
    steps: (forWeb) => [
      t("Make a folder there, and a login that may write to it."),
      forWeb && t("A web server has to show that folder to everybody, by HTTPS. Nextcloud cannot do that."),
    ],
    fields: (forWeb) => [...KINDS.webdav.fields(""), forWeb && urlField()],
    place: (values) => placeFields("webdav", values),
    url: (values) => values.url,
    sending: BY_NGINX,
  },
  folder: {
    label: t("A folder"),
    cost: "",
    isTried: true,
    steps: (forWeb) => [
      !forWeb && t("Choose a folder on a USB drive or a NAS, or one that another program syncs."),
      forWeb && t("Choose a folder that a web server shows by HTTPS, or that you upload to one."),
      forWeb && t("For free, Cloudflare Pages takes 20,000 files, about 10,000 photos, and GitHub Pages takes 1 GB. Neither was tried."),
    ],
    fields: (forWeb) => [...KINDS.folder.fields(""), forWeb && urlField()],
    place: (values) => placeFields("folder", values),
    url: (values) => values.url,
    sending: BY_NGINX,
  },
};
