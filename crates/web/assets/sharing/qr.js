// A link as a QR code, for a phone's camera.

import { home } from "../core/api.js";
import { h } from "../core/dom.js";

/** @param {string} url */
export const qrCode = (url) => h("img", { class: "qr", src: home.url("api/qr", { text: url }), alt: "QR code of the link" });

/** @param {string} time */
export const dateAndTime = (time) => new Date(time).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" });
