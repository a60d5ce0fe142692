// The part of the crop tool for a print that was photographed at an angle: four corners that move freely, for the step `unskew`.

import { h } from "../core/dom.js";
import { t } from "../core/language.js";
import { listenToMoves } from "./crop_frame.js";
import { fileSize, pointOnScreen, pointOfFile, WHOLE, writeGeometry } from "./geometry.js";
import { filterOf } from "./names.js";
import { toolPicture } from "./pictures.js";
import { bendAt, cornersIn, cornersOfBox, isGeometry, pointInFile, sizeAfter } from "./placing.js";

/** @import { Draft } from "./draft.js" */
/** @import { Point } from "./placing.js" */

const LABELS = [t("Upper left corner"), t("Upper right corner"), t("Lower right corner"), t("Lower left corner")];

/** @param {import("./workbench.js").Session} session */
export function cornerArea(session) {
  const { draft } = session;
  const { photo } = draft;
  const shade = h("div", { class: "corners-shade" });
  const bounds = h("div", { class: "crop-bounds" }, toolPicture(session, () => draft.boxes), shade);
  bounds.style.setProperty("--ratio", String(photo.width / photo.height));

  // The handles are in the order of the file's corners, and are named by where those are on the screen.
  const handles = LABELS.map((_, index) => {
    const handle = h("button", { type: "button", class: "crop-handle corner", "aria-label": LABELS[(index + photo.turn / 90) % 4] });
    listenToMoves(handle, bounds, () => {
      const corners = outlineOf(draft);
      const [x, y] = pointOnScreen(photo, corners[index]);
      return ([byX, byY], gesture) => {
        corners[index] = pointOfFile(photo, [x + byX, y + byY]);
        setCorners(draft, corners, gesture);
      };
    });
    return handle;
  });
  bounds.append(...handles);

  draft.follow(() => {
    const places = outlineOf(draft).map((corner) => pointOnScreen(photo, corner).map((fraction) => `${100 * fraction}%`));
    places.forEach(([left, top], index) => Object.assign(handles[index].style, { left, top }));
    shade.style.setProperty("--outline", [...places, places[0]].map((place) => place.join(" ")).join());
  });
  return bounds;
}

/**
 * The corners of the part of the file that the draft keeps, clockwise from the upper left.
 * @param {Draft} draft
 */
function outlineOf({ photo, geometrySteps }) {
  const steps = geometrySteps.filter(isGeometry);
  const [first = "", ...later] = steps;
  if (filterOf(first) === "unskew" && later.every((step) => ["flip", "rotate"].includes(filterOf(step)))) return cornersIn(first);

  const file = fileSize(photo);
  const { width, height } = steps.reduce(sizeAfter, file);
  const corners = cornersOfBox([0, 0, width, height]).map((corner) => pointInFile(file, steps, corner));
  if (bendAt(corners, 0) < 0) corners.reverse();

  const distances = corners.map(([x, y]) => x + y);
  const upperLeft = distances.indexOf(Math.min(...distances));
  return [...corners.slice(upperLeft), ...corners.slice(0, upperLeft)];
}

/**
 * The corners take the place of the frame and the tilt, from which they began. Corners that would cross are ignored.
 * @param {Draft} draft
 * @param {Point[]} corners
 * @param {string} gesture
 */
function setCorners(draft, corners, gesture) {
  if (corners.some((_, index) => bendAt(corners, index) <= 0)) return;
  const turns = writeGeometry(draft.photo, { ...draft.geometry, tilt: 0, frame: WHOLE });
  draft.replaceGeometry([`unskew:${corners.flat().join(",")}`, ...turns], gesture);
}
