// The node's question before an album is shared that phones or watched folders add to, in the page's words.

import { confirm } from "./dialogs.js";
import { t } from "./language.js";

/**
 * Resolves to whether the album may be shared.
 * @param {import("../../replies.js").ConnectionList} feeders
 */
export async function confirmFeeders({ connections, watched_folders: watchedFolders = [], fed_album: fedAlbum }) {
  if (!fedAlbum) return true;

  const connectionNames = connections.map(({ id, kind, label }) => label ?? `${kind === "phone" ? t("Phone") : t("Folder")} ${id}`);
  const names = [...connectionNames, ...watchedFolders.map(({ folder }) => folder)].join(", ");
  const text = names
    ? t("This album gets all that comes from {names}. Whoever you share it with also sees what is sent later.", { names })
    : t("Phones or folders may add to this album through another of your computers. Whoever you share it with also sees what is sent later.");
  return confirm({ title: t("Share future photos too?"), text, yes: t("Share anyway"), danger: true });
}
