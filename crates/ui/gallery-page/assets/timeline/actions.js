// What can be done with one photo or many. Every list and the viewer offer the same, because each action names its photos,
// and the node finds their albums.

import { changePhotos, holdersOf, mayEditIn, withAlbums } from "../all/albums.js";
import { audienceNote } from "../all/audience.js";
import { undecidedText } from "../core/api.js";
import { change, showError, toast, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { recall, remember } from "../core/memory.js";
import { isAtLeast } from "../core/rights.js";
import { listed } from "../core/text.js";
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

const idsOf = (/** @type {Image[]} */ images) => images.map(({ hash, name }) => ({ hash, name }));
/** @type {(image: Image) => Image} */
const asShown = (image) => image.shows ?? image;
const isStill = (/** @type {Image} */ image) => image.kind !== "film";
export const named = (/** @type {Image[]} */ images) => (images.length === 1 ? images[0].name : tn(images.length, "{n} photo", "{n} photos"));

/** @param {Targets} targets */
export const mayRate = (targets) => !targets.me.guest && targets.images.some((image) => holdersOf(targets, image).some((holder) => isAtLeast(holder, "viewer")));

/** What a message calls the photos that were changed. @param {import("../core/types.js").ChangedPhotos} answer */
const changedOnes = ({ done, first_name: name }) => (done === 1 && name ? name : tn(done, "{n} photo", "{n} photos"));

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
    [true, "download", t("Download"), "download", () => download(targets, { finished: true })],
    [images.some(isStill), "download-jpeg", t("Download as JPEG…"), "download", () => downloadJpegs(targets)],
    [images.some((image) => image.beneath), "download-stack", isOne ? t("Download all its files") : t("Download all their files"), "stack", () => download(targets, { stacks: true })],
    [mayCorrect, "link", t("Share…"), "link", () => share(targets)],
    [mayCorrect, "person", t("Name a person"), "person", () => namePerson(targets)],
    [mayCorrect, "tag", t("Tag"), "tag", () => tag(targets)],
    [mayCorrect, "date", t("Change the date"), "calendar", () => setDate(targets)],
    [mayCorrect, "place", t("Set the place"), "place", () => setPlace(targets)],
    [mayCorrect, "turn", t("Turn right"), "turn", () => turn(targets, 1)],
    [mayCorrect, "turn-left", t("Turn left"), "turn-left", () => turn(targets, 3)],
    [mayEdit && images.some(isStill), "filter", t("Apply a filter"), "filter", () => filter(targets)],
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

/**
 * Gives one file or one archive, also for the photos of several albums.
 * @param {Targets} targets
 * @param {{finished?: boolean, stacks?: boolean, jpegs?: object, strip_gps?: boolean, credit?: boolean, names?: string | null}} form
 *   One finished file for each photo, or all its files as stored.
 */
async function download(targets, form) {
  const undecided = targets.images.filter((image) => !form.stacks && image.shows?.undecided);
  if (undecided.length > 0) {
    toast(`${listed(undecided.map(({ name }) => name))}: ${undecidedText()}`);
    const images = targets.images.filter((image) => !undecided.includes(image));
    if (images.length === 0) return;
    targets = { ...targets, images };
  }

  // Each file comes from the album whose picture the list shows.
  const api = targets.api.of(targets.images[0]);
  /** @type {Record<string, Image[]>} */
  const files = {};
  for (const image of targets.images) (files[String(targets.api.of(image).id)] ??= []).push(...idsOf([form.stacks ? image : asShown(image)]));
  const { [String(api.id)]: images, ...others } = files;

  const wish = { ...form, images, others: Object.keys(others).length > 0 ? others : undefined, among_all: Boolean(targets.images[0].album_ids) };
  const answer = await withProgress(t("Working…"), ({ signal }) => api.post("api/download", wish, { signal })).catch(showError);
  if (!answer) return;
  Object.assign(document.createElement("a"), { href: api.url(answer.path), download: "" }).click();

  const { missing, uncorrected } = answer;
  const some = (/** @type {string[]} */ names) => (names.length > 3 ? tn(names.length, "{n} file", "{n} files") : listed(names));
  const remarks = [
    missing.length > 0 && t("Not here yet, so left out: {names}", { names: some(missing) }),
    uncorrected.length > 0 && t("Without the album’s rotation, date or place, because of the file type: {names}", { names: some(uncorrected) }),
  ].filter(Boolean);
  if (remarks.length > 0) toast(remarks.join(" · "));
  return { missing };
}

/** @param {Targets} targets */
async function downloadJpegs(targets) {
  const { askJpegSize } = await import("./questions.js");
  const wishes = await askJpegSize(named(targets.images));
  return wishes && download(targets, { finished: true, ...wishes });
}

/** @param {Targets} targets @param {number} quarters */
const turn = (targets, quarters) =>
  change(targets.api, changePhotos(targets, "turn", { quarters }), (answer) => withAlbums(tn(answer.done, "Turned {name}", "Turned {n} photos", { name: answer.first_name }), answer));

/** @param {Api} api @param {Image[]} images */
const setCover = (api, images) => change(api, api.run("set-cover", {}, images), t("{name} is the album's cover", { name: images[0].name }));

/**
 * Among all photos a form says into which albums its words go, since their members will read them. They go into no others.
 * @param {Targets} targets @param {"name-person" | "tag" | "set-date" | "set-place"} command
 */
async function whereWordsGo(targets, command) {
  if (!targets.images[0].album_ids) return { note: false };

  // A trial of `set-date` has to say what it would do with the dates.
  const plan = await changePhotos(targets, command, { dry_run: true, ...(command === "set-date" && { clear: true }) });
  const albums = plan.albums.filter((album) => !album.is_read_only).map(({ id }) => id);
  return { note: audienceNote(targets.me, albums), albums };
}

/** @param {Targets} targets */
async function namePerson(targets) {
  const [{ askPerson }, { note, albums }] = await Promise.all([import("../people/ask.js"), whereWordsGo(targets, "name-person")]);
  const name = await askPerson(targets.api.of(targets.images[0]), t("Name a person"), "", note);

  return name && change(targets.api, changePhotos(targets, "name-person", { person: name, albums }), t("Named {name}", { name }));
}

/** @param {Targets} targets */
async function tag(targets) {
  const [{ askTag }, { note, albums }] = await Promise.all([import("./questions.js"), whereWordsGo(targets, "tag")]);
  const { api, images } = targets;

  const submit = async (/** @type {string} */ word, /** @type {boolean} */ removes) => ({ ...(await changePhotos(targets, removes ? "untag" : "tag", { word, albums })), word, removes });
  const answer = await askTag(api.of(images[0]), named(images), note, submit);
  return answer && change(api, answer, ({ done, first_name: name, word, removes }) => {
    if (removes) return done ? t("Took the tag “{word}” off", { word }) : t("None of these has the tag “{word}”", { word });
    return done ? tn(done, "Tagged {name} with “{word}”", "Tagged {n} photos with “{word}”", { name, word }) : t("Nothing was changed.");
  });
}

/** @param {Targets} targets */
async function setDate(targets) {
  const [{ askDate }, { note, albums }] = await Promise.all([import("./questions.js"), whereWordsGo(targets, "set-date")]);
  const { api, images } = targets;

  const answer = await askDate(named(images), images[0].taken ?? null, note, (fields) => changePhotos(targets, "set-date", { ...fields, albums }));
  return answer && change(api, answer, ({ done, first_name: name, undated = [] }) => {
    if (undated.length) return withAlbums(tn(undated.length, "{n} photo has no exact date, and stays as it is", "{n} photos have no exact date, and stay as they are"), answer);
    return done ? withAlbums(tn(done, "Changed the date of {name}", "Changed the date of {n} photos", { name }), answer) : t("Nothing was changed.");
  });
}

/** @param {Targets} targets */
async function setPlace(targets) {
  const [{ askPlace }, { note, albums }] = await Promise.all([import("./questions.js"), whereWordsGo(targets, "set-place")]);

  const answer = await askPlace(named(targets.images), note, async (fields) => ({ ...(await changePhotos(targets, "set-place", { ...fields, albums })), to: fields.to }));
  return answer && change(targets.api, answer, ({ done, first_name: name, places, to }) => {
    if (!done) return t("Nothing was changed.");
    if (!to) return t("The place is as in the file again");
    return withAlbums(tn(done, "Set the place of {name}: {place}", "Set the place of {n} photos: {place}", { name, place: places?.[0] ?? to }), answer);
  });
}

/** @param {Targets} targets */
async function filter({ api, images: chosen }) {
  const [{ chooseRecipe }, { offerRecipe }] = await Promise.all([import("../editor/choose.js"), import("../all/edits.js")]);
  const images = chosen.filter(isStill);

  const yes = tn(images.length, "Edit the photo", "Edit {n} photos");
  const recipe = await chooseRecipe({ api: api.of(images[0]), image: asShown(images[0]), title: `${t("Apply a filter")} · ${named(images)}`, yes });
  if (!recipe) return;

  const answer = await withProgress(t("Working…"), (options) => changePhotos({ api, images }, "filter", { recipe, on_shown: true }, options)).catch(showError);
  if (!answer) return;

  const { done, already = [], unchanged = [] } = answer;
  const madeCount = Math.max(0, done - already.length - unchanged.length);
  const parts = [
    madeCount && tn(madeCount, "Edited {n} photo", "Edited {n} photos"),
    already.length && tn(already.length, "{n} photo had this edit already", "{n} photos had this edit already"),
    unchanged.length && tn(unchanged.length, "{n} photo needs no change", "{n} photos need no change"),
  ];
  return change(api, answer, parts.filter(Boolean).join(" · ") || tn(images.length, "Edited {n} photo", "Edited {n} photos"), await offerRecipe({ api, images }, recipe).catch(() => null));
}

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
