// What the dialogs about links have in common.

import { home } from "../core/api.js";
import { button, h, icon } from "../core/dom.js";
import { copyButton } from "../core/forms.js";
import { t } from "../core/language.js";

/** @import { Child } from "../core/dom.js" */

const DAY_SECONDS = 24 * 60 * 60;
/** For how many seconds a link may be made to work. @type {[string, number][]} */
export const LIVES = [[t("A day"), DAY_SECONDS], [t("A week"), 7 * DAY_SECONDS], [t("A month"), 30 * DAY_SECONDS], [t("A year"), 365 * DAY_SECONDS]];

/** @param {string} url */
export const qrCode = (url) => h("img", { class: "qr", src: home.url("api/qr", { text: url }), alt: t("QR code of the link") });

/** @param {string} url */
export const linkBox = (url) => h("div", { class: "qr-box" }, qrCode(url), h("p", { class: "secret-text" }, url), copyButton(t("Copy the link"), url));

/**
 * What to know beside the code that pairs a phone.
 * @type {(url: string, phone: import("../../replies.js").PhonePage | null | undefined) => Child}
 */
export const pairingAdvice = (url, phone) => [
  h("p", null, t("The phone must be in the same network. It will warn that it does not know the certificate: go on by “Advanced” or “Show details”. Then bookmark the page.")),
  phone?.lasting_url && folded(t("The phone does not find this computer"), t("This code has its address in place of its name:"), qrCode(url)),
  phone && folded(t("Be sure that nobody is in between"), t("The warning's details must have this SHA-256 fingerprint:"), h("p", { class: "secret-text" }, phone.fingerprint)),
];

/** @type {(summary: string, text: string, content: Child) => HTMLElement} */
const folded = (summary, text, content) => h("details", { class: "muted" }, h("summary", null, summary), h("p", null, text), content);

/** One of the choices of Share. @type {(title: string, text: string, ...rest: Child[]) => HTMLElement} */
export const shareWay = (title, text, ...rest) => h("section", { class: "share-way" }, h("h3", null, title), h("p", { class: "muted" }, text), rest);

/** A row in a list of links. @type {(iconName: string, words: Child, ...buttons: (import("../core/dom.js").ButtonOptions | HTMLElement | false)[]) => HTMLElement} */
export function linkRow(iconName, words, ...buttons) {
  const tools = buttons.map((given) => (!given || given instanceof HTMLElement ? given : button({ ...given, iconOnly: true, kind: "plain" })));
  return h("li", { class: "guest-link" }, icon(iconName), h("div", { class: "grows" }, words), tools);
}

/** @type {(name: string, title: string, text: string, checked?: boolean) => HTMLElement} */
export const right = (name, title, text, checked = false) =>
  h("label", { class: "guest-right" }, h("input", { type: "checkbox", name, checked }), h("span", null, h("strong", null, title), h("small", { class: "muted" }, text)));

export const originalsRight = (isOn = false) => right("originals", t("They may download originals"), t("An original may tell where it was taken."), isOn);

/** Gives the form `seconds`; 0 is for ever. @param {{endless: boolean}} options */
export function lifeField({ endless }) {
  const choices = LIVES.map(([label, value]) => h("option", { value, selected: !endless && value === 7 * DAY_SECONDS }, label));
  if (endless) choices.unshift(h("option", { value: 0, selected: true }, t("Until I end it")));
  return h("label", { class: "field" }, t("How long it works"), h("select", { name: "seconds" }, choices));
}

export const namesRight = (isOn = false) => right("names", t("They may see who is in the photos"), t("Otherwise names and keywords are also taken out of originals."), isOn);
