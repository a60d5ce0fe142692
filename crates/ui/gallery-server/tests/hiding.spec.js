// A face is hidden and uncovered while pages are open. No page is loaded again, and the pixels of each view are looked at.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, newFolder, test, varied } from "./harness/index.js";

/** @typedef {import("@playwright/test").Page} Page */

const BOX = "hide:180,80,240,240";
/** Leaves out the strip. */
const CROP = "crop:0,0,480,400";

/** @returns {string} a gray JPEG with a magenta face in the middle and a cyan strip on the right, which was taken in Rome */
function makeKid() {
  const path = join(newFolder(), "kid.jpg");
  const picture = "color=gray:600x400,drawbox=240:140:120:120:magenta:t=fill,drawbox=520:0:80:400:cyan:t=fill";
  execFileSync("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", picture, "-frames:v", "1", path]);
  writeFileSync(path, varied(readFileSync(path)));
  const place = ["-GPSLatitude=41.9", "-GPSLatitudeRef=N", "-GPSLongitude=12.5", "-GPSLongitudeRef=E"];
  // As the newest photo it is in sight in Photos, whatever other albums there are.
  execFileSync("exiftool", ["-q", "-overwrite_original", "-DateTimeOriginal=2025:06:01 12:00:00", ...place, path]);
  return path;
}

/**
 * @param {Page} page
 * @param {string} selector
 * @returns {Promise<{face: boolean, strip: boolean}[]>} what each of these pictures shows; nothing while one is still loading
 */
function sightsOf(page, selector) {
  return page.evaluate((selector) => {
    const pictures = [...document.querySelectorAll(selector)].filter((picture) => picture.checkVisibility());
    if (pictures.some((picture) => !picture.complete || !picture.naturalWidth || picture.dataset.state === "waiting")) return [];

    return pictures.map((picture) => {
      const context = new OffscreenCanvas(60, 40).getContext("2d");
      context.drawImage(picture, 0, 0, 60, 40);
      const { data } = context.getImageData(0, 0, 60, 40);
      const has = (colour) => data.some((_, at) => at % 4 === 0 && colour.every((value, part) => Math.abs(data[at + part] - value) < 60));
      return { face: has([255, 0, 255]), strip: has([0, 255, 255]) };
    });
  }, selector);
}

/**
 * Waits until there are such pictures, and the part is in one of them or in none.
 * @param {Page} page
 * @param {string} selector
 * @param {{face?: boolean, strip?: boolean}} parts
 * @param {string} [view]
 */
async function expectParts(page, selector, parts, view = selector) {
  const look = async () => {
    const sights = await sightsOf(page, selector);
    return sights.length ? { face: sights.some(({ face }) => face), strip: sights.some(({ strip }) => strip) } : {};
  };
  await expect.poll(look, view).toMatchObject(parts);
}

/** @type {(page: Page, hash: string) => Promise<unknown>} Goes to a view within the page. */
const goTo = (page, hash) => page.evaluate((hash) => (location.hash = hash), hash);
/** @type {(page: Page, name: string) => import("@playwright/test").Locator} */
const button = (page, name) => page.getByRole("button", { name, exact: true });

