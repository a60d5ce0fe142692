// What can be done with one photo or many. The bar of the timeline and the viewer offer the same.

import { chooseAlbum } from "../core/dialogs.js";
import { change, showError, toast, withProgress } from "../core/feedback.js";
import { isAtLeast } from "../core/rights.js";
import { count, listed } from "../core/text.js";
import { guestActions } from "../guest/save.js";
import { askDate, askPlace, askTag } from "./questions.js";

/**
 * @typedef {import("../core/types.js").Api} Api
 * @typedef {import("../core/types.js").ImageId & Partial<import("../core/types.js").Tile> & {restored_by?: string | null}} Image
 * @typedef {{api: Api, me: import("../core/types.js").Me, images: Image[]}} Targets
 * @typedef {{id: string, label: string, icon: string, danger?: boolean, onClick: () => Promise<unknown>}} Action `onClick`
 *   resolves to the node's answer, or to nothing if the user cancelled or it failed.
 */

const idsOf = (/** @type {Image[]} */ images) => images.map(({ hash, name }) => ({ hash, name }));
const named = (/** @type {Image[]} */ images) => (images.length === 1 ? images[0].name : count(images.length, "photo"));

/** The actions that the user's role allows. @param {Targets} targets @returns {Action[]} */
export function actionsFor(targets) {
  const { api, me, images } = targets;
  if (!images.length) return [];
  if (me.guest) return guestActions(targets);
  const isOne = images.length === 1;
  const mayChange = isAtLeast(me, "contributor");
  // A tile does not tell who has restored its photo, so the node has the last word on those of others.
  const mayBeOwn = (/** @type {Image} */ image) => !("restored_by" in image) || (image.restored_by ?? image.author) === me.user;
  const mayRemove = isAtLeast(me, "curator") || (mayChange && images.some(mayBeOwn));
  const hasStills = images.some((image) => image.kind !== "film");
  const turn = (/** @type {number} */ quarters) => change(api, api.run("turn", { quarters }, images), `Turned ${named(images)}`);
  const cover = () => change(api, api.run("set-cover", {}, images), `${named(images)} is the album's cover`);
  const remove = () =>
    change(api, api.run("remove", { stacks: true }, images), ({ failed }) =>
      `Moved ${failed.length ? count(images.length - failed.length, "photo") : named(images)} to the trash`);
  /** @type {[unknown, string, string, string, () => Promise<unknown>][]} */
  const all = [
    [true, "download", "Download", "download", () => download(targets, !isOne)],
    [isOne && images[0].beneath, "download-stack", "Download all its files", "stack", () => download(targets, true)],
    [mayChange, "tag", "Tag", "tag", () => tag(targets)],
    [mayChange, "date", "Change the date", "calendar", () => setDate(targets)],
    [mayChange, "place", "Set the place", "place", () => setPlace(targets)],
    [mayChange, "turn", "Turn right", "turn", () => turn(1)],
    [mayChange, "turn-left", "Turn left", "turn-left", () => turn(3)],
    [mayChange && hasStills, "filter", "Apply a filter", "filter", () => filter(targets)],
    [isAtLeast(me, "viewer"), "copy", "Copy to another album", "copy", () => carry(targets, "Copy")],
    [mayRemove, "move", "Move to another album", "move", () => carry(targets, "Move")],
    [isOne && isAtLeast(me, "owner"), "cover", "Use as the album's cover", "cover", cover],
    [mayRemove, "remove", "Move to the trash", "trash", remove],
  ];
  return all.filter(([isOffered]) => isOffered).map(([, id, label, icon, onClick]) => ({ id, label, icon, danger: id === "remove", onClick }));
}

/** @param {Targets} targets @param {number | null} stars `null` takes the user's stars back. */
export function rate({ api, images }, stars) {
  const text = stars === null ? `Took your stars back from ${named(images)}` : `${count(stars, "star")} for ${named(images)}`;
  return change(api, api.run("rate", { stars }, images), text);
}

/** @param {string} address */
function save(address) {
  Object.assign(document.createElement("a"), { href: address, download: "" }).click();
}

/** @param {Targets} targets @param {boolean} stacks Whether what lies beneath them comes too. */
async function download({ api, images }, stacks) {
  const answer = await api.post("api/download", { images: idsOf(images), stacks }).catch(showError);
  if (!answer) return;
  save(api.url(answer.path));
  const { missing } = answer;
  if (missing.length) toast(`Not here yet, so left out: ${missing.length > 3 ? count(missing.length, "file") : listed(missing)}`);
  return answer;
}

/** @param {Targets} targets */
async function tag({ api, images }) {
  const wish = await askTag(api, named(images));
  if (!wish) return;
  const { word, removes } = wish;
  return change(api, api.run(removes ? "untag" : "tag", { word }, images), ({ changed }) => {
    if (removes) return changed.length ? `Took “${word}” off ${named(images)}` : `None of these has the tag “${word}”`;
    return `Tagged ${named(images)} with “${word}”`;
  });
}

/** @param {Targets} targets */
async function setDate({ api, images }) {
  const fields = await askDate(named(images), images[0].taken ?? null);
  if (!fields) return;
  return change(api, api.run("set-date", fields, images), ({ changed, undated }) => {
    if (undated?.length) return `Changed the dates, but not of ${count(undated.length, "photo")} without one`;
    return changed.length ? `Changed the date of ${named(images)}` : "The date was so already";
  });
}

/** @param {Targets} targets */
async function setPlace({ api, images }) {
  // A name that is not known is asked for again.
  for (let fields = await askPlace(named(images), ""); fields; fields = await askPlace(named(images), fields.to ?? "")) {
    const { to } = fields;
    const answer = await change(api, api.run("set-place", fields, images), ({ changed, places }) => {
      if (!changed.length) return "The place was so already";
      return to ? `Set the place of ${named(images)}: ${places?.[0] ?? to}` : `Took back the place of ${named(images)}`;
    });
    if (answer) return answer;
  }
}

/** @param {Targets} targets */
async function filter({ api, images }) {
  const stills = images.filter((image) => image.kind !== "film");
  const { chooseRecipe } = await import("../editor/choose.js");
  const yes = stills.length === 1 ? "Add the version" : `Add ${count(stills.length, "version")}`;
  const image = { width: null, height: null, turn: 0, ...stills[0] };
  const recipe = await chooseRecipe({ api, image, title: `Filter ${named(stills)}`, yes });
  if (!recipe) return;
  const work = withProgress(`Filtering ${named(stills)}`, (options) => api.run("filter", { recipe }, stills, options));
  return change(api, work, ({ done, already }) =>
    [done && `Made ${count(done, "version")}`, already.length && `${count(already.length, "version was", "versions were")} there already`]
      .filter(Boolean)
      .join(" · "));
}

/** @param {Targets} targets @param {"Copy" | "Move"} verb */
async function carry({ api, images }, verb) {
  const album = await chooseAlbum(api.id, `${verb} ${named(images)} to`);
  if (!album) return;
  const command = verb === "Copy" ? "copy-image" : "move-image";
  const [doing, done] = verb === "Copy" ? ["Copying", "Copied"] : ["Moving", "Moved"];
  const work = withProgress(`${doing} ${named(images)}`, (options) => api.run(command, { to: album.id }, images, options));
  return change(api, work, ({ commands }) => (commands.length ? `${done} ${named(images)} to ${album.name}` : `${album.name} has them already`));
}
