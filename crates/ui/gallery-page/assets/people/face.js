// A face, cut round out of its photo.

import { h, useStyle } from "../core/dom.js";

/** @typedef {number[]} Box Left, top, width and height, as fractions of a picture. */

const MARGIN = 1.5; // how much wider than its box a face is shown
const SMALL_FACE = 0.07; // of the picture; the preview has too few pixels of it

export const peopleStyle = () => useStyle(import.meta.url, "people.css");

/**
 * Where a box is once its picture is turned clockwise.
 * @type {(box: Box, degrees: number) => Box}
 */
export const turned = ([x, y, width, height], degrees) =>
  degrees > 0 ? turned([1 - y - height, x, height, width], degrees - 90) : [x, y, width, height];

/** Lays an element over a part of its parent. @param {HTMLElement} element @param {Box} box */
export function place(element, box) {
  const [left, top, width, height] = box.map((part) => `${100 * part}%`);
  Object.assign(element.style, { left, top, width, height });
  return element;
}

/**
 * Without a box it shows the middle of the photo.
 * @param {import("../core/types.js").Api} api
 * @param {{hash: string, turn?: number | null, box?: Box | null}} face
 */
export function faceOf(api, { hash, turn, box }) {
  const [x, y, width, height] = turned(box ?? [0, 0, 1, 1], turn ?? 0);
  const load = () => {
    const { naturalWidth: across, naturalHeight: down } = picture;
    const side = Math.min(MARGIN * Math.max(width * across, height * down), across, down);
    /** @type {(centre: number, pixels: number) => number} */
    const start = (centre, pixels) => -Math.max(0, Math.min(centre * pixels - side / 2, pixels - side)) / side;
    place(picture, [start(x + width / 2, across), start(y + height / 2, down), across / side, down / side]);
  };
  const src = api.picture(Math.max(width, height) < SMALL_FACE ? "large" : "small", { hash, turn }, { covered: true });
  /** @type {HTMLImageElement} */
  const picture = h("img", { alt: "", loading: "lazy", src, on: { load, error: () => picture.remove() } });
  return h("span", { class: "face" }, picture);
}
