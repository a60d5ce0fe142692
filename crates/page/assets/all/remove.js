// Moves photos to the trash of the albums through which a list has them. Among all photos that may be several.

import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { change } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { listed } from "../core/text.js";
import { byAlbum, holdersOf, inEach, mayEditIn } from "./albums.js";

/** @typedef {import("../timeline/actions.js").Targets} Targets */
/** @typedef {import("../timeline/actions.js").Image} Image */
/** @typedef {{api: import("../core/types.js").Api, images: Image[], album: string, isAllowed: boolean}} Group The photos that one album has. */

/**
 * Asks which albums shall lose the photos. Resolves to none if the user cancels.
 * @param {Group[]} groups
 */
async function askWhichAlbums(groups) {
  const boxes = groups.map(({ isAllowed }) => h("input", { type: "checkbox", checked: isAllowed, disabled: !isAllowed }));
  const rows = groups.map(({ album, images, isAllowed }, index) => {
    const note = isAllowed ? tn(images.length, "{n} photo", "{n} photos") : t("You can only look at this album.");
    return h("label", { class: "choice" }, boxes[index], h("span", null, h("bdi", null, album), h("small", { class: "muted" }, note)));
  });

  const text = [h("p", null, t("Remove from which albums? This counts for all their members.")), h("div", null, rows)];
  const isAgreed = await confirm({ title: t("Move to the trash"), text, yes: t("Remove"), danger: true });
  return isAgreed ? groups.filter((_, index) => boxes[index].checked) : [];
}

/**
 * Asks first, unless each photo is in only one album and the user may remove from it. One Undo takes all back.
 * @param {Targets} targets
 */
export async function removeFromAlbums(targets) {
  const { images } = targets;
  const groups = byAlbum(images, (image) => holdersOf(targets, image)).map((group) => ({ ...group, isAllowed: mayEditIn(group) }));

  const isPlain = images.every((image) => holdersOf(targets, image).length === 1) && groups.every((group) => group.isAllowed);
  const chosen = isPlain ? groups : await askWhichAlbums(groups);
  if (!chosen.length) return null;

  // The message names only the photos and albums for which it worked.
  /** @type {Map<string, string>} */
  const namesByHash = new Map();
  /** @type {string[]} */
  const albums = [];
  const work = inEach(chosen, async (group) => {
    const answer = await group.api.run("remove", { stacks: true }, group.images);
    const kept = new Set(answer.failed.map(({ name }) => name));
    const removed = group.images.filter(({ name }) => !kept.has(name));

    for (const { hash, name } of removed) namesByHash.set(hash, name);
    if (removed.length) albums.push(group.album);
    return answer;
  });

  return change(chosen[0].api, work, () => {
    const [name] = namesByHash.values();
    if (!images[0].album_ids) return tn(namesByHash.size, "Moved {name} to the trash", "Moved {n} photos to the trash", { name });
    return tn(namesByHash.size, "Moved {name} to the trash of {albums}", "Moved {n} photos to the trash of {albums}", { name, albums: listed(albums) });
  });
}
