// Safety: whether the photos of all albums are safe, a copy on a drive, the backups, and the other places that have copies.

import { h, useStyle } from "../core/dom.js";
import { t } from "../core/language.js";
import { go } from "../core/router.js";
import { backupSection } from "./backup.js";
import { driveAction } from "./drive.js";
import { loadVaultPlaces, placesSection } from "./places.js";
import { keepAsking, loadHealth, verdictList } from "./verdict.js";

/** @type {(root: HTMLElement, context: {me: import("../core/types.js").Home, signal: AbortSignal}) => Promise<void>} */
export async function show(root, { me, signal }) {
  if (!me.account) return go("#/welcome", { replace: true });

  const verdict = verdictList();
  const places = placesSection(me);
  const backup = backupSection(me, load);

  async function load() {
    const [health, vaults] = await Promise.all([loadHealth(signal), loadVaultPlaces(me, signal)]);
    verdict.draw(health);
    places.draw(vaults, health);
    await backup.draw(health);
    return health;
  }

  await Promise.all([useStyle(import.meta.url, "verdict.css"), useStyle(import.meta.url, "safety.css"), load()]);
  keepAsking(load, signal);

  // Only a browser on the computer itself is shown its folders.
  const action = me.local ? driveAction(me, load) : h("p", { class: "muted" }, t("To keep a copy on a drive or to make a backup, open calotype on the computer itself."));
  const about = h("p", { class: "muted" }, t("A photo is safe when it is in two separate places, such as this computer and an external drive."));
  const head = h("header", { class: "page-head" }, h("div", null, h("h1", null, t("Safety")), about));
  const summary = h("div", { class: "card column safety-verdict" }, verdict.element, action);
  root.classList.add("scrolls");
  root.append(h("div", { class: "page narrow" }, head, summary, places.element, backup.element));
}
