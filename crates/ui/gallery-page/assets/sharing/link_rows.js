// The rows of an album's links: those that this computer has published, and those that all members are told of.

import { closed, confirm, dialog, menu, tell } from "../core/dialogs.js";
import { button, fillList, h, useStyle } from "../core/dom.js";
import { change, errorText, showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { isAtLeast } from "../core/rights.js";
import { go } from "../core/router.js";
import { bytes, dateTime } from "../core/text.js";
import { cautionLines } from "../storage/guide.js";
import { changeLink, selectionText } from "./change_link.js";
import { linkBox, linkRow } from "./parts.js";
import { tvRow } from "./tv.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").PublishedLink} Link */
/** @typedef {import("../../replies.js").GuestLinkEntry} GuestLink */
/** @typedef {import("../../replies.js").Publication} Publication */
/** @typedef {{api: Api, me: import("../core/types.js").Me}} Album */

/** No news tells how far a published link is. */
const REFRESH_MS = 2000;
const STATES = { current: t("Up to date"), sending: t("Sending…"), waiting: t("Waiting for photos of others"), failed: t("Out of date"), broken: t("Does not open"), ending: t("Still to be deleted") };

/** @param {Link} link */
export function showLink({ url, problem, has_password: hasPassword, left_out: leftOut, cautions }) {
  return tell(t("Send them this link"), [
    linkBox(url),
    problem && h("p", { class: "problem" }, t("The link does not work yet."), " ", errorText(problem)),
    cautionLines(cautions),
    h("p", null, hasPassword ? t("Tell them the password another way.") : t("Whoever has the link is let in.")),
    h("p", { class: "muted" }, t("Photos are sent and removed while calotype runs on this computer.")),
    leftOut.length > 0 && h("p", { class: "muted" }, t("Not shown in full: {names}", { names: leftOut.map(({ name }) => name).join(", ") })),
  ]);
}

/** @param {Link} link */
function termsOf(link) {
  const terms = [
    selectionText(link),
    link.has_password ? t("With a password") : t("No password"),
    link.originals ? t("With originals") : t("No originals"),
    link.names && t("With names"),
    link.answers?.comment && t("Can comment"),
    !link.answers?.error && link.answers?.up_to && t("Can add {room}", { room: bytes(Math.max(0, link.answers.up_to - link.answers.bytes)) }),
    link.until && t("Until {time}", { time: dateTime(link.until) }),
  ];
  return terms.filter(Boolean).join(" · ");
}

/** The links of a reply, each with the files that wait beyond its limit. @param {import("../core/types.js").Commands["published"]} reply */
export const linksOf = ({ links, over_limit: overLimit = [] }) => links.map((link) => ({ ...link, overLimit: overLimit.find((over) => over.link === link.id) }));

/** A link is not up to date while something that visitors have sent is still on the web space. @param {ReturnType<typeof linksOf>[number]} link */
function stateText({ state, problem, answers, overLimit }) {
  if (state !== "current") return STATES[state];
  if (problem) return STATES.broken;
  if (overLimit) return tn(overLimit.files, "{n} file waits beyond the limit", "{n} files wait beyond the limit");
  if (answers?.error) return t("Answers do not arrive");
  if (answers?.unfinished) return tn(answers.unfinished, "{n} file is on its way", "{n} files are on their way");
  return STATES.current;
}

/** @type {(api: Api, link: ReturnType<typeof linksOf>[number], reload: () => unknown) => HTMLElement} */
export function publishedRow(api, link, reload) {
  const { id, state, overLimit } = link;
  const error = link.error ?? link.problem ?? (overLimit ? null : link.answers?.error);
  const name = link.label ?? new URL(link.url).host;

  async function end() {
    const text = t("Its files are deleted from the web space. Visitors keep what they have saved.");
    const isSure = await confirm({ title: t("End this link?"), text, yes: t("End the link"), danger: true });
    if (isSure) await change(api, api.run("published", { end: id }), t("The link works no more"));
    reload();
  }

  async function check() {
    const { links } = await api.run("published", { update: true });
    await showLink(links.find((other) => other.id === id) ?? link);
    reload();
  }

  async function edit() {
    const changed = await changeLink(api, link);
    reload();
    if (changed?.replaces) await showLink(changed.link);
  }

  async function takeIn() {
    await change(api, api.run("change-link", { id, add: true, up_to: overLimit?.up_to }), t("Saved. The web space is being updated."));
    reload();
  }

  const isOpen = state !== "ending";
  const openMenu = () =>
    menu(more, [
      isOpen && { label: t("View as a visitor"), icon: "eye", onClick: () => go(`#/album/${api.id}/visitor/${id}`) },
      isOpen && { label: t("Change the link"), icon: "pencil", onClick: () => edit().catch(showError) },
      state !== "sending" && { label: t("Check {name}", { name }), icon: "check", onClick: () => check().catch(showError) },
    ]);
  /** @type {HTMLElement} */
  const more = button({ label: t("More for {name}", { name }), icon: "more", iconOnly: true, kind: "plain", onClick: openMenu });

  const facts = [stateText(link), tn(link.images, "{n} photo", "{n} photos"), bytes(link.bytes)];
  const words = [
    h("p", null, h("strong", null, h("bdi", null, name))),
    h("p", null, h("small", { class: "muted" }, facts.join(" · "))),
    h("p", null, h("small", { class: "muted" }, termsOf(link))),
    error && h("p", null, h("small", { class: "problem" }, errorText(error))),
    overLimit && isOpen && button({ label: t("Take in {size}", { size: bytes(overLimit.bytes) }), onClick: takeIn }),
  ];
  const show = { label: t("Show {name}", { name }), icon: "link", onClick: () => showLink(link) };
  return linkRow("cloud", words, show, more, { label: t("End {name}", { name }), icon: "close", onClick: end });
}

