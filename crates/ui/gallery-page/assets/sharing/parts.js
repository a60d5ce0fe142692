// What the dialogs about links have in common.

import { home } from "../core/api.js";
import { closed, dialog, menu } from "../core/dialogs.js";
import { button, h, icon } from "../core/dom.js";
import { copyButton } from "../core/forms.js";
import { t } from "../core/language.js";
import { bytes } from "../core/text.js";

/** @import { Child } from "../core/dom.js" */

const DAY_SECONDS = 24 * 60 * 60;
/** For how many seconds a link may be made to work. @type {[string, number][]} */
export const LIVES = [[t("A day"), DAY_SECONDS], [t("A week"), 7 * DAY_SECONDS], [t("A month"), 30 * DAY_SECONDS], [t("A year"), 365 * DAY_SECONDS]];

/**
 * What a link allows besides looking. `room` is how many more bytes may be added, or null if nothing may.
 * @typedef {{originals?: boolean, names?: boolean, comment?: boolean, room: number | null}} Rights
 */

/** @param {Rights} rights */
export function rightsTexts({ originals, names, comment, room }) {
  const texts = [originals && t("With originals"), names && t("With names"), comment && t("Can comment"), room !== null && t("Can add {room}", { room: bytes(room) })];
  return texts.filter(Boolean);
}

/**
 * The link to offer: one without originals if there is any, with the fewest rights, and of those the newest.
 * @template Link
 * @param {Link[]} links The oldest first.
 * @param {(link: Link) => Rights} rightsOf
 */
export function leastGiving(links, rightsOf) {
  const withoutOriginals = links.filter((link) => !rightsOf(link).originals);
  const candidates = withoutOriginals.length > 0 ? withoutOriginals : [...links];

  const countOf = (/** @type {Link} */ link) => rightsTexts(rightsOf(link)).length;
  return candidates.sort((a, b) => countOf(b) - countOf(a)).at(-1);
}

/** @param {string} url */
export const qrCode = (url) => h("img", { class: "qr", src: home.url("api/qr", { text: url }), alt: t("QR code of the link") });

/**
 * Shows a link. `isOffer` says that the user was about to make another, and it resolves to whether they still want that.
 * @type {(link: {url: string, label?: string | null}, notes: Child, options?: {isOffer?: boolean}) => Promise<boolean>}
 */
export async function linkDialog({ url, label }, notes, { isOffer = false } = {}) {
  let wantsAnother = false;
  const title = label ? t("Link for {name}", { name: label }) : isOffer ? t("You have a link already") : t("Send them this link");
  const box = h("div", { class: "qr-box link-box" }, qrCode(url), h("p", { class: "secret-text" }, url), copyButton(t("Copy the link"), url));
  const another = isOffer && { label: t("Make another link"), onClick: () => (wantsAnother = true) };

  await closed(dialog({ title, body: [box, notes], buttons: [another, { label: t("Done"), kind: "primary" }] }));
  return wantsAnother;
}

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

/**
 * A row in the list of those who see an album.
 * @param {object} row
 * @param {string} row.icon
 * @param {string} row.name
 * @param {(string | false | null | undefined)[]} row.facts
 * @param {Child} [row.notes] What is wrong with it.
 * @param {string | false} [row.url] What Copy copies.
 * @param {Parameters<typeof menu>[1]} [row.items] Those of its menu.
 * @param {(() => unknown) | false} row.end
 */
export function linkRow({ icon: iconName, name, facts, notes, url, items = [], end }) {
  const words = h("div", { class: "grows" }, h("p", null, h("strong", null, h("bdi", null, name))), h("small", { class: "muted" }, facts.filter(Boolean).join(" · ")), notes);

  const ending = end && button({ label: t("End"), kind: "plain", onClick: end });
  if (ending) ending.setAttribute("aria-label", t("End {name}", { name }));

  /** @type {HTMLElement} */
  const more = button({ label: t("More for {name}", { name }), icon: "more", iconOnly: true, kind: "plain", onClick: () => menu(more, items) });
  return h("li", { class: "guest-link" }, icon(iconName), words, url && copyButton(t("Copy"), url), ending, items.length > 0 && more);
}

/** The part of a form that most links do without. @type {(fields: Child, isOpen?: boolean) => HTMLElement} */
export const moreOptions = (fields, isOpen = false) => h("details", { class: "more-options", open: isOpen }, h("summary", null, t("More options")), h("div", { class: "column" }, fields));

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
