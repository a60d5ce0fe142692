// Tells the user of hand-overs and of albums that somebody has continued, each with the button for the next step.

import { albumApi } from "../core/api.js";
import { button, fillList, h, useStyle } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { recall, remember } from "../core/memory.js";
import { nameOf } from "../core/names.js";
import { go } from "../core/router.js";
import { listed } from "../core/text.js";
import { apartText, followSuccessions } from "./splits.js";

/** @typedef {import("../../replies.js").SuccessionNote} NodeNote */
/** @typedef {Pick<NodeNote, "album" | "album_id" | "user" | "next_id" | "text"> & {kind: NodeNote["kind"] | "alone", apart: string[]}} Note */

const ALBUMS_NAMED_MAX = 3;

/** A rival is an offer against which the user has decided already, and a namesake explains an invitation. */
const ONLY_WITH_ALBUMS = ["rival", "namesake"];

/** The notes about an album that somebody has continued. */
const OFFERS = ["offered", "rival", "left-out"];

const dialogs = () => import("./dialogs.js");

/** @param {Note} note */
const closedKey = ({ kind, album_id, next_id, user }) => `closed.${kind}.${next_id ?? album_id}.${user}`;

/**
 * The node's notes, each with the members who use another album, and a note for each album that only the user uses after a takeover.
 * @type {(known: import("./splits.js").Successions) => Note[]}
 */
function notesOf({ notes, splits = [] }) {
  const apartIn = new Map(splits.map((split) => [split.album_id, split.apart]));

  // An offer stays in the album after its heir has gone back. It is of no interest while nobody uses that album.
  const current = notes.filter(({ kind, followers }) => !OFFERS.includes(kind) || followers > 0);
  const alone = splits.filter((split) => split.was_taken_over && split.way_back && !split.together);
  return [
    ...alone.map(({ album, album_id, way_back, apart }) => ({ kind: /** @type {const} */ ("alone"), album, album_id, user: "", next_id: way_back, text: "", apart })),
    ...current.map((note) => ({ ...note, apart: apartIn.get(note.album_id) ?? [] })),
  ];
}

/**
 * Puts together the notes that differ only in their album, since somebody may inherit thirty.
 * @param {Note[]} notes
 */
function grouped(notes) {
  /** @type {Map<string, Note[]>} */
  const groups = new Map();
  for (const note of notes) {
    const key = `${note.kind} ${note.user}`;
    groups.set(key, [...(groups.get(key) ?? []), note]);
  }
  return [...groups.values()];
}

/**
 * @param {Note[]} group
 * @returns {{text: string, label?: string, run?: () => Promise<unknown>}}
 */
function describe(group) {
  const [first] = group;
  const who = nameOf(first.user);
  const albums = group.length > ALBUMS_NAMED_MAX ? tn(group.length, "{n} album", "{n} albums") : listed(group.map(({ album }) => album));
  const target = { api: albumApi(first.album_id), me: { album: first.album } };
  const goAlong = async () => (await dialogs()).goAlong(group.flatMap(({ next_id }) => next_id ?? []));

  const apart = [...new Set(group.flatMap((note) => note.apart))];
  const withApart = (/** @type {string} */ text) => (apart.length ? `${text} ${apartText(apart)}` : text);

  switch (first.kind) {
    case "alone":
      return { text: withApart(t("Only you use {albums}.", { albums })), label: t("Go back"), run: goAlong };
    case "handed-over":
      return { text: t("{who} has handed {albums} over to you.", { who, albums }), label: t("Become the owner"), run: async () => (await dialogs()).continueAlbum(target) };
    case "awaits-heir":
      return { text: t("{who} has yet to accept {albums}.", { who, albums }), label: t("Stay the owner"), run: async () => (await dialogs()).takeBack(group.map(({ album_id }) => album_id)) };
    case "offered":
    case "rival":
      return { text: withApart(t("{who} has continued {albums}.", { who, albums })), label: t("See the offer"), run: goAlong };
    case "left-out":
      return { text: withApart(t("{who} has continued {albums} without you. Your photos stay.", { who, albums })) };
    case "namesake":
      return { text: t("{who} is no longer a member of {albums}. The invitation below is to another album of that name.", { who, albums }) };
    case "heir-removed":
      return { text: t("{who} is no longer a member under the former owner, but gets what you add to {albums}.", { who, albums }), label: t("Go back"), run: goAlong };
    case "other-heir-named":
      return { text: t("You went along with somebody else, but {who} was named as the new owner of {albums}.", { who, albums }), label: t("See the offer"), run: goAlong };
    case "continued-twice": {
      const text = t("{who} uses another album in place of {albums}, so you do not get each other’s new photos.", { who, albums });
      return first.next_id ? { text, label: t("See the offer"), run: goAlong } : { text };
    }
    case "removed":
      return { text: t("{who} was removed under the former owner, but is still in {albums}.", { who, albums }), label: t("Members"), run: async () => go(`#/album/${first.album_id}/members`) };
    case "member-behind":
      return { text: t("{who} was let in under the former owner, but is not in {albums}.", { who, albums }), label: t("Members"), run: async () => go(`#/album/${first.album_id}/members`) };
    default:
      return { text: first.text };
  }
}

/**
 * A list that is hidden while there is nothing to tell. Above photos a note can be closed; the page of albums always has it.
 * @param {{albumId?: string | null, isAbovePhotos: boolean, namesApart?: boolean, signal: AbortSignal}} options
 *   Without `albumId` it is about all albums. `namesApart` is false where the page itself says who uses another album.
 */
export function successionNotes({ albumId, isAbovePhotos, namesApart = true, signal }) {
  const list = h("ul", { class: "succession-notes", hidden: true });

  /** @param {Note[]} group */
  function row(group) {
    const { text, label, run } = describe(group);
    const close = () => {
      for (const note of group) remember(closedKey(note), "yes");
      load().catch(showError);
    };
    return h(
      "li",
      null,
      h("div", { class: "row grows" }, h("p", null, text), label && button({ label, kind: "primary", onClick: () => run?.().catch(showError) })),
      isAbovePhotos && button({ label: t("Close"), icon: "close", iconOnly: true, kind: "plain", onClick: close }),
    );
  }

  /** @param {Note} note */
  function isWanted(note) {
    // After a real takeover the user may stay alone for good. Then it is enough that Members says so.
    if (!isAbovePhotos) return note.kind !== "alone";
    return !ONLY_WITH_ALBUMS.includes(note.kind) && !recall(closedKey(note));
  }

  /** @param {import("./splits.js").Successions} known */
  async function draw(known) {
    const wanted = notesOf(namesApart ? known : { ...known, splits: [] }).filter(isWanted);
    const groups = grouped(wanted).filter((group) => !albumId || group.some((note) => note.album_id === albumId));
    // A button that acts on one album takes the first of its group.
    for (const group of groups) group.sort((one, other) => Number(other.album_id === albumId) - Number(one.album_id === albumId));

    if (groups.length) await useStyle(import.meta.url, "succession.css");
    fillList(list, groups, row);
    list.hidden = !groups.length;
  }

  const load = followSuccessions(draw, signal);
  return list;
}
