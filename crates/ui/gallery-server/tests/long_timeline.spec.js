// The timeline of an album that is too large to make in a test: its list of three million photos is made up here.
import { readFileSync } from "node:fs";

import { checkAccessible, expect, makePhotos, shot, swipe, test } from "./harness/index.js";
import { isScreenFull, measureScreen } from "./harness/screen.js";

/** @typedef {import("@playwright/test").Page} Page */

/** Thirty months of 100,000 photos each, all taken on the 14th. */
const IN_MONTH = 100_000;
const MONTHS = [...Array(30).keys()].map((back) => new Date(Date.UTC(2024, 11 - back)).toISOString().slice(0, 7));
const TOTAL = MONTHS.length * IN_MONTH;
const NOT_HERE = 2;

/** Serves the list in place of the album's. Tiles wait for `list.gate`. @param {Page} page */
async function serveList(page) {
  const pictures = (await makePhotos(12)).map((path) => readFileSync(path));
  const list = { gate: Promise.resolve(), added: 0, hasArrived: false };
  const tileAt = (offset) => {
    const number = offset - list.added;
    const [width, height] = number % 4 === 2 ? [2, 3] : number % 7 ? [3, 2] : [16, 9];
    const taken = `${MONTHS[Math.max(0, Math.floor(number / IN_MONTH))]}-14T12:00:00`;
    const hash = (number + 1200).toString(16).padStart(64, "0");
    return { hash, name: `${number}`, width, height, turn: 0, taken, kind: "photo", local: number !== NOT_HERE, copies: 2, author: "bob" };
  };
  const numberIn = (route) => parseInt(route.request().url().match(/\/([0-9a-f]{64})(\?|$)/)[1], 16) - 1200;
  await page.route(/api\/months/, (route) => {
    // The head of the album counts the waiting photos by their tag.
    if (new URL(route.request().url()).searchParams.has("tag")) return route.fallback();

    const months = MONTHS.map((month, index) => ({ month, count: IN_MONTH + (index ? 0 : list.added) }));
    return route.fulfill({ json: { total: TOTAL + list.added, months, mark: "mark", new_count: 0 } });
  });
  await page.route(/api\/tiles/, async (route) => {
    const [offset, limit] = ["offset", "limit"].map((name) => Number(new URL(route.request().url()).searchParams.get(name)));
    await list.gate;
    const tiles = Array.from({ length: Math.min(limit, TOTAL + list.added - offset) }, (_, index) => tileAt(offset + index));
    await route.fulfill({ json: { total: TOTAL + list.added, tiles } });
  });
  await page.route(/api\/position/, (route) => route.fulfill({ json: { offset: numberIn(route) + list.added } }));
  await page.route(/small\//, (route) => {
    const number = numberIn(route);
    const isMissing = number === NOT_HERE && !list.hasArrived;
    return route.fulfill(isMissing ? { status: 404 } : { contentType: "image/jpeg", body: pictures.at(number % pictures.length) });
  });
  return list;
}

/** The first photo in sight. @param {Page} page */
async function firstInSight(page) {
  await page.waitForFunction(isScreenFull);
  const { rows, elements, share } = await measureScreen(page);
  expect(elements).toBeLessThan(1500);
  expect(share).toBeGreaterThanOrEqual(0.75);
  return rows[0][0];
}

test("a very long timeline stays small, reaches every month, and does not jump", async ({ page, open, alice, newAlbum, isMobile }) => {
  const [album, list] = [await newAlbum({ photos: 1 }), await serveList(page)];
  const [area, slider] = [page.locator(".timeline-scroll"), page.getByRole("slider", { name: "Go to a month" })];
  const tile = (number) => page.locator(`.tile[aria-label^="${number},"]`);
  const topOf = async (name) => (await tile(name).boundingBox())?.y;
  await open(alice, `#/album/${album.id}`);
  await expect(tile(NOT_HERE)).toHaveAttribute("data-missing", "Not here yet\nIt comes when bob is online");
  await shot(page, "timeline-not-here");
  list.hasArrived = true;
  await album.run(alice, "rate-image", "photo-1.jpg", "1");
  await expect(tile(NOT_HERE)).toHaveClass(/loaded/);

  await slider.press("End");
  await expect(tile(TOTAL - 1)).toBeInViewport({ ratio: 0.99 });
  await slider.press("PageUp");
  await slider.press("ArrowUp");
  await expect(slider).toHaveAttribute("aria-valuetext", "January 2023");
  await expect.poll(async () => (await firstInSight(page)).name).toBe(`${23 * IN_MONTH}`);
  await expect(page.getByRole("heading", { name: "January 2023" })).toBeInViewport();
  await checkAccessible(page);

  const box = await slider.boundingBox();
  const [x, middle] = [box.x + box.width / 2, box.y + box.height / 2];
  if (isMobile) {
    await swipe(page, [x, box.y + (box.height * 23) / 30, x, middle]);
  } else {
    await page.mouse.click(x, middle);
  }
  await expect(slider).toHaveAttribute("aria-valuetext", "September 2023");
  await expect.poll(async () => (await firstInSight(page)).name).toBe(`${15 * IN_MONTH}`);
  await shot(page, "timeline-scrubber");

  // Upwards into photos whose height is still guessed, until only a strip of known rows is left on the screen.
  let release;
  list.gate = new Promise((resolve) => (release = resolve));
  const waiting = page.locator(".timeline-waiting");
  const isGuessed = () => waiting.evaluateAll((all) => all.some((it) => it.getBoundingClientRect().bottom > 200 && it.getBoundingClientRect().top < 0));
  while (!(await isGuessed())) {
    await area.evaluate((area) => {
      area.scrollBy(0, -400);
      return new Promise(requestAnimationFrame);
    });
  }
  const [[known]] = (await measureScreen(page)).rows;
  release();
  await expect(waiting).toHaveCount(0);
  expect(await topOf(known.name)).toBe(known.top);

  // Photos that are added far above.
  const before = await firstInSight(page);
  list.added = 37;
  await album.run(alice, "rate-image", "photo-1.jpg", "2");
  await expect(page.getByText("3,000,037 photos")).toBeAttached();
  await page.keyboard.press("Control+a");
  await expect(page.getByText("At most 10,000 photos can be chosen at once")).toBeVisible();
  expect(await topOf(before.name)).toBe(before.top);
  await slider.press("Home");
  await expect(tile(-37)).toBeInViewport();
});
