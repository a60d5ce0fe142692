// Web spaces on loopback, and a reader of what is published there that shares no code with the page.
import { execFileSync, spawn } from "node:child_process";
import { createDecipheriv, createHash, hkdfSync } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";

import { newFolder } from "../harness/pictures.js";
import { until } from "../harness/world.js";

const [USER, SECRET] = ["family", "the-secret-of-the-storage"];

async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

/**
 * @param {string[]} command
 * @param {{cwd: string, env?: object, ready: string}} options `ready` is an address that answers once it serves
 * @returns {Promise<() => Promise<unknown>>} what stops it
 */
async function serve([program, ...words], { cwd, env, ready }) {
  const child = spawn(program, words, { cwd, env: { PATH: `${process.env.PATH}:/usr/sbin`, HOME: cwd, ...env }, stdio: "ignore" });
  await once(child, "spawn");
  const ended = once(child, "exit");
  await until(`${program} answers`, () => fetch(ready).then(({ status }) => status < 500, () => false));
  return () => (child.kill("SIGKILL"), ended);
}

/** A poor host: it ignores `Range`, compresses nothing, and lets browsers keep each file for a year. `words` are for `publish`. */
export async function nginx(rule = "") {
  const [cwd, port] = [newFolder(), await freePort()];
  const [folder, address] = [join(cwd, "site"), `http://127.0.0.1:${port}`];
  mkdirSync(folder);
  const temp = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path tmp;`).join("");
  writeFileSync(
    join(cwd, "nginx.conf"),
    `daemon off; master_process off; user root; pid pid; events {}
    http { ${temp} include /etc/nginx/mime.types; access_log access;
      server { listen 127.0.0.1:${port}; root site; max_ranges 0; expires 1y; ${rule} } }`,
  );
  const stop = await serve(["nginx", "-e", "stderr", "-c", "nginx.conf", "-p", cwd], { cwd, ready: address });
  return { words: [folder, "--url", address], folder, port, stop, log: () => readFileSync(join(cwd, "access"), "utf8") };
}

/** A bucket whose files anybody may read. */
export async function minio() {
  const [cwd, host] = [newFolder(), `127.0.0.1:${await freePort()}`];
  const env = { MINIO_ROOT_USER: USER, MINIO_ROOT_PASSWORD: SECRET, MINIO_BROWSER: "off", MINIO_UPDATE: "off" };
  const stop = await serve(["minio", "server", "data", "--address", host], { cwd, env, ready: `http://${host}/minio/health/cluster` });
  const put = (path, body) => {
    const signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", `${USER}:${SECRET}`, "-H", `x-amz-content-sha256: ${sha256(body)}`];
    execFileSync("curl", ["-fsS", "--noproxy", "*", "--retry", "5", "-X", "PUT", ...signed, "--data-binary", body, `http://${host}/${path}`]);
  };
  const anybodyReads = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::photos/*" };
  put("photos", "");
  put("photos?policy=", JSON.stringify({ Version: "2012-10-17", Statement: [anybodyReads] }));
  writeFileSync(join(cwd, "secret"), `${USER}:${SECRET}\n`);
  const flags = ["--endpoint", `http://${host}`, "--secret-file", join(cwd, "secret")];
  return { words: ["s3://photos/site", "--url", `http://${host}/photos/site`, ...flags], stop, put, data: join(cwd, "data"), endpoint: `http://${host}`, key: { user: USER, secret: SECRET } };
}

/** The block of docs/reference/visitor-uploads.md in this language. @param {string} language */
export const fromHowTo = (language) => readFileSync(new URL("../../../../../docs/reference/visitor-uploads.md", import.meta.url), "utf8").split(`\`\`\`${language}\n`)[1].split("```")[0];

/** The same two, set up for answers as the how-to says. */
export const nginxForAnswers = () => nginx(fromHowTo("nginx"));

/** Runs a script in which `mc` knows this MinIO as `home`. @type {(space: {endpoint: string}, script: string, cwd?: string) => void} */
export function runAsAdmin(space, script, cwd = newFolder()) {
  const alias = space.endpoint.replace("//", `//${USER}:${SECRET}@`);
  execFileSync("sh", ["-ec", script], { cwd, env: { PATH: process.env.PATH, HOME: cwd, SECRET: "another-long-secret", MC_HOST_home: alias } });
}

export async function minioForAnswers() {
  const space = await minio();
  const cwd = newFolder();
  writeFileSync(join(cwd, "answers.json"), fromHowTo("json"));

  runAsAdmin(space, fromHowTo("sh"), cwd);
  return { ...space, words: [...space.words, "--add-secret-file", join(cwd, "answers.key")] };
}

/** @param {string} text */
const sha256 = (text) => createHash("sha256").update(text).digest("hex");

/**
 * The paths of a link's files, by what they hold. The link has no password.
 * @param {{folder: string}} space
 * @param {string} link
 */
export function filesOf(space, link) {
  const { pathname, hash } = new URL(link);
  const path = (name) => join(space.folder, pathname, "..", name);
  const key = Buffer.from(hkdfSync("sha256", Buffer.from(hash.slice(1), "hex"), "", "calotype published 1 files", 32));
  const open = (sealed, bound) => {
    const cipher = createDecipheriv("aes-256-gcm", key, sealed.subarray(0, 12)).setAAD(Buffer.from(bound)).setAuthTag(sealed.subarray(-16));
    return Buffer.concat([cipher.update(sealed.subarray(12, -16)), cipher.final()]);
  };
  const names = ({ id, size, piece }) => Array.from({ length: Math.ceil(size / piece) }, (_, n) => sha256(`${id}/${n}`).replace(/(.)(.{31}).*/, "$1/$2"));
  const content = (ref) => Buffer.concat(names(ref).map((name) => open(readFileSync(path(name)), name))).subarray(0, ref.size);
  const root = readFileSync(path("root/main"));
  const { parts } = JSON.parse(open(root.subarray(21), root.subarray(0, 21)));
  const entries = Object.fromEntries(parts.flatMap(({ file }) => JSON.parse(content(file))).map((entry) => [entry.name, entry]));
  return {
    path,
    roots: ["root/main", "root/spare"].map(path),
    lists: parts.flatMap(({ file }) => names(file)).map(path),
    pieces: (name, kind) => names(entries[name][kind]).map(path),
    content: (name, kind) => content(entries[name][kind]),
  };
}
