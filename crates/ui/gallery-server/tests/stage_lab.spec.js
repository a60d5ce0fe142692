// The stage with a job service: members vote on generated backgrounds, and on algorithms.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { MARKUP, checkAccessible, expect, newFolder, shot, test } from "./harness/index.js";
import { dreamingLab } from "./harness/lab.js";
import { photoAt, viewerOf } from "./harness/viewer.js";
import { inWorld } from "./harness/world.js";

/** @import { Locator, Page } from "@playwright/test" */

/** @type {(page: Page) => Locator} */
const keepButton = (page) => page.getByRole("button", { name: "Keep it", exact: true });
/** @type {(page: Page, name: string) => Locator} */
const proposal = (page, name) => page.getByRole("group", { name: "Suggestions" }).getByRole("button", { name });
/** @type {(page: Page) => Locator} */
const winner = (page) => page.locator(".stage-picture img").last();
/** @type {(page: Page, name: string) => Promise<void>} */
const expectHeading = (page, name) => expect(page.getByRole("heading", { name })).toBeVisible();

/** @returns {string} the path of a photo of an astronaut in an orange suit */
function portrait() {
  const path = join(newFolder(), "anna.jpg");
  const input = readFileSync(new URL("../../../media/painting/tests/astronaut.rgb", import.meta.url));
  execFileSync("ffmpeg", ["-v", "error", "-f", "rawvideo", "-pix_fmt", "rgb24", "-s", "64x64", "-i", "-", "-vf", "scale=512:512", "-q:v", "2", path], { input });
  return path;
}

/**
 * Waits until these colours stand out on the wall behind the astronaut, and on the shoulder of her suit.
 * @param {Locator} picture
 * @param {{wall: string, suit: string}} colours
 */
async function expectColours(picture, colours) {
  /** @param {HTMLImageElement} image */
  const read = (image) => {
    if (!image.complete || !image.naturalWidth) return null;
    const context = new OffscreenCanvas(64, 64).getContext("2d");
    context.drawImage(image, 0, 0, 64, 64);

    const strongestAt = (x, y) => {
      const [red, green, blue] = context.getImageData(x, y, 1, 1).data;
      return ["red", "green", "blue"][[red, green, blue].findIndex((value) => value > 0.45 * (red + green + blue))];
    };
    return { wall: strongestAt(60, 2), suit: strongestAt(16, 32) };
  };
  await expect.poll(() => picture.evaluate(read)).toEqual(colours);
}

