// What can be done with one photo or many. Every list and the viewer offer the same, because each action is sent to the albums of its
// photos, and not to the list.

import { byAlbum, findInLibrary, holdersOf, inEach, mayEditIn } from "../all/albums.js";
import { undecidedText } from "../core/api.js";
import { h } from "../core/dom.js";
import { change, showError, toast, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { recall, remember } from "../core/memory.js";
import { isAtLeast } from "../core/rights.js";
import { listed } from "../core/text.js";
import { guestActions } from "../guest/save.js";

/**
 * @typedef {import("../core/types.js").Api} Api
 * @typedef {import("../core/types.js").ImageId & Partial<import("../core/types.js").Tile> & {restored_by?: string | null}} Image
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

/** The photos by the album whose picture and caption the list shows. @param {Targets} targets */
export const byOwnAlbum = (targets) => byAlbum(targets.images, (image) => holdersOf(targets, image).slice(0, 1));

/** The photos by all albums of the list in which the user may rate them. @param {Targets} targets */
const byRatingAlbum = (targets) => byAlbum(targets.images, (image) => holdersOf(targets, image).filter((holder) => isAtLeast(holder, "viewer")));

/** @param {Targets} targets */
export const mayRate = (targets) => !targets.me.guest && byRatingAlbum(targets).length > 0;

/** The actions that the user's roles allow. @param {Targets} targets @returns {Action[]} */
export function actionsFor(targets) {
  const { me, images } = targets;
  if (!images.length) return [];
  if (me.guest) return guestActions(targets);

  const isOne = images.length === 1;
  const ownAlbums = byOwnAlbum(targets);
  const albums = byAlbum(images, (image) => holdersOf(targets, image));
  const mayChange = ownAlbums.some(mayEditIn);
  const mayCorrect = albums.some(mayEditIn);

  // A tile does not tell who has restored its photo, so the node has the last word on those of others.
  const mayBeOwn = (/** @type {Image} */ image) => !("restored_by" in image) || (image.restored_by ?? image.author) === me.user;
  const isInOneAlbum = images.every((image) => holdersOf(targets, image).length === 1);
  const mayRemove = albums.some((album) => isAtLeast(album, "curator") || (mayEditIn(album) && (!isInOneAlbum || album.images.some(mayBeOwn))));

  /** @type {[unknown, string, string, string, () => Promise<unknown>][]} */
  const all = [
    [true, "download", t("Download"), "download", () => download(targets, { finished: true })],
    [images.some(isStill), "download-jpeg", t("Download as JPEG…"), "download", () => downloadJpegs(targets)],
    [images.some((image) => image.beneath), "download-stack", isOne ? t("Download all its files") : t("Download all their files"), "stack", () => download(targets, { stacks: true })],
    [mayCorrect, "link", t("Share…"), "link", () => share(targets)],
    [mayChange, "person", t("Name a person"), "person", () => namePerson(targets)],
    [mayChange, "tag", t("Tag"), "tag", () => tag(targets)],
    [mayCorrect, "date", t("Change the date"), "calendar", () => setDate(targets)],
    [mayChange, "place", t("Set the place"), "place", () => setPlace(targets)],
    [mayCorrect, "turn", t("Turn right"), "turn", () => turn(targets, 1)],
    [mayCorrect, "turn-left", t("Turn left"), "turn-left", () => turn(targets, 3)],
    [mayChange && images.some(isStill), "filter", t("Apply a filter"), "filter", () => filter(targets)],
    [mayRate(targets), "copy", t("Add to an album"), "albums", () => copy(targets)],
    // A photo that other albums have too would seem to stay.
    [mayRemove && isInOneAlbum, "move", t("Move to another album"), "move", async () => (await import("./copying.js")).move(targets)],
    [isOne && isInOneAlbum && isAtLeast(albums[0], "owner"), "cover", t("Use as the album's cover"), "cover", () => setCover(albums[0])],
    [mayRemove, "remove", t("Move to the trash"), "trash", async () => (await import("../all/remove.js")).removeFromAlbums(targets)],
  ];
  const usual = all.filter(([isOffered]) => isOffered).map(([, id, label, icon, onClick]) => ({ id, label, icon, danger: id === "remove", onClick }));
  return [...(targets.moreActions?.(images) ?? []), ...usual];
}

/**
 * If the stars go to several albums, these are named, since one of them may be published by its stars.
 * @param {{api: Api, album: string, images: Image[]}[]} groups
 * @param {"rate" | "take-heart-back"} command @param {object} fields @param {string} text @param {string} [remark]
 */
function changeStars(groups, command, fields, text, remark) {
  const where = groups.length > 1 && t("This counts in {albums}", { albums: listed(groups.map(({ album }) => album)) });

  const rated = inEach(groups, (group) => group.api.run(command, fields, group.images));
  return change(groups[0].api, rated, where ? `${text} · ${where}` : text, remark ? { text: remark, action: null } : null);
}

/** @param {Targets} targets @param {number | null} stars `null` takes the user's stars back. */
export function rate(targets, stars) {
  const what = named(targets.images);
  const text = stars === null ? t("Took your stars back from {what}", { what }) : tn(stars, "{n} star for {what}", "{n} stars for {what}", { what });
  return changeStars(byRatingAlbum(targets), "rate", { stars }, text);
}

/**
 * A heart is a rating of five stars. Taking it back restores the stars that the user had given before.
 * @param {Targets} targets One photo. @param {boolean} isOn
 */
export function setHeart(targets, isOn) {
  if (!isOn) return takeHeartBack(targets).catch(showError);

  const what = named(targets.images);
  const remark = recall(HEART_KEY) ? undefined : t("The album's members see a heart as five stars.");
  remember(HEART_KEY, "yes");
  return changeStars(byRatingAlbum(targets), "rate", { stars: FAVOURITE }, t("{what} is a favourite", { what }), remark);
}

/**
 * A photo is a favourite as long as any album has its heart, whichever list is in sight. The stars in the other albums stay.
 * @param {Targets} targets One photo.
 */
async function takeHeartBack({ images }) {
  const text = t("{what} is no longer a favourite", { what: named(images) });
  const withHeart = (await findInLibrary(images)).filter((holder) => holder.images[0]?.is_favourite);

  return withHeart.length > 0 ? changeStars(withHeart, "take-heart-back", {}, text) : toast(text);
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

  const groups = byOwnAlbum(targets).map(({ api, images }) => ({ api, images: idsOf(form.stacks ? images : images.map(asShown)) }));
  const [first, ...rest] = groups;
  const others = rest.length > 0 ? Object.fromEntries(rest.map(({ api, images }) => [api.id, images])) : undefined;

  const wish = { ...form, images: first.images, others, among_all: Boolean(targets.images[0].album_ids) };
  const answer = await withProgress(t("Working…"), ({ signal }) => first.api.post("api/download", wish, { signal })).catch(showError);
  if (!answer) return;
  Object.assign(document.createElement("a"), { href: first.api.url(answer.path), download: "" }).click();

  const { missing } = answer;
  if (missing.length) toast(t("Not here yet, so left out: {names}", { names: missing.length > 3 ? tn(missing.length, "{n} file", "{n} files") : listed(missing) }));
  return { missing };
}

/** @param {Targets} targets */
async function downloadJpegs(targets) {
  const { askJpegSize } = await import("./questions.js");
  const wishes = await askJpegSize(named(targets.images));
  return wishes && download(targets, { finished: true, ...wishes });
}

/** @param {Targets} targets @param {number} quarters */
function turn(targets, quarters) {
  const { api, images } = targets;
  const text = tn(images.length, "Turned {name}", "Turned {n} photos", { name: images[0].name });
  const turned = import("../all/corrections.js").then(({ turnEverywhere }) => turnEverywhere(targets, quarters));
  return change(api.of(images[0]), turned, ({ remarks }) => [text, ...remarks].join(" · "));
}

/** @param {{api: Api, images: Image[]}} album */
const setCover = ({ api, images }) => change(api, api.run("set-cover", {}, images), t("{name} is the album's cover", { name: images[0].name }));

/**
 * Words about a photo stay in its own album. Among all photos a form says which that is, since its members will read them.
 * @param {Targets} targets
 */
function whereWordsGo(targets) {
  const albums = listed(byOwnAlbum(targets).map(({ album }) => album));
  return Boolean(targets.images[0].album_ids) && h("p", { class: "muted" }, t("This goes into {albums}.", { albums }));
}

/** @param {Targets} targets */
async function namePerson(targets) {
  const { askPerson } = await import("../people/ask.js");
  const groups = byOwnAlbum(targets);
  const name = await askPerson(groups[0].api, t("Name a person"), "", whereWordsGo(targets));
  if (!name) return;

  const work = inEach(groups, ({ api, images }) => api.run("name-person", { person: name }, images));
  return change(groups[0].api, work, t("Named {name}", { name }));
}

/** @param {Targets} targets */
async function tag(targets) {
  const { askTag } = await import("./questions.js");
  const { images } = targets;
  const groups = byOwnAlbum(targets);

  const answer = await askTag(groups[0].api, named(images), whereWordsGo(targets), async (word, removes) => {
    const whole = await inEach(groups, (group) => group.api.run(removes ? "untag" : "tag", { word }, group.images));
    return { ...whole, word, removes };
  });
  return answer && change(groups[0].api, answer, ({ answers, word, removes }) => {
    if (!removes) return tn(images.length, "Tagged {name} with “{word}”", "Tagged {n} photos with “{word}”", { name: images[0].name, word });
    return answers.some(({ changed }) => changed.length) ? t("Took the tag “{word}” off", { word }) : t("None of these has the tag “{word}”", { word });
  });
}

/** @param {Targets} targets */
async function setDate(targets) {
  const { askDate } = await import("./questions.js");
  const { api, images } = targets;

  const { setDateEverywhere } = await import("../all/corrections.js");
  const answer = await askDate(named(images), images[0].taken ?? null, (fields) => setDateEverywhere(targets, fields));
  return answer && change(api.of(images[0]), answer, ({ answers, remarks }) => {
    const undated = new Set(answers.flatMap((part) => part.undated ?? []));
    if (undated.size) return [tn(undated.size, "Changed the dates, but not of {n} photo without one", "Changed the dates, but not of {n} photos without one"), ...remarks].join(" · ");
    if (answers.every(({ changed }) => !changed.length)) return t("The date was so already");

    return [tn(images.length, "Changed the date of {name}", "Changed the date of {n} photos", { name: images[0].name }), ...remarks].join(" · ");
  });
}

/** @param {Targets} targets */
async function setPlace(targets) {
  const { askPlace } = await import("./questions.js");
  const { images } = targets;
  const groups = byOwnAlbum(targets);

  const answer = await askPlace(named(images), whereWordsGo(targets), async (fields) => {
    const whole = await inEach(groups, (group) => group.api.run("set-place", fields, group.images));
    return { ...whole, to: fields.to };
  });
  return answer && change(groups[0].api, answer, ({ answers, to }) => {
    if (answers.every((/** @type {{changed: string[]}} */ { changed }) => !changed.length)) return t("The place was so already");
    if (!to) return t("The place is as in the file again");
    return tn(images.length, "Set the place of {name}: {place}", "Set the place of {n} photos: {place}", { name: images[0].name, place: answers[0].places?.[0] ?? to });
  });
}

/** @param {Targets} targets */
async function filter(targets) {
  const [{ chooseRecipe }, { offerRecipe }, { filterAsSeen }] = await Promise.all([
    import("../editor/choose.js"),
    import("../all/edits.js"),
    import("../all/corrections.js"),
  ]);
  const stills = targets.images.filter(isStill);
  const groups = byOwnAlbum({ ...targets, images: stills });

  const image = asShown(groups[0].images[0]);
  const yes = tn(stills.length, "Add the version", "Add {n} versions");
  const recipe = await chooseRecipe({ api: groups[0].api, image, title: `${t("Apply a filter")} · ${named(stills)}`, yes });
  if (!recipe) return;

  const work = (/** @type {import("../core/api.js").PostOptions} */ options) =>
    inEach(groups, ({ api, images }) =>
      filterAsSeen(api, images, recipe, () => api.run("filter", { recipe, on_shown: true }, images.map(asShown), options)),
    );
  const answer = await withProgress(t("Working…"), work).catch(showError);
  if (!answer) return;

  const { done, answers, succeeded } = answer;
  const knownCount = answers.flatMap(({ already }) => already).length;
  const unchangedCount = answers.flatMap(({ unchanged = [] }) => unchanged).length;
  const parts = [
    done && tn(done, "Made {n} version", "Made {n} versions"),
    knownCount && tn(knownCount, "{n} version was there already", "{n} versions were there already"),
    unchangedCount && tn(unchangedCount, "{n} photo needs no change", "{n} photos need no change"),
  ];
  return change(groups[0].api, answer, parts.filter(Boolean).join(" · "), await offerRecipe(succeeded, recipe).catch(() => null));
}

/** @param {Targets} targets */
const copy = async (targets) => (await import("./copying.js")).copy(targets);

/** @param {Targets} targets */
async function share(targets) {
  const { shareChosen } = await import("../sharing/share.js");
  return shareChosen({ ...targets, addToAlbum: () => copy(targets) });
}
