// What moves in the viewer: films, Live Photos and clips.
import { execFileSync } from "node:child_process";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { checkAccessible, expect, makeFilm, newFolder, shot, test } from "../harness/index.js";
import { photoAt, viewerOf } from "../harness/viewer.js";
import { inWorld } from "../harness/world.js";

/** @type {(video: import("@playwright/test").Locator) => Promise<number>} */
const secondOf = (video) => video.evaluate((it) => it.currentTime);

test("a film plays and is wound; a Live Photo moves", async ({ page, open, alice, sample, isMobile }) => {
  const { "waves.mp4": waves, "live.jpg": live } = await sample.hashes();
  const { viewer, slide, control, shows } = viewerOf(page);
  const video = slide.locator("video");
  await open(alice, photoAt(sample, live));
  await shows(live);

  if (isMobile) {
    const touch = await page.context().newCDPSession(page);
    await touch.send("Input.dispatchTouchEvent", { type: "touchStart", touchPoints: [{ x: 200, y: 420 }] });
    await expect.poll(() => secondOf(video)).toBeGreaterThan(0);
    await touch.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
  } else {
    await control("Live").hover();
    await expect.poll(() => secondOf(video)).toBeGreaterThan(0);
    await page.mouse.move(640, 400);
    await expect(video).toHaveJSProperty("paused", true);
    await page.keyboard.press("Space");
    await expect(video).toHaveJSProperty("ended", true);
  }
  await expect(video).toHaveCSS("opacity", "0");

  await page.keyboard.press("ArrowRight");
  await page.keyboard.press("ArrowRight");
  await shows(waves);
  await expect.poll(() => secondOf(video)).toBeGreaterThan(0);
  await video.evaluate((it) => it.pause());
  const position = viewer.getByRole("slider", { name: "Position in the video" });
  await position.click();
  expect(await secondOf(video)).toBeCloseTo(2, 0);
  await checkAccessible(page);
  await shot(page, "viewer-film");
  await page.keyboard.press("Shift+ArrowLeft");
  await expect(position).toHaveAttribute("aria-valuetext", "0:00 of 0:04");
  await page.keyboard.press("Space");
  await expect.poll(() => secondOf(video)).toBeGreaterThan(0);
});

test("a film is wound while it is still arriving @desktop", async ({ page, open, alice, newHome, newAlbum }) => {
  // A node reads its settings when it starts.
  const [dora, settings] = [await newHome(), inWorld("user/calotype/config.toml")];
  const usual = readFileSync(settings);
  appendFileSync(settings, 'download_limit = "1MB/s"\n');
  await dora.start("--register", "--user", dora.name, "--password-file", inWorld("password")).finally(() => writeFileSync(settings, usual));
  const album = await newAlbum({ photos: 0 });
  await album.run(alice, "add-user", dora.name);
  await dora.run("enter-album", album.id);
  await album.run(dora, "storage", "keep", "previews");
  // 60 MB take a minute at that rate.
  const padded = ["-b:v", "4M", "-maxrate", "4M", "-bufsize", "1M", "-x264-params", "nal-hrd=cbr", "-s", "160x106", "-ar", "8000"];
  await album.run(alice, "add-image", await makeFilm({ name: "long.mp4", seconds: 120, flags: padded }));
  await album.run(dora, "sync");

  const { viewer, slide } = viewerOf(page);
  const video = slide.locator("video");
  await open(dora, photoAt(album, (await album.hashes())["long.mp4"]));
  await viewer.getByRole("slider", { name: "Position in the video" }).fill("100");
  await video.evaluate((it) => it.play());
  await expect.poll(() => secondOf(video)).toBeGreaterThan(100.2);
  expect((await album.run(dora, "info", "long.mp4")).image).toMatchObject({ local: false, size: expect.any(Number) });
});

test("a clip moves; a film that the browser cannot play is converted, or offered @desktop @codecs", async ({ page, open, alice, newAlbum, consoleErrors }) => {
  const clip = join(newFolder(), "clip.gif");
  execFileSync("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", "testsrc=s=160x120:r=10:d=2", clip]);
  // Chromium plays the sound of the first and shows nothing; it refuses the second.
  const blind = await makeFilm({ name: "blind.mp4", seconds: 2, flags: ["-c:v", "mpeg4"] });
  const refused = await makeFilm({ name: "refused.mp4", seconds: 2, flags: ["-c:v", "mpeg4", "-an"] });
  const album = await newAlbum({ photos: 0, files: [clip, blind, refused] });
  const hashes = await album.hashes();
  const { slide, frame, control } = viewerOf(page);
  const goTo = (name) => page.evaluate((hash) => (location.hash = hash), photoAt(album, hashes[name]));

  await open(alice, photoAt(album, hashes["clip.gif"]));
  await expect(slide.locator(".viewer-clip")).toHaveJSProperty("naturalWidth", 160);
  const oneFrame = await frame.screenshot();
  await expect.poll(async () => oneFrame.equals(await frame.screenshot())).toBe(false);

  await goTo("blind.mp4");
  await expect(slide.locator("video")).toHaveAttribute("src", /copy=true/);
  await expect(slide.locator("video")).toHaveJSProperty("videoWidth", 480);

  await control("More").click();
  await page.getByRole("menuitem", { name: "Change…" }).click();
  await page.getByRole("menuitem", { name: "Turn right" }).click();
  await expect.poll(() => slide.locator("video.shown").boundingBox().then((box) => box && Math.round((10 * box.height) / box.width))).toBe(15);
  await control("More").click();
  await page.getByRole("menuitem", { name: "More…" }).click();
  await page.getByRole("menuitem", { name: "Edit together" }).click();
  await page.getByRole("dialog", { name: "Add a clip" }).getByRole("button", { name: "Cancel" }).click();

  // The node's answers while it converts, and when it has no ffmpeg.
  consoleErrors.allow(/status of 404 .*copy=true/);
  let answer = { status: 202, json: { doing: "converting", done: 1, total: 4 } };
  await page.route(/copy=true/, (route) => route.fulfill(answer));
  await goTo("refused.mp4");
  await expect(slide.getByRole("progressbar", { name: "Converting the video" })).toHaveAttribute("value", "0.25");
  answer = { status: 404, json: { error: { code: "not_found", message: "there is no ffmpeg", hint: "install it" } } };
  await expect(slide).toContainText("There is no ffmpeg. Install it.");
  await shot(page, "viewer-unplayable");
  const [download] = await Promise.all([page.waitForEvent("download"), slide.getByRole("link", { name: "Download it" }).click()]);
  expect(readFileSync(await download.path()).equals(readFileSync(refused))).toBe(true);
  expect(await album.hashes(), "the stage has added nothing").toEqual(hashes);
});
