// Whether the photos of all albums are safe, and which background jobs need attention. The node decides that, as it does for `status`.

import { home } from "../core/api.js";
import { fill, fillList, h, icon, useStyle } from "../core/dom.js";
import { errorText } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { date, dateTime, listed } from "../core/text.js";
import { nodeText } from "../core/wording.js";
import { accessFindings } from "./access_texts.js";

/** @typedef {import("../core/types.js").Commands["health"]} Health */
/** @typedef {Health["safety"]["risks"][number]} Risk */
/** @typedef {Health["jobs"][number]} Job */
/** @typedef {NonNullable<Health["cautions"]>[number]} Caution */
/** @typedef {NonNullable<Health["household"]>[number]} Person */
/** @typedef {Health["further_copies"]} FurtherCopies */
/** @typedef {{level: "safe" | "unsafe" | "warning", title: string, details?: string}} Finding */

/** No news tells of a new copy or of a job's failure, so the page asks again after this time. */
const ASK_AGAIN_MS = 5000;
/** Share of the time that asking may take, as the answer reads all albums: 1/20. */
const PAUSE_FACTOR = 20;
const NAMES_SHOWN = 3;

/** @param {string[]} names */
const someOf = (names) => (names.length > NAMES_SHOWN ? `${names.slice(0, NAMES_SHOWN).join(", ")}, …` : listed(names));

/** @type {(safety: Health["safety"], further: FurtherCopies) => string} */
function safeText({ photos, computers, in_vault: inVault }, further) {
  if (!photos) return t("No photos yet");
  const values = { computers };
  if (computers === 1 && inVault === photos) return tn(photos, "{n} photo: on a computer and in a vault", "{n} photos: all on a computer and in a vault");
  if (computers === 1 && further?.in_backup === photos) return tn(photos, "{n} photo: on a computer and in a backup", "{n} photos: all on a computer and in a backup");
  if (computers < 2) return tn(photos, "{n} photo: in two places", "{n} photos: all in two places");
  if (inVault === photos) return tn(photos, "{n} photo: on {computers} computers and in a vault", "{n} photos: all on {computers} computers and in a vault", values);
  return tn(photos, "{n} photo: on {computers} computers", "{n} photos: all on {computers} computers", values);
}

/** @type {(risk: Risk, cautions: Caution[], further: FurtherCopies) => string} */
function riskText({ kind, photos, albums: names }, cautions, further) {
  const values = { albums: someOf(names) };
  if (kind === "lost" && further?.recoverable) return tn(photos, "{n} photo of {albums} is on no computer", "{n} photos of {albums} are on no computer", values);
  if (kind === "lost") return tn(photos, "{n} photo of {albums} is lost", "{n} photos of {albums} are lost", values);
  if (kind === "unlocated") return tn(photos, "{n} photo of {albums} has no known copy that counts", "{n} photos of {albums} have no known copy that counts", values);

  const mayHaveMoreCopies = cautions.some((caution) => ["gone_on", "old_album"].includes(caution.kind) && names.includes(caution.name));
  if (mayHaveMoreCopies) return tn(photos, "{n} photo of {albums} has only one copy that counts", "{n} photos of {albums} have only one copy that counts", values);

  if (kind === "only_here") return tn(photos, "{n} photo of {albums} exists only here", "{n} photos of {albums} exist only here", values);
  if (kind === "only_in_vault") return tn(photos, "{n} photo of {albums} exists only in a vault", "{n} photos of {albums} exist only in a vault", values);
  return tn(photos, "{n} photo of {albums} exists only on one other computer", "{n} photos of {albums} exist only on one other computer", values);
}

/** How to get a missing original back from a place of this kind. @param {string} kind */
function wayBack(kind) {
  if (kind === "backup") return t("The next backup to that folder copies back what is missing here.");
  if (kind === "tree") return t("Add the files from that folder to their album again.");
  return t("Download the originals on that computer.");
}

