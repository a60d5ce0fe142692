// In how many places the album's photos are, and which of them are in one only. The node decides which places count.
// The verdict on all albums is in safety/.

import { home } from "../core/api.js";
import { button, fillList, h, icon } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { machineName } from "../core/people.js";
import { thumbnail } from "../core/thumbnail.js";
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

/** @param {{colour: string, share: number}} part */
export function barPart({ colour, share }) {
  const element = h("span");
  Object.assign(element.style, { background: colour, width: `${100 * share}%` });
  return element;
}

/** @param {import("../core/types.js").ViewContext} context */
export function copies({ api, signal }) {
  let limit = PHOTOS_AT_ONCE;
  const bar = h("div", { class: "room-bar" });
  const advice = h("p", { class: "muted" });
  const legend = h("ul", { class: "legend", "aria-label": t("Photos by their number of copies") });
  const machines = h("ul", { class: "machines", "aria-label": t("Computers") });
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
    /** @type {(count: number, limit: number) => Promise<{images: Held[], total: number, in_album: number, counts_further_copies?: boolean, gone_on?: unknown[], verdicts?: {in_old_album?: boolean}[]}>} */
    const atMost = (count, limit) => api.run("holders", { select: { copies: count, limit } }, null, { signal });
    /** @type {Promise<import("../core/types.js").Home>} */
    const asked = home.get("api/home", {}, signal);
    const [none, one, two, known, vaults] = await Promise.all([atMost(0, limit), atMost(1, limit), atMost(2, 0), asked, loadVaults(api, signal)]);
    const hasVault = vaults.some(({ state }) => state !== "unused") || Boolean(two.counts_further_copies);
    const total = two.in_album;
    // The answers are from three moments, between which copies may have arrived.
    const counts = [none.total, one.total - none.total, two.total - one.total, total - two.total].map((n) => Math.max(0, n));
    const members = known.albums.find(({ id }) => id === api.id)?.members ?? [];
    const all = members.flatMap((member) => member.machines.map((machine) => ({ ...machine, name: machineName(member.name, machine.label) })));

    const levels = LEVELS.map((level, count) => ({ ...level, label: hasVault ? PLACE_LABELS[count] : level.label, photos: counts[count] })).filter(({ photos }) => photos).reverse();

    const hasOldCopies = [none, one].some(({ verdicts }) => verdicts?.some((image) => image.in_old_album));
    const haveMembersLeft = one.total > 0 && Boolean(one.gone_on);
    const remarks = [
      total === 0 && t("No photos yet"),
      hasOldCopies && t("Copies in the old album are not counted, because members who stayed there can delete them permanently."),
      haveMembersLeft && t("Members who use another album instead may have copies, which are not counted."),
      one.total > 1 && t("Edited versions are counted too."),
    ];
    advice.textContent = remarks.filter(Boolean).join(" ");
    advice.hidden = !advice.textContent;

    const mayHaveMoreCopies = hasOldCopies || haveMembersLeft;
    const singleCopies = levels.find(({ colour }) => colour === LEVELS[1].colour);
    if (mayHaveMoreCopies && singleCopies) singleCopies.label = t("Only one copy that counts");

    fillList(bar, levels.map(({ colour, photos }) => ({ colour, share: photos / total })), barPart);
    fillList(legend, levels.map(({ label, colour, photos }) => ({ label, colour, text: tn(photos, "{n} file", "{n} files") })), legendRow);
    fillList(machines, all, machineChip);
    fillList(atRisk, one.images.map((image, position) => ({ name: image.name, hash: image.hash, place: placeOf(image, one.verdicts?.[position].in_old_album, haveMembersLeft) })), photo);
    atRiskPart.hidden = !one.total;
    more.hidden = one.images.length >= one.total;
  }

  const toSafety = h("a", { class: "button", href: "#/safety" }, icon("safe"), h("span", null, t("Safety of all albums")));
  const counted = h("div", { class: "column" }, h("div", { class: "row" }, h("h2", { class: "grows" }, t("Copies")), toSafety), bar, legend, advice);
  const element = h("section", { class: "card copies", "aria-label": t("Copies") }, counted, machines, atRiskPart);
  return { element, load };
}
