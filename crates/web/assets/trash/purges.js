// Deleting for good, and the list of such deletions with how far each has come.

import { confirm } from "../core/dialogs.js";
import { button, fillList, h } from "../core/dom.js";
import { change, showError, toast } from "../core/feedback.js";
import { machineName } from "../core/people.js";
import { isAtLeast } from "../core/rights.js";
import { ago, count, listed } from "../core/text.js";

/** @typedef {{user: string, label: string | null, state: string}} Device */
/** @typedef {{id: string, user: string, at: string, images: {name: string}[], seconds_left: number, devices: Device[]}} Purge */

const NAMES_SHOWN = 3;
const IN_ALBUM_SHOWN = 20;
const PURGES_SHOWN = 5;

/** @param {number} seconds */
export function periodText(seconds) {
  if (seconds >= 86_400) return count(Math.round(seconds / 86_400), "day");
  return seconds >= 3600 ? count(Math.round(seconds / 3600), "hour") : count(Math.ceil(seconds / 60), "minute");
}

/** @param {{name: string}[]} images */
function namesOf(images, shown = NAMES_SHOWN) {
  const names = images.slice(0, shown).map(({ name }) => name);
  return listed(images.length > shown ? [...names, `${images.length - shown} more`] : names);
}

/**
 * Asks, then deletes exactly the files that the question has listed.
 * @param {import("../core/api.js").Api} api
 * @param {import("../core/types.js").ImageId[] | null} images Null for all of the trash.
 */
export async function deleteForGood(api, images) {
  const question = await api.run("purge", {}, images).catch(showError);
  if (!question) return;
  if (!question.fingerprint) return toast("Nothing here can be deleted by you: others added it, or the album still needs it");
  const versions = question.images.filter((/** @type {{is_version: boolean}} */ image) => image.is_version).length;
  const inAlbum = question.images.filter((/** @type {{in_album: boolean}} */ image) => image.in_album);
  const text = [
    h("p", null, `${namesOf(question.images)} will be deleted for all members${versions ? `, among them ${count(versions, "edited version")}` : ""}.`),
    inAlbum.length > 0 && h("p", { class: "problem" }, `${namesOf(inAlbum, IN_ALBUM_SHOWN)} ${inAlbum.length > 1 ? "are" : "is"} in the album, not in the trash, and will be deleted too.`),
    h("p", null, "This machine deletes the files at once. The others hide them at once and delete them later; until then you can call it back."),
    question.last_copies > 0 && h("p", { class: "problem" }, `No other machine has ${count(question.last_copies, "of them", "of them")}, so nothing can bring that back.`),
  ];
  const title = `Delete ${count(question.images.length, "photo")} for good?`;
  if (!(await confirm({ title, text, yes: "Delete for good", danger: true }))) return;
  const doneText = (/** @type {{purged: unknown[], left: number}} */ { purged, left }) =>
    `Deleted ${count(purged.length, "photo")} for good${left ? `. ${left} left: others added them, or the album still needs them` : ""}`;
  await change(api, api.run("purge", { consent: { listed: question.fingerprint } }, images), doneText);
}

/**
 * What to say of images that are in the album again, if some have come without their files; else empty.
 * @param {{name: string, copies: number, lost?: boolean}[]} images
 */
export function withoutCopyText(images) {
  const lacking = images.filter(({ copies }) => !copies);
  if (!lacking.length) return "";
  const state = lacking.every(({ lost }) => lost) ? "lost: no member has the original" : "no copy is known";
  return `Listed again, but ${state} of ${namesOf(lacking)}`;
}

/** @param {Device[]} devices */
function stateOf(devices) {
  const waiting = devices.filter(({ state }) => state !== "deleted").map(({ user, label }) => machineName(user, label));
  return waiting.length ? `may still be on ${listed(waiting)}` : "gone from every machine";
}

/**
 * @param {import("../core/types.js").ViewContext} context
 * @param {() => unknown} onChange
 */
export function purgeList({ api, me, signal }, onChange) {
  const list = h("ul", { class: "card list purges" });
  const element = h("section", { class: "column" }, h("h2", null, "Deleted for good"), list);
  /** @param {{id: string, text: string, detail: string, mayCallBack: boolean}} purge */
  const row = ({ id, text, detail, mayCallBack }) => {
    const onClick = () => change(api, api.run("call-back", { digits: id }), ({ restored }) => withoutCopyText(restored) || "Called back").then(onChange);
    const words = h("div", { class: "grows" }, h("p", null, text), h("small", { class: "muted" }, detail));
    return h("li", null, words, mayCallBack && button({ label: "Call back", onClick }));
  };
  async function load() {
    /** @type {{purges: Purge[]}} */
    const { purges } = await api.run("purges", { limit: PURGES_SHOWN }, null, { signal });
    const rows = purges.map(({ id, user, at, images, seconds_left, devices }) => ({
      id,
      text: namesOf(images),
      detail: `by ${user === me.user ? "you" : user}, ${ago(at)} · ${stateOf(devices)}`,
      mayCallBack: seconds_left > 0 && devices.some(({ state }) => state !== "deleted") && isAtLeast(me, user === me.user ? "contributor" : "curator"),
    }));
    fillList(list, rows, row);
    element.hidden = !rows.length;
  }
  return { element, load };
}