/** @type {(risk: Risk, further: FurtherCopies) => string} */
function riskAdvice({ kind, in_several_homes: inSeveralHomes, in_vault_on_own_disk: onOwnDisk }, further) {
  if (kind === "lost" && further?.recoverable) {
    const places = further.missing.flatMap(({ place }) => (place ? [place] : []));
    const where = someOf([...new Set(places.map(({ name }) => name))]);
    const ways = new Set(places.map(({ kind: placeKind }) => wayBack(placeKind)));

    const unsureNames = new Set(places.filter((place) => place.may_be_deleted).map(({ name }) => name));
    const found = unsureNames.size > 0
      ? t("A copy was in {where} earlier. If that copy is on another disk, connect that disk.", { where: someOf([...unsureNames]) })
      : tn(further.recoverable, "{n} file can be brought back from {where}.", "{n} files can be brought back from {where}.", { where });
    return [found, ...ways].join(" ");
  }
  if (kind === "lost") return t("No member has it. Add the file again, from a memory card or a backup.");
  if (kind === "unlocated") return t("The files arrive when a member who has them is online.");
  const sentences = [
    inSeveralHomes > 0 && t("Copies on one computer count as one."),
    onOwnDisk > 0 && t("A vault on the same disk helps only if a sync program copies it away."),
    kind === "only_here" ? t("If this computer breaks or is stolen, what is only here is lost.") : t("Download the originals in the album’s Storage."),
  ];
  return sentences.filter(Boolean).join(" ");
}

/** @type {(job: Job, albums: string[]) => string} */
function jobTitle({ kind, name }, albums) {
  const titles = {
    vault: t("The vault {name} needs attention", { name }),
    link: t("The published link {name} needs attention", { name }),
    phone: t("The connection {name} needs attention", { name }),
    export: t("The folder {name} needs attention", { name }),
    watch: t("The folder {name} needs attention", { name }),
    home: t("The home of {name} needs attention", { name }),
    index: t("The search index needs attention"),
  };
  return albums.length ? `${titles[kind]} (${someOf(albums)})` : titles[kind];
}

/** @param {Job} job */
function jobDetails({ lost, lost_names: names, error, failing_since: since }) {
  const sentences = [
    lost > 0 && tn(lost, "It has lost {n} original: {names}.", "It has lost {n} originals: {names}.", { names: someOf(names) }),
    error && errorText(error),
    since && t("Failing since {when}.", { when: dateTime(since) }),
  ];
  return sentences.filter(Boolean).join(" ");
}

/**
 * One place may hold the vaults of hundreds of albums, which all fail together. They get one row.
 * @param {Job[]} jobs
 * @returns {{job: Job, albums: string[]}[]}
 */
function problemsOf(jobs) {
  const problems = new Map();
  for (const job of jobs.filter(({ state }) => state === "attention")) {
    const key = JSON.stringify([job.kind, job.name, job.error?.code, job.lost_names]);
    if (!problems.has(key)) problems.set(key, { job, albums: [] });
    if (job.album) problems.get(key).albums.push(job.album);
  }
  return [...problems.values()];
}

/** @type {(level: Finding["level"], title: string, details?: string) => Finding} */
const finding = (level, title, details) => ({ level, title, details });

/**
 * @param {Caution} caution
 * @returns {[string, string]} A heading, and what follows from it.
 */
function cautionTexts({ kind, name, date: time }) {
  const values = { name, when: time ? date(time) : "" };
  if (kind === "new_device") return [t("The computer {name} has joined the account", values), t("It got no code from this computer. If it is not yours, somebody has your recovery words or your password.")];
  if (kind === "words_unconfirmed") return [t("The recovery words are not confirmed"), t("If this computer is lost, they are needed to open the vault {name}.", values)];
  if (kind === "old_album") return [t("Photos of {name} have copies in the old album", values), t("Copies in the old album are not counted, because members who stayed there can delete them permanently.")];
  if (kind === "gone_on") return [t("Members have left {name} for another album", values), t("The copies there are not counted.")];
  if (kind === "removed") return [t("No longer a member of {name}", values), t("The copies there are not counted.")];
  return [t("No contact with {name} since {when}", values), t("The copies there are not counted.")];
}

/**
 * The warning that stands in place of the verdict that all is safe. There is none if no album is missing.
 * @param {NonNullable<Health["missing_albums"]>} missing
 * @returns {string[]}
 */
function missingTexts(missing) {
  const names = missing.flatMap(({ album }) => (album ? [album] : []));
  const vaults = missing.flatMap(({ vault }) => (vault ? [vault] : []));
  return [
    ...(names.length ? [t("Albums that are missing on this computer: {albums}", { albums: someOf(names) })] : []),
    ...vaults.map((name) => t("The vault {name} may have albums that are missing on this computer", { name })),
  ];
}

/**
 * The findings about another home of the household. Only a browser on the computer itself is told of those.
 * @param {Person} person
 */