test("two members vote between two generated backgrounds, and keep the winner", async ({ page, open, newPage, alice, bob, newAlbum, consoleErrors }) => {
  // A proposal may reach bob before its background does.
  consoleErrors.allow(/status of 404 .*\/(filtered|api\/image)\//);
  const lab = await dreamingLab();
  const album = await newAlbum({ photos: 0, files: [portrait()], members: { bob: "contributor" } });
  await album.run(alice, "stage", "open", "anna.jpg");
  const bobs = await newPage();
  await open(alice, `#/album/${album.id}/stage`);
  await open(bob, `#/album/${album.id}/stage`, bobs);
  await expectHeading(bobs, "How should it look?");

  await album.run(alice, "stage", "propose", "background:dream:a beach", "background:dream:a forest", "--lab", lab, "--time", "10m");
  for (const each of [page, bobs]) {
    await expect(each.locator(".stage-proposal strong")).toHaveText(["Background: a-beach.jpg", "Background: a-forest.jpg"]);
    await expectColours(proposal(each, "a-beach").locator("img"), { wall: "blue", suit: "red" });
    await expectColours(proposal(each, "a-forest").locator("img"), { wall: "green", suit: "red" });
  }
  await proposal(bobs, "a-forest").click();
  await expectHeading(bobs, "Waiting for alice");
  await shot(bobs, "stage-backgrounds");

  await proposal(page, "a-forest").click();
  await expectHeading(bobs, "Background: a-forest.jpg won with 2 votes");
  await expectColours(winner(bobs), { wall: "green", suit: "red" });
  await shot(bobs, "stage-background-won");

  // Bob has never heard of the job service.
  await keepButton(bobs).click();
  await expectHeading(page, "Kept as anna.background.jpg");
  await expect.poll(async () => (await album.run(alice, "info", "anna.jpg")).image.stack.shows?.name).toBe("anna.background.jpg");
  await album.sync();
  expect((await album.run(alice, "verify", "anna.background.jpg")).verified).toBe(true);

  const { control, details } = viewerOf(page);
  await open(alice, photoAt(album, (await album.hashes())["anna.jpg"]));
  await control("Details").press("Enter");
  await expect(details.getByText("Background: a-forest.jpg").first()).toBeVisible();
  await shot(page, "stage-background-kept");

  await page.keyboard.press("i");
  await control("Edit").press("Enter");
  await expect(page.getByLabel("As text")).toHaveValue("background:a-forest.jpg");
});

test("each algorithm has its picture in the vote, and any member keeps the winner", async ({ page, open, newPage, alice, bob, newAlbum, consoleErrors }) => {
  // A proposal may reach bob before its picture does.
  consoleErrors.allow(/status of 404 .*\/small\//);
  const lab = await dreamingLab();
  const album = await newAlbum({ photos: 0, files: [portrait()], members: { bob: "contributor" } });
  await album.run(alice, "stage", "open", "anna.jpg");
  const bobs = await newPage();
  await open(alice, `#/album/${album.id}/stage`);
  await open(bob, `#/album/${album.id}/stage`, bobs);

  await album.run(alice, "stage", "propose", "dream:a forest+fog: 1", `dream:${MARKUP}`, "style:starry", "style:ink", "--lab", lab, "--time", "10m");
  await expect(bobs.locator(".stage-proposal strong")).toHaveText(["Dream: a forest+fog: 1", `Dream: ${MARKUP}`, /Starry/, /Ink/]);
  for (const each of [page, bobs]) {
    await expectColours(each.locator(".stage-proposal > img").nth(0), { wall: "green", suit: "green" });
    await expectColours(each.locator(".stage-proposal > img").nth(1), { wall: "blue", suit: "blue" });
  }
  await expect(bobs.locator(".stage img:is([data-state=waiting], [data-state=failed])")).toHaveCount(0);
  await checkAccessible(bobs);
  await shot(bobs, "stage-algorithms");

  for (const each of [page, bobs]) await proposal(each, "a forest").click();
  await expect(keepButton(bobs)).toBeVisible();
  await expectColours(winner(bobs), { wall: "green", suit: "green" });
  await shot(bobs, "stage-algorithm-won");

  // Bob has never heard of the job service.
  await keepButton(bobs).click();
  for (const each of [page, bobs]) {
    await expectHeading(each, "Kept as anna.dream.jpg");
    await expectColours(winner(each), { wall: "green", suit: "green" });
  }
  await expect.poll(async () => (await album.run(alice, "info", "anna.jpg")).image.stack.shows?.name).toBe("anna.dream.jpg");
  await shot(bobs, "stage-algorithm-kept");
});

test("a background is generated once, and never for a command that cannot work @desktop", async ({ alice, newAlbum }) => {
  const lab = await dreamingLab();
  const album = await newAlbum({ photos: 1, files: [portrait()] });
  const errorOf = async (...words) => (await alice.attempt("--album", album.id, ...words)).reply.error;
  writeFileSync(inWorld("dreamt"), "");

  expect((await errorOf("filter", "anna.jpg", "background:dream:fog")).hint).toContain("--lab URL");
  expect((await errorOf("filter", "anna.jpg", "background:draem:fog", "--lab", lab)).hint).toContain("algorithms are dream");
  expect((await errorOf("filter", "anna.jpg", "background:dream:fog+sepai", "--lab", lab)).hint).toContain("did you mean sepia");
  expect((await errorOf("stage", "propose", "background:dream:fog", "--lab", lab)).hint).toContain("open NAME");

  const { image } = await album.run(alice, "filter", "anna.jpg", "background:dream:a beach+resize:64+style:ink", "--lab", lab);
  expect(image.recipe).toMatch(new RegExp(`^background:${(await album.hashes())["a-beach.jpg"]},\\w{16}\\+resize:64\\+style:ink$`));
  expect((await album.run(alice, "filter", "*.jpg", "background:dream:a forest", "--lab", lab)).made).toHaveLength(2);

  await album.run(alice, "stage", "open", "anna.jpg");
  await album.run(alice, "stage", "propose", "sepia", "background:dream:a beach", "--lab", lab, "--time", "10m");
  const { round } = await album.run(alice, "stage", "vote", "background:dream:a beach");
  expect(round.mine).toBe(round.proposed[1]);
  expect(readFileSync(inWorld("dreamt"), "utf8")).toBe("a beach\na forest\n");
});
