// The list of albums, and what is done with an album as a whole.
import { MARKUP, checkAccessible, expect, shot, test } from "./harness/index.js";

/** @type {(page: import("@playwright/test").Page, album: string, item: string) => Promise<void>} */
async function choose(page, album, item) {
  await page.getByRole("button", { name: `More for ${album}` }).click();
  await page.getByRole("menuitem", { name: item }).click();
}

test("albums have covers; one is made, renamed, described, deleted and quit", async ({ page, open, alice, sample, consoleErrors }) => {
  await open(alice, "#/albums");
  const summers = page.getByRole("link", { name: /^Summers/ });
  await expect(summers).toContainText("2019–2024");
  await expect(summers.locator("img")).toHaveAttribute("src", new RegExp((await sample.hashes())["lake.jpg"]));
  await expect.poll(() => summers.locator("img").evaluate((image) => image.naturalWidth)).toBeGreaterThan(0);

  consoleErrors.allow(/status of 409/);
  await page.getByRole("button", { name: "New album" }).click();
  await page.keyboard.type("Summers\n");
  await expect(page.getByRole("alert")).toContainText("Summers");
  await page.getByLabel("Name of the album").fill("Winter");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("heading", { name: "Winter", level: 1 })).toBeVisible();
  await page.getByRole("link", { name: "Albums" }).click();
  await expect(page.getByRole("link", { name: /^Winter/ })).toContainText("No photos yet");
  await checkAccessible(page);
  await shot(page, "albums");

  await page.getByRole("button", { name: "More for Winter" }).press("Enter");
  await checkAccessible(page);
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await page.getByLabel("Name of the album").fill(MARKUP);
  await page.keyboard.press("Enter");
  await expect(page.getByRole("heading", { name: MARKUP })).toBeVisible();
  await expect(page.locator("img[src=x]")).toHaveCount(0);
  await page.getByRole("button", { name: "Undo" }).click();

  const winter = async () => (await alice.run("list")).albums.find(({ name }) => name === "Winter");
  await choose(page, "Winter", "Describe");
  await page.getByLabel("Description").fill("Snow, mostly");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Description saved")).toBeVisible();
  await choose(page, "Winter", "Delete the album");
  await page.getByRole("button", { name: "Delete the album" }).click();
  await expect(page.getByRole("link", { name: /^Winter/ })).toContainText("Deleted");
  expect(await winter()).toMatchObject({ description: "Snow, mostly", deleted: true });
  await choose(page, "Winter", "Leave the album");
  await page.getByRole("button", { name: "Leave the album" }).click();
  await expect(page.getByRole("link", { name: /^Winter/ })).toHaveCount(0);
  expect(await winter()).toBeUndefined();
});

test("somebody who is let in opens the album, and may only quit it", async ({ page, open, alice, carol, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "add-user", "carol", "--role", "viewer");
  await open(carol, "#/albums");
  await page.getByRole("listitem").filter({ hasText: `${album.name} of alice` }).getByRole("button", { name: "Open it" }).click();
  await expect(page.getByRole("link", { name: /^photo-1\.jpg/ })).toBeVisible();
  await page.getByRole("link", { name: "Albums" }).click();
  await page.getByRole("button", { name: `More for ${album.name}` }).click();
  await expect(page.getByRole("menuitem")).toHaveText(["Leave the album"]);
  await page.keyboard.press("End");
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Leave the album" }).click();
  await expect(page.getByRole("heading", { name: album.name, exact: true })).toHaveCount(0);
});
