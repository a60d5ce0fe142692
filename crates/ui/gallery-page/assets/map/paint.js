// Paints land, borders and names. The colours come from the style sheet.

import { clean } from "../core/text.js";
import { countryName } from "./names.js";
import { pathOf } from "./world.js";

/** @typedef {{name: string, x: number, y: number}} Town */

/** Half the side of a cluster's mark, with its count, in pixels. */
const MARK_REACH = 30;
/** Countries are named while they are between these sizes, in pixels. */
const [COUNTRY_SIZE_MIN, COUNTRY_SIZE_MAX] = [44, 1400];
const LINE_HEIGHT = 16;

/**
 * @param {HTMLCanvasElement} canvas
 * @param {import("./camera.js").Camera} camera
 * @param {{world: import("./world.js").World, towns: Town[], clusters: import("./map.js").Cluster[]}} content
 */
export function paint(canvas, camera, { world, towns, clusters }) {
  const { width, height, scale, at } = camera;
  const pen = canvas.getContext("2d");
  if (!pen) return;
  const density = devicePixelRatio;
  const size = [width, height].map((side) => Math.round(side * density));
  if (canvas.width !== size[0] || canvas.height !== size[1]) [canvas.width, canvas.height] = size;
  const style = getComputedStyle(canvas);
  const colour = (/** @type {string} */ name) => style.getPropertyValue(`--${name}`);

  pen.resetTransform();
  pen.clearRect(0, 0, canvas.width, canvas.height);
  Object.assign(pen, { fillStyle: colour("land"), strokeStyle: colour("border"), lineWidth: 1 / density / scale, lineJoin: "round" });
  const [west, north] = [at.x - width / 2 / scale, at.y - height / 2 / scale];
  for (let turns = Math.floor(west) - 1; turns <= Math.floor(west) + 2; turns++) {
    const left = west - turns;
    pen.setTransform(scale * density, 0, 0, scale * density, -left * scale * density, -north * scale * density);
    for (const ring of world.rings) {
      if (ring.right < left || ring.left > left + width / scale || ring.bottom < north || ring.top > north + height / scale) continue;
      const path = pathOf(ring, at.zoom);
      pen.fill(path);
      pen.stroke(path);
    }
  }

  pen.setTransform(density, 0, 0, density, 0, 0);
  Object.assign(pen, { strokeStyle: colour("land"), lineWidth: 3, textAlign: "center", textBaseline: "middle" });
  const taken = clusters.map((cluster) => [...camera.onScreen(cluster), MARK_REACH, MARK_REACH - 4]);
  /** Writes a name unless it is out of sight or something is in its way. @type {(name: string, x: number, y: number) => boolean} */
  const write = (name, x, y) => {
    const [across, down] = [pen.measureText(name).width / 2 + 5, LINE_HEIGHT / 2];
    const isInSight = x > -across && x < width + across && y > -down && y < height + down;
    if (!isInSight || taken.some((it) => Math.abs(it[0] - x) < it[2] + across && Math.abs(it[1] - y) < it[3] + down)) return false;
    taken.push([x, y, across, down + 4]);
    pen.strokeText(clean(name), x, y);
    pen.fillText(clean(name), x, y);
    return true;
  };

  Object.assign(pen, { font: `650 12px ${style.fontFamily}`, fillStyle: colour("text") });
  const named = new Set();
  for (const cluster of clusters) {
    const [x, y] = camera.onScreen(cluster);
    if (cluster.town && write(cluster.town, x, y + MARK_REACH + 7)) named.add(cluster.town);
  }
  Object.assign(pen, { font: `12px ${style.fontFamily}`, fillStyle: colour("muted") });
  for (const town of towns) {
    const [x, y] = camera.onScreen(town);
    if (named.has(town.name) || !write(town.name, x, y - 10)) continue;
    taken.push([x, y, 2, 2]);
    pen.beginPath();
    pen.arc(x, y, 2, 0, 2 * Math.PI);
    pen.fill();
  }
  Object.assign(pen, { font: `600 10.5px ${style.fontFamily}`, fillStyle: colour("country") });
  for (const country of world.countries) {
    const [[x, y], pixels] = [camera.onScreen(country), country.size * scale];
    if (pixels < Math.max(COUNTRY_SIZE_MIN, country.name.length * 5) || pixels > COUNTRY_SIZE_MAX) continue;
    // A name gives way to a town, as far as it stays in its country.
    [0, 0.12, -0.12, 0.24, -0.24].some((shift) => write(countryName(country.name).toUpperCase(), x, y + shift * pixels));
  }
}
