// What takes the room on this machine, its limit, and freeing space.

import { ApiError } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { button, fill, fillList, h } from "../core/dom.js";
import { change, progress, showError, toast } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { number, t, tn, tParts } from "../core/language.js";
import { bytes } from "../core/text.js";
import { barPart, legendRow } from "./copies.js";

/** @typedef {{album: string, keep: string, bytes: number, originals: number, originals_here: number, original_bytes: number, preview_bytes: number, trash_bytes: number}} AlbumUse */
/** @typedef {{bytes: number, limit: number | null, copies: number, other_bytes: number, disk_room: number, albums: AlbumUse[], set_aside: SetAside[]}} StorageUse */
/** @typedef {{name: string, path: string, files: string[], bytes: number}} SetAside */
/** @typedef {import("../core/api.js").Api} Api */

const GIGABYTE = 1e9;
/** The node's smallest limit, in GB. */
const LIMIT_MIN = 0.02;

/** @type {(api: Api, limit: number | null) => Promise<unknown>} */
const askForLimit = (api, limit) =>
  formDialog({
    title: t("Limit the disk space"),
    fields: [
      h("p", null, t("Beyond the limit this computer keeps previews only, and downloads an original when you need it. The last copy of a photo always stays.")),
      field(t("Limit in GB, for all albums (empty for none)"), "limit", { type: "number", min: LIMIT_MIN, max: 1e6, step: "any", required: false, value: limit && limit / GIGABYTE }),
    ],
    yes: t("Save"),
    submit: (values) => api.run("storage", { set: { limit: values.limit ? Math.round(Number(values.limit) * GIGABYTE) : null } }),
  });

/** @type {(api: Api, copies: number) => Promise<void>} */
async function freeSpace(api, copies) {
  const proof = tn(
    copies,
    "An original leaves this computer only after another computer has proved that it has it.",
    "An original leaves this computer only after {n} other computers have proved that they have it.",
  );
  const text = `${proof} ${t("You see every photo either way. An original that is not here is downloaded when you need it.")}`;
  if (!(await confirm({ title: t("Free up space?"), text, yes: t("Free up space") }))) return;
  const stop = new AbortController();
  const work = progress(t("Freeing up space"), () => stop.abort());
  try {
    const options = { signal: stop.signal, onProgress: (/** @type {{done: number, total: number}} */ { done, total }) => work.set(done, total) };
    const answer = await api.run("free-space", {}, null, options).catch((error) => {
      if (error instanceof ApiError && error.reply.freed) return /** @type {import("../../replies.js").FreedSpace} */ (error.reply);
      throw error;
    });
    const reasons = [
      answer.kept.length > 0 && tn(answer.kept.length, "Kept {n} original: too few computers that are online have a copy.", "Kept {n} originals: too few computers that are online have a copy."),
      answer.kept.length > 0 && t("Photos that you added usually need another computer of yours, or two other members."),
      answer.only_on_this_computer > 0 && t("No other computer has a copy: the other copies are on this one too."),
      answer.pinned.length > 0 && t("Kept because they are pinned: {n}.", { n: answer.pinned.length }),
      answer.needed > 0 && t("Kept because they are needed as previews or for a trash: {n}.", { n: answer.needed }),
    ];
    toast([answer.freed.length ? t("Freed {size}.", { size: bytes(answer.bytes) }) : t("Nothing was freed."), ...reasons].filter(Boolean).join(" "));
  } catch (error) {
    showError(error);
  }
  work.end();
}

