// An album's guest links: makes one, shows it, and ends it.

import { closed, confirm, dialog } from "../core/dialogs.js";
import { button, fillList, h, icon, useStyle } from "../core/dom.js";
import { change } from "../core/feedback.js";
import { copyButton, field, formDialog } from "../core/forms.js";
import { bytes, listed } from "../core/text.js";
import { dateAndTime, qrCode } from "./qr.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").GuestLinkEntry} Link */

const DAY_SECONDS = 24 * 60 * 60;
/** @type {[number, string][]} */
const LIVES = [[1, "A day"], [7, "A week"], [30, "A month"], [365, "A year"]];
/** @type {Record<string, string>} */
const REACH = {
  lan: "It works in your local network, while calotype runs here. Browsers will warn that they do not know the certificate.",
  proxy: "It works from anywhere, while calotype runs here.",
  machine: "It works on this machine only, which is in no network or keeps out of it.",
};

/** @param {Link} link */
function termsOf({ bytes_left: room, may_download: mayDownload, until }) {
  const rights = ["look", ...(mayDownload ? ["download originals"] : []), ...(room === null ? [] : [`add ${bytes(room)}`])];
  return `May ${listed(rights)}, until ${dateAndTime(until)}`;
}

/** @param {Link} link */
function showLink(link) {
  const element = dialog({
    title: link.label ? `Link for ${link.label}` : "Send them this link",
    body: [
      h("div", { class: "qr-box" }, qrCode(link.url), h("p", { class: "secret-text" }, link.url), copyButton("Copy the link", link.url)),
      h("p", null, `${termsOf(link)}. Whoever has the link is let in.`),
      link.served ? h("p", { class: "muted" }, REACH[link.reach]) : h("p", { class: "problem" }, "The gallery is not at this address now. If that stays so, make a new link."),
      ...(link.lacks_ffmpeg ? [h("p", { class: "problem" }, "Some films may not play for guests: the program ffmpeg, which converts them, is not installed on the album's machine.")] : []),
    ],
    buttons: [{ label: "Done", kind: "primary" }],
  });
  return closed(element);
}

/** @type {(name: string, title: string, text: string) => HTMLElement} */
export const right = (name, title, text) =>
  h("label", { class: "guest-right" }, h("input", { type: "checkbox", name }), h("span", null, h("strong", null, title), h("small", { class: "muted" }, text)));

/** @type {(api: Api, album: string) => Promise<void>} */
async function makeLink(api, album) {
  const lives = LIVES.map(([days, label]) => h("option", { value: days }, label));
  const link = await formDialog({
    title: `Share ${album} by a link`,
    fields: [
      h("p", { class: "muted" }, "Guests look at the album in their browser, and install nothing. They see no places, comments or members."),
      field("For whom (a note for you)", "label", { required: false, maxlength: 64 }),
      h("label", { class: "field" }, "How long it works", h("select", { name: "days", value: "7" }, lives)),
      right("add", "They may add photos", "These are added in your name."),
      right("originals", "They may download originals", "An original may tell where it was taken."),
    ],
    yes: "Make the link",
    submit: ({ label, days, add, originals }, options) =>
      api.post("api/guest-links/make", { label, seconds: Number(days) * DAY_SECONDS, add: Boolean(add), originals: Boolean(originals) }, options),
  });
  if (link) await showLink(link);
}

/** @param {{api: Api, me: {album: string}}} album */
export async function openGuestLinks({ api, me }) {
  const list = h("ul", { class: "list", "aria-label": "Guest links" });
  const none = h("p", { class: "muted" }, "No link is open.");

  /** @param {Link} link */
  function row(link) {
    const name = link.label ?? `Link ${link.id}`;
    const end = async () => {
      const text = "Its guests lose the album at once. What they have added stays, and they keep what they have downloaded.";
      if (!(await confirm({ title: "End this link?", text, yes: "End the link", danger: true }))) return;
      if (await change(api, api.post("api/guest-links/end", { id: link.id }), "The link works no more")) await load();
    };
    return h(
      "li",
      { class: "guest-link" },
      icon("link"),
      h("div", { class: "grows" }, h("p", null, h("strong", null, h("bdi", null, name))), h("small", { class: "muted" }, termsOf(link))),
      button({ label: `Show ${name}`, icon: "eye", iconOnly: true, kind: "plain", onClick: () => showLink(link) }),
      button({ label: `End ${name}`, icon: "close", iconOnly: true, kind: "plain", onClick: end }),
    );
  }

  async function load() {
    /** @type {{links: Link[]}} */
    const { links } = await api.get("api/guest-links");
    fillList(list, links, row);
    none.hidden = !(list.hidden = !links.length);
    return links;
  }

  const [links] = await Promise.all([load(), useStyle(import.meta.url, "sharing.css")]);
  if (!links.length) return makeLink(api, me.album);
  const add = button({ label: "New link", icon: "plus", kind: "primary", onClick: () => makeLink(api, me.album).then(load) });
  await closed(dialog({ title: `Guest links to ${me.album}`, body: [list, none], buttons: [add] }));
}
