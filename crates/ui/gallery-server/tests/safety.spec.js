// The page about safety: a copy on a drive, backups, and photos that only a backup has.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

import { checkAccessible, expect, makePhotos, newFolder, shot, test as base } from "./harness/index.js";
import { Member } from "./harness/members.js";

/** @typedef {import("@playwright/test").Page} Page */

const GERMAN = JSON.parse(readFileSync(new URL("../../gallery-page/translations/de.json", import.meta.url), "utf8"));

const test = base.extend({
  /** A user with two albums, whose photos are only on this computer. */
  async owner({ page }, use, { project, testId }) {
    const owner = await Member.named(`uma-${project.name}-${testId.slice(-6)}`);
    for (const [picture, album] of ["Garden", "Summer"].entries()) {
      await owner.run("create-album", album);
      await owner.run("add-image", ...(await makePhotos([{ name: `${album}.jpg`, picture }])));
    }
    await use(owner);
    await page.close();
    await owner.stop();
  },

  /** A folder on another disk. A test may not mount one, so the page is told that it is a drive. */
  async drive({ page }, use) {
    const disk = mkdtempSync("/dev/shm/calotype-");
    const drive = join(disk, "STICK");
    mkdirSync(drive);
    await page.route("**/api/computer/folders", async (route) => {
      if (route.request().postDataJSON().folder) return route.fallback();
      await route.fulfill({ json: { folders: [drive, "/home/uma"], drives: [drive] } });
    });
    await use(drive);
    rmSync(disk, { recursive: true });
  },
});

/** @type {(scope: Page | import("@playwright/test").Locator, name: string) => Promise<void>} */
const press = (scope, name) => scope.getByRole("button", { name }).click();

/** @param {Page} page */
const verdict = (page) => page.getByRole("list", { name: "Safety of all albums" }).getByRole("listitem").first();

test("five clicks from the start page protect all albums on a drive", async ({ page, open, newPage, owner, drive }) => {
  await open(owner, "#/all");
  await page.getByRole("link", { name: "Settings" }).click();
  await page.getByRole("link", { name: /^Safety/ }).click();
  await expect(verdict(page)).toContainText("2 photos of Garden and Summer exist only here");
  await checkAccessible(page);
  await shot(page, "safety-at-risk");

  await press(page, "Keep a copy on a drive");
  await expect(page.getByRole("dialog").getByRole("group").getByRole("button").first()).toContainText(basename(drive));
  await checkAccessible(page);
  await shot(page, "safety-drives");
  await press(page, basename(drive));
  await press(page, "Keep the copy here");

  await expect(verdict(page)).toHaveText("2 photos: all on a computer and in a vault");
  await expect(page.getByRole("region", { name: "Vaults and exports" })).toContainText("A vault for all your albums. All is written to the folder.");
  expect((await owner.run("status")).safety).toMatchObject({ photos: 2, safe: 2, in_vault: 2 });
  expect(existsSync(join(drive, "calotype-vault"))).toBe(true);
  await checkAccessible(page);
  await shot(page, "safety-vault");

  const german = await newPage({ locale: "de", colorScheme: "dark", viewport: page.viewportSize() });
  await open(owner, "#/safety", german);
  await expect(german.getByRole("button", { name: GERMAN["Keep a copy on a drive"] })).toBeVisible();
  await checkAccessible(german);
  await shot(german, "safety-german");
  await german.close();
});

test("a vault and a backup on the computer's own disk are not called safe @desktop", async ({ page, open, owner }) => {
  const folder = newFolder();
  await open(owner, "#/albums");
  await page.getByRole("link", { name: /exist only here/ }).click();

  await press(page, "Keep a copy on a drive");
  await page.getByRole("textbox").fill(folder);
  await page.keyboard.press("Tab");
  await expect(page.getByRole("dialog")).toContainText("on the same disk as your photos");
  await shot(page, "safety-own-disk");
  await press(page, "Keep the copy here");
  await expect(verdict(page)).toContainText("A vault on the same disk helps only if");
  await expect(page.getByRole("status").filter({ hasText: "It will hold 2 albums" })).toContainText("on the same disk as your photos");

  await press(page, "Choose a drive or folder");
  await page.getByRole("textbox").fill(folder);
  await press(page.getByRole("dialog"), "Back up now");
  await expect(page.getByText("The backup is made, but it is on this computer’s own disk")).toBeVisible();
  await expect(page.getByRole("region", { name: "Backup" })).toContainText("does not count as a second copy");
  await expect(verdict(page)).toContainText("exist only here");
  await shot(page, "safety-not-counted");
});

test("a backup on a drive makes photos safe, and gives back one that this computer has lost @desktop", async ({ page, open, owner, drive }) => {
  await open(owner, "#/safety");
  await press(page, "Choose a drive or folder");
  await press(page, basename(drive));
  await press(page.getByRole("dialog"), "Back up now");
  await expect(page.getByText("The backup is complete")).toBeVisible();
  await expect(verdict(page)).toHaveText("2 photos: all on a computer and in a backup");

  const summer = (await owner.run("list")).albums.find(({ name }) => name === "Summer");
  await open(owner, `#/album/${summer.album_id}/storage`);
  await expect(page.getByRole("list", { name: "Photos by their number of copies" })).toHaveText(/^In two places\s*1 file$/);
  await shot(page, "safety-storage");

  const [{ hash }] = (await owner.run("get-images")).images;
  await page.goto("about:blank");
  await owner.stop();
  rmSync(join(owner.home, "blobs", hash.slice(0, 2), hash));
  await owner.start();

  await open(owner, `#/album/${summer.album_id}/photo/${hash}`);
  await expect(page.getByText("says how to get it back")).toBeVisible();
  await expect(page.getByText(/\blost\b/i)).toHaveCount(0);

  await open(owner, "#/albums");
  await expect(page.getByRole("link", { name: /1 photo of Summer is on no computer/ })).toBeVisible();
  await shot(page, "safety-link");
  await open(owner, "#/safety");
  await expect(verdict(page)).toContainText("The next backup to that folder copies back");
  await shot(page, "safety-missing");
  await press(page, "Back up now");
  await expect(verdict(page)).toHaveText("2 photos: all on a computer and in a backup");
});

test("damage in one album's vault is repaired in all albums of that place", async ({ page, open, owner, drive }) => {
  await owner.run("add-vault", drive, "--all-albums");
  await open(owner, "#/safety");
  await expect(verdict(page)).toContainText("in a vault");
  await shot(page, "safety-with-vault");
  await page.getByRole("link", { name: /^Manage/ }).click();

  const packs = readdirSync(drive).map((name) => join(drive, name, "packs")).filter((folder) => existsSync(folder));
  expect(packs).toHaveLength(2);
  const check = page.getByRole("button", { name: "Check", exact: true });

  // Files of the right length pass every listing, so only a check finds these.
  const files = packs.flatMap((folder) => readdirSync(folder, { recursive: true }).map((name) => join(folder, name)));
  for (const file of files.filter((path) => statSync(path).isFile())) writeFileSync(file, Buffer.alloc(statSync(file).size));
  await check.click();
  await expect(page.locator(".vault-findings")).toHaveText([/sent again/, /in the album (Garden|Summer).*sent again/]);
  await page.keyboard.press("Escape");

  for (const folder of packs) rmSync(folder, { recursive: true });
  await check.click();
  await expect.poll(() => packs.map((folder) => existsSync(folder))).toEqual([true, true]);
});
