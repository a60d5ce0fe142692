// A television: it is let in by its digits, and is then used by the keys of a remote control alone.
import { MARKUP, checkAccessible, expect, makeFilm, makePhotos, shot, test } from "./harness/index.js";

const SCREEN = { width: 1920, height: 1080 };

/** @param {import("@playwright/test").Page} tv @param {...string} keys */
async function press(tv, ...keys) {
  for (const key of keys) await tv.keyboard.press(key);
}

/** Presses a key that no keyboard has. @param {import("@playwright/test").Page} tv @param {number} keyCode */
const pressOnRemote = (tv, keyCode) => tv.evaluate((keyCode) => document.dispatchEvent(new KeyboardEvent("keydown", { keyCode })), keyCode);

/** Lets a TV in whose clock the test can move on. Its album has a film, and then a photo. */
async function showFilmAndPhoto({ newPage, newAlbum, alice }) {
  const photos = [{ taken: "2024-07-14T12:00:00" }];
  const album = await newAlbum({ photos, files: [await makeFilm({ taken: "2025-04-01T12:00:00", seconds: 3 })] });
  const tv = await newPage({ viewport: SCREEN });
  await tv.clock.install();
  await tv.goto((await album.run(alice, "--no-lan", "tv")).url);
  const { id } = await album.run(alice, "tv", await tv.locator(".digits").innerText());
  await expect(tv.locator(".count")).toHaveText("2 photos");

  return { tv, id };
}

