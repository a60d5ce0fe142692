// The places that have copies of the albums: vaults, exported folders, and the vaults of the user's other computers.

import { section } from "../account/fields.js";
import { albumApi } from "../core/api.js";
import { fillList, h, icon } from "../core/dom.js";
import { t } from "../core/language.js";
import { ago } from "../core/text.js";
import { KINDS } from "../storage/kinds.js";
import { someNames, stateText } from "../storage/vault_texts.js";

/** @typedef {import("../../replies.js").VaultStatus} Vault */
/** @typedef {import("../../replies.js").FurtherPlace} FurtherPlace */
/** @typedef {{name: string, place: string | null, vaults: Vault[]}} VaultPlace A place for all albums has one vault for each of them. */
/** @typedef {{icon: string, title: string, where?: string | null, lines: string[], problem?: string, href?: string}} Entry */

/** @param {Entry} entry */
export function placeRow({ icon: iconName, title, where, lines, problem, href }) {
  const words = h(
    "div",
    { class: "grows" },
    h("strong", { dir: "auto" }, title),
    where && h("small", { class: "muted" }, h("bdi", null, where)),
    lines.map((line) => h("p", null, line)),
    problem && h("p", { class: "problem" }, problem),
  );
  const manage = href && h("a", { class: "button", href, "aria-label": t("Manage {name}", { name: title }) }, t("Manage"));
  return h("li", null, icon(iconName), words, manage);
}

/**
 * Why a backup or an exported folder is no second copy. Empty if it is one.
 * @param {FurtherPlace} place
 */
export function whyNotCounted({ counts, presence, is_separate: isSeparate }) {
  if (counts) return "";
  if (presence === "gone") return t("Files are missing there, so it does not count as a copy.");
  if (!isSeparate) return t("It is on this computer’s own disk, so it does not count as a second copy.");
  return t("It has been out of reach too long to count as a copy.");
}

/**
 * The vaults of all albums by their places, as the node knows them without asking any storage.
 * @param {import("../core/types.js").Home} me
 * @param {AbortSignal} [signal]
 * @returns {Promise<VaultPlace[]>}
 */
export async function loadVaultPlaces({ albums }, signal) {
  // The command is always asked within an album.
  if (!albums.length) return [];
  const { vaults } = await albumApi(albums[0].id).run("vaults", { all_albums: true, cached: true }, null, { signal });

  /** @type {Map<string, VaultPlace>} */
  const places = new Map();
  for (const vault of vaults) {
    const key = vault.library ?? JSON.stringify([vault.album, vault.name]);
    const place = places.get(key) ?? { name: vault.name, place: vault.library ?? vault.place, vaults: [] };
    place.vaults.push(vault);
    places.set(key, place);
  }
  return [...places.values()];
}

/**
 * The vault that speaks for a place: one that fails, or else the one that is least complete.
 * @param {Vault[]} vaults
 * @returns {Vault}
 */
function leastComplete(vaults) {
  const isIncomplete = (/** @type {Vault} */ vault) => vault.lost_files > 0 || vault.closed > 0 || vault.lacking_files > 0;
  const vault = vaults.find(({ error }) => error) ?? vaults.find(({ state }) => state !== "ok") ?? vaults.find(isIncomplete) ?? vaults[0];

  return { ...vault, to_send_bytes: vaults.reduce((sum, { to_send_bytes: size }) => sum + size, 0) };
}

/**
 * What the last rehearsal of a restore has read. It says nothing unless all albums have passed; the verdict tells of a failure.
 * @param {import("../../replies.js").RehearsedCopy[]} rehearsals Those of the vaults of one name.
 * @returns {string[]}
 */
function rehearsalLines(rehearsals) {
  if (rehearsals.length !== 1) return [];
  const [{ date, photos, photos_read: read, faults, albums_not_rehearsed: notRehearsed }] = rehearsals;
  if (!date || faults.length || notRehearsed) return [];

  return [t("Restore tested: {when}. Photos read: {read} of {photos}.", { when: ago(date), read, photos })];
}

/** @type {(place: VaultPlace, me: import("../core/types.js").Home, health: import("./verdict.js").Health) => Entry} */
function vaultEntry({ name, place, vaults }, me, health) {
  const vault = leastComplete(vaults);
  const names = vaults.map(({ album }) => album ?? "");
  const hasAll = vault.library && me.albums.every((album) => names.includes(album.name));
  const scope = hasAll ? t("A vault for all your albums.") : t("A vault for {albums}.", { albums: someNames(names) });

  // Its settings are in the Storage of each of its albums.
  const album = me.albums.find((known) => known.name === vault.album);
  const href = album && `#/album/${album.id}/storage`;
  const rehearsals = (health.rehearsals ?? []).filter((rehearsal) => rehearsal.name === name);
  const lines = [`${scope} ${stateText(vault)}`.trim(), ...rehearsalLines(rehearsals)];
  return { icon: KINDS[vault.kind].icon, title: name, where: place, lines, href };
}

/** @type {(place: FurtherPlace) => Entry} */
function furtherEntry(place) {
  const problem = whyNotCounted(place);
  const when = ago(place.date);
  if (place.kind === "vault") return { icon: "laptop", title: t("The vaults of {name}", { name: place.name }), lines: [t("Last read: {when}", { when })], problem };

  return { icon: "download", title: t("Exported folder"), where: place.name, lines: [t("Last written: {when}", { when })], problem };
}

/** @param {import("../core/types.js").Home} me */
export function placesSection(me) {
  const list = h("ul", { class: "safety-places" });
  const element = section(t("Vaults and exports"), t("An album’s Storage has the settings of its vaults, and can add one in cloud storage."), list);

  /** @type {(vaults: VaultPlace[], health: import("./verdict.js").Health) => void} */
  function draw(vaults, health) {
    const further = (health.further_copies?.places ?? []).filter(({ kind }) => kind !== "backup");
    const entries = [...vaults.map((place) => vaultEntry(place, me, health)), ...further.map(furtherEntry)];
    fillList(list, entries, placeRow);
    element.hidden = !entries.length;
  }

  return { element, draw };
}
