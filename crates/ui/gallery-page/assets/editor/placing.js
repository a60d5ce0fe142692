// Follows sizes and points through the steps that move pixels. Everything here counts the pixels of the file, not turned.

import { filterOf } from "./names.js";

/** @typedef {{width: number, height: number}} Size */
/** @typedef {number[]} Point */

const GEOMETRY = /^(flip:[hv]|(rotate|straighten):-?\d+(\.\d+)?|crop:\d+(,\d+){3}|unskew:\d+(,\d+){7})$/;

/** @type {(step: string) => boolean} */
export const isBox = (step) => /^hide:\d+(,\d+){3}$/.test(step);
/** @type {(step: string) => boolean} Whether it turns, mirrors or cuts. */
export const isGeometry = (step) => GEOMETRY.test(step);
/** @type {(step: string) => boolean} Whether it only changes the look, and so fits any photo. */
export const fitsAnyPhoto = (step) => !["hide", "flip", "rotate", "straighten", "crop", "unskew", "resize"].includes(filterOf(step));
/** @type {(step: string) => number[]} */
export const numbersOf = (step) => (step.split(":")[1] ?? "").split(/[,x]/).map(Number);
/** @type {(step: string) => Point[]} Those of `unskew`. */
export const cornersIn = (step) => [0, 2, 4, 6].map((index) => numbersOf(step).slice(index, index + 2));
/** @type {(box: number[]) => Point[]} Clockwise from the upper left. */
export const cornersOfBox = ([x, y, width, height]) => [[x, y], [x + width, y], [x + width, y + height], [x, y + height]];
/** @type {(degrees: number) => number[]} */
const sineAndCosine = (degrees) => [Math.sin, Math.cos].map((of) => of((degrees * Math.PI) / 180));

/**
 * The cross product of the edges that meet at a corner. It is positive if the outline bends clockwise there.
 * @param {Point[]} corners
 * @param {number} index
 */
export function bendAt(corners, index) {
  const [before, here, after] = [3, 0, 1].map((offset) => corners[(index + offset) % 4]);
  return (here[0] - before[0]) * (after[1] - here[1]) - (here[1] - before[1]) * (after[0] - here[0]);
}

/**
 * The size of a step's result, rounded as its filter does it.
 * @param {Size} size
 * @param {string} step
 * @returns {Size}
 */
export function sizeAfter({ width, height }, step) {
  const numbers = numbersOf(step);
  const [sine, cosine] = sineAndCosine(numbers[0]).map(Math.abs);
  const outer = { width: width * cosine + height * sine, height: height * cosine + width * sine };
  /** @type {(scale: number, round: (side: number) => number) => Size} */
  const scaled = (scale, round) => ({ width: Math.max(1, round(width * scale)), height: Math.max(1, round(height * scale)) });

  switch (filterOf(step)) {
    case "crop":
      return { width: numbers[2], height: numbers[3] };
    case "rotate":
      return { width: Math.ceil(outer.width - 1 / 256), height: Math.ceil(outer.height - 1 / 256) };
    case "straighten":
      return scaled(Math.min(width / outer.width, height / outer.height), Math.floor);
    case "resize":
      return scaled(Math.min(numbers[0] / width, (numbers[1] ?? numbers[0]) / height), Math.round);
    case "unskew": {
      const corners = cornersIn(step);
      const edges = corners.map(([x, y], index) => {
        const [nextX, nextY] = corners[(index + 1) % 4];
        return Math.floor(256 * Math.sqrt((nextX - x) ** 2 + (nextY - y) ** 2)) / 256;
      });
      return { width: Math.round((edges[0] + edges[2]) / 2), height: Math.round((edges[1] + edges[3]) / 2) };
    }
    default:
      return { width, height };
  }
}

/**
 * Where a point of a step's result lies in its source, which has this size.
 * @param {Size} size
 * @param {string} step
 * @param {Point} point
 * @returns {Point}
 */
function pointBefore(size, step, [x, y]) {
  const numbers = numbersOf(step);
  const result = sizeAfter(size, step);
  const [u, v] = [x / result.width, y / result.height];

  switch (filterOf(step)) {
    case "crop":
      return [x + numbers[0], y + numbers[1]];
    case "flip":
      return step === "flip:h" ? [size.width - x, y] : [x, size.height - y];
    case "rotate":
    case "straighten": {
      const [sine, cosine] = sineAndCosine(numbers[0]);
      const [across, down] = [x - result.width / 2, y - result.height / 2];
      return [size.width / 2 + across * cosine + down * sine, size.height / 2 + down * cosine - across * sine];
    }
    case "unskew": {
      // In a projection each corner weighs as much as the outline bends at the opposite one.
      const corners = cornersIn(step);
      const weights = [(1 - u) * (1 - v), u * (1 - v), u * v, (1 - u) * v].map((share, index) => share * bendAt(corners, index + 2));
      const total = weights.reduce((sum, weight) => sum + weight);
      return [0, 1].map((axis) => corners.reduce((sum, corner, index) => sum + corner[axis] * weights[index], 0) / total);
    }
    default:
      return [u * size.width, v * size.height];
  }
}

/**
 * Where a point of the result of these steps lies in the file, or the nearest point within the file.
 * @param {Size} file
 * @param {string[]} steps
 * @param {Point} point
 * @returns {Point}
 */
export function pointInFile(file, steps, point) {
  const sizes = [file];
  steps.forEach((step, index) => sizes.push(sizeAfter(sizes[index], step)));

  const [x, y] = steps.reduceRight((later, step, index) => pointBefore(sizes[index], step, later), point);
  return [Math.min(x, file.width), Math.min(y, file.height)].map((value) => Math.max(0, Math.round(value)));
}

/**
 * The step that hides these points of the file.
 * @param {Size} file
 * @param {Point[]} points
 */
export function boxAround(file, points) {
  const [[x, width], [y, height]] = [file.width, file.height].map((side, axis) => {
    const values = points.map((point) => point[axis]);
    const start = Math.min(...values, side - 1);
    return [start, Math.max(1, Math.max(...values) - start)];
  });
  return `hide:${x},${y},${width},${height}`;
}
