// What can be done with an album as a whole.

import { home } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { change, progress, showError } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { go } from "../core/router.js";
import { bytes, count } from "../core/text.js";

/** @typedef {{api: import("../core/api.js").Api, me: {album: string, role?: string}, deleted?: boolean}} Target */

const NAMES_SHOWN = 5;

/** @param {string[]} names */
const firstNames = (names) => names.slice(0, NAMES_SHOWN).join(", ") + (names.length > NAMES_SHOWN ? ", …" : "");

/** @param {string} value */
export const nameField = (value) => field("Name of the album", "name", { value, placeholder: "Summer by the lake" });

/** @param {string} value */
export function codeField(value) {
  const exact = { autocapitalize: "none", spellcheck: false };
  const place = field("Where its vault is, if that is a folder or in your own network", "vault", { ...exact, required: false });
  const showPlaceFor = (/** @type {string} */ text) => (place.hidden = !/calotype:/i.test(text));
  const input = (/** @type {Event} */ { target }) => showPlaceFor(/** @type {HTMLInputElement} */ (target).value);
  showPlaceFor(value);
  return [field("Code or link", "code", { ...exact, value, placeholder: "7-carpet-monkey-lamp", on: { input } }), place];
}

export async function makeAlbum() {
  const made = await formDialog({ title: "New album", fields: nameField(""), yes: "Make it", submit: (values) => home.run("create-album", values) });
  if (made) go(`#/album/${made.album_id}`);
}

export async function joinAlbum() {
  const joined = await formDialog({
    title: "Join with a code",
    fields: [h("p", { class: "muted" }, "Type the number and the three words that you were told, or paste a link."), codeField("")],
    yes: "Join",
    submit: (values, options) => home.run("join", values, null, options),
  });
  if (joined && "album_id" in joined) go(`#/album/${joined.album_id}`);
}

/** @param {Target} target */
async function rename({ api, me }) {
  const answer = await formDialog({ title: "Rename the album", fields: nameField(me.album), yes: "Rename", submit: (values) => api.run("rename-album", values) });
  if (!answer) return;
  me.album = answer.album;
  await change(api, answer, `Renamed to ${answer.album}`);
}

/** @param {Target} target */
async function describe({ api }) {
  /** @type {import("../core/types.js").Home | undefined} */
  const known = await home.get("api/home").catch(showError);
  if (!known) return;
  const value = known.albums.find(({ id }) => id === api.id)?.description ?? "";
  const answer = await formDialog({
    title: "Describe the album",
    fields: h("label", { class: "field" }, "Description", h("textarea", { name: "text", value, rows: 3, dir: "auto" })),
    yes: "Save",
    submit: ({ text }) => api.run("describe-album", { text: text.trim() || null }),
  });
  if (answer) await change(api, answer, "Description saved");
}

/** @param {Target} target */
async function deleteAlbum({ api, me }) {
  const text = "Nobody can change it or be let in any more. Each member is told, and keeps their copy until they quit the album. So do you.";
  if (!(await confirm({ title: `Delete ${me.album}?`, text, yes: "Delete the album", danger: true }))) return;
  if (await change(api, api.run("delete-album"), `Deleted ${me.album}`)) go("#/albums");
}

/** @param {Target} target */
async function quit({ api, me }) {
  const question = await api.run("quit-album").catch(showError);
  if (!question) return;
  /** @type {string[]} */
  const lost = question.last_copies;
  /** @type {string[]} */
  const unconfirmed = question.unconfirmed;
  const text = [
    h("p", null, `You are no member any more, and its photos leave this machine. That frees about ${bytes(question.bytes)}.`),
    lost.length > 0 && h("p", { class: "problem" }, `No other machine has ${count(lost.length, "photo")}: ${firstNames(lost)}`),
    unconfirmed.length > 0 && h("p", { class: "problem" }, `Too few members are online to confirm ${count(unconfirmed.length, "photo")}: ${firstNames(unconfirmed)}`),
    h("p", null, "Photos of which no member proves a copy now are set aside on this machine for 30 days, and then deleted."),
  ];
  if (!(await confirm({ title: `Quit ${me.album}?`, text, yes: "Quit the album", danger: true }))) return;
  const work = progress("Checking the other copies");
  const onProgress = (/** @type {{done: number, total: number}} */ { done, total }) => work.set(done, total);
  const report = await api.run("quit-album", { consent: { "last-copies": lost.length } }, null, { onProgress }).catch(showError);
  work.end();
  if (!report) return;
  /** @type {{name: string}[]} */
  const aside = report.set_aside;
  const note = aside.length > 0 ? `. Set aside for 30 days: ${firstNames(aside.map(({ name }) => name))}` : "";
  if (await change(api, report, `You have quit ${me.album}${note}`)) go("#/albums");
}

/**
 * The items of an album's menu that the user's role allows. Each `onClick` resolves when it is over.
 * @param {Target} target
 */
export function albumActions(target) {
  const items =
    target.me.role === "owner" && !target.deleted
      ? [
          { label: "Rename", icon: "pencil", run: rename },
          { label: "Describe", icon: "caption", run: describe },
          { label: "Delete the album", icon: "trash", danger: true, run: deleteAlbum },
        ]
      : [{ label: "Quit the album", icon: "leave", danger: true, run: quit }];
  return items.map(({ run, ...item }) => ({ ...item, onClick: () => run(target) }));
}
