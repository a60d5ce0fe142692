// What can be done with one photo or many. The bar of the timeline and the viewer offer the same.

import { byAlbum, inEach, mayRemoveFromAlbums, namesOfOthers, standingIn } from "../all/albums.js";
import { change, showError, toast, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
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

const idsOf = (/** @type {Image[]} */ images) => images.map(({ hash, name }) => ({ hash, name }));
/** @type {(image: Image) => Image} */
const asShown = (image) => image.shows ?? image;
const named = (/** @type {Image[]} */ images) => (images.length === 1 ? images[0].name : tn(images.length, "{n} photo", "{n} photos"));

/** The actions that the user's role allows. @param {Targets} targets @returns {Action[]} */
export function actionsFor(targets) {
  const { api, me, images } = targets;
  if (!images.length) return [];
  if (me.guest) return guestActions(targets);
  const [n, [{ name }]] = [images.length, images];
  const isOne = n === 1;
  const mayChange = isAtLeast(me, "contributor");
  // A tile does not tell who has restored its photo, so the node has the last word on those of others.
  const mayBeOwn = (/** @type {Image} */ image) => !("restored_by" in image) || (image.restored_by ?? image.author) === me.user;
  // Among all photos, one that other albums have too would seem to stay.
  const mayRemove = !me.holders?.[1] && (isAtLeast(me, "curator") || (mayChange && images.some(mayBeOwn)));
  // In the viewer the album of the photo is known. If it is the only one, its rule holds.
  const mayTrash = me.cards && me.holders?.length !== 1 ? mayRemoveFromAlbums(targets) : mayRemove;
  const hasStills = images.some((image) => image.kind !== "film");
  const turn = (/** @type {number} */ quarters) => change(api, api.run("turn", { quarters }, images), tn(n, "Turned {name}", "Turned {n} photos", { name }));
  const cover = () => change(api, api.run("set-cover", {}, images), t("{name} is the album's cover", { name }));
  const remove = () =>
    change(api, api.run("remove", { stacks: true }, images), ({ failed }) =>
      tn(n - failed.length, "Moved {name} to the trash", "Moved {n} photos to the trash", {
        name: images.find((image) => failed.every((other) => other.name !== image.name))?.name ?? name,
      }));
  /** @type {[unknown, string, string, string, () => Promise<unknown>][]} */
  const all = [
    [true, "download", t("Download"), "download", () => download(targets, false)],
    [images.some((image) => image.beneath), "download-stack", isOne ? t("Download all its files") : t("Download all their files"), "stack", () => download(targets, true)],
    [mayChange || me.cards, "link", t("Share…"), "link", () => share(targets)],
    [mayChange, "person", t("Name a person"), "person", async () => (await import("../people/ask.js")).nameInAll(targets)],
    [mayChange, "tag", t("Tag"), "tag", () => tag(targets)],
    [mayChange, "date", t("Change the date"), "calendar", () => setDate(targets)],
    [mayChange, "place", t("Set the place"), "place", () => setPlace(targets)],
    [mayChange, "turn", t("Turn right"), "turn", () => turn(1)],
    [mayChange, "turn-left", t("Turn left"), "turn-left", () => turn(3)],
    [mayChange && hasStills, "filter", t("Apply a filter"), "filter", () => filter(targets)],
    [isAtLeast(me, "viewer"), "copy", me.cards ? t("Add to an album") : t("Copy to another album"), me.cards ? "albums" : "copy", () => copy(targets)],
    [mayRemove, "move", t("Move to another album"), "move", () => move(targets)],
    [isOne && isAtLeast(me, "owner"), "cover", t("Use as the album's cover"), "cover", cover],
    [mayTrash, "remove", t("Move to the trash"), "trash", me.cards ? async () => (await import("../all/remove.js")).removeFromAlbums(targets) : remove],
  ];
  const usual = all.filter(([isOffered]) => isOffered).map(([, id, label, icon, onClick]) => ({ id, label, icon, danger: id === "remove", onClick }));
  return [...(targets.moreActions?.(images) ?? []), ...usual];
}

/**
 * Among all photos the stars go to each album of a photo, or it would stay a favourite for another one's sake. These albums are
 * named, since one of them may be published by its stars.
 * @param {Targets} targets @param {number | null} stars `null` takes the user's stars back.
 */
export function rate({ api, me, images }, stars) {
  const what = named(images);
  const text = stars === null ? t("Took your stars back from {what}", { what }) : tn(stars, "{n} star for {what}", "{n} stars for {what}", { what });
  const groups = byAlbum(images, ({ album_ids: albums = me.holders }) => albums?.filter((id, at) => !at || isAtLeast(standingIn(me, id), "viewer")) ?? [api.id]);
  const others = namesOfOthers({ api, me }, groups.map((group) => group.api.id));
  const where = groups.length > 1 && t("This counts in {albums}", { albums: listed(api.isAll ? others : [me.album, ...others]) });
  const rated = inEach(groups, (group) => group.api.run("rate", { stars }, group.images));
  return change(groups[0].api, rated, where ? `${text} · ${where}` : text);
}

/** The photos by the album that each is of. @param {Targets} targets */
const byOwnAlbum = ({ api, images }) => byAlbum(images, (image) => [api.of(image).id]);

/** @param {string} address */
function save(address) {
  Object.assign(document.createElement("a"), { href: address, download: "" }).click();
}

/** Each album gives a download of its own. @param {Targets} targets @param {boolean} stacks All their files as stored, in place of one finished file for each. */
async function download(targets, stacks) {
  const missing = [];
  for (const { api, images } of byOwnAlbum(targets)) {
    const wish = { images: idsOf(stacks ? images : images.map(asShown)), stacks, finished: !stacks };
    const answer = await withProgress(t("Working…"), ({ signal }) => api.post("api/download", wish, { signal })).catch(showError);
    if (!answer) return;
    save(api.url(answer.path));
    missing.push(...answer.missing);
  }
  if (missing.length) toast(t("Not here yet, so left out: {names}", { names: missing.length > 3 ? tn(missing.length, "{n} file", "{n} files") : listed(missing) }));
  return { missing };
}

/** @param {Targets} targets */
async function tag({ api, images }) {
  const { askTag } = await import("./questions.js");
  const wish = await askTag(api, named(images));
  if (!wish) return;
  const { word, removes } = wish;
  return change(api, api.run(removes ? "untag" : "tag", { word }, images), ({ changed }) => {
    if (removes) return changed.length ? t("Took the tag “{word}” off", { word }) : t("None of these has the tag “{word}”", { word });
    return tn(images.length, "Tagged {name} with “{word}”", "Tagged {n} photos with “{word}”", { name: images[0].name, word });
  });
}

/** @param {Targets} targets */
async function setDate({ api, images }) {
  const { askDate } = await import("./questions.js");
  const fields = await askDate(named(images), images[0].taken ?? null);
  if (!fields) return;
  return change(api, api.run("set-date", fields, images), ({ changed, undated }) => {
    if (undated?.length) return tn(undated.length, "Changed the dates, but not of {n} photo without one", "Changed the dates, but not of {n} photos without one");
    return changed.length ? tn(images.length, "Changed the date of {name}", "Changed the date of {n} photos", { name: images[0].name }) : t("The date was so already");
  });
}

/** @param {Targets} targets */
async function setPlace({ api, images }) {
  const { askPlace } = await import("./questions.js");
  // A name that is not known is asked for again.
  for (let fields = await askPlace(named(images), ""); fields; fields = await askPlace(named(images), fields.to ?? "")) {
    const { to } = fields;
    const answer = await change(api, api.run("set-place", fields, images), ({ changed, places }) => {
      if (!changed.length) return t("The place was so already");
      if (!to) return t("The place is as in the file again");
      return tn(images.length, "Set the place of {name}: {place}", "Set the place of {n} photos: {place}", { name: images[0].name, place: places?.[0] ?? to });
    });
    if (answer) return answer;
  }
}

/** @param {Targets} targets */
async function filter({ api, images }) {
  const stills = images.filter((image) => image.kind !== "film").map(asShown);
  const { chooseRecipe } = await import("../editor/choose.js");
  const yes = tn(stills.length, "Add the version", "Add {n} versions");
  const image = { width: null, height: null, turn: 0, ...stills[0] };
  const recipe = await chooseRecipe({ api, image, title: `${t("Apply a filter")} · ${named(stills)}`, yes });
  if (!recipe) return;
  const work = withProgress(t("Working…"), (options) => api.run("filter", { recipe, on_shown: true }, stills, options));
  return change(api, work, ({ done, already: { length }, unchanged = [] }) =>
    [
      done && tn(done, "Made {n} version", "Made {n} versions"),
      length && tn(length, "{n} version was there already", "{n} versions were there already"),
      unchanged.length && tn(unchanged.length, "{n} photo needs no change", "{n} photos need no change"),
    ]
      .filter(Boolean)
      .join(" · "));
}

/** @param {Targets} targets */
async function copy(targets) {
  const { api, images } = targets;
  const { chooseAlbum } = await import("../albums/choose.js");
  const album = await chooseAlbum(api.id, `${t("Add to an album")} · ${named(images)}`);
  if (!album) return;
  const lacking = images.filter((image) => !image.album_ids?.includes(album.id));
  const groups = byOwnAlbum({ ...targets, images: lacking });

  // A photo that is there already may get a new entry, so a command alone does not mean that anything was copied.
  const work = withProgress(t("Working…"), (options) =>
    inEach(groups, async (group) => {
      const answer = await group.api.run("copy-image", { to: album.id }, group.images, options);
      return { ...answer, done: answer.copied.length ? group.images.length : 0 };
    }),
  );
  return change(groups[0]?.api ?? api, work, ({ done }) => {
    if (!done) return t("{album} has them already", { album: album.name });
    return tn(done, "Copied {n} photo to {album}", "Copied {n} photos to {album}", { album: album.name });
  });
}

/** @param {Targets} targets */
async function share(targets) {
  const { shareChosen } = await import("../sharing/share.js");
  return shareChosen({ ...targets, addToAlbum: () => copy(targets) });
}

/** @param {Targets} targets */
async function move({ api, images }) {
  const { chooseAlbum } = await import("../albums/choose.js");
  const album = await chooseAlbum(api.id, `${t("Move to another album")} · ${named(images)}`);
  if (!album) return;
  const work = withProgress(t("Working…"), (options) => api.run("move-image", { to: album.id }, images, options));
  return change(api, work, tn(images.length, "Moved {n} photo to {album}", "Moved {n} photos to {album}", { album: album.name }));
}
