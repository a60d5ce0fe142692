// Hands a photo to the system's sheet for sharing. It is a picture for others: a JPEG that any app takes, as the album shows it,
// with its date and without the place.

import { requirePicture } from "../core/api.js";
import { shownName } from "../core/edit_names.js";
import { showError, toast, withProgress } from "../core/feedback.js";
import { t } from "../core/language.js";
import { sources } from "../core/sources.js";

/** Some browsers share only links, and others nothing. @param {import("./image.js").Tile} tile */
export const canShare = ({ kind }) =>
  kind === "photo" && Boolean(navigator.canShare?.({ files: [new File([], "photo.jpg", { type: "image/jpeg" })] }));

/** Pixels along the longer side. */
const LONG_SIDE = 2048;

let isLoading = false;

/**
 * @param {import("../all/albums.js").Shown} album
 * @param {import("./image.js").Tile} tile
 */
export async function share({ api, me }, tile) {
  if (isLoading) return;
  isLoading = true;
  const blob = await loadPicture(api, tile, Boolean(me.guest)).catch(showError);
  isLoading = false;
  if (!blob) return;
  const name = `${shownName(tile.name).replace(/\.\w+$/, "")}.${blob.type.replace("image/", "").replace("jpeg", "jpg")}`;
  const openSheet = () => navigator.share({ files: [new File([blob], name, { type: blob.type })] });
  await openSheet().catch((error) => {
    // A sheet opens only shortly after a tap, and the download may have taken longer.
    if (error.name !== "NotAllowedError") return showError(error);
    toast(t("The photo is ready"), { action: { label: t("Share"), onClick: () => openSheet().catch(showError) } });
  });
}

/**
 * A member gets what a small download gives, so the node withholds a photo that another album covers. A guest's pictures are for
 * others already.
 * @param {import("./image.js").Api} api @param {import("./image.js").Tile} tile @param {boolean} isGuest
 */
function loadPicture(api, tile, isGuest) {
  return withProgress(t("Downloading…"), async ({ signal }) => {
    if (isGuest) return sources.blob(api.picture("large", tile, { taken: tile.taken }), { signal });

    requirePicture(tile);
    const { hash, name } = tile.shows ?? tile;
    const wish = { images: [{ hash, name }], finished: true, jpegs: { long_side: LONG_SIDE }, among_all: Boolean(tile.album_ids) };
    const { path } = await api.of(tile).post("api/download", wish, { signal });
    const bytes = await sources.blob(api.of(tile).url(path), { signal });

    // A download does not state its type, and a sheet takes no file without one.
    return new Blob([bytes], { type: "image/jpeg" });
  });
}
