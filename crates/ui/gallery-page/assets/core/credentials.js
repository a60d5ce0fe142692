// The node's question before somebody is let into an album whose members get the secret of a vault, in the page's words.

import { confirm } from "./dialogs.js";
import { t } from "./language.js";

/**
 * Resolves to whether they may be let in.
 * @param {{album: string, vault: string}[]} shared
 * @returns {Promise<boolean>}
 */
export function confirmCredentials(shared) {
  const lines = shared.map(({ album, vault }) => t("Every member of {album} gets the secret of the vault {vault}.", { album, vault }));
  const effect = t("Until you change it at the provider, they can open and delete all that it gives access to.");
  return confirm({ title: t("Give them the vault’s secret too?"), text: [...lines, effect].join(" "), yes: t("Let them in anyway"), danger: true });
}
