// Changes to a photo that do not show because somebody made another one meanwhile, with the buttons that settle that.

import { button, h } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { clean, day, timeOfDay } from "../core/text.js";
import { redrawer, write } from "./talk.js";

/** @import { OverruledWork, RivalValue } from "../../replies.js" */

/** @param {OverruledWork} work */
function overruledText({ user, by, cause, field, key, value }) {
  const [who, text, name] = [nameOf(user), clean(value ?? ""), clean(key)];
  if (cause === "removed" && field === "version") return t("Meanwhile {who} removed the original", { who: nameOf(by ?? "") });

  switch (field) {
    case "caption":
    case "comment":
      return value ? t("Meanwhile {who} wrote “{text}”", { who, text }) : t("Meanwhile {who} removed the caption", { who });
    case "taken":
      return t("Meanwhile {who} set the date: {text}", { who, text: value ? `${day(value)} ${timeOfDay(value)}`.trim() : t("as in the file") });
    case "place":
      return t("Meanwhile {who} set the place: {text}", { who, text: value ? text.replace(",", ", ") : t("as in the file") });
    case "name":
      return t("Meanwhile {who} renamed it to {text}", { who, text: text || name });
    case "turn":
      return t("Meanwhile {who} turned it differently", { who });
    case "top":
      return t("{who} edited this photo differently at the same time.", { who });
    case "position":
      return t("Meanwhile {who} moved it elsewhere", { who });
    case "tag":
    case "person":
      return value && value !== "no" ? t("Meanwhile {who} added “{name}”", { who, name }) : t("Meanwhile {who} took “{name}” off", { who, name });
    case "stars":
      return tn(Number(value), "Meanwhile {who} gave it {n} star", "Meanwhile {who} gave it {n} stars", { who });
    default:
      return t("Meanwhile {who} worked on it", { who });
  }
}

/**
 * Sends the ordinary command that sets one of the two values.
 * @param {import("./talk.js").Subject} subject
 * @param {OverruledWork} work
 * @param {RivalValue} chosen
 */
function settleWith(subject, { field, key, hash, settle }, { value, image }) {
  /** @type {(command: Parameters<typeof write>[1], fields: object) => Promise<boolean>} */
  const send = (command, fields) => write(subject, command, fields, t("Done"));

  switch (field) {
    case "caption":
      return send("caption", value ? { words: [value] } : { clear: true });
    case "taken":
      return send("set-date", value ? { to: value } : { clear: true });
    case "place":
      return send("set-place", value ? { to: value } : { clear: true });
    case "name":
      return send("rename-image", { new_name: value ?? key });
    case "turn":
      // A turn counts from where the photo stands now.
      return send("turn", { quarters: ((Number(value) - Number(settle?.keep.value) + 360) % 360) / 90 });
    case "tag":
      return send(value ? "tag" : "untag", { word: key });
    case "person":
      return send(value && value !== "no" ? "name-person" : "unname-person", { person: key });
    case "stars":
      return send("rate", { stars: Number(value) });
    default:
      return write({ ...subject, image: () => ({ hash: value ?? hash, name: image }) }, "set-top", {}, t("Done"));
  }
}

/**
 * Whether members have chosen different pictures for a photo, and nobody has settled that.
 * @type {(album: import("../all/albums.js").Shown, details: import("./image.js").Details) => Promise<boolean>}
 */
export async function hasRivalEdits({ api, me }, { image, versions }) {
  if (me.guest || !versions?.length) return false;

  const { overruled = [] } = await api.run("info", {}, [image]);
  return overruled.some(({ field, cause }) => field === "top" && cause === "lost");
}

/**
 * Its list comes with the answer of `info`, which the facts load.
 * @param {import("./talk.js").Subject} subject
 * @returns {import("./talk.js").Section & {showWork(list: OverruledWork[]): void}}
 */
export function overruledSection(subject) {
  const element = h("ul", { class: "viewer-overruled", hidden: true });
  const redraw = redrawer(element);

  /** @type {(work: OverruledWork, rival: RivalValue, user: string | null) => HTMLElement} */
  function rivalPicture(work, rival, user) {
    // A small picture that lacks a box would be replaced by its rival. This one is drawn with the box.
    const src = subject.api.picture("large", { hash: rival.value ?? work.hash ?? "" }, { with_boxes: true });
    const use = button({ label: t("Use this"), onClick: () => settleWith(subject, work, rival) });
    return h("figure", null, h("img", { src, alt: "" }), use, h("figcaption", { class: "muted", dir: "auto" }, user && nameOf(user)));
  }

  /** @param {OverruledWork} work */
  function row(work) {
    const { settle, cause } = work;
    if (settle && work.field === "top") {
      const rivals = h("div", { class: "viewer-rivals" }, rivalPicture(work, settle.keep, work.by), rivalPicture(work, settle.use_this, work.user));
      return h("li", null, h("p", null, t("Two edits were made at the same time. Choose one.")), rivals);
    }

    const buttons = settle && [
      button({ label: t("Use this"), onClick: () => settleWith(subject, work, settle.use_this) }),
      button({ label: t("Keep"), kind: "plain", onClick: () => settleWith(subject, work, settle.keep) }),
    ];
    const text = h("p", { class: "viewer-text" }, overruledText(work), cause === "held" && ` · ${t("On hold")}`);
    return h("li", null, text, buttons && h("div", { class: "row" }, buttons));
  }

  return {
    element,
    show() {},
    showWork(list) {
      element.hidden = !list.length;
      redraw(list, () => list.map(row));
    },
  };
}
