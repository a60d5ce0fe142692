// The outlines of the countries, in the units of the map: Web Mercator, with the whole world from 0 to 1 both ways.

/**
 * @typedef {{left: number, top: number, right: number, bottom: number}} Box
 * @typedef {Box & {points: number[][], paths: Path2D[]}} Ring One piece of land. It may reach past 0 or 1 at the date line.
 * @typedef {{name: string, x: number, y: number, size: number}} Country `size` is the root of the area of its largest piece.
 * @typedef {{rings: Ring[], countries: Country[]}} World
 */

const LATITUDE_MAX = 85.0511; // where the square ends
/** From this zoom on all points of an outline are drawn. */
const FULL_DETAIL = 6;

/** @type {(longitude: number, latitude: number) => number[]} */
function project(longitude, latitude) {
  const angle = (Math.max(-LATITUDE_MAX, Math.min(LATITUDE_MAX, latitude)) * Math.PI) / 180;
  return [longitude / 360 + 0.5, 0.5 - Math.asinh(Math.tan(angle)) / (2 * Math.PI)];
}

/** @param {number[][]} points @returns {Ring} */
function ringOf(points) {
  let before = points[0][0];
  points = points.map(([x, y]) => [(before = x - Math.round(x - before)), y]);
  // An outline that goes round the pole ends a world away from its start.
  if (Math.abs(before - points[0][0]) > 0.5) points.push([before, 1], [points[0][0], 1]);
  const [xs, ys] = [0, 1].map((axis) => points.map((point) => point[axis]));
  return { points, paths: [], left: Math.min(...xs), top: Math.min(...ys), right: Math.max(...xs), bottom: Math.max(...ys) };
}

/** The centre of gravity, and the root of the area. @param {Ring} ring */
function middleOf({ points }) {
  let [area, x, y] = [0, 0, 0];
  points.forEach(([x1, y1], index) => {
    const [x2, y2] = points[(index + 1) % points.length];
    const cross = x1 * y2 - x2 * y1;
    [area, x, y] = [area + cross, x + (x1 + x2) * cross, y + (y1 + y2) * cross];
  });
  return { x: x / (3 * area), y: y / (3 * area), size: Math.sqrt(Math.abs(area) / 2) };
}

/** Reads TopoJSON: outlines name shared arcs, whose points are steps on a grid. @param {any} topology @returns {World} */
function readTopology({ arcs, transform: { scale, translate }, objects }) {
  /** @type {number[][][]} */
  const lines = arcs.map((/** @type {number[][]} */ steps) => {
    let [x, y] = [0, 0];
    return steps.map(([right, up]) => project((x += right) * scale[0] + translate[0], (y += up) * scale[1] + translate[1]));
  });
  const outline = (/** @type {number[]} */ numbers) => ringOf(numbers.flatMap((number) => (number < 0 ? [...lines[~number]].reverse() : lines[number])));
  /** @type {World} */
  const world = { rings: [], countries: [] };
  for (const { type, arcs: numbers, properties } of objects.countries.geometries) {
    // A hole in a country is another country, so holes are land too.
    /** @type {Ring[]} */
    const rings = (type === "Polygon" ? numbers : numbers.flat()).map(outline);
    world.rings.push(...rings);
    world.countries.push({ name: properties.name, ...rings.map(middleOf).sort((a, b) => b.size - a.size)[0] });
  }
  world.countries.sort((a, b) => b.size - a.size);
  return world;
}

/** @type {World | null} */
let loaded = null;

/** @param {import("../core/types.js").Api} api @param {AbortSignal} signal */
export const loadWorld = async (api, signal) => (loaded ??= readTopology(await api.get("map/countries-50m.json", {}, signal)));

/** An outline without the points that lie within a pixel of the one before. @param {Ring} ring @param {number} zoom */
export function pathOf(ring, zoom) {
  const level = Math.min(FULL_DETAIL, Math.max(0, Math.ceil(zoom)));
  if (ring.paths[level]) return ring.paths[level];
  const [path, pixel] = [new Path2D(), level < FULL_DETAIL ? 1 / (256 * 2 ** level) : 0];
  let last = [Infinity, Infinity];
  for (const [x, y] of ring.points) {
    if (Math.abs(x - last[0]) + Math.abs(y - last[1]) <= pixel) continue;
    path.lineTo(x, y);
    last = [x, y];
  }
  path.closePath();
  return (ring.paths[level] = path);
}