test("a TV is let in from Share, is used by keys alone, stays current, and is ended @desktop", async ({ page, open, newPage, newAlbum, alice, consoleErrors }) => {
  const july = [...Array(22).keys()].map((index) => ({ taken: `2024-07-${index + 10}T12:00:00` }));
  const photos = [...july, { name: "spring.jpg", taken: "2023-04-02T12:00:00" }];
  const album = await newAlbum({ name: "Sofa", photos, files: [await makeFilm({ taken: "2023-04-01T12:00:00", seconds: 3 })] });
  await album.run(alice, "caption", "spring.jpg", MARKUP);

  await open(alice, `#/album/${album.id}`);
  await page.getByRole("button", { name: "Share", exact: true }).click();
  await page.getByRole("button", { name: /^TV/ }).click();
  const tv = await newPage({ viewport: SCREEN });
  await tv.goto(await page.locator(".tv-address").innerText());
  await page.getByLabel("The six digits").fill(await tv.locator(".digits").innerText());
  await checkAccessible(page);
  await shot(page, "tv-dialog");
  await shot(tv, "tv-digits");
  await page.getByRole("button", { name: "Show on the TV" }).click();

  await expect(tv.locator(".count")).toHaveText("24 photos");
  await expect(tv.locator(".tile img[class]")).toHaveCount(20);
  await shot(tv, "tv-grid");

  // By the months to a photo with a caption.
  const facts = tv.locator(".facts");
  await press(tv, "ArrowLeft", "ArrowDown");
  await expect(tv.locator(".item.focus")).toHaveText("April 2023");
  await press(tv, "Enter", "Enter");
  await expect(tv.locator(".caption")).toHaveText(MARKUP);
  await expect(tv.locator(".slide img")).toBeVisible();
  await shot(tv, "tv-photo");

  // A new photo comes, and the one in sight stays.
  await album.run(alice, "add-image", ...(await makePhotos([{ name: "new.jpg", taken: "2025-01-01T12:00:00" }])));
  await expect(facts).toHaveText("2 April 2023 · 24 / 25");

  // The slideshow goes on to the film, plays it to its end, and begins again.
  await press(tv, "Enter");
  await tv.waitForFunction(() => document.querySelector(".slide video")?.currentTime > 0);
  await expect(facts).toContainText("January 2025 · 1 / 25");

  // Back at LG, at Samsung, and on sets that go back in the history.
  for (const goBack of [() => pressOnRemote(tv, 461), () => pressOnRemote(tv, 10009), () => tv.evaluate(() => history.back())]) {
    await goBack();
    await expect(tv.locator(".slides")).toBeHidden();
    await press(tv, "Enter");
    await expect(tv.locator(".slides")).toBeVisible();
  }

  await press(tv, "Escape", "Escape", "ArrowDown", "Enter");
  await expect(tv.locator(".months .item").first()).toHaveText("April 2023");
  await press(tv, "ArrowRight", "ArrowRight", "Enter");
  await expect(tv.locator(".caption")).toHaveText(MARKUP);

  // The TV keeps its album when it is switched off.
  await tv.reload();
  await expect(tv.locator(".name")).toHaveText("Sofa");

  consoleErrors.allow(/net::ERR_/, /status of 403 .*\/album\//);
  await page.getByRole("button", { name: /^End TV at/ }).click();
  await page.getByRole("dialog", { name: /^End TV at/ }).getByRole("button", { name: /^End TV at/ }).click();
  await expect(tv.locator(".notice")).toContainText("no album");
  await expect(tv.locator("img")).toHaveCount(0);
  await tv.close();
});

test("an album on a TV is marked, and its phone is named first @desktop", async ({ page, open, newPage, newAlbum, alice }) => {
  const album = await newAlbum({ photos: 1 });
  const phone = await album.run(alice, "connect", "phone", "--label", "pixel");

  await open(alice, `#/album/${album.id}`);
  await page.getByRole("button", { name: "Share", exact: true }).click();
  await page.getByRole("button", { name: /^TV/ }).click();
  const tv = await newPage({ viewport: SCREEN });
  await tv.goto(await page.locator(".tv-address").innerText());
  await page.getByLabel("The six digits").fill(await tv.locator(".digits").innerText());
  await page.getByRole("button", { name: "Show on the TV" }).click();

  const question = page.getByRole("dialog", { name: "Share future photos too?" });
  await expect(question).toContainText("comes from pixel");
  await question.getByRole("button", { name: "Share anyway" }).click();
  await expect(tv.locator(".count")).toHaveText("1 photo");
  await tv.close();

  await page.getByRole("dialog", { name: `Share ${album.name}` }).getByRole("button", { name: "Close" }).click();
  const mark = page.getByRole("button", { name: "On your TV" });
  await mark.click();
  await page.getByRole("button", { name: /^End TV at/ }).click();
  await page.getByRole("dialog", { name: /^End TV at/ }).getByRole("button", { name: /^End TV at/ }).click();
  await expect(page.getByText("On your TV")).toBeHidden();
  await alice.run("connections", "--end", phone.id);
});

test("a slideshow gets past a film that stalls, and goes on when the computer is back @desktop", async ({ newPage, newAlbum, alice, consoleErrors }) => {
  const { tv, id } = await showFilmAndPhoto({ newPage, newAlbum, alice });

  /** Lets the TV's time pass until an element is there. @param {string} selector @param {string} hasText */
  const passTimeUntil = (selector, hasText) =>
    expect(async () => {
      await tv.clock.runFor(2000);
      await expect(tv.locator(selector, { hasText })).toBeVisible({ timeout: 50 });
    }).toPass({ intervals: [0] });

  // The film is said to be ready, and its bytes never come.
  await tv.route("**/film/*", (route) => (route.request().method() === "HEAD" ? route.fulfill({ status: 200 }) : undefined));
  await press(tv, "Escape", "Enter");
  await expect(tv.locator(".slide video")).toBeAttached();
  await passTimeUntil(".facts", "2 / 2");

  consoleErrors.allow(/net::ERR_/);
  await tv.route("**/state", (route) => route.abort());
  await passTimeUntil(".notice", "The computer is off");
  await tv.unroute("**/state");
  await passTimeUntil(".facts", "2 / 2");
  await passTimeUntil(".facts", "1 / 2");

  await tv.close();
  await alice.run("guest-links", "--end", id);
});

test("a film that is passed over is still converted, and a picture that failed is tried again @desktop", async ({ newPage, newAlbum, alice, consoleErrors }) => {
  const { tv, id } = await showFilmAndPhoto({ newPage, newAlbum, alice });

  let filmRequests = 0;
  await tv.route("**/film/*", (route) => {
    filmRequests++;
    return route.fulfill({ status: 202 });
  });
  consoleErrors.allow(/net::ERR_/);
  await tv.route("**/large/*", (route) => route.abort());

  await press(tv, "Enter");
  await expect(tv.locator(".slides > .message")).toContainText("Converting");
  await expect(tv.locator(".hint")).toHaveText("OK: Start a slideshow");
  await press(tv, "ArrowRight");
  await expect(tv.locator(".slides > .message")).toContainText("cannot be shown now");

  await tv.unroute("**/large/*");
  const requestsWhenLeft = filmRequests;
  await expect(async () => {
    await tv.clock.runFor(2000);
    expect(filmRequests).toBeGreaterThan(requestsWhenLeft + 1);
    await expect(tv.locator(".slide img")).toBeVisible({ timeout: 50 });
  }).toPass({ intervals: [0] });

  await tv.close();
  await alice.run("guest-links", "--end", id);
});

test("a TV speaks its language, and is used by a pointer too @desktop", async ({ newPage, newAlbum, alice }) => {
  const album = await newAlbum({ photos: 2 });
  const tv = await newPage({ viewport: SCREEN, locale: "de-DE" });
  await tv.goto((await album.run(alice, "--no-lan", "tv")).url);
  const { id } = await album.run(alice, "tv", await tv.locator(".digits").innerText());

  await tv.getByText("Diashow starten").click();
  await tv.mouse.click(SCREEN.width / 2, SCREEN.height / 2);
  await expect(tv.locator(".hint")).toHaveText("OK: Diashow starten");
  const before = await tv.locator(".facts").innerText();
  expect(before).toContain("14. Juli 2024");
  await tv.mouse.click(SCREEN.width - 100, SCREEN.height / 2);
  await expect(tv.locator(".facts")).not.toHaveText(before);

  await tv.close();
  await alice.run("guest-links", "--end", id);
});
