// Translates between what people see (mirrored, turned, straightened, framed) and the steps `flip`, `rotate`, `straighten` and
// `crop`. These steps count the edges of the file, which the album may show turned.
//
// A recipe in the editor has this order:
//
//   hide + hide + unskew   +   flip + rotate + straighten + crop   +   enhance + sepia
//   the base                   the geometry of the crop tool           the look

import { isBox, isGeometry, numbersOf, sizeAfter } from "./placing.js";

/** @import { Photo } from "./photo.js" */

/**
 * A rectangle in fractions of a picture's width and height.
 * @typedef {{x: number, y: number, width: number, height: number}} Frame
 */

/**
 * @typedef {object} Geometry
 * @property {boolean} isMirrored Left and right, as the album shows the photo. It is done first.
 * @property {number} quarters Quarter turns clockwise, 0 to 3.
 * @property {number} tilt Further degrees clockwise, which straighten it.
 * @property {Frame} frame The part that stays, of the largest upright rectangle within the tilted photo.
 */

/** @type {Frame} */
export const WHOLE = { x: 0, y: 0, width: 1, height: 1 };

/** @type {(value: number, min: number, max: number) => number} */
export const clamp = (value, min, max) => Math.min(Math.max(value, min), max);
/** @type {(photo: Photo) => string} */
const mirrorStep = (photo) => (photo.turn % 180 ? "flip:v" : "flip:h");

/** @type {(photo: Photo) => import("./placing.js").Size} */
export const fileSize = (photo) => turnSize(photo, photo.turn / 90);

/**
 * How many steps at the beginning of a recipe come before its look.
 * @param {string[]} steps
 */
export function countGeometrySteps(steps) {
  const firstOther = steps.findIndex((step) => !isBox(step) && !isGeometry(step));
  return firstOther < 0 ? steps.length : firstOther;
}

/**
 * Cuts the steps before the look into the base and those of the crop tool, which takes as many as it can express.
 * @param {string[]} steps
 */
export function splitGeometry(steps) {
  const base = steps.slice(0, countGeometrySteps(steps));
  /** @param {RegExp} form */
  const take = (form) => (form.test(base.at(-1) ?? "") ? base.pop() : undefined);

  const crop = take(/^crop/);
  const straighten = take(/^straighten/);
  const rotate = take(straighten ? /^rotate:(90|180|270)$/ : /^rotate/);
  const flip = take(/^flip/);
  return { base, flip, rotate, straighten, crop };
}

/**
 * The photo with the size that it has after these steps.
 * @type {(photo: Photo, steps: string[]) => Photo}
 */
export const photoAfter = (photo, steps) => ({ ...photo, ...turnSize(steps.reduce(sizeAfter, fileSize(photo)), photo.turn / 90) });

/**
 * @param {Photo} photo With the size that it has after the base.
 * @param {string[]} steps
 * @returns {Geometry}
 */
export function readGeometry(photo, steps) {
  const { flip, rotate = "", straighten = "", crop } = splitGeometry(steps);
  // Upside down is mirrored and turned by half.
  const degrees = numbersOf(rotate)[0] + (flip && flip !== mirrorStep(photo) ? 180 : 0);
  const nearest = Math.round(degrees / 90);
  const tilt = Number((degrees - nearest * 90 + numbersOf(straighten)[0]).toFixed(3));
  const geometry = { isMirrored: !!flip, quarters: nearest & 3, tilt, frame: WHOLE };
  if (!crop) return geometry;

  // If the tilt is that of `rotate`, the crop counts the empty corners too. Otherwise both sizes are the same.
  const outer = [rotate, straighten].reduce(sizeAfter, fileSize(photo));
  const inner = turnSize(innerSize(photo, geometry), photo.turn / 90);
  const [x, y, width, height] = numbersOf(crop);
  const inFile = {
    x: (x - (outer.width - inner.width) / 2) / inner.width,
    y: (y - (outer.height - inner.height) / 2) / inner.height,
    width: width / inner.width,
    height: height / inner.height,
  };
  return { ...geometry, frame: moveInside(turnFrame(inFile, photo.turn / 90)) };
}

/**
 * @param {Photo} photo With the size that it has after the base.
 * @param {Geometry} geometry
 * @returns {string[]}
 */
