// What can be done with an album as a whole.

import { home } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { change, progress, showError } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { refreshViews } from "../core/news.js";
import { addressParts, go } from "../core/router.js";
import { bytes } from "../core/text.js";
import { endingNote } from "../sharing/audience.js";
import { offerToKeep } from "./keeping.js";
import { membersField } from "./members_of.js";
import { withNameOffer } from "./name_offer.js";

/** @typedef {{api: import("../core/api.js").Api, me: {album: string, role?: string}, deleted?: boolean}} Target */

const NAMES_SHOWN = 5;
/** Each of the owner's computers may have deleted an album while they were apart. */
const DELETIONS_MAX = 8;

/** @param {string[]} names */
const firstNames = (names) => names.slice(0, NAMES_SHOWN).join(", ") + (names.length > NAMES_SHOWN ? ", …" : "");

/** A phone's keyboard puts a space after each word that it completes, and a name cannot end with one. @param {string} value */
export const nameField = (value) => withNameOffer(field(t("Name of the album"), "name", { value, placeholder: t("Summer by the lake"), "data-trimmed": "yes" }));

/** @param {string} value */
export function codeField(value) {
  const exact = { autocapitalize: "none", spellcheck: false };
  const place = field(t("Where its vault is, if that is a folder or in your own network"), "vault", { ...exact, required: false });
  const showPlaceFor = (/** @type {string} */ text) => (place.hidden = !/calotype:/i.test(text));
  const input = (/** @type {Event} */ { target }) => showPlaceFor(/** @type {HTMLInputElement} */ (target).value);
  showPlaceFor(value);
  return [field(t("Code or link"), "code", { ...exact, value, placeholder: "7-carpet-monkey-lamp", on: { input } }), place];
}

export function askNewAlbum(name = "") {
  // The form does not wait for its second field, because people begin to type the name at once.
  const members = h("div", { hidden: true });
  membersField().then((field) => field && members.replaceWith(field));

  const fields = [nameField(name), members];
  return formDialog({ title: t("New album"), fields, yes: t("Make it"), submit: (values) => home.run("create-album", values) });
}

export async function makeAlbum() {
  const made = await askNewAlbum();
  if (made) go(`#/album/${made.album_id}`);
}

export async function joinAlbum() {
  const joined = await formDialog({
    title: t("Join with a code"),
    fields: [h("p", { class: "muted" }, t("Type the number and the three words that you were told, or paste a link.")), codeField("")],
    yes: t("Join"),
    submit: (values, options) => home.run("join", values, null, options),
  });
  if (joined && "album_id" in joined) go(`#/album/${joined.album_id}`);
}

/** @param {Target} target */
async function rename({ api, me }) {
  const answer = await formDialog({ title: t("Rename the album"), fields: nameField(me.album), yes: t("Rename"), submit: (values) => api.run("rename-album", values) });
  if (!answer) return;
  me.album = answer.album;
  await change(api, answer, t("Renamed to {name}", { name: answer.album }));
}

/** @param {Target} target */
async function describe({ api }) {
  /** @type {import("../core/types.js").Home | undefined} */
  const known = await home.get("api/home").catch(showError);
  if (!known) return;
  const value = known.albums.find(({ id }) => id === api.id)?.description ?? "";
  const answer = await formDialog({
    title: t("Describe the album"),
    subject: String(api.id),
    fields: h("label", { class: "field" }, t("Description"), h("textarea", { name: "text", value, rows: 3, dir: "auto" })),
    yes: t("Save"),
    submit: ({ text }) => api.run("describe-album", { text: text.trim() || null }),
  });
  if (answer) await change(api, answer, t("Description saved"));
}

/** @param {Target} target */
async function deleteAlbum({ api, me }) {
  const [keeping, list] = await Promise.all([offerToKeep(api, me.album).catch(showError), api.get("api/members").catch(showError)]);
  if (!keeping || !list) return;

  const text = [
    h("p", null, t("Until you leave it, you can restore it from the trash.")),
    list.members.length > 1 && h("p", null, t("The other members keep their copies, but cannot change them.")),
    endingNote(list.published),
    keeping.offer,
  ];
  if (!(await confirm({ title: t("Delete {album}?", { album: me.album }), text, yes: t("Delete the album"), danger: true }))) return;

  const kept = await keeping.keepIfTicked().catch(showError);
  if (!kept) return;

  const doneText = [t("Deleted {album}", { album: me.album }), kept.text].filter(Boolean).join(" · ");
  if (await change(api, api.run("delete-album"), doneText)) go("#/albums");
}

