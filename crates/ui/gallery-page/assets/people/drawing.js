// Names somebody in one photo, with a box that is drawn around their face. It shows the original, to which the boxes belong.

import { h } from "../core/dom.js";
import { change } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { clean } from "../core/text.js";
import { changeDetail, whoSees } from "../viewer/talk.js";
import { personField, seenByAll } from "./ask.js";
import { peopleStyle, place, turned } from "./face.js";

/** @typedef {import("./face.js").Box} Box */

const DRAG_MIN = 8; // pixels; less is a tap
const TAPPED_SIDE = 0.16; // of the picture's shorter side

/**
 * The box from one point of the screen to another, or around a tap.
 * @type {(picture: DOMRect, from: PointerEvent, to: PointerEvent) => Box}
 */
function boxBetween({ left, top, width, height }, from, to) {
  const isTap = Math.max(Math.abs(to.clientX - from.clientX), Math.abs(to.clientY - from.clientY)) < DRAG_MIN;
  const least = isTap ? TAPPED_SIDE * Math.min(width, height) : DRAG_MIN;
  /** @type {(one: number, other: number, side: number) => number[]} */
  const span = (one, other, side) => {
    const length = Math.max(least, Math.abs(one - other));
    const [start, end] = [-length, length].map((reach) => Math.max(0, Math.min(1, (one + other + reach) / 2 / side)));
    return [start, end - start];
  };
  const [[x, across], [y, down]] = [span(from.clientX - left, to.clientX - left, width), span(from.clientY - top, to.clientY - top, height)];
  return [x, y, across, down];
}

/** @param {HTMLElement} frame @param {(box: Box) => unknown} onBox */
export function listenToDrags(frame, onBox) {
  frame.addEventListener("pointerdown", (from) => {
    if (!from.isPrimary || from.button) return;
    const follow = (/** @type {PointerEvent} */ to) => to.isPrimary && onBox(boxBetween(frame.getBoundingClientRect(), from, to));
    frame.setPointerCapture(from.pointerId);
    frame.addEventListener("pointermove", follow);
    frame.addEventListener("lostpointercapture", () => frame.removeEventListener("pointermove", follow), { once: true });
    follow(from);
  });
}

/** @param {import("../viewer/talk.js").Subject} subject @param {number} turn */
export async function nameWithBox(subject, turn) {
  const { api, image, album_ids, reload } = subject;
  const { hash, name } = image();
  const [{ people }] = await Promise.all([api.run("people-in", {}, [{ hash, name }]), peopleStyle()]);
  const known = people.map(({ name, face }) => face.box && place(h("span", { class: "face-box" }, h("bdi", null, clean(name))), turned(face.box, turn)));
  const drawn = h("span", { class: "face-box drawn", hidden: true });
  const picture = h("img", { alt: name, src: api.picture("large", { hash, turn, album_ids }, { with_boxes: true }) });
  // A phone's keyboard would cover the photo, so it comes only once the box is drawn. WebKit gives no click if the drag ends outside.
  const click = () => frame.closest("form")?.querySelector("input")?.focus();
  /** @type {HTMLElement} */
  const frame = h("div", { class: "face-frame", tabindex: -1, on: { click, mouseup: click } }, picture, known, drawn);
  /** @type {Box | null} */
  let box = null;
  listenToDrags(frame, (shown) => {
    place(drawn, shown).hidden = false;
    box = turned(shown, (360 - turn) % 360);
  });
  const asked = formDialog({
    title: t("Name a person"),
    fields: [frame, h("p", null, t("Draw a box around the face, or only type the name.")), personField(api), whoSees(subject) || seenByAll()],
    yes: t("Save"),
    submit: async ({ person }) => ({ ...(await changeDetail(subject, "name-person", { person, box })), person }),
  });
  if (matchMedia("(hover: none)").matches) frame.focus();
  const answer = await asked;
  if (!answer) return;
  await change(api, answer, t("Named {name}", { name: answer.person }));
  await reload();
}
