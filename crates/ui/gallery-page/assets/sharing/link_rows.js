// The rows of the links that this computer has published, and of those that other computers keep.

import { confirm } from "../core/dialogs.js";
import { button, h } from "../core/dom.js";
import { change, errorText, showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { isAtLeast } from "../core/rights.js";
import { go } from "../core/router.js";
import { bytes, date, dateTime } from "../core/text.js";
import { cautionLines } from "../storage/guide.js";
import { changeLink, selectionText } from "./change_link.js";
import { linkDialog, linkRow, rightsTexts } from "./parts.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").PublishedLink} Link */
/** @typedef {import("../../replies.js").Publication} Publication */
/** @typedef {{api: Api, me: import("../core/types.js").Me}} Album */

const STATES = { sending: t("Sending…"), waiting: t("Waiting for photos of others"), failed: t("Out of date"), broken: t("Does not open"), ending: t("Still to be deleted") };

/** @type {(link: Link, options?: {isOffer?: boolean}) => Promise<boolean>} */
export function showLink(link, options) {
  const { problem, has_password: hasPassword, left_out: leftOut, cautions } = link;
  const notes = [
    problem && h("p", { class: "problem" }, t("The link does not work yet."), " ", errorText(problem)),
    cautionLines(cautions),
    h("p", null, termsOf(link)),
    h("p", { class: "muted" }, hasPassword && [t("Tell them the password another way."), " "], t("It is updated while calotype runs here.")),
    leftOut.length > 0 && h("p", { class: "muted" }, t("Not shown in full: {names}", { names: leftOut.map(({ name }) => name).join(", ") })),
  ];
  return linkDialog(link, notes, options);
}

/** @param {Link} link */
export function rightsOf({ originals, names, answers }) {
  const room = answers?.up_to && !answers.error ? Math.max(0, answers.up_to - answers.bytes) : null;
  return { originals, names, comment: answers?.comment, room };
}

/** @param {Link} link */
function termsOf(link) {
  const terms = [
    selectionText(link),
    link.has_password ? t("With a password") : t("No password"),
    !link.originals && t("No originals"),
    ...rightsTexts(rightsOf(link)),
    link.until && t("Until {time}", { time: dateTime(link.until) }),
  ];
  return terms.filter(Boolean).join(" · ");
}

/** The links of a reply, each with the files that wait beyond its limit. @param {import("../core/types.js").Commands["published"]} reply */
export const linksOf = ({ links, over_limit: overLimit = [] }) => links.map((link) => ({ ...link, overLimit: overLimit.find((over) => over.link === link.id) }));

/** It is empty if the link is up to date, which it is not while something that visitors have sent is still on the web space. @param {ReturnType<typeof linksOf>[number]} link */
function stateText({ state, problem, answers, overLimit }) {
  if (state !== "current") return STATES[state];
  if (problem) return STATES.broken;
  if (overLimit) return tn(overLimit.files, "{n} file waits beyond the limit", "{n} files wait beyond the limit");
  if (answers?.error) return t("Answers do not arrive");
  if (answers?.unfinished) return tn(answers.unfinished, "{n} file is on its way", "{n} files are on their way");
  return "";
}

/** @type {(api: Api, link: ReturnType<typeof linksOf>[number], reload: () => unknown) => HTMLElement} */
export function publishedRow(api, link, reload) {
  const { id, state, overLimit } = link;
  const error = link.error ?? link.problem ?? (overLimit ? null : link.answers?.error);
  const name = link.label ?? new URL(link.url).host;

  async function end() {
    const text = t("Its photos are deleted from the web space permanently. Visitors keep what they have saved.");
    const isSure = await confirm({ title: t("End this link?"), text, yes: t("End the link"), danger: true });
    if (isSure) await change(api, api.run("published", { end: id }), t("The link has ended"));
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
  const items = [
    isOpen && { label: t("Details and QR code"), icon: "info", onClick: () => showLink(link) },
    isOpen && { label: t("View as a visitor"), icon: "eye", onClick: () => go(`#/album/${api.id}/visitor/${id}`) },
    isOpen && { label: t("Change the link"), icon: "pencil", onClick: () => edit().catch(showError) },
    state !== "sending" && { label: t("Check {name}", { name }), icon: "check", onClick: () => check().catch(showError) },
  ];
  const until = link.until && t("Until {time}", { time: date(link.until) });
  const facts = [stateText(link), selectionText(link), ...rightsTexts(rightsOf(link)), link.has_password && t("With a password"), until];
  const notes = [
    error && h("small", { class: "problem" }, errorText(error)),
    overLimit && isOpen && button({ label: t("Take in {size}", { size: bytes(overLimit.bytes) }), onClick: takeIn }),
  ];
  return linkRow({ icon: "cloud", name, facts, notes, url: isOpen && link.url, items, end });
}

/** @param {Publication} link */
function nameOfLink({ by, host, is_guest_link: isGuestLink, is_tv: isTv }) {
  const who = nameOf(by);
  if (isTv) return t("{who}’s TV", { who });
  return isGuestLink ? t("{who}’s guest link", { who }) : t("{who}’s link at {host}", { who, host });
}

/**
 * The row of a link that another computer keeps.
 * @type {(album: Album, link: Publication, reload: () => unknown) => HTMLElement}
 */
export function elsewhereRow({ api, me }, link, reload) {
  const who = nameOf(link.by);

  async function end() {
    const text = t("It ends permanently, as soon as {who}’s computer is online.", { who });
    const isSure = await confirm({ title: t("End this link?"), text, yes: t("End the link"), danger: true });
    if (isSure) await change(api, api.run("published", { end: link.id }), text);
    reload();
  }

  async function forget() {
    const text = t("If its computer has not heard of the end, the link goes on working.");
    const isSure = await confirm({ title: t("Take this link off the list?"), text, yes: t("Take it off"), danger: true });
    if (isSure) await change(api, api.run("published", { end: link.id, forget: true }));
    reload();
  }

  const mayEnd = isAtLeast(me, "curator") || link.by === me.user;
  const row = { icon: link.is_tv ? "slideshow" : link.is_guest_link ? "link" : "cloud", name: nameOfLink(link) };
  if (!link.is_ending) return linkRow({ ...row, facts: [link.is_selection ? t("Some photos") : t("All photos")], end: mayEnd && end });

  // The computer of a removed member can never confirm it, so nothing is said of whether the link works.
  const items = mayEnd ? [{ label: t("Take it off"), icon: "trash", onClick: forget }] : [];
  return linkRow({ ...row, facts: [t("Told to end. {who}’s computer has not confirmed that.", { who })], items, end: false });
}
