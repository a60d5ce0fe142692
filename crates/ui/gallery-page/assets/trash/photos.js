// A grid of photos in the trash. It loads only as many as the user has asked to see.

import { albumApi, home } from "../core/api.js";
import { dialog } from "../core/dialogs.js";
import { button, fillList, h } from "../core/dom.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { ago, listed } from "../core/text.js";
import { thumbnail } from "../core/thumbnail.js";
import { byText } from "./purges.js";

/** @typedef {import("../../replies.js").TrashedPhoto} Photo */
/** @typedef {ReturnType<typeof photoGrid>} PhotoGrid */

const PHOTOS_AT_ONCE = 120;
/** As `LISTED_MAX` of the node. */
const LISTED_MAX = 10_000;

/**
 * The file name of an edit is made of its recipe, which means nothing to most people.
 * @param {Photo} photo
 */
function labelOf({ name, is_edit: isEdit, edit_of: original }) {
  if (!isEdit) return name;
  return original ? t("Edit of {name}", { name: original }) : t("An edited photo");
}

/**
 * Shows a photo large, so that nobody has to delete it permanently unseen.
 * @param {Photo} photo
 */
function enlarge(photo) {
  const api = albumApi(photo.album_ids[0]);
  const { hash } = photo;
  const picture = h("img", { class: "trash-large", src: api.picture("large", { hash }, { with_boxes: true }), alt: labelOf(photo) });

  // Without its original on this computer, a photo still has its preview.
  picture.addEventListener("error", () => (picture.src = api.picture("small", { hash })), { once: true });
  dialog({ title: labelOf(photo), body: picture });
}

/**
 * @param {{only: string | null, moved: boolean, label: string, me: import("../core/types.js").Me, signal: AbortSignal}} options
 *   `only` is the id of an album. With `moved` it has the moved photos instead of the deleted ones.
 * @param {() => unknown} reload
 */
export function photoGrid({ only, moved, label, me, signal }, reload) {
  let wantedCount = PHOTOS_AT_ONCE;
  /** @type {Photo[]} */
  let loaded = [];
  /** @type {Photo[]} */
  let drawn = [];

  const showMore = () => {
    wantedCount *= 2;
    reload();
  };
  const grid = h("ul", { class: "trash-grid", "aria-label": label });
  const more = button({ label: t("Show more"), onClick: showMore });

  /** @param {Photo & {album?: string}} photo */
  function tile(photo) {
    const { album, shown_in: shownIn, work_by: workBy } = photo;
    const where = moved ? t("Now in {album}", { album: shownIn ?? "" }) : shownIn && t("Still in {album}", { album: shownIn });
    const content = [
      photo.may_restore && h("input", { type: "checkbox" }),
      thumbnail(albumApi(photo.album_ids[0]), { hash: photo.hash }),
      h("bdi", null, labelOf(photo)),
      album && h("small", { class: "muted", dir: "auto" }, t("From {album}", { album })),
      h("small", { class: "muted" }, byText(photo.removed_by, me), photo.removed && `, ${ago(photo.removed)}`),
      where && h("small", { class: "muted" }, where),
      workBy && h("small", { class: "trash-work" }, t("Meanwhile {who} worked on it", { who: nameOf(workBy) })),
    ];
    const look = button({ label: t("Look at {name}", { name: labelOf(photo) }), icon: "eye", iconOnly: true, onClick: () => enlarge(photo) });
    return h("li", null, h("label", { title: labelOf(photo) }, content), look);
  }

  /** Resolves to the state of all albums' trashes, which comes with each list. */
  async function load() {
    /** @type {Photo[]} */
    const photos = [];
    for (;;) {
      const limit = Math.min(wantedCount - photos.length, LISTED_MAX);
      const part = await home.run("whole-trash", { only, moved, offset: photos.length, limit }, null, { signal });
      photos.push(...part.photos);

      if (part.photos.length < limit || photos.length >= wantedCount) {
        loaded = photos;
        return part;
      }
    }
  }

  /** @type {(total: number, albums: {id: string, name: string}[]) => void} */
  function draw(total, albums) {
    const names = new Map(only ? [] : albums.map(({ id, name }) => [id, name]));
    const albumsOf = (/** @type {Photo} */ photo) => listed(photo.album_ids.flatMap((id) => names.get(id) ?? []).sort());

    drawn = loaded;
    fillList(grid, drawn.map((photo) => ({ ...photo, album: albumsOf(photo) })), tile);
    more.hidden = loaded.length >= total;
  }

  /** The checkbox of each photo, in the order of `drawn`. One that the user may not restore has none. */
  const boxes = () => [...grid.children].map((item) => item.querySelector("input"));

  return {
    element: h("div", { class: "column trash-photos" }, grid, more),
    load,
    draw,
    /** Has the next load fetch all photos. Returns whether some are lacking now. */
    wantAll() {
      wantedCount = Infinity;
      return !more.hidden;
    },
    clear: () => void (loaded = []),
    chosen: () => boxes().flatMap((box, index) => (box?.checked ? drawn[index] : [])),
    chooseAll: (/** @type {boolean} */ checked) => boxes().forEach((box) => box && (box.checked = checked)),
    /** What the page calls each photo, by its hash. */
    labels: () => new Map(drawn.map((photo) => [photo.hash, labelOf(photo)])),
  };
}
