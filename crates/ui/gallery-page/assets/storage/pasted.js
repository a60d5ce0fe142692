// The texts that the guide asks to paste at a provider. `path` is `bucket/folder`.

/** @param {object[]} rules */
const policy = (rules) => JSON.stringify({ Version: "2012-10-17", Statement: rules.map((rule) => ({ Effect: "Allow", ...rule })) }); // untranslated

/** One word for a shell, whatever was typed. @param {string} text */
const shellWord = (text) => (/^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** Lets everybody read. @param {string} path */
export const readingPolicy = (path) => policy([{ Principal: "*", Action: "s3:GetObject", Resource: `arn:aws:s3:::${path}/*` }]);

/** The rights of calotype's own key. @param {string} path */
export const ownPolicy = (path) =>
  policy([
    { Action: "s3:ListBucket", Resource: `arn:aws:s3:::${path.split("/")[0]}` },
    { Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"], Resource: `arn:aws:s3:::${path}/*` },
  ]);

/** The rights of the key that signs for visitors. @param {string} path */
export const answersPolicy = (path) => policy([{ Action: "s3:PutObject", Resource: `arn:aws:s3:::${path}/*/in/*` }]);

/** Lets the page at this address write to the bucket. @param {string} url */
export function corsRule(url) {
  const host = url.replace(/^https:\/\//i, "").split("/")[0].toLowerCase() || "ADDRESS";
  return JSON.stringify([{ AllowedOrigins: [`https://${host}`], AllowedMethods: ["PUT"], AllowedHeaders: ["content-type", "if-none-match"] }]);
}

/** @param {string} path */
export const minioReading = (path) => `mc anonymous set download ALIAS/${shellWord(path)}`; // untranslated

/** Makes the second key. @type {(path: string, key: {user: string, secret: string}) => string} */
export function minioAnswers(path, key) {
  const user = shellWord(key.user);
  return [
    `echo ${shellWord(answersPolicy(path))} >answers.json`, // untranslated
    `mc admin policy create ALIAS ${user} answers.json`, // untranslated
    `mc admin user add ALIAS ${user} ${shellWord(key.secret)}`, // untranslated
    `mc admin policy attach ALIAS ${user} --user ${user}`, // untranslated
  ].join("\n");
}

/** docs/reference/visitor-uploads.md has the same rule. */
export const NGINX_RULE = [
  'location ~ "^(?<answers>.*/[0-9a-f]{16}/in/[0-9a-f]{32})/[0-9a-f]{32}$" {',
  "    if ($request_method != PUT) { return 405; }",
  "    if (!-f $document_root$answers/open) { return 403; }",
  "    if (-e $request_filename) { return 412; }",
  '    if ($content_length !~ "^(4096|1048576)$") { return 411; }',
  "    client_max_body_size 1m;",
  "    dav_methods PUT;",
  "    dav_access user:rw group:rw;",
  "}",
].join("\n");