/** @param {Publication} link */
function publicationText({ by, host, is_guest_link: isGuestLink, is_tv: isTv }) {
  const who = nameOf(by);
  if (isTv) return t("{who} shows this album on a TV.", { who });
  return isGuestLink ? t("{who} has made a guest link.", { who }) : t("{who} has published this album at {host}.", { who, host });
}

/** @param {Publication} link */
const endingText = ({ by }) => t("It works until the computer of {who} hears that it is to end.", { who: nameOf(by) });

/** What every member sees of a link. @param {Publication} link */
export const publicationLine = (link) => h("p", { class: "muted" }, publicationText(link), link.is_ending && ` ${endingText(link)}`);

/**
 * The row of a link that another computer keeps.
 * @type {(album: Album, link: Publication, reload: () => unknown) => HTMLElement}
 */
export function elsewhereRow({ api, me }, link, reload) {
  const waiting = endingText(link);

  async function end() {
    const isSure = await confirm({ title: t("End this link?"), text: waiting, yes: t("End the link"), danger: true });
    if (isSure) await change(api, api.run("published", { end: link.id }), waiting);
    reload();
  }

  async function forget() {
    const text = t("Do this only if its computer is permanently gone. The link may go on working.");
    const isSure = await confirm({ title: t("Take this link off the list?"), text, yes: t("Take it off"), danger: true });
    if (isSure) await change(api, api.run("published", { end: link.id, forget: true }));
    reload();
  }

  const mayEnd = isAtLeast(me, "curator") || link.by === me.user;
  const action = link.is_ending ? { label: t("Take it off"), icon: "trash", onClick: forget } : { label: t("End the link"), icon: "close", onClick: end };
  const remark = link.is_ending ? waiting : link.is_selection && t("Some photos");
  const words = [h("p", null, publicationText(link)), remark && h("small", { class: link.is_ending ? "problem" : "muted" }, remark)];
  return linkRow(link.is_guest_link ? "link" : "cloud", words, mayEnd && action);
}

/**
 * The row of a guest link of this computer.
 * @type {(api: Api, link: GuestLink, about: {terms: string, look: {label: string, onClick: () => unknown}}, reload: () => unknown) => HTMLElement}
 */
export function guestRow(api, link, { terms, look }, reload) {
  const name = link.label ?? link.id;

  async function end() {
    const text = t("Its guests lose the album at once. What they have added stays, and they keep what they have downloaded.");
    const isSure = await confirm({ title: t("End this link?"), text, yes: t("End the link"), danger: true });
    if (!isSure) return;
    const answer = await change(api, api.post("api/guest-links/end", { id: link.id }), t("The link works no more"));
    if (answer) reload();
  }

  const words = [h("p", null, h("strong", null, h("bdi", null, name))), h("small", { class: "muted" }, terms)];
  return linkRow("link", words, { ...look, icon: "eye" }, { label: t("End {name}", { name }), icon: "close", onClick: end });
}

/** @type {(api: Api, link: GuestLink, reload: () => unknown) => HTMLElement} */
function ownGuestRow(api, link, reload) {
  // This computer serves the guests' own page, so nothing has to stand in for it.
  const look = { label: t("View as a visitor"), onClick: () => window.open(link.url, "_blank", "noreferrer") };
  const terms = [link.may_download ? t("With originals") : t("No originals"), t("Until {time}", { time: dateTime(link.until) })];
  if (link.chosen) terms.unshift(tn(link.chosen, "{n} chosen photo", "{n} chosen photos"));
  return guestRow(api, link, { terms: terms.join(" · "), look }, reload);
}

/** Lists all links of an album, whoever has made them. @param {Album} album */
export async function openLinks(album) {
  const { api } = album;
  const lists = [t("Published links"), t("Guest links"), t("TV"), t("Links of other computers")].map((label) => h("ul", { class: "list", "aria-label": label }));
  const reload = () => load().catch(showError);

  async function load() {
    const [published, guests] = await Promise.all([api.run("published"), api.get("api/guest-links")]);
    fillList(lists[0], linksOf(published), (link) => publishedRow(api, link, reload));
    fillList(lists[1], guests.links, (link) => ownGuestRow(api, link, reload));
    fillList(lists[2], guests.tvs ?? [], (tv) => tvRow(api, tv, reload));
    fillList(lists[3], published.elsewhere, (link) => elsewhereRow(album, link, reload));
  }

  await Promise.all([load(), useStyle(import.meta.url, "sharing.css")]);
  const timer = setInterval(() => document.hidden || load().catch(() => null), REFRESH_MS);
  const view = { label: t("View the whole album as a visitor"), icon: "eye", onClick: () => go(`#/album/${api.id}/visitor/all`) };
  await closed(dialog({ title: t("Links to this album"), body: h("section", { class: "share-way" }, lists), buttons: [view] }));
  clearInterval(timer);
}