test("no view keeps a face that is hidden, or a box that is lifted @desktop", async ({ page, open, newPage, newAlbum, alice, bob, consoleErrors }) => {
  // A list that is a moment old asks for a picture that the album no longer shows.
  consoleErrors.allow(/status of 404 .*\/large\//);
  // The TV looks for the picture that it had chosen.
  consoleErrors.allow(/status of 404 .*\/position\//);
  const album = await newAlbum({ photos: [{ name: "hills.jpg", picture: 3 }], files: [makeKid()], members: { bob: "contributor" } });
  for (const line of ["set-cover kid.jpg", "name-person Ann kid.jpg --box 0.4,0.35,0.2,0.3", "filter kid.jpg contrast:5 --as early.jpg", "remove-image early.jpg", "stage open kid.jpg"]) {
    await album.run(alice, ...line.split(" "));
  }
  await album.sync();
  const { "kid.jpg": kid, "hills.jpg": hills } = await album.hashes();
  const base = `#/album/${album.id}`;
  const inAlbum = `img[src*="${album.id}"]`;

  const views = [
    [base, ".tile img"],
    ["#/all", `.tile ${inAlbum}`],
    ["#/albums", `.album-card ${inAlbum}`],
    [`${base}/activity`, ".event-pictures img"],
    [`${base}/people`, ".face img"],
    [`${base}/map`, ".map-mark img"],
    [`${base}/trash`, ".trash-grid img"],
    [`${base}/stage`, ".stage-picture img"],
    [`${base}/search/kid`, ".tile img"],
    [`${base}/photo/${kid}`, "[data-place=current] img"],
  ];
  await open(alice, base);

  // These pages stay at their views.
  const [activity, viewer, guest, tv] = await Promise.all([newPage(), newPage(), newPage(), newPage()]);
  await open(bob, `${base}/activity`, activity);
  await open(bob, `${base}/photo/${hills}`, viewer);
  await button(viewer, "Edit").click();
  await viewer.getByRole("tab", { name: "Styles" }).click();
  await button(viewer, "Style of a photo…").click();
  await guest.goto((await album.run(alice, "--no-lan", "guest-link")).url);
  await tv.goto((await album.run(alice, "--no-lan", "tv")).url);
  await album.run(alice, "tv", await tv.locator(".digits").innerText());

  /** @param {boolean} face */
  async function lookAround(face) {
    await expectParts(activity, ".event-pictures img", { face }, "another member's Activity");
    await expectParts(viewer, ".editor-photos img", { face }, "another member's choice of a style");
    // A guest's page looks for changes when it comes into sight, and otherwise seldom.
    await guest.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
    await expectParts(guest, ".tile img", { face }, "the guest's page");
    await expectParts(tv, ".tile img[src]", { face }, "the TV");

    for (const [hash, selector] of views) {
      await goTo(page, "#/settings");
      await expect(page.locator(selector)).toHaveCount(0);
      await goTo(page, hash);
      await expectParts(page, selector, { face }, hash);
    }
  }
  await lookAround(true);

  await button(page, "Edit").click();
  await page.getByRole("textbox", { name: "As text" }).fill(BOX);
  await button(page, "Save").click();
  await expectParts(page, "[data-place=current] img", { face: false });
  await lookAround(false);

  await page.getByRole("dialog", { name: "Viewer" }).getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name: "Back to the original" }).click();
  await expect(page.getByRole("dialog", { name: "Show what was hidden?" })).toContainText("other people can see that part");
  await button(page, "Show it anyway").click();
  await expectParts(page, "[data-place=current] img", { face: true });
  await lookAround(true);

  await tv.close();
  await album.run(alice, "guest-links", "--end", "all");
});

test("a page that was opened with the box shows the face once it is lifted, and names nobody who could see it @desktop", async ({ page, open, newAlbum, alice }) => {
  const album = await newAlbum({ photos: 0, files: [makeKid()] });
  await album.run(alice, "filter", "kid.jpg", BOX);
  await open(alice, `#/album/${album.id}/activity`);
  await expectParts(page, ".event-pictures img", { face: false });

  await goTo(page, `#/album/${album.id}/photo/${(await album.hashes())["kid.jpg"]}`);
  await page.getByRole("dialog", { name: "Viewer" }).getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name: "Back to the original" }).click();
  await expect(page.getByRole("dialog", { name: "Show what was hidden?" })).toContainText("If you go on, that part is shown again.");
  await button(page, "Show it anyway").click();
  await expectParts(page, "[data-place=current] img", { face: true });
  await page.keyboard.press("Escape");
  await expectParts(page, ".tile img", { face: true });
});

test("the cards of a vote follow a box and a crop, and the stage shows what was kept @desktop", async ({ page, open, newAlbum, alice, bob }) => {
  const album = await newAlbum({ photos: 0, files: [makeKid()], members: { bob: "contributor" } });
  await album.run(alice, "stage", "open", "kid.jpg");
  await album.run(alice, "stage", "propose", "contrast:5", "flip:h", "rotate:0", "--time", "10m");
  await open(alice, `#/album/${album.id}/stage`);
  await expect.poll(() => sightsOf(page, ".stage-proposal > img")).toEqual(Array(3).fill({ face: true, strip: true }));

  await album.run(bob, "filter", "kid.jpg", `${BOX}+${CROP}`, "--show");
  await expect.poll(() => sightsOf(page, ".stage-proposal > img")).toEqual(Array(3).fill({ face: false, strip: false }));

  for (const member of [alice, bob]) await album.run(member, "stage", "vote", "flip:h");
  await expectParts(page, ".stage-picture img", { face: false, strip: false });
  await button(page, "Keep it").click();
  await expect(page.getByRole("heading", { name: /^Kept as/ })).toBeVisible();

  // The mirroring has merged with the crop.
  const { shows } = (await album.run(alice, "info", "kid.jpg")).image.stack;
  expect((await album.run(alice, "info", shows.name)).image.recipe).toBe(`${BOX}+${CROP}+flip:h`);
  await expect(page.locator(".stage-picture img")).toHaveAttribute("src", new RegExp(`large/${shows.hash}`));
  await expectParts(page, ".stage-proposal > img", { face: false });
});
