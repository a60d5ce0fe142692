// What takes the room on this machine, its limit, and freeing space.

import { ApiError } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { button, fill, fillList, h } from "../core/dom.js";
import { change, progress, showError, toast } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { bytes, count } from "../core/text.js";
import { legendRow } from "./safety.js";

/** @typedef {{album: string, keep: string, bytes: number, originals: number, originals_here: number, original_bytes: number, preview_bytes: number, trash_bytes: number}} AlbumUse */
/** @typedef {{bytes: number, limit: number | null, copies: number, other_bytes: number, disk_room: number, albums: AlbumUse[], set_aside: SetAside[]}} StorageUse */
/** @typedef {{name: string, path: string, files: string[], bytes: number, days_left: number}} SetAside */
/** @typedef {import("../core/api.js").Api} Api */

const GIGABYTE = 1e9;
/** The node's smallest limit, in GB. */
const LIMIT_MIN = 0.02;

/** @type {(api: Api, limit: number | null) => Promise<unknown>} */
const askForLimit = (api, limit) =>
  formDialog({
    title: "Limit the room",
    fields: [
      h("p", null, "Beyond the limit this machine keeps previews only, and fetches an original when you need it. The last copy of a photo always stays."),
      field("Limit in GB, for all albums (empty for none)", "limit", { type: "number", min: LIMIT_MIN, max: 1e6, step: "any", required: false, value: limit && limit / GIGABYTE }),
    ],
    yes: "Save",
    submit: (values) => api.run("storage", { set: { limit: values.limit ? Math.round(Number(values.limit) * GIGABYTE) : null } }),
  });

/** @type {(api: Api, copies: number) => Promise<void>} */
async function freeSpace(api, copies) {
  const proof = copies > 1 ? `${copies} other machines have proved that they have it` : "another machine has proved that it has it";
  const text = `An original leaves this machine only after ${proof}. The photo stays in the album, and its original is fetched when you need it.`;
  if (!(await confirm({ title: "Free up space?", text, yes: "Free up space" }))) return;
  const stop = new AbortController();
  const work = progress("Freeing up space", () => stop.abort());
  try {
    const options = { signal: stop.signal, onProgress: (/** @type {{done: number, total: number}} */ { done, total }) => work.set(done, total) };
    const answer = await api.run("free-space", {}, null, options).catch((error) => {
      if (error instanceof ApiError && error.reply.freed) return /** @type {import("../../replies.js").FreedSpace} */ (error.reply);
      throw error;
    });
    const reasons = [
      answer.kept.length > 0 && `Kept ${count(answer.kept.length, "original")}: too few machines that are online have a copy.`,
      answer.pinned.length > 0 && `Kept ${answer.pinned.length} pinned.`,
      answer.needed > 0 && `Kept ${answer.needed} that are needed here, as previews or for a trash.`,
    ];
    toast([answer.freed.length ? `Freed ${bytes(answer.bytes)}.` : "Nothing was freed.", ...reasons].filter(Boolean).join(" "));
  } catch (error) {
    showError(error);
  }
  work.end();
}

/** @param {SetAside} folder */
const asideNote = ({ name, path, files, days_left: days }) =>
  h("p", { class: "muted" }, `Set aside from ${name}, deleted in ${count(days, "day")}: ${count(files.length, "photo")}. To keep them, add this folder to an album: ${path}`);

/** @param {{colour: string, share: number}} part */
function barPart({ colour, share }) {
  const element = h("span");
  Object.assign(element.style, { background: colour, width: `${100 * share}%` });
  return element;
}

/**
 * @param {import("../core/types.js").ViewContext} context
 * @param {() => unknown} onChange
 */
export function room({ api, me, signal }, onChange) {
  /** @type {StorageUse} */
  let use;
  const [used, limitText, originals] = [h("p", { class: "room-used" }), h("p", { class: "muted" }), h("p", { class: "room-used" })];
  const bar = h("div", { class: "room-bar" });
  const aside = h("div", { class: "room-aside" });
  const legend = h("ul", { class: "legend", "aria-label": "What takes the room" });
  const originalsBar = h("progress", { "aria-label": "Originals on this machine" });
  const keep = (/** @type {string} */ kept, /** @type {string} */ text) => change(api, api.run("storage", { set: { keep: kept } }), text).then(onChange);
  const chooseKept = () => keep(kept.value, kept.value === "all" ? "This machine keeps all originals" : "This machine keeps previews only");
  /** @type {HTMLSelectElement} */
  const kept = h("select", { on: { change: chooseKept } }, h("option", { value: "all" }, "All originals"), h("option", { value: "previews" }, "Previews only"));
  const fetchAll = button({ label: "Fetch all originals", icon: "download", onClick: () => keep("all", "The originals come from the members who are online") });
  const free = button({ label: "Free up space", icon: "sparkle", onClick: () => freeSpace(api, use.copies).then(onChange) });

  async function load() {
    use = await api.run("storage", {}, null, { signal });
    const own = use.albums.find(({ album }) => album === me.album);
    const others = use.albums.reduce((sum, album) => sum + (album === own ? 0 : album.bytes), 0);
    const parts = [
      { label: "Originals of this album", colour: "var(--accent)", size: own?.original_bytes ?? 0 },
      { label: "Its previews", colour: "#6fb1c9", size: own?.preview_bytes ?? 0 },
      { label: "Its trash", colour: "#c98a7d", size: own?.trash_bytes ?? 0 },
      { label: "Other albums", colour: "#9a8fc7", size: others },
      { label: "Set aside", colour: "#c9b26f", size: use.set_aside.reduce((sum, folder) => sum + folder.bytes, 0) },
      { label: "Database and other files", colour: "#9a9ca1", size: use.other_bytes },
    ].filter(({ size }) => size > 0);
    const whole = Math.max(use.limit ?? 0, parts.reduce((sum, { size }) => sum + size, 0));
    fill(used, h("strong", null, bytes(use.bytes)), use.limit ? ` of ${bytes(use.limit)} used` : " used, no limit");
    fill(bar, parts.map(({ colour, size }) => barPart({ colour, share: size / whole })));
    fillList(legend, parts.map(({ label, colour, size }) => ({ label, colour, text: bytes(size) })), legendRow);
    fillList(aside, use.set_aside, asideNote);
    aside.hidden = use.set_aside.length === 0;
    const isAbove = use.limit && use.bytes > use.limit;
    fill(limitText, `${bytes(use.disk_room)} free on the disk.`, Boolean(isAbove) && " Above the limit: originals go once other machines have them.");
    const [here, all] = [own?.originals_here ?? 0, own?.originals ?? 0];
    fill(originals, h("strong", null, here.toLocaleString("en")), ` of ${all.toLocaleString("en")} on this machine`);
    originalsBar.value = all && here / all;
    kept.value = own?.keep ?? "all";
    fetchAll.hidden = here === all || kept.value !== "all";
    free.hidden = !here;
  }

  const setLimit = button({ label: "Set a limit", icon: "storage", onClick: () => askForLimit(api, use.limit).then(onChange) });
  const element = h(
    "div",
    { class: "room" },
    h("section", { class: "card column" }, h("h2", null, "Room on this machine"), used, bar, legend, aside, limitText, h("div", { class: "row" }, setLimit)),
    h(
      "section",
      { class: "card column" },
      h("h2", null, "Originals of this album"),
      originals,
      originalsBar,
      h("p", { class: "muted" }, "You see every photo either way. An original that is not here is fetched when you need it."),
      h("label", { class: "field" }, "This machine keeps", kept),
      h("div", { class: "row" }, free, fetchAll),
    ),
  );
  return { element, load };
}
