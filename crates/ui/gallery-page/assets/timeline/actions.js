// What can be done with one photo or many. Every list and the viewer offer the same, because each action names its photos,
// and the node finds their albums.

import { changePhotos, holdersOf, mayEditIn, withAlbums } from "../all/albums.js";
import { change } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { recall, remember } from "../core/memory.js";
import { isAtLeast } from "../core/rights.js";
import { guestActions } from "../guest/save.js";

/**
 * @typedef {import("../core/types.js").Api} Api
 * @typedef {import("../core/types.js").ImageId & Partial<import("../core/types.js").Tile>} Image
 * @typedef {{api: Api, me: import("../core/types.js").Me, images: Image[], moreActions?: MoreActions}} Targets
 * @typedef {(images: Image[]) => Action[]} MoreActions Those that only one view has.
 * @typedef {{id: string, label: string, icon: string, danger?: boolean, onClick: () => Promise<unknown>}} Action `onClick`
 *   resolves to the node's answer, or to nothing if the user cancelled or it failed.
 */

/** The stars that a heart stands for. */
export const FAVOURITE = 5;
/** The browser remembers under this key that the user was told who sees a heart. */
const HEART_KEY = "knows-hearts";

/** @type {(image: Image) => Image} */
export const asShown = (image) => image.shows ?? image;
export const isStill = (/** @type {Image} */ image) => image.kind !== "film";
export const named = (/** @type {Image[]} */ images) => (images.length === 1 ? images[0].name : tn(images.length, "{n} photo", "{n} photos"));

/** @param {Targets} targets */
export const mayRate = (targets) => !targets.me.guest && targets.images.some((image) => holdersOf(targets, image).some((holder) => isAtLeast(holder, "viewer")));

/** What a message calls the photos that were changed. @param {import("../core/types.js").ChangedPhotos} answer */
const changedOnes = ({ done, first_name: name }) => (done === 1 && name ? name : tn(done, "{n} photo", "{n} photos"));

// These are loaded on their first use, so that guests and visitors do not wait for what only members can do.
const downloads = () => import("./downloads.js");
const forms = () => import("./change_forms.js");

/** The actions that the user's roles allow. @param {Targets} targets @returns {Action[]} */
export function actionsFor(targets) {
  const { me, images } = targets;
  if (!images.length) return [];
  if (me.guest) return guestActions(targets);

  const isOne = images.length === 1;
  const albums = images.map((image) => holdersOf(targets, image));
  const mayEdit = albums.some(([own]) => mayEditIn(own));
  const mayCorrect = albums.some((holders) => holders.some(mayEditIn));
  const isInOneAlbum = albums.every((holders) => holders.length === 1);
  const mayRemove = mayCorrect && images.some((image) => !image.is_protected);
  const removeLabel = images[0].album_ids ? t("Move to the trash") : t("Remove from the album");

  /** @type {[unknown, string, string, string, () => Promise<unknown>][]} */
  const all = [
    [true, "download", t("Download"), "download", async () => (await downloads()).download(targets, { finished: true })],
    [images.some(isStill), "download-jpeg", t("Download as JPEG…"), "download", async () => (await downloads()).downloadJpegs(targets)],
    [images.some((image) => image.beneath), "download-stack", isOne ? t("Download all its files") : t("Download all their files"), "stack", async () => (await downloads()).download(targets, { stacks: true })],
    [mayCorrect, "link", t("Share…"), "link", () => share(targets)],
    [mayCorrect, "person", t("Name a person"), "person", async () => (await forms()).namePerson(targets)],
    [mayCorrect, "tag", t("Tag"), "tag", async () => (await forms()).tag(targets)],
    [mayCorrect, "date", t("Change the date"), "calendar", async () => (await forms()).setDate(targets)],
    [mayCorrect, "place", t("Set the place"), "place", async () => (await forms()).setPlace(targets)],
    [mayCorrect, "turn", t("Turn right"), "turn", () => turn(targets, 1)],
    [mayCorrect, "turn-left", t("Turn left"), "turn-left", () => turn(targets, 3)],
    [mayEdit && images.some(isStill), "filter", t("Apply a filter"), "filter", async () => (await forms()).filter(targets)],
    [mayEdit && images.some((image) => image.shows), "original", t("Back to the original"), "undo", () => revert(targets)],
    [mayEdit && !images[0].album_ids, "chapter", t("Put into a chapter"), "caption", () => putIntoChapter(targets)],
    [mayRate(targets), "copy", t("Add to an album"), "albums", () => copy(targets)],
    // A photo that other albums have too would seem to stay.
    [mayRemove && isInOneAlbum, "move", t("Move to another album"), "move", async () => (await import("./copying.js")).move(targets)],
    [isOne && isInOneAlbum && isAtLeast(albums[0][0], "owner"), "cover", t("Use as the album's cover"), "cover", () => setCover(albums[0][0].api, images)],
    [mayRemove, "remove", removeLabel, "trash", async () => (await import("../all/remove.js")).removeFromAlbums(targets)],
  ];
  const usual = all.filter(([isOffered]) => isOffered).map(([, id, label, icon, onClick]) => ({ id, label, icon, danger: id === "remove", onClick }));
  return [...(targets.moreActions?.(images) ?? []), ...usual];
}

