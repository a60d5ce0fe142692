// On which machines an image is.

import { t } from "../core/language.js";
import { machineName, ownMachineName } from "../core/people.js";

/** @typedef {{user: string, label: string | null, online: boolean, confirmed: string}} Holder */
/** @typedef {{local: boolean, copies: number, computers?: number | null, verdict?: {places: number, safe: boolean, further_copy?: string | null}, mayHaveMoreCopies?: boolean, lost?: boolean, holders: Holder[], vaults?: {name: string, checked: string | null}[]}} Holders `holders` are the other machines, those online first */

/**
 * @param {import("./image.js").Api} api
 * @param {{hash: string, name: string}} image
 * @param {AbortSignal} signal
 * @returns {Promise<Holders>}
 */
export async function loadHolders(api, image, signal) {
  const { images, verdicts, gone_on: goneOn } = await api.run("holders", {}, [image], { signal });
  const position = Math.max(0, images.findIndex(({ hash }) => hash === image.hash));
  const verdict = verdicts?.[position];
  return images[position] && { ...images[position], verdict, mayHaveMoreCopies: Boolean(goneOn || verdict?.in_old_album) };
}

/**
 * `alice’s laptop`, or for the user's own `laptop`.
 * @param {Holder} holder
 * @param {import("./image.js").Me} me
 */
export const holderName = ({ user, label }, me) => (user === me.user && label ? ownMachineName(label) : machineName(user, label));

/**
 * Says from whom a file will come that is not on this machine.
 * @param {import("./image.js").Api} api
 * @param {import("./image.js").Me} me
 * @param {{hash: string, name: string}} image
 * @param {AbortSignal} signal
 */
export async function originText(api, me, image, signal) {
  const known = me.guest ? null : await loadHolders(api, image, signal).catch(() => null);
  if (known?.lost && known.verdict?.further_copy) return t("A backup, an export or a vault had a copy. Safety, under Settings, says how to get it back.");
  if (known?.lost) return t("No member has it. Add the file again, from a memory card or a backup.");
  const holder = known?.holders[0];
  if (known?.vaults && !holder?.online) return t("It will come from {where} when that is within reach.", { where: known.vaults[0].name });
  if (!holder) return t("It will come when a member who has it is online.");
  const where = holderName(holder, me);
  return holder.online ? t("It is coming from {where}.", { where }) : t("It will come from {where} when that is online.", { where });
}
