// The stage: members in their own browsers propose, vote and keep.
import { readFileSync, writeFileSync } from "node:fs";

import { MARKUP, checkAccessible, expect, makeFilm, shot, test } from "./harness/index.js";
import { inWorld } from "./harness/world.js";

/** @typedef {import("@playwright/test").Page} Page */

/** @type {(page: Page, name: string) => import("@playwright/test").Locator} */
const button = (page, name) => page.getByRole("button", { name, exact: true });
/** @type {(page: Page, name: string) => import("@playwright/test").Locator} */
const proposal = (page, name) => page.getByRole("group", { name: "Suggestions" }).getByRole("button", { name });
/** @type {(page: Page, name: string | RegExp) => Promise<void>} */
const expectHeading = (page, name) => expect(page.getByRole("heading", { name })).toBeVisible();
/** @type {(page: Page) => Promise<void>} */
const expectPictures = (page) => expect(page.locator(".stage img:is([data-state=waiting], [data-state=failed], .pale):visible")).toHaveCount(0);
/** @param {import("./harness/albums.js").Album} album */
const namesIn = async (album) => Object.keys(await album.hashes()).sort();

/**
 * @param {Page} page
 * @param {...string} looks
 */
async function propose(page, ...looks) {
  await button(page, "Suggest").press("Enter");
  for (const [index, look] of looks.entries()) {
    if (index) await button(page, "And another").press("Enter");
    await page.getByRole("tab", { name: look === "Sepia" ? "Filters" : "More" }).press("Enter");
    await button(page, look).press("Enter");
  }
  if (looks.length > 1) await shot(page, "stage-propose");
  await button(page, "Start the vote").press("Enter");
}

/** @param {Page} page with the viewer open */
async function putOnStage(page) {
  await page.getByRole("dialog").getByRole("button", { name: /^More/ }).click();
  await page.getByRole("menuitem", { name: "More…" }).click();
  await page.getByRole("menuitem", { name: "Edit together" }).click();
}

test("two members vote, the vote ends when both have, and the winner is kept when asked @bodies", async ({ page, open, newPage, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "lake.jpg" }], members: { bob: "viewer" } });
  const bobs = await newPage();
  await open(bob, `#/album/${album.id}`, bobs);
  await open(alice, `#/album/${album.id}/photo/${(await album.hashes())["lake.jpg"]}`);
  await putOnStage(page);
  await expectHeading(page, "How should it look?");
  await shot(page, "stage-open");
  const banner = bobs.getByRole("link", { name: /lake\.jpg is being edited together/ });
  await expect(banner).toBeVisible();
  await shot(bobs, "stage-banner");
  await banner.press("Enter");
  await expect(page.getByRole("list", { name: "Who is here" }).getByRole("img", { name: "bob, here now" })).toBeVisible();

  // With ten minutes to vote, only the votes can end it within this test.
  await page.route(/api\/act/, (route) => route.continue({ postData: route.request().postData().replace('"vote_ms":60000', '"vote_ms":600000') }));
  await propose(page, "Sepia", "Pencil", "Cartoon");
  await expectHeading(bobs, "Which one do you like best?");
  await expect(bobs.locator(".stage-proposal strong")).toHaveText(["Sepia", "Pencil", "Cartoon", "Leave it as it is"]);
  await proposal(bobs, "Sepia").press("Enter");
  await expectHeading(bobs, "Waiting for alice");
  await expect(page.getByRole("img", { name: "bob has voted" })).toBeVisible();
  await proposal(bobs, "Pencil").press("Enter");
  await expect(proposal(bobs, "Pencil")).toHaveAttribute("aria-pressed", "true");
  await expect(proposal(page, "Pencil")).toContainText("1 vote");
  await expectPictures(page);
  expect((await proposal(page, "Sepia").locator("img").first().boundingBox()).height, "the height of a proposal").toBeGreaterThan(100);
  await checkAccessible(page);
  await shot(bobs, "stage-vote");

  await proposal(page, "Pencil").press("Enter");
  for (const each of [page, bobs]) await expectHeading(each, "Pencil won with 2 votes");
  await expectPictures(page);
  await expect(page.getByRole("img", { name: "lake.jpg with Pencil" })).toBeVisible();
  await checkAccessible(page);
  await shot(page, "stage-winner");
  await expect(button(bobs, "Keep it")).toBeHidden();
  expect(await namesIn(album)).toEqual(["lake.jpg"]);

  await button(page, "Keep it").press("Enter");
  await expectHeading(bobs, /^Kept as lake\.pencil/);
  expect((await album.run(alice, "get-images")).images.filter((image) => image.version_of).map(({ source }) => source)).toEqual(["lake.jpg"]);
  await expect.poll(async () => (await album.run(alice, "info", "lake.jpg")).image.stack.shows?.name).toMatch(/^lake\.pencil/);
  await button(page, "End the editing").press("Enter");
  await expectHeading(bobs, "Nothing is being edited together");
  await checkAccessible(bobs);
  await shot(bobs, "stage-empty");
});

