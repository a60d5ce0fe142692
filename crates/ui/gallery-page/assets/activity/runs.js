// An upload is added in many commands, and so is undone in many. Activity shows each such run as one line.

import { recall, remember } from "../core/memory.js";

/** @typedef {import("../core/types.js").Commands["log"]["entries"][number]} Entry */

/** What this browser has not uploaded itself counts as one run while no pause is longer. */
const PAUSE_MS = 3 * 60_000;
const COMMANDS_KEPT = 2000;

const short = (/** @type {string} */ id) => id.slice(0, 12);

/** @returns {[string, string][]} This browser's commands, each with the first of its upload. */
const ownUploads = () => JSON.parse(recall("uploads") ?? "[]");

/** @param {string[]} commands All of one upload so far, the newest first. */
export function noteUpload(commands) {
  const known = new Map(ownUploads());
  for (const id of commands) known.set(short(id), short(commands[commands.length - 1]));
  remember("uploads", JSON.stringify([...known].slice(-COMMANDS_KEPT)));
}

/** @param {Entry & {edit?: object}} entry */
function kindOfRun({ did, undoes, edit }) {
  if (edit) return undefined;

  const effect = did.find((it) => it.kind === "added" || it.kind === "removed" || it.kind === "restored");
  const isUpload = effect?.kind === "added" && !effect.images.some((image) => image.recipe);
  return isUpload || undoes ? effect?.kind : undefined;
}

/**
 * Whether a computer only confirms the end of a link, which has a line already. It then takes back no note whose key is the
 * link's id alone (`entrances/announcements.rs`).
 * @param {Entry} entry
 */
const isBookkeeping = ({ did }) =>
  did.length > 0 && did.every((it) => it.kind === "unnoted" && String(it.field) === "published" && it.notes.every(({ key }) => key.includes(" ")));

const timeOf = (/** @type {Entry} */ { at, seen }) => Date.parse(at ?? seen ?? "");

/** @param {Entry[]} entries The newest first, as the runs and their entries will be. */
export function runsOf(entries) {
  const uploads = new Map(ownUploads());
  /** @type {Entry[][]} */
  const runs = [];
  /** @type {Map<string, Entry[]>} */
  const open = new Map();
  for (const entry of entries) {
    if (isBookkeeping(entry)) continue;

    const [kind, upload] = [kindOfRun(entry), uploads.get(short(entry.undoes ?? entry.id))];
    const key = JSON.stringify([kind, upload, entry.user, entry.guest, entry.device, entry.held, !entry.undone_by]);
    const run = kind && open.get(key);
    if (run && (upload || Math.abs(timeOf(run[run.length - 1]) - timeOf(entry)) <= PAUSE_MS)) {
      run.push(entry);
    } else {
      runs.push([entry]);
      open.set(key, runs[runs.length - 1]);
    }
  }
  return runs;
}
