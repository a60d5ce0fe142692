// Measures what a screen of the timeline shows, for its spec and its benchmark.

/** @typedef {{name: string, day: string, left: number, right: number, top: number, bottom: number}} Box */

/**
 * @param {import("@playwright/test").Page} page
 * @returns {Promise<{rows: Box[][], width: number, share: number, elements: number}>} the rows of tiles in sight, the width that a
 *   row may have, the share of the whole window that loaded photos cover, and the number of elements in the document
 */
export function measureScreen(page) {
  return page.evaluate(() => {
    const area = document.querySelector(".timeline-scroll").getBoundingClientRect();
    const rows = new Map();
    let covered = 0;
    for (const tile of document.querySelectorAll(".tile")) {
      const { left, right, top, bottom } = tile.getBoundingClientRect();
      const height = Math.min(bottom, area.bottom) - Math.max(top, area.top);
      if (height <= 0) continue;
      if (tile.classList.contains("loaded")) covered += height * (right - left);
      const [name, day] = [tile.ariaLabel.split(",")[0], tile.ariaLabel.match(/\d+ \w+ \d{4}|\w+ \d+, \d{4}/)?.[0]];
      rows.set(top, [...(rows.get(top) ?? []), { name, day, left, right, top, bottom }]);
    }
    return {
      rows: [...rows.values()],
      width: document.querySelector(".timeline-canvas").clientWidth,
      share: covered / (innerWidth * innerHeight),
      elements: document.querySelectorAll("*").length,
    };
  });
}

/** On a phone each day begins a row, so a day of one or two photos cannot fill one. @param {Box[][]} rows */
export const withoutShortDays = (rows) => rows.filter(([{ day }]) => rows.flat().filter((box) => box.day === day).length > 2);

/** Runs in the page. @returns {boolean} whether there are tiles in sight, and all of them have their pictures */
export function isScreenFull() {
  const area = document.querySelector(".timeline-scroll")?.getBoundingClientRect();
  const inSight = [...document.querySelectorAll(".tile, .timeline-waiting")].filter((element) => {
    const { top, bottom } = element.getBoundingClientRect();
    return bottom > area.top + 1 && top < area.bottom - 1;
  });
  if (!inSight.length || !inSight.every((element) => element.classList.contains("loaded"))) return false;
  // Rows are drawn a frame after the scrolling. A heading is all that may lie between them and the edge.
  const [first, last, canvas] = [inSight[0], inSight.at(-1), inSight[0].parentElement].map((element) => element.getBoundingClientRect());
  return first.top < Math.max(area.top, canvas.top) + 52 && last.bottom > Math.min(area.bottom, canvas.bottom) - 52;
}