/** @param {SetAside} folder */
function asideNote({ name, files, bytes: size }) {
  const what = t("Set aside from {name}: {photos}, {size}.", { name, photos: tn(files.length, "{n} photo", "{n} photos"), size: bytes(size) });
  return h("p", { class: "muted" }, what, " ", h("a", { href: "#/trash" }, t("You find them in the trash.")));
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
  const legend = h("ul", { class: "legend", "aria-label": t("What takes the disk space") });
  const originalsBar = h("progress", { "aria-label": t("Originals on this computer") });
  const keep = (/** @type {string} */ kept, /** @type {string} */ text) => change(api, api.run("storage", { set: { keep: kept } }), text).then(onChange);
  const chooseKept = () => keep(kept.value, kept.value === "all" ? t("This computer keeps all originals") : t("This computer keeps previews only"));
  /** @type {HTMLSelectElement} */
  const kept = h("select", { on: { change: chooseKept } }, h("option", { value: "all" }, t("All originals")), h("option", { value: "previews" }, t("Previews only")));
  const fetchAll = button({ label: t("Download all originals"), icon: "download", onClick: () => keep("all", t("The originals come from the members who are online")) });
  const free = button({ label: t("Free up space"), icon: "sparkle", onClick: () => freeSpace(api, use.copies).then(onChange) });

  async function load() {
    use = await api.run("storage", {}, null, { signal });
    const own = use.albums.find(({ album }) => album === me.album);
    const others = use.albums.reduce((sum, album) => sum + (album === own ? 0 : album.bytes), 0);
    const parts = [
      { label: t("Originals of this album"), colour: "var(--accent)", size: own?.original_bytes ?? 0 },
      { label: t("Its previews"), colour: "#6fb1c9", size: own?.preview_bytes ?? 0 },
      { label: t("Its trash"), colour: "#c98a7d", size: own?.trash_bytes ?? 0 },
      { label: t("Other albums"), colour: "#9a8fc7", size: others },
      { label: t("Set aside"), colour: "#c9b26f", size: use.set_aside.reduce((sum, folder) => sum + folder.bytes, 0) },
      { label: t("Database and other files"), colour: "#9a9ca1", size: use.other_bytes },
    ].filter(({ size }) => size > 0);
    const whole = Math.max(use.limit ?? 0, parts.reduce((sum, { size }) => sum + size, 0));
    const size = h("strong", null, bytes(use.bytes));
    fill(used, use.limit ? tParts("{size} of {limit} used", { size, limit: bytes(use.limit) }) : tParts("{size} used, no limit", { size }));
    fill(bar, parts.map(({ colour, size }) => barPart({ colour, share: size / whole })));
    fillList(legend, parts.map(({ label, colour, size }) => ({ label, colour, text: bytes(size) })), legendRow);
    fillList(aside, use.set_aside, asideNote);
    aside.hidden = use.set_aside.length === 0;
    const isAbove = use.limit && use.bytes > use.limit;
    fill(limitText, t("{size} free on the disk.", { size: bytes(use.disk_room) }), " ", Boolean(isAbove) && t("Above the limit: originals go once other computers have them."));
    const [here, all] = [own?.originals_here ?? 0, own?.originals ?? 0];
    fill(originals, tParts("{here} of {all} on this computer", { here: h("strong", null, number(here)), all }));
    originalsBar.value = all && here / all;
    kept.value = own?.keep ?? "all";
    fetchAll.hidden = here === all || kept.value !== "all";
    free.hidden = !here;
  }

  const setLimit = button({ label: t("Set a limit"), icon: "storage", onClick: () => askForLimit(api, use.limit).then(onChange) });
  const element = h(
    "div",
    { class: "room" },
    h("section", { class: "card column" }, h("h2", null, t("Disk space on this computer")), used, bar, legend, aside, limitText, h("div", { class: "row" }, setLimit)),
    h(
      "section",
      { class: "card column" },
      h("h2", null, t("Originals of this album")),
      originals,
      originalsBar,
      h("p", { class: "muted" }, t("You see every photo either way. An original that is not here is downloaded when you need it.")),
      h("label", { class: "field" }, t("This computer keeps"), kept),
      h("div", { class: "row" }, free, fetchAll),
    ),
  );
  return { element, load };
}
