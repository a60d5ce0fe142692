// In how many places the album's photos are, and which of them are in one only. The node decides which places count.

import { home } from "../core/api.js";
import { button, fill, fillList, h, icon } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { machineName } from "../core/people.js";
import { isAtLeast } from "../core/rights.js";
import { thumbnail } from "../core/thumbnail.js";
import { openInvite } from "../members/invite.js";
import { loadVaults } from "./vaults.js";

/** @typedef {{name: string, hash: string, local: boolean, holders: {user: string, label: string | null, on_this_computer?: boolean}[], vaults?: {name: string}[]}} Held */

const PHOTOS_AT_ONCE = 12;
/** The classes of photos by their number of copies, from none to three or more. */
const LEVELS = [
  { label: t("No known copy that counts"), colour: "var(--danger)" },
  { label: t("On one computer only"), colour: "var(--at-risk)" },
  { label: t("On two computers"), colour: "var(--twice)" },
  { label: t("On three or more"), colour: "var(--thrice)" },
];
/** Their labels in an album with a vault, where not every place is a computer. */
const PLACE_LABELS = [t("No known copy that counts"), t("In one place only"), t("In two places"), t("In three places or more")];

/**
 * @param {number[]} counts Number of files at each level. A photo with an edited version has two.
 * @param {boolean} areAllHere Whether all photos that are on one machine are known to be on this one.
 * @param {boolean} isComputerShared Whether other members have these photos too, in homes on this computer.
 * @returns {[string, string]} A heading, and what follows from it.
 */
function verdict([none, one, two, three], areAllHere, isComputerShared) {
  const once = areAllHere
    ? tn(one, "{n} file is only on this computer", "{n} files are only on this computer")
    : tn(one, "{n} file is only on one computer", "{n} files are only on one computer");
  const twice = three ? t("Every photo is safe on two computers or more") : t("Every photo is safe on two computers");
  if (none) return [tn(none, "{n} file has no known copy that counts", "{n} files have no known copy that counts"), t("The files arrive when a member who has them is online.")];
  const shared = two || three ? once : t("Every photo is only on one computer");
  if (one && isComputerShared) return [shared, t("The members who have a copy share this computer. A second copy needs another computer or a vault.")];
  if (one) return [once, t("A second copy is made as soon as another member’s computer is online.")];
  if (two) return [twice, t("One of them can break, and nothing is lost.")];
  if (three) return [t("Every photo is safe on three computers or more"), t("Two of them can break, and nothing is lost.")];
  return [t("No photos yet"), t("Each member’s computer keeps a copy of what is added.")];
}

/**
 * As `verdict`, for an album with a vault, a backup or an export.
 * @param {number[]} counts
 * @returns {[string, string]}
 */
function verdictWithVaults(counts) {
  const [none, one, two, three] = counts;
  if (none || one + two + three === 0) return verdict(counts, false, false);
  if (one) return [tn(one, "{n} file is in one place only", "{n} files are in one place only"), t("A second copy needs another computer, or a vault on another disk.")];
  return [t("Every photo is safe in two places or more"), t("One of them can break, and nothing is lost.")];
}

/** @param {{name: string, online: boolean, here: boolean}} machine */
const machineChip = ({ name, online, here }) =>
  h(
    "li",
    { class: `machine${online || here ? " online" : ""}` },
    icon("laptop"),
    h("span", null, h("bdi", null, name), h("small", { class: "muted" }, here ? t("This computer") : online ? t("Here now") : t("Away"))),
  );

/** @param {{label: string, colour: string, text: string}} part */
export function legendRow({ label, colour, text }) {
  const dot = h("span", { class: "dot" });
  dot.style.background = colour;
  return h("li", null, dot, h("bdi", { class: "grows" }, label), h("span", { class: "muted" }, text));
}

