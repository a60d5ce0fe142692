// Pictures that need more than the usual large picture: long screenshots, panoramas, and AVIF with and without ffmpeg.
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { expect, newFolder, shot, test } from "../harness/index.js";
import { photoAt, viewerOf } from "../harness/viewer.js";
import { inWorld } from "../harness/world.js";

const AVIF = join(import.meta.dirname, "../../../../media/codec/tests/media/small.avif");

/**
 * Adds a file to a member's album, and returns the address of its viewer.
 * @param {{run: (...words: string[]) => Promise<any>}} member
 * @param {string} id the album's
 * @param {string} file
 */
async function add(member, id, file) {
  const { added } = await member.run("--album", id, "add-image", file);
  return photoAt({ id }, added[0].hash);
}

test("a long screenshot and a panorama stay sharp", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  const { slide } = viewerOf(page);
  const picture = slide.locator(".viewer-picture");

  for (const [name, size, side, large, zoomed] of [
    ["screenshot", "720x10000", "naturalWidth", 550, 720],
    ["panorama", "5400x1200", "naturalHeight", 965, 1200],
  ]) {
    const file = join(newFolder(), `${name}.jpg`);
    execFileSync("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", `testsrc2=size=${size}`, "-vf", "drawgrid=w=24:h=24", "-frames:v", "1", file]);
    await open(alice, await add(alice, album.id, file));
    await expect(picture).toHaveJSProperty(side, large);

    for (let step = 0; step < 7; step++) await page.keyboard.press("+");
    await expect(picture).toHaveJSProperty(side, zoomed);
    await shot(page, `viewer-${name}`);
  }
});

test("an AVIF is shown large", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await open(alice, await add(alice, album.id, AVIF));

  const picture = viewerOf(page).slide.locator(".viewer-picture");
  await expect(picture).toHaveJSProperty("naturalWidth", 1200);
  await expect(picture).toHaveAttribute("src", /\/large\//);
  await shot(page, "viewer-avif");
});

test("without ffmpeg a member's browser decodes an AVIF, and a guest is told of the preview @codecs", async ({ page, open, newHome }) => {
  const dora = await newHome();
  await dora.run("register", dora.name, "--password-file", inWorld("password"));
  const { album_id: id } = await dora.run("create-album", "Scans");
  const address = await add(dora, id, AVIF);
  await dora.run("turn", "small.avif", "90");
  dora.variables = { PATH: "/nowhere" };
  await dora.start();

  const { slide, frame } = viewerOf(page);
  const picture = slide.locator(".viewer-picture");
  await open(dora, address);
  await expect(picture).toHaveAttribute("src", /\/original\//);
  await expect(picture).toHaveJSProperty("naturalWidth", 1200);
  const [turned, room] = [await picture.boundingBox(), await frame.boundingBox()];
  expect([turned.width, turned.height]).toEqual([expect.closeTo(room.width, -1), expect.closeTo(room.height, -1)]);
  await shot(page, "viewer-avif-original");

  /** @type {string[]} */
  const requested = [];
  page.on("request", (request) => requested.push(request.url()));
  await page.goto((await dora.run("--no-lan", "guest-link", "--originals")).url);
  await page.getByRole("link", { name: /^small\.avif/ }).click();
  await expect(slide).toContainText("A preview: this type of file cannot be shown any larger here.");
  expect(requested.filter((url) => url.includes("/original/"))).toEqual([]);
  await shot(page, "viewer-avif-guest");
});