/**
 * If the stars go to several albums, these are named, since one of them may be published by its stars.
 * @param {Targets} targets @param {"rate" | "take-heart-back"} command @param {object} fields
 * @param {(what: string) => string} text @param {string} [remark]
 */
function changeStars(targets, command, fields, text, remark) {
  const doneText = (/** @type {import("../core/types.js").ChangedPhotos} */ answer) => withAlbums(text(answer.done ? changedOnes(answer) : named(targets.images)), answer);
  return change(targets.api, changePhotos(targets, command, fields), doneText, remark ? { text: remark, action: null } : null);
}

/** @param {Targets} targets @param {number | null} stars `null` takes the user's stars back. */
export const rate = (targets, stars) =>
  changeStars(targets, "rate", { stars }, (what) => (stars === null ? t("Took your stars back from {what}", { what }) : tn(stars, "{n} star for {what}", "{n} stars for {what}", { what })));

/**
 * A heart is a rating of five stars. Taking it back restores the stars that the user had given before, in every album that has it.
 * @param {Targets} targets One photo. @param {boolean} isOn
 */
export function setHeart(targets, isOn) {
  if (!isOn) return changeStars(targets, "take-heart-back", {}, (what) => t("{what} is no longer a favourite", { what }));

  const remark = recall(HEART_KEY) ? undefined : t("The album's members see a heart as five stars.");
  remember(HEART_KEY, "yes");
  return changeStars(targets, "rate", { stars: FAVOURITE }, (what) => t("{what} is a favourite", { what }), remark);
}

/** @param {Targets} targets @param {number} quarters */
const turn = (targets, quarters) =>
  change(targets.api, changePhotos(targets, "turn", { quarters }), (answer) => withAlbums(tn(answer.done, "Turned {name}", "Turned {n} photos", { name: answer.first_name }), answer));

/** @param {Api} api @param {Image[]} images */
const setCover = (api, images) => change(api, api.run("set-cover", {}, images), t("{name} is the album's cover", { name: images[0].name }));

/** @param {Targets} targets */
function revert({ api, images }) {
  const work = changePhotos({ api, images: images.filter(({ shows }) => shows) }, "set-top");
  return change(api, work, ({ done, first_name: name }) => tn(done, "Reverted {name} to its original", "Reverted {n} photos to their originals", { name }));
}

/** @param {Targets} targets */
const putIntoChapter = async ({ api, images }) => (await import("../chapters/dialogs.js")).putIntoChapter(api, images);

/** @param {Targets} targets */
const copy = async (targets) => (await import("./copying.js")).copy(targets);

/** @param {Targets} targets */
async function share(targets) {
  const { shareChosen } = await import("../sharing/share.js");
  return shareChosen({ ...targets, addToAlbum: () => copy(targets) });
}
