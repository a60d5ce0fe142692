// The page as a whole: where it opens, its navigation, and a node that goes away.
import { checkAccessible, expect, shot, tabsOf, test } from "./harness/index.js";

test("an album's places are reached by keys", async ({ page, open, alice, sample, consoleErrors }) => {
  const address = await open(alice, `#/album/${sample.id}/members`);
  await expect(page).toHaveTitle("Summers · calotype");
  await page.goto(`${address}#/album/${sample.id}`);
  await page.reload();
  await expect(tabsOf(page).getByRole("link", { name: "Photos" })).toHaveAttribute("aria-current", "page");

  // The six places of the bar come first.
  for (let tabs = 0; tabs < 8; tabs++) await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("heading", { name: "Activity" })).toBeVisible();
  await page.keyboard.press("?");
  await expect(page.getByRole("dialog", { name: "Keyboard shortcuts" })).toContainText("Undo");
  await checkAccessible(page);
  await shot(page, "keys");
  await page.keyboard.press("Escape");
  await expect(page.getByRole("link", { name: "Activity" })).toBeFocused();

  consoleErrors.allow(/status of 404 .*api\/me/);
  await page.goto(`${address}#/album/${"0".repeat(64)}`);
  await expect(page.getByRole("heading", { name: "This album is not here" })).toBeVisible();
});

test("the page says that the node is gone, keeps what was typed, and goes on when it is back", async ({ page, open, alice, newAlbum, isMobile, consoleErrors }) => {
  consoleErrors.allow(/net::ERR_/, /status of 503/, /dynamically imported module|Importing a module script failed/);
  // Firefox's driver passes on no words of that error.
  if (process.env.ENGINE === "firefox") consoleErrors.allow(/^Error \S+main\.js$/);
  const album = await newAlbum({ photos: 1 });
  await open(alice, `#/album/${album.id}/activity`);
  if (isMobile) await page.getByRole("button", { name: "Chat", exact: true }).click();
  const message = page.getByRole("textbox", { name: "Message" });
  await message.fill("Anybody there?");
  await alice.stop("SIGKILL");
  const banner = page.getByText("This page goes on automatically");
  await expect(banner).toBeVisible();
  await message.press("Enter");
  await expect(page.getByText("Try again when it is back")).toBeVisible();
  await expect(message).toHaveValue("Anybody there?");
  await shot(page, "node-gone");

  await album.run(alice, "say", "Said meanwhile");
  await alice.start();
  await expect(banner).toBeHidden();
  await expect(page.getByRole("log")).toContainText("Said meanwhile");
  await message.press("Enter");
  await expect(page.getByRole("log")).toContainText("Anybody there?");
  await album.run(alice, "say", "Said afterwards");
  await expect(page.getByRole("log")).toContainText("Said afterwards");

  // A view that could not be loaded meanwhile comes by itself.
  await alice.stop("SIGKILL");
  await page.getByRole("link", { name: "Albums" }).click();
  await expect(page.getByRole("heading", { name: "This cannot be shown now" })).toBeVisible();
  await alice.start();
  await expect(page.getByRole("heading", { name: "Albums", exact: true })).toBeVisible();
});

test("a page whose pairing is ended says so @desktop", async ({ page, open, carol, consoleErrors }) => {
  consoleErrors.allow(/status of 403/, /net::ERR_/);
  await open(carol, "#/browsers");
  await expect(page.getByText("(this one)")).toBeVisible();
  for (const { id } of (await carol.run("browsers")).browsers) await carol.run("browsers", "--end", id);
  await expect(page.getByText("This browser is no longer connected")).toBeVisible();
  await expect(page.getByRole("main")).toHaveCount(0);
  await shot(page, "unpaired");
});

test("the browser finds a manifest and icons for the home screen @phone", async ({ page, open, alice, browserName }) => {
  const address = await open(alice, "#/albums");
  const linked = (rel) => page.locator(`link[rel=${rel}]`).getAttribute("href");
  const manifest = await page.evaluate(async (href) => (await fetch(href)).json(), await linked("manifest"));
  const widthOf = async (src) => {
    const image = Object.assign(new Image(), { src });
    await image.decode();
    return image.naturalWidth;
  };
  expect(await page.evaluate(widthOf, manifest.icons[0].src)).toBe(512);
  expect(await page.evaluate(widthOf, await linked("apple-touch-icon"))).toBe(180);
  // Only Chromium tells what it made of the manifest.
  if (browserName === "chromium") {
    const read = await (await page.context().newCDPSession(page)).send("Page.getAppManifest");
    expect(read).toMatchObject({ errors: [], manifest: { name: "calotype", startUrl: address } });
  }
});