/** @param {import("../core/types.js").ViewContext} context */
export function safety(context) {
  const { api, me, signal } = context;
  let limit = PHOTOS_AT_ONCE;
  const ring = h("div", { class: "ring" });
  const [heading, advice] = [h("h2"), h("p", { class: "muted" })];
  const legend = h("ul", { class: "legend", "aria-label": t("Photos by their number of copies") });
  const machines = h("ul", { class: "machines", "aria-label": t("Computers") });
  const invite = button({ label: t("Invite somebody"), icon: "invite", kind: "primary", onClick: () => openInvite(context) });
  const atRisk = h("ul", { class: "at-risk", "aria-label": t("Photos without a second copy") });
  const showMore = () => {
    limit *= 4;
    load().catch(showError);
  };
  const more = button({ label: t("Show more"), onClick: showMore });
  const atRiskPart = h("div", { class: "column" }, h("h3", null, t("Without a second copy")), atRisk, h("div", null, more));

  /** @param {{name: string, hash: string, place: string}} image */
  const photo = (image) =>
    h("li", null, h("a", { class: "choice", href: `#/album/${api.id}/photo/${image.hash}` }, thumbnail(api, image), h("span", null, h("bdi", null, image.name), h("small", { class: "muted" }, image.place))));

  /** @type {(image: Held, isInOldAlbum?: boolean, haveMembersLeft?: boolean) => string} */
  function placeOf({ local, holders: [holder], vaults }, isInOldAlbum, haveMembersLeft) {
    if (isInOldAlbum) return local || holder || vaults ? t("Also in the old album") : t("Only in the old album");
    if (haveMembersLeft && (local || holder || vaults)) return t("Only one copy that counts");
    if (vaults) return local || holder ? t("Also in the vault {name}", vaults[0]) : t("Only in the vault {name}", vaults[0]);
    if (local) return t("Only on this computer");
    return holder ? t("Only on {computer}", { computer: machineName(holder.user, holder.label) }) : t("Nobody is known to have it");
  }

  async function load() {
    /** @type {(copies: number, limit: number) => Promise<{images: Held[], total: number, in_album: number, counts_further_copies?: boolean, gone_on?: unknown[], verdicts?: {in_old_album?: boolean}[]}>} */
    const atMost = (copies, limit) => api.run("holders", { select: { copies, limit } }, null, { signal });
    /** @type {Promise<import("../core/types.js").Home>} */
    const asked = home.get("api/home", {}, signal);
    const [none, one, two, known, vaults] = await Promise.all([atMost(0, limit), atMost(1, limit), atMost(2, 0), asked, loadVaults(api, signal)]);
    const hasVault = vaults.some(({ state }) => state !== "unused") || Boolean(two.counts_further_copies);
    const total = two.in_album;
    // The answers are from three moments, between which copies may have arrived.
    const counts = [none.total, one.total - none.total, two.total - one.total, total - two.total].map((n) => Math.max(0, n));
    const members = known.albums.find(({ id }) => id === api.id)?.members ?? [];
    const all = members.flatMap((member) => member.machines.map((machine) => ({ ...machine, name: machineName(member.name, machine.label) })));

    const levels = LEVELS.map((level, copies) => ({ ...level, label: hasVault ? PLACE_LABELS[copies] : level.label, photos: counts[copies] })).filter(({ photos }) => photos).reverse();
    let start = 0;
    const stops = levels.map(({ colour, photos }) => `${colour} ${start / total}turn ${(start += photos) / total}turn`);
    ring.style.setProperty("--parts", total ? `conic-gradient(${stops.join(", ")})` : "var(--surface)");
    const share = Math.floor((100 * (counts[2] + counts[3])) / total);
    fill(ring, icon(one.total ? "unsafe" : "safe"), total > 0 && [h("strong", null, `${share} %`), h("small", { class: "muted" }, t("safe"))]);
    ring.classList.toggle("is-safe", total > 0 && !one.total);
    const areAllHere = one.images.every(({ local }) => local) && (one.images.length === one.total || all.length < 2);
    const isComputerShared = one.images.every(({ holders }) => holders.some((holder) => holder.on_this_computer));
    [heading.textContent, advice.textContent] = hasVault ? verdictWithVaults(counts) : verdict(counts, areAllHere, isComputerShared);
    const hasOldCopies = [none, one].some(({ verdicts }) => verdicts?.some((image) => image.in_old_album));
    if (hasOldCopies) advice.textContent = t("Copies in the old album are not counted, because members who stayed there can delete them for good.");
    const haveMembersLeft = one.total > 0 && Boolean(one.gone_on);
    if (haveMembersLeft) advice.textContent = t("Members who use another album instead may have copies, which are not counted.");
    const mayHaveMoreCopies = hasOldCopies || haveMembersLeft;
    if (mayHaveMoreCopies && !none.total) heading.textContent = tn(one.total, "{n} file has only one copy that counts", "{n} files have only one copy that counts");
    const singleCopies = levels.find(({ colour }) => colour === LEVELS[1].colour);
    if (mayHaveMoreCopies && singleCopies) singleCopies.label = t("Only one copy that counts");
    if (one.total > 1) advice.append(" ", t("Edited versions are counted too."));
    fillList(legend, levels.map(({ label, colour, photos }) => ({ label, colour, text: tn(photos, "{n} file", "{n} files") })), legendRow);
    fillList(machines, all, machineChip);
    fillList(atRisk, one.images.map((image, position) => ({ name: image.name, hash: image.hash, place: placeOf(image, one.verdicts?.[position].in_old_album, haveMembersLeft) })), photo);
    invite.hidden = members.length > 1 || !isAtLeast(me, "curator");
    atRiskPart.hidden = !one.total;
    more.hidden = one.images.length >= one.total;
  }

  const words = h("div", { class: "verdict" }, heading, advice, legend, invite);
  const element = h("section", { class: "card safety", "aria-label": t("Copies") }, h("div", { class: "safety-head" }, ring, words), machines, atRiskPart);
  return { element, load };
}
