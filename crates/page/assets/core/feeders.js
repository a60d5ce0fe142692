// Before an album is shared: names the phones that feed it, and asks. `phones/feeders.rs` has the same list for the shell.

import { confirm } from "./dialogs.js";
import { t } from "./language.js";

const SHARING_COMMANDS = ["invite", "invite-link", "publish", "admit-tv"];
const SHARING_ROUTES = ["api/guest-links/make"];

/**
 * Whether a request lets others see its album. Chosen photos take no later ones with them.
 * @type {(path: string, json: any) => boolean}
 */
export function sharesAlbum(path, json) {
  if (path !== "api/command") return SHARING_ROUTES.includes(path);
  if (json.command === "change-link") return Boolean(json.fields.all_photos) && !json.fields.dry_run;
  return SHARING_COMMANDS.includes(json.command) && !json.images;
}

/**
 * Resolves to whether the album may be shared.
 * @param {import("../../replies.js").ConnectionEntry[]} feeders
 */
export async function confirmFeeders(feeders) {
  if (!feeders.length) return true;

  const names = feeders.map(({ id, kind, label }) => label ?? `${kind === "phone" ? t("Phone") : t("Folder")} ${id}`).join(", ");
  const text = t("This album gets all that comes from {names}. Whoever you share it with also sees what is sent later.", { names });
  return confirm({ title: t("Share future photos too?"), text, yes: t("Share anyway"), danger: true });
}