test("the next vote starts from the kept result, in the editor too", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "lake.jpg" }] });
  const shownName = async () => (await album.run(alice, "info", "lake.jpg")).image.stack?.shows?.name;
  await album.run(alice, "stage", "open", "lake.jpg");
  await open(alice, `#/album/${album.id}/stage`);

  await album.run(alice, "stage", "propose", "crop:0,0,200,200", "--time", "10m");
  await album.run(alice, "stage", "vote", "1");
  await button(page, "Keep it").click();
  const cropped = "lake.crop-0-0-200-200.jpg";
  await expect.poll(shownName).toBe(cropped);
  await expect(page.getByText("The next vote starts from it.")).toBeVisible();

  const { hash } = (await album.run(alice, "info", cropped)).image;
  const triedOnResult = page.waitForRequest(new RegExp(`filtered/${hash}`));
  await button(page, "Suggest").press("Enter");
  await triedOnResult;
  await page.getByRole("tab", { name: "Filters" }).press("Enter");
  await button(page, "Sepia").press("Enter");
  await button(page, "Start the vote").press("Enter");

  await proposal(page, "Sepia").click();
  await expectHeading(page, "Edit together lake.jpg");
  await button(page, "Keep it").click();
  await expect.poll(shownName).toBe("lake.crop-0-0-200-200+sepia.jpg");
  await expectPictures(page);
  await shot(page, "stage-second-vote");
});

test("Undo takes the kept result back, and the next vote starts from the edit that the album shows again @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "lake.jpg" }] });
  await album.run(alice, "filter", "lake.jpg", "hide:100,100,100,100", "--show", "--as", "covered.jpg");
  await album.run(alice, "stage", "open", "lake.jpg");
  await album.run(alice, "stage", "propose", "sepia", "--time", "10m");
  await album.run(alice, "stage", "vote", "1");
  await open(alice, `#/album/${album.id}/stage`);

  await button(page, "Keep it").click();
  await expectHeading(page, /^Kept as lake\.hide/);
  await button(page, "Undo").click();
  await expect(button(page, "Keep it")).toBeVisible();
  expect(await namesIn(album)).toEqual(["covered.jpg", "lake.jpg"]);
  expect((await album.run(alice, "info", "lake.jpg")).image.stack.shows.name).toBe("covered.jpg");

  await album.run(alice, "filter", "lake.jpg", "crop:0,0,300,300", "--show", "--as", "cropped.jpg");
  await page.reload();
  const triedOnEdit = page.waitForRequest(new RegExp(`filtered/${(await album.hashes())["cropped.jpg"]}`));
  await propose(page, "Sepia");
  await triedOnEdit;
  await expectHeading(page, /cropped\.jpg/);
});

test("a proposal waits for its turn, and leaving the photo as it is can win @desktop", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: `${MARKUP}.jpg` }], members: { bob: "viewer" } });
  await album.run(bob, "stage", "open", `${MARKUP}.jpg`);
  await album.run(bob, "stage", "ask");
  await open(alice, `#/album/${album.id}/stage`);
  await expectHeading(page, MARKUP);
  await propose(page, "Negative");
  await expect(page.getByText("Your suggestions come next")).toBeVisible();
  await album.run(bob, "stage", "propose", "sepia", "--time", "1s");
  await proposal(page, "Leave it as it is").click();
  await expect.poll(async () => (await album.run(bob, "stage")).round.proposed).toEqual(["invert", "rotate:0"]);
  await album.run(bob, "stage", "vote", "2");
  await expectHeading(page, "It stays as it is");
  await expect(button(page, "Keep it")).toBeHidden();
  await page.getByText("What has happened").click();
  await expect(page.getByText("bob voted for “Leave it as it is”")).toBeVisible();
  await expect(page.locator("img[src=x]")).toHaveCount(0);
  expect(await namesIn(album)).toHaveLength(1);
});

