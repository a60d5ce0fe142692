// The viewer: going from photo to photo, zooming, the slideshow, and the words for a photo that is not there.
import { checkAccessible, expect, makeFilm, makePhotos, shot, swipe, test } from "../harness/index.js";
import { GONE, photoAt, viewerOf } from "../harness/viewer.js";

test("keys, mouse and the address lead through the photos @desktop", async ({ page, open, alice, sample }) => {
  const { "lake.jpg": lake, "live.jpg": live, "tower.jpg": tower, "undated.jpg": last } = await sample.hashes();
  const { viewer, slide, frame, control, shows, scale } = viewerOf(page);
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.route(`**/large/${lake}*`, (route) => released.then(() => route.fallback()));
  await open(alice, `#/album/${sample.id}`);
  await page.locator(`img[src*="small/${lake}"]`).last().click({ force: true });

  await test.step("the small picture stands in for the large one", async () => {
    await shows(lake);
    await expect(slide.getByRole("img", { name: "The last evening" })).toHaveAttribute("src", /small\//);
    expect(await viewer.boundingBox()).toEqual({ x: 0, y: 0, ...page.viewportSize() });
    release();
    await expect(slide.getByRole("img", { name: "The last evening" })).toHaveAttribute("src", /large\//);
    await expect(control("5 stars")).toHaveAttribute("aria-pressed", "true");
    await control("Details").hover();
    await checkAccessible(page);
    await shot(page, "viewer");
  });

  await test.step("the next photo is sharp in the frame after the key", async () => {
    await expect(viewer.locator("[data-place=next] img")).toHaveAttribute("src", /large\//);
    const inNextFrame = await viewer.evaluate(async (it) => {
      it.dispatchEvent(new KeyboardEvent("keydown", { key: "ArrowRight", bubbles: true }));
      await new Promise(requestAnimationFrame);
      const { src, complete } = it.querySelector("[data-place=current] img");
      return complete && src;
    });
    expect(inNextFrame).toContain(`large/${live}`);
  });

  await test.step("wheel, double click and keys zoom; dragging and arrows pan", async () => {
    const corner = async () => frame.boundingBox().then(({ x, y }) => [Math.round(x), Math.round(y)]);
    await page.mouse.move(640, 400);
    await page.mouse.wheel(0, -200);
    await expect.poll(scale).toBeGreaterThan(1.3);
    await page.mouse.dblclick(640, 400);
    await expect.poll(scale).toBe(1);
    await page.mouse.dblclick(640, 400);
    await expect.poll(scale).toBe(2.5);
    // The scale is rounded, so the picture may still be gliding.
    await expect.poll(() => frame.evaluate((it) => it.getAnimations().length)).toBe(0);
    const [x, y] = await corner();
    await page.mouse.down();
    await page.mouse.move(740, 450, { steps: 2 });
    await page.mouse.up();
    await expect.poll(corner).toEqual([x + 100, y + 50]);
    await page.keyboard.press("ArrowRight");
    await expect.poll(corner).toEqual([x - 20, y + 50]);
    await page.keyboard.press("Escape");
    await page.keyboard.press("+");
    await expect.poll(scale).toBe(1.5);
    await page.keyboard.press("-");
    await expect.poll(scale).toBe(1);
    await shows(live);
  });

  await test.step("the controls fade, and come back for the mouse", async () => {
    await expect(viewer.locator(".viewer-bars")).toHaveCSS("opacity", "0");
    await control("Next").click();
    await expect(viewer.locator(".viewer-bars")).toHaveCSS("opacity", "1");
    await shows(tower);
  });

  await test.step("full screen leaves the viewer on top", async () => {
    await page.keyboard.press("Shift+F");
    await expect.poll(() => page.evaluate(() => Boolean(document.fullscreenElement))).toBe(true);
    await control("Full screen").click();
    await expect.poll(() => page.evaluate(() => Boolean(document.fullscreenElement))).toBe(false);
  });

  await test.step("back closes, forward and a reload open the same photo", async () => {
    await page.goBack();
    await expect(viewer).toHaveCount(0);
    await page.goForward();
    await shows(tower);
    await page.reload();
    await shows(tower);
    await page.keyboard.press("End");
    await shows(last);
    await expect(control("Next")).toBeHidden();
  });

  await test.step("the slideshow goes on by itself, and round", async () => {
    // A clock that ran would take the show past its first photo on a slow machine.
    await page.clock.install();
    await page.clock.pauseAt(Date.now() + 60_000);
    await page.keyboard.press("s");
    await expect(control("Stop the slideshow")).toBeAttached();
    await expect.poll(() => page.clock.fastForward(4000).then(() => slide.getAttribute("data-hash"))).toBe(lake);
    await shows(lake);
    await page.keyboard.press("Escape");
    await page.clock.fastForward(10_000);
    await shows(lake);
    await page.keyboard.press("Escape");
    await expect(page).toHaveURL(new RegExp(`#/album/${sample.id}$`));
  });
});

test("the photo ahead is made before the one behind @desktop", async ({ page, open, alice, sample }) => {
  const { "lake.jpg": behind, "live.jpg": middle } = await sample.hashes();
  const { viewer, slide, shows } = viewerOf(page);
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const asked = [];
  await page.route("**/large/*", async (route) => {
    const hash = new URL(route.request().url()).pathname.split("/").at(-1);
    asked.push(hash);
    if (hash !== middle) await released;
    await route.fallback();
  });
  await open(alice, photoAt(sample, middle));
  await shows(middle);
  await expect(slide.locator("img")).toHaveAttribute("src", /large\//);

  const ahead = await viewer.locator("[data-place=next]").getAttribute("data-hash");
  await expect.poll(() => asked).toContain(ahead);
  await expect(viewer.locator("[data-place=previous]")).toHaveAttribute("data-hash", behind);
  expect(asked).toEqual([middle, ahead]);

  release();
  await expect(viewer.locator("[data-place=previous] img")).toHaveAttribute("src", /large\//);
  expect(asked).toEqual([middle, ahead, behind]);
});

test("fingers swipe, pinch and close; sideways the photo has the screen @phone", async ({ page, open, alice, sample }) => {
  const { "lake.jpg": lake, "live.jpg": live } = await sample.hashes();
  const { viewer, frame, details, shows, scale } = viewerOf(page);
  await open(alice, photoAt(sample, lake));
  await shows(lake);
  await checkAccessible(page);
  await shot(page, "viewer");

  await swipe(page, [320, 420, 60, 430]);
  await shows(live);
  await swipe(page, [60, 420, 320, 420]);
  await shows(lake);
  await swipe(page, [170, 420, 120, 420], [220, 420, 270, 420]);
  await expect.poll(scale).toBeCloseTo(3, 1);
  const { x } = await frame.boundingBox();
  await swipe(page, [300, 420, 150, 420]);
  await expect.poll(async () => (await frame.boundingBox()).x).toBeLessThan(x - 100);
  await shows(lake);

  // The times are given, so that a busy machine cannot make two single taps of them.
  const touch = await page.context().newCDPSession(page);
  const now = Date.now() / 1000;
  for (const [index, type] of ["touchStart", "touchEnd", "touchStart", "touchEnd"].entries()) {
    await touch.send("Input.dispatchTouchEvent", { type, touchPoints: index % 2 ? [] : [{ x: 200, y: 420 }], timestamp: now + index / 20 });
  }
  await expect.poll(scale).toBe(1);

  await swipe(page, [200, 500, 200, 300]);
  await expect(details).toBeVisible();
  await swipe(page, [200, 120, 200, 280]);
  await expect(details).toBeHidden();

  await page.setViewportSize({ width: 844, height: 390 });
  await expect.poll(async () => Math.round((await frame.boundingBox()).height)).toBe(390);
  await shot(page, "viewer-sideways");
  await swipe(page, [420, 120, 420, 300]);
  await expect(viewer).toHaveCount(0);
  await expect(page).toHaveURL(new RegExp(`#/album/${sample.id}$`));
});

test("a photo that goes says so, unless the user removed it @desktop", async ({ page, open, alice, bob, newAlbum, consoleErrors }) => {
  consoleErrors.allow(GONE);
  const album = await newAlbum({ photos: 4, members: { bob: "curator" } });
  const hashes = await album.hashes();
  const { viewer, shows } = viewerOf(page);
  await open(alice, photoAt(album, hashes["photo-4.jpg"]));
  await shows(hashes["photo-4.jpg"]);
  await page.keyboard.press("Delete");
  await shows(hashes["photo-3.jpg"]);

  await album.run(bob, "remove-image", "photo-3.jpg");
  await expect(viewer.getByText("This photo is not in the album any more")).toBeVisible();
  await expect(viewer.getByText("bob removed it")).toBeVisible();
  await shot(page, "viewer-removed");
  await page.keyboard.press("ArrowRight");
  await shows(hashes["photo-2.jpg"]);

  await page.keyboard.press("Control+z");
  await expect(viewer.getByRole("button", { name: "Previous" })).toBeAttached();
  await page.keyboard.press("ArrowLeft");
  await shows(hashes["photo-4.jpg"]);
});

test("in another order the viewer keeps its place when the list changes @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "b.jpg" }, { name: "c.jpg" }, { name: "d.jpg" }] });
  const hashes = await album.hashes();
  const { control, shows } = viewerOf(page);
  await open(alice, `#/album/${album.id}`);
  await expect(page.locator(".tile")).toHaveCount(3);
  await page.keyboard.press("/");
  await page.getByLabel("Order").selectOption("By name");
  await expect(page.locator(".tile").first()).toHaveAccessibleName(/^b\.jpg/);
  await page.locator(".tile").first().click();
  await shows(hashes["b.jpg"]);
  await album.run(alice, "add-image", ...(await makePhotos([{ name: "a.jpg", picture: 9 }])));
  await expect(control("Previous")).toBeAttached();
  await page.keyboard.press("ArrowRight");
  await shows(hashes["c.jpg"]);
});

test("a photo or a film that is not here says from whom it will come, and comes @desktop", async ({ page, open, alice, bob, newAlbum, consoleErrors }) => {
  consoleErrors.allow(/status of (404|503) .*\/(large|film)\//);
  const album = await newAlbum({ photos: 0, members: { bob: "contributor" } });
  await album.run(alice, "storage", "keep", "previews");
  await album.run(bob, "add-image", ...(await makePhotos([{ name: "far.jpg" }])), await makeFilm({ seconds: 1 }));
  await album.sync();
  await bob.stop();
  const { slide } = viewerOf(page);
  await open(alice, photoAt(album, (await album.hashes())["far.jpg"]));
  await expect(slide).toContainText("the original is not downloaded yet. It will come from bob’s laptop when that is online.");
  await shot(page, "viewer-preview");
  await page.keyboard.press("ArrowLeft");
  await expect(slide).toContainText("Not downloaded yetIt will come from bob’s laptop");
  await bob.start();
  await expect(slide.locator("video")).toHaveJSProperty("videoWidth", 480);
  await page.keyboard.press("ArrowRight");
  await expect(slide.getByRole("img", { name: "far.jpg" })).toHaveAttribute("src", /large\/.*again/);
  await expect(slide).not.toContainText("not downloaded");
});
