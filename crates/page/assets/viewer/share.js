// Hands a photo to the system's sheet for sharing. It is the large picture: a JPEG that any app takes, as the album shows it,
// with its date and without the place.

import { showError, toast, withProgress } from "../core/feedback.js";
import { t } from "../core/language.js";
import { sources } from "../core/sources.js";
import { mayShare } from "../core/uncovering.js";

/** Some browsers share only links, and others nothing. @param {import("./image.js").Tile} tile */
export const canShare = ({ kind }) =>
  kind === "photo" && Boolean(navigator.canShare?.({ files: [new File([], "photo.jpg", { type: "image/jpeg" })] }));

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
  const name = `${tile.name.replace(/\.\w+$/, "")}.${blob.type.replace("image/", "").replace("jpeg", "jpg")}`;
  const openSheet = () => navigator.share({ files: [new File([blob], name, { type: blob.type })] });
  await openSheet().catch((error) => {
    // A sheet opens only shortly after a tap, and the download may have taken longer.
    if (error.name !== "NotAllowedError") return showError(error);
    toast(t("The photo is ready"), { action: { label: t("Share"), onClick: () => openSheet().catch(showError) } });
  });
}

/**
 * Resolves to null if the user does not want to show what another album hides. A guest has no other albums.
 * @param {import("./image.js").Api} api @param {import("./image.js").Tile} tile @param {boolean} isGuest
 */
async function loadPicture(api, tile, isGuest) {
  if (!isGuest && !(await mayShare(api, (tile.shows ?? tile).hash))) return null;

  const address = api.picture("large", tile, { taken: tile.taken });
  return withProgress(t("Downloading…"), ({ signal }) => sources.blob(address, { signal }));
}
