// Breaks a run of photos into justified rows. It knows nothing of the page.
//
// The breaks are chosen for the whole run at once, as a typesetter breaks a paragraph, so the last row is full too. On a phone each
// day begins a row, and the photos of a short day are larger. On a wide screen short days share a row; one that mixes a part of a day
// with another day costs extra, and is made only to avoid a hole.

/**
 * @typedef {object} Shape Sizes for one width of the window, in pixels.
 * @property {number} width
 * @property {number} rowHeight The height that rows aim at.
 * @property {number} gap
 * @property {number} headingHeight
 * @property {number} countMin Fewest photos in a full row, unless its day has no more.
 * @property {[number, number]} ratios Narrowest and widest tile, as width by height. Other photos are cropped.
 *
 * @typedef {{ratio: number, begins: "month" | "day" | null}} Item
 * @typedef {{index: number, left: number, width: number}} Cell
 * @typedef {{top: number, heading: number, height: number, cells: Cell[]}} Row `top` is above the heading, if there is one.
 */

const PHONE_WIDTH = 600;
const COST_OF_MIXED_DAYS = 0.2;
const COST_OF_MONTH_IN_ROW = 0.06;
const COST_OF_HOLE = 1;
const COST_OF_SHORT_ROW = 1;
/** A photo that has a phone's row to itself is this much wider than its tile in other rows. */
const LONE_STRETCH = 1.5;
/** Four or five photos in such a row may be this much narrower, or it would be low beside its heading. */
const CROWDED_STRETCH = 0.8;

/** @param {number} width @returns {Shape} */
export function shapeFor(width) {
  if (width < PHONE_WIDTH) {
    return { width, rowHeight: Math.min(width / 2.7, 160), gap: 1, headingHeight: 24, countMin: 3, ratios: [0.68, 1] };
  }
  // A very wide window gets higher rows, which bounds the number of tiles.
  const rowHeight = Math.max(180, Math.min(width / 4.4, 265), width / 8);
  return { width, rowHeight, gap: 2, headingHeight: 40, countMin: 1, ratios: [0.5, 2.6] };
}

/** @param {{width: number | null, height: number | null}} tile @param {Shape} shape */
export function ratioOf({ width, height }, { ratios: [least, most] }) {
  return Math.min(most, Math.max(least, width && height ? width / height : 4 / 3));
}

/** The height that `count` photos will take, guessed before their sizes are known. @param {number} count @param {Shape} shape */
export function guessHeight(count, { width, rowHeight, headingHeight, ratios }) {
  const inRow = width / (rowHeight * Math.min(1.3, ratios[1]));
  return Math.ceil((count / inRow) * (rowHeight + headingHeight / 2));
}

/** @param {Item[]} items @param {Shape} shape @returns {{rows: Row[], height: number}} */
export function justify(items, shape) {
  const keepsDaysApart = shape.width < PHONE_WIDTH && items.some((item) => item.begins);
  /** For each number of items, the cheapest way to lay them out, and its last row. */
  const best = [{ cost: 0, first: 0, height: 0 }];
  for (let end = 1; end <= items.length; end++) {
    best[end] = { cost: Infinity, first: 0, height: 0 };
    let [ratios, innerDays, innerMonths] = [0, 0, 0];
    for (let first = end - 1; first >= 0; first--) {
      ratios += items[first].ratio;
      const count = end - first;
      const height = (shape.width - shape.gap * (count - 1)) / ratios;
      if (height < shape.rowHeight / 2 && count > shape.countMin) break;
      const hasWholeDays = items[first].begins && (end === items.length || items[end].begins);
      const before = best[first].cost + (innerDays && !hasWholeDays ? COST_OF_MIXED_DAYS : 0) + innerMonths * COST_OF_MONTH_IN_ROW;
      const cost = before + 2 * Math.log(height / shape.rowHeight) ** 2;
      if (count >= shape.countMin && height < shape.rowHeight * 1.7 && cost < best[end].cost) {
        best[end] = { cost, first, height };
      }
      if (keepsDaysApart) {
        if (cost + COST_OF_SHORT_ROW < best[end].cost) best[end] = { cost: cost + COST_OF_SHORT_ROW, first, height };
        if (items[first].begins) break;
      } else if (end === items.length && height > shape.rowHeight && before + COST_OF_HOLE < best[end].cost) {
        best[end] = { cost: before + COST_OF_HOLE, first, height: shape.rowHeight };
      }
      if (items[first].begins) innerDays++;
      if (items[first].begins === "month") innerMonths++;
    }
  }
  const ends = [];
  for (let end = items.length; end > 0; end = best[end].first) ends.unshift(end);
  let top = 0;
  const rows = ends.map((end) => {
    const { first, height } = best[end];
    const inRow = items.slice(first, end);
    let left = 0;
    const cells = inRow.map(({ ratio }, place) => {
      const cell = { index: first + place, left: Math.round(left), width: Math.round(left + ratio * height) - Math.round(left) };
      left += ratio * height + shape.gap;
      return cell;
    });
    const crowded = Math.min(1, Math.max(CROWDED_STRETCH, height / shape.rowHeight));
    const stretch = !keepsDaysApart ? 1 : inRow.length === 1 ? LONE_STRETCH : crowded;
    const row = { top, heading: inRow.some((item) => item.begins) ? shape.headingHeight : 0, height: Math.round(height / stretch), cells };
    top += row.heading + row.height + shape.gap;
    return row;
  });
  return { rows, height: top };
}
