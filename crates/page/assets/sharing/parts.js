// What the dialogs about links have in common.

import { home } from "../core/api.js";
import { h } from "../core/dom.js";
import { copyButton } from "../core/forms.js";
import { t } from "../core/language.js";

const DAY_SECONDS = 24 * 60 * 60;

/** @param {string} url */
export const qrCode = (url) => h("img", { class: "qr", src: home.url("api/qr", { text: url }), alt: t("QR code of the link") });

/** @param {string} url */
export const linkBox = (url) => h("div", { class: "qr-box" }, qrCode(url), h("p", { class: "secret-text" }, url), copyButton(t("Copy the link"), url));

/** @type {(name: string, title: string, text: string) => HTMLElement} */
export const right = (name, title, text) =>
  h("label", { class: "guest-right" }, h("input", { type: "checkbox", name }), h("span", null, h("strong", null, title), h("small", { class: "muted" }, text)));

export const originalsRight = () => right("originals", t("They may download originals"), t("An original may tell where it was taken."));

/** Gives the form `seconds`; 0 is for ever. @param {{endless: boolean}} options */
export function lifeField({ endless }) {
  /** @type {[number, string][]} */
  const lives = [[0, t("Until I end it")], [1, t("A day")], [7, t("A week")], [30, t("A month")], [365, t("A year")]];
  const choices = lives.slice(endless ? 0 : 1).map(([days, label]) => h("option", { value: days * DAY_SECONDS, selected: days === (endless ? 0 : 7) }, label));
  return h("label", { class: "field" }, t("How long it works"), h("select", { name: "seconds" }, choices));
}

export const namesRight = () => right("names", t("They may see who is in the photos"), t("Otherwise names and keywords are also taken out of originals."));
