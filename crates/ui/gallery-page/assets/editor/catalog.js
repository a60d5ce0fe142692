// The program's catalog of filters, and the sliders of their numbers.

import { t } from "../core/language.js";
import { clamp } from "./geometry.js";
import { BEHIND, capitalize, filterOf, withoutBehind } from "./names.js";
import { loadWords, words } from "./words.js";

/** @typedef {import("../../replies.js").FilterList["filters"][number]} Filter */

/**
 * A number in a step.
 * @typedef {object} Parameter
 * @property {string} label
 * @property {number} value
 * @property {number} min
 * @property {number} max
 * @property {boolean} isWhole
 * @property {boolean} isPixels Whether it is a length, which looks smaller in a larger photo.
 */

/** By the catalog's name of a parameter, or by `filter NAME` where it has a meaning of its own. */
const LABELS = new Map(
  Object.entries({
    N: t("Amount"),
    EV: t("Amount"),
    G: t("Amount"),
    AMOUNT: t("Amount"),
    PERCENT: t("Amount"),
    BLACK: t("Black"),
    WHITE: t("White"),
    LEVELS: t("Levels"),
    TILES: t("Areas"),
    T: t("Level"),
    R: t("Radius"),
    SIGMA: t("Radius"),
    GAMMA: t("Midtones"),
    DEG: t("Degrees"),
    "autolevels CLIP": t("Cut off"),
    "clahe CLIP": t("Amount"),
    "posterize N": t("Levels"),
    "pixelate N": t("Block size"),
  }),
);

/** @type {(step: string) => string[]} */
const valuesOf = (step) => withoutBehind(step).split(":")[1]?.split(",") ?? [];

export class Catalog {
  /** @param {Filter[]} filters */
  constructor(filters) {
    this.filters = filters;
  }

  /** @param {import("../core/api.js").Api} api */
  static async load(api) {
    const [{ filters }] = await Promise.all([api.get("api/filters"), loadWords(api)]);
    return new Catalog(filters);
  }

  /** @param {string} step */
  filterFor(step) {
    return this.filters.find((filter) => filter.name === filterOf(withoutBehind(step)));
  }

  /**
   * The numbers of a step, with those that it leaves out. Empty if it has none, or cannot be read.
   * @param {string} step
   * @returns {Parameter[]}
   */
  parametersOf(step) {
    const filter = this.filterFor(step);
    if (!filter) return [];
    const given = valuesOf(step).filter((value) => !filter.choices?.includes(value));
    const parameters = words.sliders[filter.name].map(([name, min, max, usual], index) => {
      return {
        label: LABELS.get(`${filter.name} ${name}`) ?? LABELS.get(name) ?? capitalize(name),
        value: Number(given[index] ?? usual ?? NaN),
        min,
        max,
        isWhole: Number.isInteger(min) && max > 10,
        isPixels: words.lengths[filter.name] === index,
      };
    });
    return parameters.every(({ value }) => Number.isFinite(value)) ? parameters : [];
  }

  /**
   * The step that does the same to a copy of the photo that is `factor` times as large.
   * @param {string} step
   * @param {number} factor
   */
  scale(step, factor) {
    const parameters = this.parametersOf(step);
    if (factor === 1 || !parameters.some(({ isPixels }) => isPixels)) return step;
    const values = parameters.map(({ value, min, max, isWhole, isPixels }) =>
      isPixels ? clamp(Number((value * factor).toFixed(isWhole ? 0 : 1)), min, max) : value,
    );
    return withValues(step, values);
  }

  /**
   * A step of the catalog with the length that suits a picture with this long side.
   * @param {string} step
   * @param {number} side
   */
  grow(step, side) {
    return this.scale(step, Math.max(1, side / words.example_side));
  }
}

/**
 * @param {string} step
 * @param {number[]} values
 */
export function withValues(step, values) {
  const filter = filterOf(withoutBehind(step));
  // White must stay above black.
  if (filter === "levels") values = [values[0], Math.max(values[1], values[0] + 1), ...values.slice(2)];
  const name = filter === "look" ? valuesOf(step).slice(0, 1) : [];
  return `${step.startsWith(BEHIND) ? BEHIND : ""}${filter}:${[...name, ...values].join(",")}`;
}

/**
 * The values at which a parameter's slider stops. Over a wide range they lie closer where they are small.
 * @param {Parameter} parameter
 */
export function stopsOf({ value, min, max, isWhole }) {
  const isWide = min > 0 && max / min >= 50;
  const count = isWide || !isWhole ? 100 : max - min;
  const stops = Array.from({ length: count + 1 }, (_, index) => {
    const stop = isWide ? Number((min * (max / min) ** (index / count)).toPrecision(2)) : min + ((max - min) * index) / count;
    return clamp(Number(stop.toFixed(isWhole ? 0 : 2)), min, max);
  });
  return [...new Set([...stops, max, value])].sort((a, b) => a - b);
}