export function writeGeometry(photo, geometry) {
  const { isMirrored, quarters, tilt } = geometry;
  const steps = isMirrored ? [mirrorStep(photo)] : [];
  if (quarters) steps.push(`rotate:${quarters * 90}`);
  if (tilt) steps.push(`straighten:${tilt}`);

  const crop = cropInFile(photo, geometry);
  const whole = steps.reduce(sizeAfter, fileSize(photo));
  if (crop.width < whole.width || crop.height < whole.height) steps.push(`crop:${crop.x},${crop.y},${crop.width},${crop.height}`);
  return steps;
}

/**
 * The size in pixels of what the look is applied to, as the album will show it.
 * @type {(photo: Photo, steps: string[]) => import("./placing.js").Size}
 */
export const resultSize = (photo, steps) => photoAfter(photo, steps.slice(0, countGeometrySteps(steps)));

/**
 * Where a pixel of the file is shown, in fractions of the photo.
 * @type {(photo: Photo, point: number[]) => number[]}
 */
export function pointOnScreen(photo, [x, y]) {
  const { width, height } = fileSize(photo);
  const shown = turnFrame({ x: x / width, y: y / height, width: 0, height: 0 }, photo.turn / 90);
  return [shown.x, shown.y];
}

/**
 * The inverse of {@link pointOnScreen}. A point beside the photo is moved to its edge.
 * @type {(photo: Photo, point: number[]) => number[]}
 */
export function pointOfFile(photo, [x, y]) {
  const { width, height } = fileSize(photo);
  const inFile = turnFrame(moveInside({ x, y, width: 0, height: 0 }), -photo.turn / 90);
  return [Math.round(inFile.x * width), Math.round(inFile.y * height)];
}

/**
 * The size in pixels of the largest rectangle of the photo's proportions that has no empty corners.
 * @param {Photo} photo
 * @param {Geometry} geometry
 */
export function innerSize(photo, geometry) {
  return sizeAfter(turnSize(photo, geometry.quarters), `straighten:${geometry.tilt}`);
}

/**
 * Where a frame lies after its picture was turned clockwise.
 * @param {Frame} frame
 * @param {number} quarters
 * @returns {Frame}
 */
export function turnFrame(frame, quarters) {
  if (!(quarters & 3)) return frame;
  return turnFrame({ x: 1 - frame.y - frame.height, y: frame.x, width: frame.height, height: frame.width }, quarters - 1);
}

/**
 * @param {Frame} frame
 * @returns {Frame}
 */
export function moveInside(frame) {
  const [width, height] = [Math.min(frame.width, 1), Math.min(frame.height, 1)];
  return { x: clamp(frame.x, 0, 1 - width), y: clamp(frame.y, 0, 1 - height), width, height };
}

/** @type {(geometry: Geometry, by: number) => Geometry} */
export const turned = (geometry, by) => ({ ...geometry, quarters: (geometry.quarters + by) & 3, frame: turnFrame(geometry.frame, by) });

/** @type {(geometry: Geometry) => Geometry} */
export const mirrored = ({ isMirrored, quarters, tilt, frame }) => ({
  isMirrored: !isMirrored,
  quarters: -quarters & 3,
  tilt: -tilt,
  frame: { ...frame, x: 1 - frame.x - frame.width },
});

/**
 * @param {{width: number, height: number}} size
 * @param {number} quarters
 */
function turnSize({ width, height }, quarters) {
  return quarters & 1 ? { width: height, height: width } : { width, height };
}

/**
 * The parameters of the step `crop`.
 * @param {Photo} photo
 * @param {Geometry} geometry
 */
function cropInFile(photo, geometry) {
  const file = turnSize(innerSize(photo, geometry), photo.turn / 90);
  const inFile = turnFrame(geometry.frame, -photo.turn / 90);
  const width = clamp(Math.round(inFile.width * file.width), 1, file.width);
  const height = clamp(Math.round(inFile.height * file.height), 1, file.height);
  const x = clamp(Math.round(inFile.x * file.width), 0, file.width - width);
  const y = clamp(Math.round(inFile.y * file.height), 0, file.height - height);
  return { x, y, width, height };
}