/**
 * The id of the command by which the user has deleted an album, if they can take that back.
 * @param {string | null} albumId
 */
async function findDeletion(albumId) {
  const { albums } = await home.run("whole-trash", { only: albumId, limit: 0 });
  return albums.find(({ id }) => id === albumId)?.deletion;
}

/** @param {Target} target */
export async function restoreAlbum({ api, me }) {
  async function undoDeletions() {
    /** @type {string[]} */
    const commands = [];
    for (let deletion = await findDeletion(api.id); deletion && commands.length < DELETIONS_MAX; deletion = await findDeletion(api.id)) {
      const undone = await api.run("undo", { commands: [deletion] });
      if (!undone.commands.length) break;
      commands.unshift(...undone.commands);
    }
    return { commands };
  }

  await change(api, undoDeletions(), ({ commands }) => (commands.length ? t("Restored {album}", { album: me.album }) : t("Nothing was left to undo")));
  refreshViews();
}

/** @param {string[]} names Of the vaults. */
const onlyInVaultsText = (names) =>
  tn(names.length, "The vault {names} has the only known copy of some originals. Keep it.", "The vaults {names} have the only known copy of some originals. Keep them.", {
    names: firstNames(names),
  });

/** @param {Target} target */
export async function quit({ api, me }) {
  const question = await api.run("quit-album").catch(showError);
  if (!question) return;

  const keeping = await offerToKeep(question.here ? api : null, me.album).catch(showError);
  if (!keeping) return;

  /** @type {string[]} */
  const lost = question.last_copies;
  /** @type {string[]} */
  const unconfirmed = question.unconfirmed;
  const own = question.own_originals;
  const vaults = question.only_in_vaults ?? [];
  const text = [
    h("p", null, t("Its photos are removed from this computer. You cannot undo this."), question.bytes > 0 && ` ${t("That frees about {size}.", { size: bytes(question.bytes) })}`),
    lost.length > 0 && h("p", { class: "problem" }, tn(lost.length, "No other computer has {n} photo: {names}", "No other computer has {n} photos: {names}", { names: firstNames(lost) })),
    unconfirmed.length > 0 && h("p", { class: "problem" }, t("Too few members are online to confirm these: {names}", { names: firstNames(unconfirmed) })),
    own.length > 0 && h("p", { class: "problem" }, t("You added these yourself. They may be left to one other member, and you cannot get them back: {names}", { names: firstNames(own) })),
    vaults.length > 0 && h("p", { class: "problem" }, onlyInVaultsText(vaults)),
    h("p", null, t("Photos that no other member is known to have go to your trash.")),
    keeping.offer,
  ];
  if (!(await confirm({ title: t("Leave {album}?", { album: me.album }), text, yes: t("Leave the album"), danger: true }))) return;

  const kept = await keeping.keepIfTicked().catch(showError);
  if (!kept) return;

  const work = progress(t("Checking the other copies"));
  const onProgress = (/** @type {{done: number, total: number}} */ { done, total }) => work.set(done, total);
  const consent = { quit: { last_copies: lost.length, own_originals: own.length } };
  const report = await api.run("quit-album", { consent }, null, { onProgress }).catch(showError);
  work.end();
  if (!report) return;
  /** @type {{name: string}[]} */
  const aside = report.set_aside;
  const note = aside.length > 0 && t("Set aside: {names}", { names: firstNames(aside.map(({ name }) => name)) });
  await change(api, report, [t("You have left {album}.", { album: me.album }), kept.text, note].filter(Boolean).join(" "));
  if (addressParts()[0] === "album") go("#/albums");
}

/** @param {Target} target */
const handOver = (target) => import("../succession/dialogs.js").then((dialogs) => dialogs.handOver(target)).catch(showError);

/**
 * The items of an album's menu that the user's role allows. Each `onClick` resolves when it is over.
 * @param {Target} target
 */
export function albumActions(target) {
  const isOwner = target.me.role === "owner";
  const restoring = isOwner ? [{ label: t("Restore the album"), icon: "restore", run: restoreAlbum }] : [];
  const items =
    isOwner && !target.deleted
      ? [
          { label: t("Rename"), icon: "pencil", run: rename },
          { label: t("Describe"), icon: "caption", run: describe },
          { label: t("Hand over"), icon: "key", run: handOver },
          { label: t("Delete the album"), icon: "trash", danger: true, run: deleteAlbum },
        ]
      : [...restoring, { label: t("Leave the album"), icon: "leave", danger: true, run: quit }];
  return items.map(({ run, ...item }) => ({ ...item, onClick: () => run(target) }));
}