function findingsOfPerson({ name, safety, error, problems = [], cautions = [], missing_albums: missing = [], further_copies: further }) {
  const about = (/** @type {string} */ text) => `${name}: ${text}`;
  const findings = (safety?.risks ?? []).map((risk) => finding("unsafe", about(riskText(risk, cautions, further))));
  findings.push(...missingTexts(missing).map((text) => finding("warning", about(text))));

  if (safety && !findings.length) findings.push(finding("safe", about(safeText(safety, further))));
  if (error || problems.length) findings.push(finding("warning", t("The home of {name} needs attention", { name }), (error ? [error] : problems).map(nodeText).join(" ")));
  return [...findings, ...cautions.map((caution) => finding("warning", about(cautionTexts(caution)[0])))];
}

/**
 * What there is to say, beginning with the verdict on the user's own photos.
 * @param {Health} health
 * @returns {Finding[]}
 */
function findingsOf({ safety, jobs, cautions = [], household = [], missing_albums: missing = [], further_copies: further, unlisted_files: unlisted, access }) {
  const doubts = safety.risks.map((risk) => finding("unsafe", riskText(risk, cautions, further), riskAdvice(risk, further)));
  doubts.push(...missingTexts(missing).map((text) => finding("warning", text)));
  if (unlisted) {
    const title = tn(unlisted, "{n} stored file is in no album", "{n} stored files are in no album");
    doubts.push(finding("warning", title, t("This computer may have lost changes to your albums. A backup to the folder of an earlier one can bring them back.")));
  }

  const verdict = doubts.length ? doubts : [finding("safe", safeText(safety, further))];
  const problems = problemsOf(jobs).map(({ job, albums }) => finding("warning", jobTitle(job, albums), jobDetails(job)));
  const warnings = cautions.map((caution) => finding("warning", ...cautionTexts(caution)));
  return [...verdict, ...problems, ...(access ? accessFindings(access) : []), ...warnings, ...household.flatMap(findingsOfPerson)];
}

/** @type {(signal: AbortSignal) => Promise<Health>} */
export const loadHealth = (signal) => home.run("health", {}, null, { signal });

/**
 * Calls `load` again and again until `signal` is aborted, for the first time after a pause.
 * @param {() => Promise<unknown>} load
 * @param {AbortSignal} signal
 */
export function keepAsking(load, signal) {
  let previousAnswerMs = 0;

  async function ask() {
    if (signal.aborted) return;
    const start = performance.now();
    // The page's banner tells when the node is away.
    if (!document.hidden) await load().catch(() => {});

    // A large library makes every answer slow. A single slow one, as while the page loads, must not leave an old verdict standing.
    const answerMs = performance.now() - start;
    setTimeout(ask, Math.max(ASK_AGAIN_MS, PAUSE_FACTOR * Math.min(answerMs, previousAnswerMs)));
    previousAnswerMs = answerMs;
  }

  setTimeout(ask, ASK_AGAIN_MS);
}

/** @param {Finding} found */
function row({ level, title, details }) {
  const words = h("div", { class: "grows" }, h("strong", { dir: "auto" }, title), details && h("p", { class: "muted", dir: "auto" }, details));
  return h("li", { class: `is-${level}` }, icon(level), words);
}

/** The list of all findings. */
export function verdictList() {
  const element = h("ul", { class: "list health", "aria-label": t("Safety of all albums") });
  return { element, draw: (/** @type {Health} */ health) => fillList(element, findingsOf(health), row) };
}

/**
 * One line with the most urgent finding, which leads to the page about safety. The view does not wait for its first answer.
 * @param {AbortSignal} signal
 * @returns {Promise<HTMLElement>}
 */
export async function safetyLink(signal) {
  const element = h("a", { class: "card health safety-link", href: "#/safety" });

  /** @param {Finding} [urgent] */
  function draw(urgent) {
    const state = urgent && h("span", { class: `is-${urgent.level}` }, icon(urgent.level));
    fill(element, state, h("strong", { class: "grows", dir: "auto" }, urgent?.title), h("span", { class: "muted safety-link-name" }, t("Safety")), icon("right"));
  }

  async function load() {
    const findings = findingsOf(await loadHealth(signal));
    draw(findings.find(({ level }) => level !== "safe") ?? findings[0]);
  }

  draw();
  load().catch(() => {});
  keepAsking(load, signal);
  await useStyle(import.meta.url, "verdict.css");
  return element;
}
