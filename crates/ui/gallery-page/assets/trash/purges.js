// Deleting for good, and the list of such deletions with how far each has come.

import { albumApi, allAlbums } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { button, fillList, h } from "../core/dom.js";
import { change, showError, toast } from "../core/feedback.js";
import { locale, t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { machineName } from "../core/people.js";
import { isAtLeast } from "../core/rights.js";
import { ago, listed } from "../core/text.js";

/** @typedef {{user: string, label: string | null, state: string}} Device */
/** @typedef {import("./view.js").TrashedAlbum} TrashedAlbum */
/**
 * @typedef {object} Row One deletion.
 * @property {(import("../../replies.js").PurgeEntry & {album: TrashedAlbum})[]} parts One for each of its albums.
 * @property {string} text
 * @property {string} detail
 * @property {boolean} mayCallBack
 */

const NAMES_SHOWN = 3;
const IN_ALBUM_SHOWN = 20;
const PURGES_SHOWN = 5;

/** @param {number} seconds */
export function expiryText(seconds) {
  const [n, unit] = seconds >= 86_400 ? [seconds / 86_400, "day"] : seconds >= 3600 ? [seconds / 3600, "hour"] : [Math.ceil(seconds / 60), "minute"];
  const period = Math.round(n).toLocaleString(locale, { style: "unit", unit, unitDisplay: "long" });
  return t("Photos stay here for {period}, and are then deleted permanently.", { period });
}

/** @param {{name: string}[]} images */
function namesOf(images, shown = NAMES_SHOWN) {
  const names = images.slice(0, shown).map(({ name }) => name);
  return listed(images.length > shown ? [...names, tn(images.length - shown, "{n} more", "{n} more")] : names);
}

/**
 * What a deletion does not reach after a change of owner.
 * @param {{former_vaults?: {name: string}[], successions?: {kind: string}[]}} reply
 */
function outOfReachTexts({ former_vaults: vaults = [], successions = [] }) {
  const names = new Set(vaults.map(({ name }) => name));
  const texts = [...names].map((name) => t("The vault {name} keeps its copies from before the album got a new owner.", { name }));
  if (successions.some(({ kind }) => kind === "purge-out-of-reach")) texts.push(t("Some members have gone on with a new owner. Their album keeps its copies."));
  return texts;
}

/** @param {string} text */
const problemLine = (text) => h("p", { class: "problem" }, text);

/** @type {(albums: TrashedAlbum[], labels: Map<string, string>) => Promise<unknown>} */
export function emptyTrash(albums, labels) {
  const hasMoved = albums.some(({ moved }) => moved > 0);
  const remark = hasMoved ? t("Moved photos stay in their new albums.") : "";
  return deleteForGood({ albums: albums.map(({ id }) => id) }, null, labels, remark);
}

/**
 * Asks, then deletes exactly the files that the question has listed.
 * @param {object} fields They say in which trashes.
 * @param {import("../core/types.js").ImageId[] | null} photos Null stands for all that is in these.
 * @param {Map<string, string>} labels What the page calls the photos, by their hashes.
 * @param {string} [remark] A further line of the question.
 */
export async function deleteForGood(fields, photos, labels, remark) {
  /** @type {(more?: object) => Promise<import("../core/types.js").ChangedPhotos>} */
  const purge = (more) => /** @type {Promise<any>} */ (allAlbums.run("purge", { ...fields, ...more }, photos));
  const facts = await purge().catch(showError);
  if (!facts) return;

  const asked = facts.albums.filter((album) => album.fingerprint);
  if (!asked.length) return toast(t("Nothing here can be deleted by you: others added it, or the album still needs it"));
  const files = /** @type {import("../../replies.js").PurgedImage[]} */ (/** @type {unknown} */ (facts.images));
  const question = { overruled: [], set_aside_by: [], also_in: [], last_copies: 0, ...facts, images: [...new Map([...files].sort((one, other) => Number(one.in_album) - Number(other.in_album)).map((file) => [file.hash, file])).values()] };

  // What is still in the album keeps the name under which the user finds it there.
  for (const image of question.images.filter(({ in_album: inAlbum }) => !inAlbum)) {
    image.name = labels.get(image.hash) ?? (image.is_version ? t("An edited photo") : image.name);
  }
  const versions = question.images.filter((/** @type {{is_version: boolean}} */ image) => image.is_version).length;
  const inAlbum = question.images.filter((/** @type {{in_album: boolean}} */ image) => image.in_album);
  const names = namesOf(inAlbum, IN_ALBUM_SHOWN);
  const alsoGoing = tn(
    inAlbum.length,
    "{names} is in the album, not in the trash, and will be deleted too.",
    "{names} are in the album, not in the trash, and will be deleted too.",
    { names },
  );
  const marked = new Set(question.overruled.map((work) => work.hash));
  const withWork = question.images.filter((image) => marked.has(image.hash));
  /** @type {{user: string, images: string[], here?: string[], may_delete?: boolean}[]} */
  const keepers = question.set_aside_by;
  const keptLines = keepers.map(({ user, images: kept, here, may_delete: mayDelete }) => {
    const values = { who: nameOf(user), names: namesOf(kept.map((name) => ({ name }))) };
    const keptHere = here && t("{who} may have no copy of {names}, so this computer sets one aside.", { who: values.who, names: namesOf(here.map((name) => ({ name }))) });
    const keptThere = mayDelete
      ? t("{who} added {names} and may keep no copy: they have left the album or stayed behind in an earlier one, or their computer has never connected to this one or runs an older calotype.", values)
      : t("{who} added {names} and is told. Copies on their computer are set aside, not deleted.", values);
    const mayBeGone = (here?.length ?? 0) < kept.length && t("Unless {who} keeps an intact copy, what is not set aside here may be permanently gone.", { who: values.who });
    return h("p", null, [keptThere, keptHere, mayBeGone].filter(Boolean).join(" "));
  });
  const text = [
    h("p", null, t("{names} will be deleted for all members.", { names: namesOf(question.images) })),
    remark && h("p", null, remark),
    versions > 0 && h("p", null, tn(versions, "That includes {n} edited version.", "That includes {n} edited versions.")),
    inAlbum.length > 0 && h("p", { class: "problem" }, alsoGoing),
    withWork.length > 0 && h("p", { class: "problem" }, t("Somebody worked on {names} without knowing of the removal.", { names: namesOf(withWork, IN_ALBUM_SHOWN) })),
    question.last_copies < question.images.length && h("p", null, t("This computer deletes the files at once. The others hide them at once and delete them later; until then you can cancel the deletion.")),
    ...keptLines,
    ...question.also_in.map(({ album, images: shown }) =>
      problemLine(t("The album {album} still shows {names}.", { album, names: namesOf(shown.map((name) => ({ name }))) })),
    ),
    ...outOfReachTexts(question).map(problemLine),
    question.last_copies > 0 && h("p", { class: "problem" }, t("No other computer has {n} of them, so nothing can bring that back.", { n: question.last_copies })),
  ];
  const title = tn(question.images.length - versions || versions, "Delete {n} photo permanently?", "Delete {n} photos permanently?");
  if (!(await confirm({ title, text, yes: t("Delete permanently"), danger: true }))) return;

  // An album that has refused the question is asked again, so that the message says what is not deleted.
  const consents = Object.fromEntries(asked.map(({ id, fingerprint }) => [id, fingerprint]));
  await change(allAlbums, purge({ listed: consents }), ({ done, left_in_trash: left }) =>
    tn(done, "Deleted {n} photo permanently", "Deleted {n} photos permanently") + (left ? ` · ${t("{n} left: others added them, or the album still needs them", { n: left })}` : ""),
  );
}

/**
 * What to say of images that are in the album again, if some have come without their files; else empty.
 * @param {{name: string, copies: number, lost?: boolean}[]} images
 */
export function withoutCopyText(images) {
  const lacking = images.filter(({ copies }) => !copies);
  if (!lacking.length) return "";
  const names = namesOf(lacking);
  if (lacking.every(({ lost }) => lost)) return t("Listed again, but no member has the original of {names}", { names });
  return t("Listed again, but no copy is known of {names}", { names });
}

/** @param {Device[]} devices */
function stateOf(devices) {
  const waiting = devices.filter(({ state }) => state !== "deleted").map(({ user, label }) => machineName(user, label));
  return waiting.length ? t("may still be on {computers}", { computers: listed([...new Set(waiting)]) }) : t("gone from every computer");
}

/** @type {(user: string, me: import("../core/types.js").Me) => string} */
export const byText = (user, me) => (user === me.user ? t("by you") : t("by {who}", { who: nameOf(user) }));

/**
 * @param {import("../core/types.js").Me} me
 * @param {() => unknown} onChange
 * @param {AbortSignal} signal
 */
export function purgeList(me, onChange, signal) {
  const list = h("ul", { class: "card list purges" });
  const outOfReach = h("div");
  const element = h("section", { class: "column", hidden: true }, h("h2", null, t("Deleted permanently")), outOfReach, list);
  let lastLoad = 0;

  /** @param {Row["parts"]} parts */
  async function callBack(parts) {
    const replies = [];
    for (const { album, id } of parts) replies.push(await albumApi(album.id).run("call-back", { digits: id }));
    return { restored: replies.flatMap(({ restored }) => restored), commands: replies.flatMap(({ commands }) => commands) };
  }

  /** @type {(parts: Row["parts"], isOnlyAlbum: boolean) => Row} The parts are those of one deletion. */
  function rowOf(parts, isOnlyAlbum) {
    const [{ user, at }] = parts;
    const images = [...new Map(parts.flatMap((part) => part.images).map((image) => [image.hash, image])).values()];
    const albums = listed(parts.map(({ album }) => album.name));
    const detail = [!isOnlyAlbum && albums, `${byText(user, me)}, ${ago(at)}`, stateOf(parts.flatMap(({ devices }) => devices))];

    const isUnderWay = parts.some(({ seconds_left: secondsLeft, devices }) => secondsLeft > 0 && devices.some(({ state }) => state !== "deleted"));
    const mayCallBack = isUnderWay && parts.every(({ album }) => isAtLeast(album.card, user === me.user ? "contributor" : "curator"));
    return { parts, text: namesOf(images), detail: detail.filter(Boolean).join(" · "), mayCallBack };
  }

  /** @param {Row} purge */
  const row = ({ parts, text, detail, mayCallBack }) => {
    const onClick = () => change(allAlbums, callBack(parts), ({ restored }) => withoutCopyText(restored) || t("Deletion cancelled")).then(onChange);
    const words = h("div", { class: "grows" }, h("p", null, text), h("small", { class: "muted" }, detail));
    return h("li", null, words, mayCallBack && button({ label: t("Cancel deletion"), onClick }));
  };

  /** @type {(album: TrashedAlbum, reply: import("../core/types.js").Commands["purges"]) => Row["parts"]} */
  function partsIn(album, { purges, purged_edits: edits = [] }) {
    return purges.map((purge) => {
      const photos = purge.images.filter(({ hash }) => !edits.includes(hash));
      const images = photos.length > 0 ? photos : purge.images.map((image) => ({ ...image, name: t("An edited photo") }));
      return { ...purge, images, album };
    });
  }

  /** @type {(albums: TrashedAlbum[], isOnlyAlbum: boolean) => Promise<void>} */
  async function load(albums, isOnlyAlbum) {
    const thisLoad = ++lastLoad;

    // Each list asks an album's members, so only the albums with the last deletions are asked.
    const asked = albums.filter((album) => album.last_purge);
    asked.sort((one, other) => (other.last_purge ?? "").localeCompare(one.last_purge ?? ""));
    asked.splice(PURGES_SHOWN);

    const parts = [];
    const warnings = new Set();
    for (const album of asked) {
      const reply = await albumApi(album.id).run("purges", { limit: PURGES_SHOWN }, null, { signal });
      if (thisLoad !== lastLoad) return;
      parts.push(...partsIn(album, reply));
      for (const warning of outOfReachTexts(reply)) warnings.add(warning);
    }

    fillList(outOfReach, [...warnings], problemLine);
    outOfReach.hidden = !warnings.size;
    parts.sort((one, other) => other.at.localeCompare(one.at));
    /** @type {Record<string, Row["parts"]>} */
    const byDeletion = {};
    for (const part of parts) (byDeletion[part.change ?? part.id] ??= []).push(part);
    const rows = Object.values(byDeletion).map((together) => rowOf(together, isOnlyAlbum));
    fillList(list, rows, row);
    element.hidden = !rows.length;
  }

  return { element, load };
}
