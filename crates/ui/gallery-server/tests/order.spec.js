// Oldest first, the slideshow and the download in an album's menu, and the note that stands for the tiles' marks.
import { checkAccessible, expect, fromAlbumMenu, goByBar, makePhotos, shot, test } from "./harness/index.js";

/** @param {import("@playwright/test").Page} page */
const names = (page) => page.locator(".tile").evaluateAll((tiles) => tiles.map((it) => it.ariaLabel.split(".")[0]));

const DATES = { arrival: "2024-06-30T10:00:00", beach: "2024-07-02T10:00:00", departure: "2024-08-01T10:00:00", undated: null };
const HOLIDAY = Object.entries(DATES).map(([name, taken]) => ({ name: `${name}.jpg`, taken }));
const [OLDEST_FIRST, NEWEST_FIRST] = [Object.keys(DATES), ["departure", "beach", "arrival", "undated"]];

test("a holiday is played in order with five clicks, and the album remembers its order", async ({ page, open, alice, newAlbum }) => {
  const [album, other] = [await newAlbum({ photos: HOLIDAY }), await newAlbum({ photos: HOLIDAY })];
  const months = page.locator(".timeline-canvas h2");
  await open(alice, "#/all");
  await goByBar(page, "Albums");
  await page.getByRole("link", { name: new RegExp(`^${album.name} `) }).click();
  await fromAlbumMenu(page, "Oldest first");
  await expect.poll(() => names(page)).toEqual(OLDEST_FIRST);
  await expect(months).toHaveText(["June 2024", "July 2024", "August 2024", "No date"]);
  await page.getByRole("button", { name: "Slideshow" }).click();
  await expect(page.getByRole("dialog")).toContainText("arrival.jpg");
  await expect(page.getByRole("dialog")).toContainText("beach.jpg");

  await open(alice, `#/album/${other.id}`);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(other.name);
  await expect.poll(() => names(page)).toEqual(NEWEST_FIRST);
  await open(alice, `#/album/${album.id}`);
  await page.reload();
  await expect.poll(() => names(page)).toEqual(OLDEST_FIRST);
  await page.getByRole("button", { name: "More", exact: true }).click();
  await checkAccessible(page);
  await shot(page, "album-menu");
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("menuitem", { name: "Download", exact: true }).click()]);
  expect(download.suggestedFilename()).toMatch(/\.zip$/);

  // The search shows the same order, and keeps the headings too.
  await page.getByRole("button", { name: "Search" }).click();
  await expect(page.getByLabel("Order")).toHaveValue("oldest");
  await page.getByRole("searchbox").fill("2024");
  await expect(page.getByText("3 photos found").first()).toBeVisible();
  await page.getByLabel("Order").selectOption("Oldest first");
  await expect(months).toHaveText(["June 2024", "July 2024", "August 2024"]);
  await page.getByRole("button", { name: "Close the search" }).click();
  await expect.poll(() => names(page)).toEqual(OLDEST_FIRST);

  await fromAlbumMenu(page, "Newest first");
  await expect.poll(() => names(page)).toEqual(NEWEST_FIRST);

  await fromAlbumMenu(page, "Play from the beginning");
  await expect(page.getByRole("dialog")).toContainText("arrival.jpg");
  await expect(page.getByRole("dialog")).toContainText("beach.jpg");
});

test("if all photos are only on this computer, that is said once", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 3 });
  await album.run(alice, "describe-album", "Three days by the sea");
  const [note, marks] = [page.getByRole("link", { name: "Only here" }), page.locator(".tile-safety:visible")];
  await open(alice, `#/album/${album.id}`);
  await expect(page.locator(".tile")).toHaveCount(3);
  await expect(note).toHaveAttribute("href", "#/safety");
  await expect(marks).toHaveCount(0);
  await checkAccessible(page);
  await shot(page, "only-here");

  // Bob takes a copy of these, and is away when one more is added.
  await album.run(alice, "add-user", "bob");
  await expect.poll(async () => (await bob.attempt("enter-album", album.id)).code).toBe(0);
  album.members.push(bob);
  await album.sync();
  await bob.stop();
  try {
    await album.run(alice, "--no-sync", "add-image", ...(await makePhotos([{ name: "late.jpg", picture: 20 }])));
    await expect(marks).toHaveCount(1);
    await expect(note).toBeHidden();
  } finally {
    await bob.start();
  }
});