test("a film comes onto the stage only if its clip may be added @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1, files: [await makeFilm({ seconds: 0.5 })] });
  await album.run(alice, "stage", "open", "photo-1.jpg");
  await open(alice, `#/album/${album.id}/photo/${(await album.hashes())["film.mp4"]}`);
  await putOnStage(page);
  await button(page, "Cancel").click();
  await putOnStage(page);
  expect(await namesIn(album)).toEqual(["film.mp4", "photo-1.jpg"]);
  await button(page, "Add the clip").click();
  await button(page, "Edit this one").click();
  await expectHeading(page, "film.mp4.webp");

  const winner = page.waitForResponse(/filtered\/.*moves=true/);
  await album.run(alice, "stage", "propose", "invert");
  await proposal(page, "Negative").click();
  expect((await winner).headers()["content-type"], "the clip plays").toBe("image/gif");
  await expectPictures(page);
});

test("the stage starts from the shown edit, and asks only if a winner clashes with a later edit", async ({ page, consoleErrors, open, alice, newAlbum }) => {
  // The node answers a clash with a refusal.
  consoleErrors.allow(/status of 400/);
  const album = await newAlbum({ photos: [{ name: "kid.jpg" }] });
  const shownName = async () => (await album.run(alice, "info", "kid.jpg")).image.stack.shows.name;
  await album.run(alice, "filter", "kid.jpg", "hide:20,20,120,120", "--show", "--as", "covered.jpg");
  await album.run(alice, "stage", "open", "kid.jpg");
  await open(alice, `#/album/${album.id}/stage`);
  await expectHeading(page, /covered\.jpg/);
  await expect(page.getByText("Starts from the album’s current edit.")).toBeVisible();
  await expectPictures(page);
  await shot(page, "stage-from-edit");

  /** @param {string} recipe @param {() => Promise<unknown>} [duringVote] */
  async function keepWinner(recipe, duringVote) {
    await album.run(alice, "stage", "propose", recipe, "--time", "10m");
    await duringVote?.();
    await album.run(alice, "stage", "vote", recipe);
    await button(page, "Keep it").click();
  }
  await keepWinner("sepia");
  await expect.poll(shownName).toBe("kid.hide-20-20-120-120+sepia.jpg");

  await keepWinner("invert", () => album.run(alice, "filter", "kid.jpg", "hide:150,20,40,40+golden", "--as", "twice.jpg"));
  const question = page.getByRole("dialog", { name: "Somebody else has edited this photo meanwhile." });
  await expect(question).toBeVisible();
  await checkAccessible(page);
  await shot(page, "stage-clash");
  await question.getByRole("button", { name: "Cancel" }).click();
  expect(await shownName()).toBe("twice.jpg");

  await button(page, "Keep it").click();
  await question.getByRole("button", { name: "Save" }).click();
  await expect.poll(shownName).toBe("kid.hide-2+invert.jpg");
});

test("a winner that is made by shared work is drawn from its strips, turned as the album shows it @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "turn", "photo-1.jpg", "90");
  const settings = inWorld("user/calotype/config.toml");
  const usual = readFileSync(settings, "utf8");
  await alice.stop();
  writeFileSync(settings, `share_work = true\n${usual}`);
  await alice.start().finally(() => writeFileSync(settings, usual));
  try {
    await album.run(alice, "stage", "open", "photo-1.jpg");
    await open(alice, `#/album/${album.id}/stage`);
    await propose(page, "Negative");
    await proposal(page, "Negative").click();
    await expectHeading(page, "Negative won with 1 vote");
    await expectPictures(page);
    const meanDifference = await page.evaluate(() => {
      const [drawn, expected] = [".stage-picture canvas", ".stage-proposal.won img"].map((selector) => {
        const context = new OffscreenCanvas(16, 16).getContext("2d");
        context.imageSmoothingQuality = "high";
        context.drawImage(document.querySelector(selector), 0, 0, 16, 16);
        return context.getImageData(0, 0, 16, 16).data;
      });
      return drawn.reduce((sum, value, index) => sum + Math.abs(value - expected[index]), 0) / drawn.length;
    });
    expect(meanDifference).toBeLessThan(5);
  } finally {
    await page.close();
    await alice.stop();
    await alice.start();
  }
});
