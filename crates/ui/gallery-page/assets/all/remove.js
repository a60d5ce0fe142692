// Moves photos to the trash of the albums through which a list has them. Among all photos that may be several.

import { allAlbums } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { change, showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { changePhotos, changedAlbums, loadTiles } from "./albums.js";

/**
 * Asks which albums shall lose the photos. Resolves to none if the user cancels.
 * @param {import("../../replies.js").ChangedInAlbum[]} albums
 */
async function askWhichAlbums(albums) {
  const boxes = albums.map(({ photos }) => h("input", { type: "checkbox", checked: photos > 0, disabled: photos === 0 }));
  const rows = albums.map(({ name, photos, is_read_only: isReadOnly }, index) => {
    const note = isReadOnly ? t("You can only look at this album.") : tn(photos, "{n} photo", "{n} photos");
    return h("label", { class: "choice" }, boxes[index], h("span", null, h("bdi", null, name), h("small", { class: "muted" }, note)));
  });

  const text = [h("p", null, t("Remove from which albums? This counts for all their members.")), h("div", null, rows)];
  const isAgreed = await confirm({ title: t("Move to the trash"), text, yes: t("Remove"), danger: true });
  return isAgreed ? albums.filter((_, index) => boxes[index].checked) : [];
}

/**
 * A photo that leaves one album stays in Photos if another album has it. Only the others are called trash.
 * @param {{hash: string}[]} images @param {import("../core/types.js").ChangedPhotos} answer
 */
async function removalText(images, { done, first_name: name }) {
  const staying = await loadTiles(allAlbums, images).catch(() => []);
  const goneCount = images.length - staying.length;
  if (goneCount >= done) return tn(done, "Moved {name} to the trash", "Moved {n} photos to the trash", { name });

  const removed = tn(done, "Removed {name} from the album", "Removed {n} photos from the album", { name });
  if (goneCount === 0) return removed;
  return `${removed} · ${tn(goneCount, "{n} was in no other album, and is in the trash", "{n} were in no other album, and are in the trash")}`;
}

/**
 * Asks first, unless each photo is in only one album and the user may remove from it.
 * @param {import("../timeline/actions.js").Targets} targets
 */
export async function removeFromAlbums(targets) {
  const { api, images } = targets;
  const isInPhotos = Boolean(images[0].album_ids);

  let albums;
  if (isInPhotos) {
    const plan = await changePhotos(targets, "remove", { dry_run: true }).catch(showError);
    if (!plan) return null;

    const counts = plan.albums.map(({ photos }) => photos);
    const isPlain = counts.length === 1 || (!counts.includes(0) && counts.reduce((sum, count) => sum + count) === plan.done);
    albums = (isPlain ? plan.albums : await askWhichAlbums(plan.albums)).map(({ id }) => id);
    if (albums.length === 0) return null;
  }

  const answer = await changePhotos(targets, "remove", { stacks: true, albums }).catch(showError);
  if (!answer) return null;
  if (!isInPhotos) return change(api, answer, await removalText(images, answer));

  const values = { name: answer.first_name, albums: changedAlbums(answer) };
  return change(api, answer, tn(answer.done, "Moved {name} to the trash of {albums}", "Moved {n} photos to the trash of {albums}", values));
}
