// Says what a member did.

import { h } from "../core/dom.js";
import { isEnglish, t, tParts, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { shownName } from "../core/edit_names.js";
import { ROLES } from "../members/roles.js";

/** @import { Entry } from "./runs.js" */
/** @typedef {Entry["did"][number]} Effect */
/** @typedef {{kind: "edited" | "merged" | "look-off" | "edit-off" | "taken-back", photos: number, name: string}} Edit */
/** @typedef {[import("../core/dom.js").Child, (string | null)?]} Sentence With the words or the value that it is about. */

/** What else a command with one of these did is a part of it. */
const LEADING = ["purged", "called-back", "created", "added", "restored", "removed"];
const DETAIL_MAX = 200;

/**
 * What a sentence calls the photos. Versions whose photos are not among them are counted as files.
 * @type {(counts: {photos: number, files: number}, first?: {name: string}) => string}
 */
function named({ photos, files }, first) {
  if ((photos || files) === 1 && first?.name) return shownName(first.name);
  return photos ? tn(photos, "{n} photo", "{n} photos") : tn(files, "{n} file", "{n} files");
}

/** @type {(who: Element, edit: Edit) => Sentence} */
function ofEdit(who, { kind, photos, name }) {
  const values = { who, what: named({ photos, files: 0 }, { name }) };
  switch (kind) {
    case "edited": return [tParts("{who} edited {what}", values)];
    case "merged": return [tParts("The edits of {what} were merged", { what: values.what })];
    case "look-off": return [tParts("{who} took the look off {what}", values)];
    case "edit-off": return [tParts("{who} took the edit off {what}", values)];
    case "taken-back": return [tParts("{who} took back the edit of {what}", values)];
  }
}

/** @type {(who: Element, effect: Extract<Effect, {kind: "noted"}>) => Sentence | undefined} */
function ofNotes(who, { field, count, photos, notes }) {
  const values = { who, what: named({ photos, files: count }, notes[0]) };
  const [{ key, value }] = notes;
  const ifAlike = (/** @type {string | null} */ text) => (notes.every((note) => note.key === key && note.value === value) ? text : null);
  switch (String(field)) {
    case "comment": return ifAlike(value) === "♥" ? [tParts("{who} gave {what} a heart", values)] : [tParts("{who} commented on {what}", values), ifAlike(value)];
    case "caption": return [tParts("{who} changed the caption of {what}", values), ifAlike(value)];
    case "tag": return [tParts("{who} changed the tags of {what}", values), ifAlike(`${value === null ? "−" : "+"} ${key}`)];
    case "person": return [tParts("{who} changed who is in {what}", values), ifAlike(`${value === null || value === "no" ? "−" : "+"} ${key}`)];
    case "name": return [tParts("{who} renamed {what}", values)];
    case "taken": return [tParts("{who} changed the date of {what}", values)];
    case "place": return [tParts("{who} changed the place of {what}", values)];
    case "turn": return [tParts("{who} turned {what}", values)];
    case "top": return [tParts("{who} chose which version of {what} is shown", values)];
    case "published":
      // The terms of a link are words in the key of one of its notes (`entrances/announcements.rs`).
      if (notes.some((note) => note.key.split(" ").includes("tv"))) return [tParts("{who} has connected a TV.", values)];
      return [value === "a guest link" ? tParts("{who} has made a guest link.", values) : tParts("{who} has published this album at {host}.", { ...values, host: value })]; // untranslated
    case "chapter": return [value === null ? tParts("{who} removed a chapter", { who }) : key ? tParts("{who} changed a chapter", { who }) : tParts("{who} made a chapter", { who }), value ?? key];
    case "intro":
    case "rank": return [tParts("{who} changed a chapter", { who }), key];
    case "position": return [tParts("{who} moved {what}", values), notes.every((note) => note.key === key) ? key : null];
    case "cover": return [tParts("{who} changed the cover", values)];
    case "description": return [tParts("{who} changed the description", values), value];
    case "deleted": return value === null ? undefined : [tParts("{who} deleted the album", values)];
  }
}

/** @type {(who: Element, effects: Effect[]) => Sentence | undefined} They are of one kind. */
function ofEffects(who, effects) {
  const [effect] = effects;
  const counts = { photos: 0, files: 0 };
  for (const it of effects) {
    counts.photos += "photos" in it ? it.photos : 1;
    counts.files += "count" in it ? it.count ?? 1 : 1;
  }

  const about = (/** @type {{name: string}} */ first) => ({ who, what: named(counts, first) });
  switch (effect?.kind) {
    case "created": return [tParts("{who} made the album", { who }), effect.name];
    case "renamed": return [tParts("{who} renamed the album", { who }), effect.name];
    case "added": return [effect.images[0]?.recipe ? tParts("{who} saved an edit: {what}", about(effect.images[0])) : tParts("{who} added {what}", about(effect.images[0]))];
    case "removed": return [tParts("{who} removed {what}", about(effect.images[0]))];
    case "restored":
    case "called-back": return [tParts("{who} brought back {what}", about(effect.images[0]))];
    case "purged": return [tParts("{who} deleted {what} permanently", about(effect.images[0]))];
    case "rated": return effect.stars ? [tParts("{who} rated {what}", about(effect)), "★".repeat(effect.stars)] : [tParts("{who} took back the stars of {what}", about(effect))];
    case "noted": return ofNotes(who, effect);
    case "member-added": return [tParts("{who} let {name} in", { who, name: nameOf(effect.user) }), ROLES[effect.role]?.label];
    case "member-changed":
      if (effect.role === "none") return [tParts("{who} removed {name} from the album", { who, name: nameOf(effect.user) })];
      return [tParts("{who} changed what {name} can do", { who, name: nameOf(effect.user) }), ROLES[effect.role]?.label];
    case "member-quit": return [t("{name} has left the album", { name: nameOf(effect.user) })];
    case "revoked": return [tParts("{who} signed a computer out", { who })];
  }
}

/** Rare deeds are told in the node's words, which are English. @type {(who: Element, entry: Entry) => Sentence} */
function ofOthers(who, { text, undoes }) {
  if (isEnglish) return [[who, " ", text]];
  return undoes ? [tParts("{who} took a change back", { who })] : [tParts("{who} changed something", { who }), text];
}

/** @param {Entry[]} run */
export function sentenceOf(run) {
  const who = h("strong", null, h("bdi", null, run[0].guest ?? nameOf(run[0].user)));
  const effects = run.flatMap(({ did }) => did);
  const kind = LEADING.find((leading) => effects.some((it) => it.kind === leading)) ?? effects[0]?.kind;
  const { edit } = /** @type {{edit?: Edit}} */ (run[0]);
  const [words, detail] = (edit && ofEdit(who, edit)) ?? ofEffects(who, effects.filter((it) => it.kind === kind)) ?? ofOthers(who, run[0]);
  const shown = detail && [...detail].slice(0, DETAIL_MAX).join("");
  return [h("p", null, words), shown && h("p", { class: "muted" }, h("bdi", null, shown, shown !== detail && "…"))];
}
