// The page that `export --web` writes, opened from the disk as from a stick.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { MARKUP, checkAccessible, expect, newFolder, shot, swipe, test } from "./harness/index.js";
import { once } from "./harness/world.js";

/**
 * @param {import("./harness/albums.js").Album} album
 * @returns {Promise<string>} the path of its page
 */
const exported = async (album) => (await album.run(album.owner, "export", "--web", newFolder())).web.page;
/** @param {import("@playwright/test").Locator} image */
const isLoaded = (image) => expect.poll(() => image.evaluate((it) => it.naturalWidth)).toBeGreaterThan(0);

test("an exported album has a timeline, a viewer and films", async ({ page, sample, isMobile }) => {
  const address = pathToFileURL(await once("exported", () => exported(sample))).href;
  const tile = (name) => page.getByRole("link", { name, exact: true });
  const viewer = page.getByRole("dialog");
  await page.goto(address);
  await expect(page.locator("header").first()).toHaveText(/Summers\s*Where we were when it was warm\s*33 photos and 1 video · 2019–2024/);
  await expect(page.getByRole("heading", { level: 2 }).first()).toHaveText("July 2024");
  await expect(page.getByRole("heading", { level: 3 }).first()).toHaveText(/Sun,? 14 Jul/);
  const firstRow = await page.locator("#timeline > :has(.tile)").first().locator(".tile").all();
  const [last, timeline] = [await firstRow.at(-1).boundingBox(), await page.getByRole("main").boundingBox()];
  expect(firstRow.length).toBeGreaterThanOrEqual(3);
  expect(last.x + last.width).toBeCloseTo(timeline.x + timeline.width, 0);
  await checkAccessible(page);
  await shot(page, "export");

  await tile("The last evening").press("Enter");
  await isLoaded(viewer.getByRole("img", { name: "The last evening" }));
  await expect(viewer).toContainText("14 July 2024");
  await checkAccessible(page);
  await shot(page, "export-viewer");
  if (isMobile) await swipe(page, [300, 400, 80, 410]);
  else await page.keyboard.press("ArrowRight");
  await expect(viewer).toContainText("2 of 34 · live.jpg");
  await viewer.getByRole("button", { name: "Live" }).click();
  await expect.poll(() => viewer.locator("video").evaluate((video) => video.currentTime)).toBeGreaterThan(0);
  await page.keyboard.press("Escape");
  await expect(tile("live.jpg, Live")).toBeFocused();
  await expect(page).toHaveURL(address);

  await tile("waves.mp4, Video").click();
  await page.reload();
  await expect(viewer).toContainText("waves.mp4");
  await expect.poll(() => viewer.locator("video").evaluate((video) => Math.round(video.duration))).toBe(4);
  await viewer.getByRole("button", { name: "Close" }).click();

  await page.getByLabel("Go to a month").selectOption("June 2019");
  await tile(MARKUP).click();
  await expect(viewer.locator("#caption")).toHaveText(MARKUP);
  await expect(page.locator("img[src=x]")).toHaveCount(0);
  await page.goBack();
  await expect(viewer).toBeHidden();
});

test("an exported page of 10,000 photos has few elements, and its name stays text @desktop", async ({ page, newAlbum }) => {
  const name = "<i>Grüße &amp; {version}";
  const path = await exported(await newAlbum({ name }));
  // The list is made longer by hand, since decoding so many would take minutes.
  const listFile = join(path, "../index_files/album.js");
  const album = JSON.parse(readFileSync(listFile, "utf8").slice("window.album = ".length, -2));
  const taken = (index) => new Date(Date.UTC(2024, 11, 31) - index * 3 * 3600_000).toISOString().slice(0, 19);
  album.images = Array.from({ length: 10_000 }, (_, index) => ({ ...album.images[index % 3], id: `n${index}`, name: `n${index}`, taken: taken(index) }));
  writeFileSync(listFile, `window.album = ${JSON.stringify(album)};`);

  await page.goto(pathToFileURL(path).href);
  await expect(page).toHaveTitle(name);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(name);
  await page.getByLabel("Go to a month").selectOption("March 2022");
  await expect(page.getByRole("heading", { name: "March 2022" })).toBeInViewport();
  await page.locator(".tile").nth(12).click();
  await expect(page.getByRole("dialog")).toBeVisible();
  await page.keyboard.press("End");
  await page.keyboard.press("Escape");
  await expect(page.getByRole("link", { name: "n9999" })).toBeInViewport();
  expect(await page.locator("*").count()).toBeLessThan(300);
});
