// Translates between what people see (mirrored, turned, straightened, framed) and the steps `flip`, `rotate` and `crop` at the
// beginning of a recipe. These steps count the edges of the file, which the album may show turned.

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
/** Pixels along the edge of a tilted photo that are mixed with what lies outside. */
const SOFT_EDGE = 2;

/** @type {(value: number, min: number, max: number) => number} */
export const clamp = (value, min, max) => Math.min(Math.max(value, min), max);
/** @type {(photo: Photo) => string} */
const mirrorStep = (photo) => (photo.turn % 180 ? "flip:v" : "flip:h");

/**
 * How many steps at the beginning of a recipe are a geometry.
 * @param {string[]} steps
 */
export function countGeometrySteps(steps) {
  const forms = [/^flip:[hv]$/, /^rotate:-?\d+(\.\d+)?$/, /^crop:\d+,\d+,\d+,\d+$/];
  return forms.reduce((count, form) => count + Number(form.test(steps[count] ?? "")), 0);
}

/**
 * @param {Photo} photo
 * @param {string[]} steps
 * @returns {Geometry}
 */
export function readGeometry(photo, steps) {
  const leading = steps.slice(0, countGeometrySteps(steps));
  const [flip, rotate, crop] = ["flip", "rotate", "crop"].map((name) => leading.find((step) => step.startsWith(name)));
  // Upside down is mirrored and turned by half.
  const degrees = Number(rotate?.split(":")[1] ?? 0) + (flip && flip !== mirrorStep(photo) ? 180 : 0);
  const nearest = Math.round(degrees / 90);
  const tilt = Number((degrees - nearest * 90).toFixed(3));
  const geometry = { isMirrored: !!flip, quarters: nearest & 3, tilt, frame: WHOLE };
  if (!crop) return geometry;
  const [x, y, width, height] = crop.split(":")[1].split(",").map(Number);
  const file = fileSize(photo, geometry);
  const inFile = { x: x / file.width, y: y / file.height, width: width / file.width, height: height / file.height };
  const shown = turnFrame(inFile, photo.turn / 90);
  const inner = innerFrame(photo, geometry);
  const frame = {
    x: (shown.x - inner.x) / inner.width,
    y: (shown.y - inner.y) / inner.height,
    width: shown.width / inner.width,
    height: shown.height / inner.height,
  };
  return { ...geometry, frame: moveInside(frame) };
}

/**
 * @param {Photo} photo
 * @param {Geometry} geometry
 * @returns {string[]}
 */
export function writeGeometry(photo, geometry) {
  const { isMirrored, quarters, tilt } = geometry;
  const steps = isMirrored ? [mirrorStep(photo)] : [];
  if (quarters || tilt) steps.push(`rotate:${Number((quarters * 90 + tilt).toFixed(3))}`);
  const [crop, file] = [cropInFile(photo, geometry), fileSize(photo, geometry)];
  if (crop.width < file.width || crop.height < file.height) steps.push(`crop:${crop.x},${crop.y},${crop.width},${crop.height}`);
  return steps;
}

/**
 * The size of the result in pixels, as the album will show it.
 * @param {Photo} photo
 * @param {Geometry} geometry
 */
export function resultSize(photo, geometry) {
  return turnSize(cropInFile(photo, geometry), photo.turn / 90);
}

/**
 * The size in pixels of the largest rectangle of the photo's proportions that has no empty corners.
 * @param {Photo} photo
 * @param {Geometry} geometry
 */
export function innerSize(photo, geometry) {
  const upright = turnSize(photo, geometry.quarters);
  if (!geometry.tilt) return upright;
  const outer = outerSize(photo, geometry);
  const scale = Math.min((upright.width - 2 * SOFT_EDGE) / outer.width, (upright.height - 2 * SOFT_EDGE) / outer.height);
  return { width: Math.max(1, upright.width * scale), height: Math.max(1, upright.height * scale) };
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
 * The size of the tilted photo with its empty corners, rounded as the filter `rotate` does it.
 * @param {Photo} photo
 * @param {Geometry} geometry
 */
function outerSize(photo, { quarters, tilt }) {
  const { width, height } = turnSize(photo, quarters);
  const radians = (Math.abs(tilt) * Math.PI) / 180;
  /** @type {(along: number, across: number) => number} */
  const side = (along, across) => Math.ceil(along * Math.cos(radians) + across * Math.sin(radians) - 1 / 256);
  return { width: side(width, height), height: side(height, width) };
}

/**
 * The size of what the step `crop` gets.
 * @param {Photo} photo
 * @param {Geometry} geometry
 */
function fileSize(photo, geometry) {
  return turnSize(outerSize(photo, geometry), photo.turn / 90);
}

/**
 * @param {Photo} photo
 * @param {Geometry} geometry
 * @returns {Frame}
 */
function innerFrame(photo, geometry) {
  const [inner, outer] = [innerSize(photo, geometry), outerSize(photo, geometry)];
  const [width, height] = [inner.width / outer.width, inner.height / outer.height];
  return { x: (1 - width) / 2, y: (1 - height) / 2, width, height };
}

/**
 * The parameters of the step `crop`.
 * @param {Photo} photo
 * @param {Geometry} geometry
 */
function cropInFile(photo, geometry) {
  const [{ frame }, inner, file] = [geometry, innerFrame(photo, geometry), fileSize(photo, geometry)];
  const shown = {
    x: inner.x + frame.x * inner.width,
    y: inner.y + frame.y * inner.height,
    width: frame.width * inner.width,
    height: frame.height * inner.height,
  };
  const inFile = turnFrame(shown, -photo.turn / 90);
  const width = clamp(Math.round(inFile.width * file.width), 1, file.width);
  const height = clamp(Math.round(inFile.height * file.height), 1, file.height);
  const x = clamp(Math.round(inFile.x * file.width), 0, file.width - width);
  const y = clamp(Math.round(inFile.y * file.height), 0, file.height - height);
  return { x, y, width, height };
}
