// The tool that hides faces and number plates. It shows the whole photo, since its boxes come before any crop.

import { button, h, icon } from "../core/dom.js";
import { toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { clean } from "../core/text.js";
import { listenToDrags } from "../people/drawing.js";
import { place, turned } from "../people/face.js";
import { listenToMoves } from "./crop_frame.js";
import { BOXES_MAX } from "./draft.js";
import { clamp, fileSize, pointOfFile } from "./geometry.js";
import { magnifier } from "./magnifier.js";
import { toolPicture } from "./pictures.js";
import { boxAround, cornersOfBox, numbersOf } from "./placing.js";

/** @import { Box } from "../people/face.js" */
/** @import { Draft } from "./draft.js" */
/** @import { Photo } from "./photo.js" */
/** @import { Session } from "./workbench.js" */

/** A known face is grown by this share on each side, to cover its ears, chin and hairline. */
const FACE_MARGIN = 0.15;
/** The shortest side of a box that is resized, as a fraction of the photo. */
const SIDE_MIN = 0.01;

/** @type {(photo: Photo, shown: Box) => string} */
const stepFor = (photo, shown) => boxAround(fileSize(photo), cornersOfBox(shown).map((corner) => pointOfFile(photo, corner)));

/** @type {(photo: Photo, step: string) => Box} */
function boxOnScreen(photo, step) {
  const { width, height } = fileSize(photo);
  return turned(numbersOf(step).map((pixels, index) => pixels / (index % 2 ? height : width)), photo.turn);
}

/** @type {(draft: Draft, boxes: string[], gesture?: string) => void} */
function setBoxes(draft, boxes, gesture) {
  if (boxes.length > BOXES_MAX) toast(t("No further step can be added"));
  else draft.set([...boxes, ...draft.steps.slice(draft.boxes.length)], undefined, gesture);
}

/**
 * @param {Session} session
 * @returns {{area: HTMLElement, controls: HTMLElement}} The photo with the boxes, and what stands in the panel.
 */
export function hideTool(session) {
  const { draft } = session;
  const { photo } = draft;
  const surface = h("div", { class: "hide-surface" }, toolPicture(session, () => draft.boxes));
  const boxList = h("div");
  const bounds = h("div", { class: "crop-bounds" }, surface, boxList);
  bounds.style.setProperty("--ratio", String(photo.width / photo.height));
  const area = h("div", { class: "crop-area hide-area", tabindex: 0 }, bounds);

  let stroke = { earlierBoxes: draft.boxes, gesture: "", isPinch: false };
  /** @param {PointerEvent} down */
  const onPointerDown = (down) => {
    if (down.isPrimary) {
      stroke = { earlierBoxes: draft.boxes, gesture: `draw-${down.timeStamp}`, isPinch: false };
      return;
    }
    // A second finger means zooming, so what the first has drawn or moved was not meant.
    down.stopPropagation();
    if (!stroke.gesture) return;
    stroke.isPinch = true;
    setBoxes(draft, stroke.earlierBoxes, stroke.gesture);
  };
  area.addEventListener("pointerdown", onPointerDown, { capture: true });
  area.addEventListener("pointermove", (move) => stroke.isPinch && move.stopPropagation(), { capture: true });
  // A finger that rests outside the photo makes the next one a second finger too, and that must not take an earlier box back.
  area.addEventListener("pointerup", ({ isPrimary }) => isPrimary && (stroke.gesture = ""));
  area.addEventListener("pointercancel", ({ isPrimary }) => isPrimary && (stroke.gesture = ""));
  listenToDrags(surface, (box) => setBoxes(draft, [...stroke.earlierBoxes, stepFor(photo, box)], stroke.gesture));

  const addInTheMiddle = () => {
    setBoxes(draft, [...draft.boxes, stepFor(photo, [0.4, 0.4, 0.2, 0.2])]);
    boxList.lastElementChild?.querySelector("button")?.focus();
  };
  const addButton = button({ label: t("Add a box"), icon: "plus", onClick: addInTheMiddle });
  const buttons = h("div", { class: "hide-buttons" }, addButton);

  // Elements are kept, because one may be held or have the focus.
  draft.follow(() => {
    const { boxes } = draft;
    while (boxList.childElementCount > boxes.length) boxList.lastElementChild?.remove();
    while (boxList.childElementCount < boxes.length) boxList.append(boxElement(draft, bounds, boxList.childElementCount, addButton));
    boxes.forEach((step, index) => place(/** @type {HTMLElement} */ (boxList.children[index]), boxOnScreen(photo, step)));
  });
  offerKnownFaces(session, surface, buttons);

  const controls = h(
    "div",
    { class: "crop-controls" },
    h("p", null, t("Draw a box over what should not be seen, or choose a marked face.")),
    magnifier(area, bounds),
    buttons,
    h("p", { class: "muted" }, t("Members of the album can still see the original.")),
  );
  return { area, controls };
}

/**
 * @param {Draft} draft
 * @param {HTMLElement} bounds
 * @param {number} index Which of the draft's boxes it stands for.
 * @param {HTMLElement} nextFocus Gets the focus when the box is removed.
 */
function boxElement(draft, bounds, index, nextFocus) {
  /** @type {(kind: string, label: string, change: (box: Box, by: number[]) => Box) => HTMLElement} */
  const handle = (kind, label, change) => {
    const element = h("button", { type: "button", class: `crop-handle ${kind}`, "aria-label": label });
    listenToMoves(element, bounds, () => {
      const start = boxOnScreen(draft.photo, draft.boxes[index]);
      return (by, gesture) => draft.replace(index, stepFor(draft.photo, change(start, by)), gesture);
    });
    return element;
  };
  const click = () => {
    setBoxes(draft, draft.boxes.filter((_, other) => other !== index));
    nextFocus.focus();
  };

  return h(
    "div",
    { class: "hide-box" },
    handle("all", t("Move the box"), ([x, y, width, height], by) => [clamp(x + by[0], 0, 1 - width), clamp(y + by[1], 0, 1 - height), width, height]),
    handle("corner", t("Lower right corner"), ([x, y, ...sides], by) => [x, y, ...sides.map((side, axis) => Math.max(SIDE_MIN, side + by[axis]))]),
    h("button", { type: "button", class: "hide-remove", "aria-label": t("Remove the box"), on: { click } }, icon("close")),
  );
}

/**
 * Marks the faces that have a name in this photo. A click hides one.
 * @param {Session} session
 * @param {HTMLElement} surface
 * @param {HTMLElement} buttons Gets one that hides them all.
 */
async function offerKnownFaces({ api, draft }, surface, buttons) {
  const { photo } = draft;
  // Boxes can be drawn without them.
  const answer = await api.run("people-in", {}, [photo]).catch(() => null);

  const faces = (answer?.people ?? []).flatMap(({ name, face }) => {
    if (!face.box || face.hash !== photo.hash) return [];
    const [x, y, width, height] = turned(face.box, photo.turn);
    const grown = [x - FACE_MARGIN * width, y - FACE_MARGIN * height, (1 + 2 * FACE_MARGIN) * width, (1 + 2 * FACE_MARGIN) * height];
    return { name: clean(name), step: stepFor(photo, grown) };
  });
  /** @param {string[]} steps */
  const hide = (steps) => {
    setBoxes(draft, [...new Set([...draft.boxes, ...steps])]);
    buttons.querySelector("button")?.focus();
  };

  for (const { name, step } of faces) {
    const props = { type: "button", class: "hide-face", "aria-label": t("Hide the face of {name}", { name }), on: { click: () => hide([step]) } };
    const mark = place(h("button", props, h("bdi", null, name)), boxOnScreen(photo, step));
    surface.after(mark);
    draft.follow(() => (mark.hidden = draft.boxes.includes(step)));
  }
  if (faces.length > 1) buttons.append(button({ label: t("Hide all marked faces"), onClick: () => hide(faces.map(({ step }) => step)) }));
}
