// Fills an album with photos that calotype has already. They are chosen in Photos, which has the search and the timeline for that.

import { h } from "../core/dom.js";
import { t } from "../core/language.js";
import { go } from "../core/router.js";
import { addToAlbum, whatGoesAlong } from "../timeline/copying.js";

/** @typedef {{id: string, name: string}} Album */

/** The album for which the next view of Photos is opened. @type {Album | null} */
let wanted = null;

/** @type {(album: import("./albums.js").Shown) => {label: string, icon: string, onClick: () => void}} */
export const chooseFromPhotos = ({ api, me }) => ({
  label: t("Choose from Photos"),
  icon: "photo",
  onClick: () => {
    wanted = { id: api.id ?? "", name: me.album };
    go("#/all");
  },
});

/**
 * What Photos shows besides, if it was opened to fill an album. It counts for one visit.
 * @param {import("./albums.js").Shown} library
 */
export function takeWish(library) {
  const album = wanted;
  wanted = null;
  if (!album) return null;

  /** @type {import("../timeline/actions.js").MoreActions} */
  const moreActions = (images) => {
    const onClick = async () => {
      const answer = await addToAlbum({ ...library, images }, album);
      if (answer) go(`#/album/${album.id}`);
      return answer;
    };
    return [{ id: "add-here", label: t("Add to {album}", { album: album.name }), icon: "plus", onClick }];
  };

  const invitation = h("p", null, t("Choose photos for {album}.", { album: album.name }));
  return { moreActions, note: h("div", { class: "album-standing", role: "status" }, h("div", null, invitation, whatGoesAlong())) };
}
