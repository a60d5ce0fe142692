// Settings: leads to the pages that are about the user and this computer, and not about one album.

import { h, icon, useStyle } from "../core/dom.js";
import { showKeys } from "../core/keys.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { go } from "../core/router.js";

/** @type {(iconName: string, title: string, text: string) => Element[]} */
const face = (iconName, title, text) => [icon(iconName), h("span", { class: "grows" }, title, " ", h("small", { class: "muted" }, text)), icon("right")];

/** @type {(href: string, ...words: Parameters<typeof face>) => HTMLElement} */
const link = (href, ...words) => h("a", { class: "choice", href }, face(...words));

/** @type {(root: HTMLElement, context: {me: import("../core/types.js").Home}) => Promise<void>} */
export async function show(root, { me }) {
  if (!me.account) return go("#/welcome", { replace: true });
  await useStyle(import.meta.url, "settings.css");

  const entries = [
    link("#/safety", "safe", t("Safety"), t("Whether your photos are safe, a copy on a drive, and backups")),
    link("#/account", "key", t("Account"), t("Your name, password, recovery words, computers and notifications")),
    link("#/browsers", "phone", t("Phones and browsers"), t("Phone backup, and this gallery on a phone")),
    h("button", { type: "button", class: "choice", on: { click: showKeys } }, face("keyboard", t("Keyboard shortcuts"), t("What each key does in the gallery"))),
  ];

  const title = h("div", null, h("h1", null, t("Settings")), h("p", { class: "muted" }, h("bdi", null, nameOf(me.account))));
  const list = h("ul", { class: "card settings", "aria-label": t("Settings") }, entries.map((entry) => h("li", null, entry)));
  root.classList.add("scrolls");
  root.append(h("div", { class: "page narrow" }, h("header", { class: "page-head" }, title), list));
}
