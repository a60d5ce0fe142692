// The part of People that this computer works out: suggestions, groups without a name, and whether it may look for faces at all.

import { confirm } from "../core/dialogs.js";
import { button, fill, fillList, h, useStyle } from "../core/dom.js";
import { change, showError, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { isAtLeast } from "../core/rights.js";
import { bytes } from "../core/text.js";
import { faceOf } from "../people/face.js";
import { review, titleOf } from "./review.js";

/** @typedef {import("../../replies.js").FaceList} FaceList */
/** @typedef {import("../../replies.js").FaceGroup} FaceGroup */

const GROUPS_STEP = 24;
/** How often the groups are read anew while photos wait for the model, in milliseconds. */
const LOOK_AGAIN = 10_000;

/** @param {FaceList} list */
function offerText({ download_bytes, sources }) {
  const hosts = sources.map((source) => source.split("/")[2]).join(", ");
  return [
    t("Group the photos by faces, and name each person once. The face data stays on this computer."),
    download_bytes > 0 && t("It first downloads {size} ({hosts}).", { size: bytes(download_bytes), hosts }),
  ].filter(Boolean).join(" ");
}

/** @param {import("../core/types.js").ViewContext} context */
export function facesSection(context) {
  const { api, me, signal } = context;
  const section = h("section", { class: "faces", "aria-label": t("Faces"), hidden: true });
  const [text, cards, buttons] = [h("p", { class: "muted" }), h("ul", { class: "face-groups" }), h("div", { class: "row" })];
  let [limit, all, loads, isWaiting, isScanning] = [GROUPS_STEP, false, 0, false, false];

  async function load() {
    const number = ++loads;
    const list = await api.run("faces", { limit, all }, null, { signal });
    if (number === loads) draw(list);
  }

  /** @param {() => unknown} work */
  const thenLoad = (work) => () => Promise.resolve(work()).catch(showError).then(load).catch(showError);

  async function turnOn() {
    isScanning = true;
    await withProgress(t("Looking for faces"), (options) => api.run("index-faces", { download: true }, null, options)).finally(() => (isScanning = false));
  }

  async function turnOff() {
    const question = { title: t("Stop finding faces"), text: t("This computer deletes its face data. The names stay."), danger: true };
    if (await confirm(question)) await api.run("index-faces", { off: true });
  }

  async function forbid() {
    const question = { title: t("Forbid finding faces"), text: t("All members’ computers delete their face data. The names stay."), danger: true };
    if (await confirm(question)) await change(api, api.run("forbid-faces", {}), t("Done"));
  }

  const allow = () => change(api, api.run("forbid-faces", { off: true }), t("Done"));

  /** @param {FaceGroup} group */
  function card(group) {
    const { images, perhaps, hidden } = group;
    const parts = [images > 0 && tn(images, "{n} photo", "{n} photos"), perhaps && t("perhaps {n}", { n: perhaps.images }), hidden && t("Hidden")];
    const count = parts.filter(Boolean).join(" · ");
    const examples = images > 0 ? group.faces : (perhaps?.faces ?? []);
    const faces = h("span", { class: "face-examples" }, examples.map((face) => faceOf(api, face)));
    const on = { click: thenLoad(() => review(api, group)) };
    return h("li", null, h("button", { type: "button", on }, faces, h("strong", null, titleOf(group)), h("span", { class: "muted" }, count)));
  }

  /** @param {FaceList} list */
  function draw(list) {
    const { state, counts } = list;
    const [groups, isOn] = [[...list.suggestions, ...list.groups], state === "on"];
    const needsModel = state === "off" || (isOn && list.download_bytes > 0);
    const waiting = counts.of - counts.indexed - counts.failed;
    isWaiting = waiting > 0;
    const notes = [
      state === "forbidden" && t("The owner does not allow finding faces in this album."),
      needsModel && offerText(list),
      isOn && (groups.length ? t("All members see the names that you give.") : t("No faces are waiting for a name.")),
      isWaiting && tn(waiting, "{n} photo is still to be looked at.", "{n} photos are still to be looked at."),
    ];
    fill(text, notes.filter(Boolean).join(" "));
    fillList(cards, groups, card);
    const isOwner = isAtLeast(me, "owner");
    /** @type {(import("../core/dom.js").ButtonOptions | false)[]} */
    const offers = [
      needsModel && { label: t("Find faces"), kind: "primary", onClick: thenLoad(turnOn) },
      list.total > groups.length && { label: t("Show more"), onClick: thenLoad(() => (limit += GROUPS_STEP)) },
      isOn && !all && { label: t("Show rare and hidden faces"), onClick: thenLoad(() => (all = true)) },
      isOn && { label: t("Stop finding faces"), onClick: thenLoad(turnOff) },
      isOwner && state === "forbidden" && { label: t("Allow finding faces"), onClick: thenLoad(allow) },
      isOwner && state !== "forbidden" && { label: t("Forbid finding faces"), onClick: thenLoad(forbid) },
    ];
    fillList(buttons, offers.filter((offer) => offer !== false), button);
    section.hidden = false;
  }

  if (!isAtLeast(me, "contributor")) return section;
  section.append(h("h2", null, t("Faces")), text, cards, buttons);
  // A phone that is paired for a limited time is denied, and goes without this part.
  useStyle(import.meta.url, "faces.css").then(load).catch((error) => error.code === "denied" || showError(error));
  keepCurrent(load, (notice) => isAbout(notice, context) && !/^(chat|peer-|stage-)/.test(notice.kind), signal);
  // The banner tells of a node that does not answer.
  const timer = setInterval(() => (isWaiting || isScanning) && load().catch(() => {}), LOOK_AGAIN);
  signal.addEventListener("abort", () => clearInterval(timer));
  return section;
}
