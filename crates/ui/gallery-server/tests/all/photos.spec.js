// All photos: one timeline, search and map of all albums, sharing from there, and the favourites.
import { Album } from "../harness/albums.js";
import { MARKUP, checkAccessible, expect, fromAlbumMenu, makePhotos, shot, test as base } from "../harness/index.js";
import { Member } from "../harness/members.js";
import { GONE } from "../harness/viewer.js";
import { nextNumber } from "../harness/world.js";

/** @typedef {import("@playwright/test").Page} Page */

/** @param {Page} page @param {string} name */
const tile = (page, name) => page.locator(`.tile[aria-label^="${name}.jpg,"]`);
/** The first letters of the tiles' names. @param {Page} page */
const shown = (page) => expect.poll(() => page.locator(".tile").evaluateAll((tiles) => tiles.map((it) => it.ariaLabel[0]).join("")));
/** @param {Page} page @param {string} name */
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

/** A user with the albums `lake` (a, c) and `town` (b, d, and a copy of c). */
const test = base.extend({
  // eslint-disable-next-line no-empty-pattern -- it needs no other fixture
  family: async ({}, use) => {
    const user = await Member.named(`dora${nextNumber()}`);
    const [a, b, c, d] = [..."abcd"].map((name, index) => ({ name: `${name}.jpg`, taken: `2024-07-14T${19 - index}:00:00` }));
    const [lake, town] = [await Album.make(user, { name: "Lake", photos: [a, c] }), await Album.make(user, { name: MARKUP, photos: [b, d] })];
    await lake.run(user, "copy-image", "c.jpg", "--to", town.id);
    await use({ user, lake, town });
    await user.stop("SIGKILL");
  },
});

test("the page opens with all photos, which are shared into a new album in one step", async ({ family: { user, town }, page }) => {
  await page.goto((await user.gallery()).url);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("All photos");
  await shown(page).toBe("abcd");
  await expect(page.locator(".tile.loaded")).toHaveCount(4);
  await shot(page, "all");

  await fromAlbumMenu(page, "Choose photos");
  for (const name of "abc") await tile(page, name).click();
  await checkAccessible(page);
  await shot(page, "all-choice");
  await press(page, "Add to an album");
  await expect(page.getByRole("dialog")).toContainText(MARKUP);
  await shot(page, "all-share");
  await press(page, "New album");
  await page.getByLabel("Name of the album").fill("Best");
  await press(page, "Make it");
  await expect(page.getByText("Copied 3 photos to Best")).toBeVisible();
  const inBest = async () => (await user.run("get-images", "--album", "Best", "--sort", "name")).images.map(({ name }) => name);
  expect(await inBest()).toEqual(["a.jpg", "b.jpg", "c.jpg"]);
  await press(page, "Undo");
  await expect.poll(inBest).toEqual([]);

  await fromAlbumMenu(page, "Choose photos");
  for (const name of "abc") await tile(page, name).click();
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, "Download")]);
  expect([download.suggestedFilename(), await download.failure()]).toEqual(["Photos.zip", null]);
  await press(page, "Add to an album");
  await page.getByRole("button", { name: /^Lake/ }).click();
  await expect(page.getByText("Copied 1 photo to Lake")).toBeVisible();
  await town.run(user, "remove-image", "c.jpg", "d.jpg");
  await shown(page).toBe("abc");

  await page.goto((await user.gallery("--album", "Lake")).url);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Lake");
});

test("all photos adds to the album that is chosen, and removes from those that are ticked", async ({ family: { user, lake, town }, page, open }) => {
  const namesIn = (album) => expect.poll(async () => (await album.run(user, "get-images", "--sort", "name")).images.map(({ name }) => name[0]).join(""));
  await open(user, "#/all");
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), press(page, "Add")]);
  await chooser.setFiles(await makePhotos([{ name: "e.jpg", taken: "2020-01-01T12:00:00" }]));
  await expect(page.getByRole("dialog")).toContainText("will see what you add");
  await shot(page, "all-add");
  await page.getByRole("button", { name: /^Lake/ }).click();
  await expect(page.getByText("Added to Lake")).toBeVisible();
  await shown(page).toBe("abcde");
  await namesIn(lake).toBe("ace");
  await press(page, "Undo");
  await shown(page).toBe("abcd");

  const remove = async (names) => {
    await fromAlbumMenu(page, "Choose photos");
    for (const name of names) await tile(page, name).click();
    await shot(page, "all-chosen");
    await press(page, "Move to the trash");
  };
  await remove("ab");
  await expect(page.getByText(`Moved 2 photos to the trash of ${MARKUP} and Lake`)).toBeVisible();
  await shown(page).toBe("cd");
  await press(page, "Undo");
  await shown(page).toBe("abcd");

  await remove("c");
  await page.getByRole("checkbox", { name: /^Lake/ }).uncheck();
  await checkAccessible(page);
  await shot(page, "all-remove");
  await press(page, "Remove");
  await expect(page.getByText(`Moved c.jpg to the trash of ${MARKUP}`)).toBeVisible();
  await namesIn(town).toBe("bd");
  await namesIn(lake).toBe("ac");
  await press(page, "Undo");
  await namesIn(town).toBe("bcd");
});

test("the viewer goes from album to album, and a heart makes a favourite @desktop", async ({ family: { user, lake, town }, page, open, consoleErrors }) => {
  await open(user, "#/all");
  await tile(page, "a").click();
  await press(page, "Details");
  const albums = page.locator(".photo-albums").getByRole("link");
  await expect(albums).toHaveText(["Lake"]);
  await page.keyboard.press("ArrowRight");
  await expect(albums).toHaveText([MARKUP]);
  await page.keyboard.press("3");
  await expect.poll(async () => (await town.run(user, "info", "b.jpg")).image.rating.mine).toBe(3);
  await page.keyboard.press("ArrowRight");
  await expect(albums).toHaveText(["Lake", MARKUP]);
  await press(page, "Favourite");
  await expect(page.getByText(`c.jpg is a favourite · This counts in ${MARKUP} and Lake`)).toBeVisible();
  for (const album of [lake, town]) expect((await album.run(user, "info", "c.jpg")).image.rating.mine).toBe(5);
  await shot(page, "all-viewer");
  await albums.last().click();
  await expect(page).toHaveURL(new RegExp(`album/${town.id}/photo/`));
  await shown(page).toBe("bcd");

  await open(user, "#/favourites");
  await shown(page).toBe("c");
  await tile(page, "c").click();
  consoleErrors.allow(GONE);
  await page.getByRole("button", { name: "Favourite", pressed: true }).click();
  await shown(page).toBe("");
  await page.keyboard.press("Escape");
  await expect(page.getByRole("heading", { name: "No favourites yet" })).toBeVisible();
});

test("search and map reach into all albums @desktop", async ({ family: { user, lake, town }, page, open }) => {
  await lake.run(user, "set-place", "a.jpg", "c.jpg", "--to", "Köln");
  await town.run(user, "set-place", "c.jpg", "d.jpg", "--to", "Köln");
  await open(user, "#/all/search/cologne+summer+2024");
  await shown(page).toBe("acd");
  await page.getByRole("searchbox").fill("");
  await shown(page).toBe("abcd");
  await page.getByLabel("Order").selectOption("Oldest first");
  await shown(page).toBe("dcba");
  await shot(page, "all-search");
  await page.getByRole("link", { name: "Map", exact: true }).click();
  await page.getByRole("button", { name: "Cologne, Germany: 3 photos" }).click();
  await shown(page).toBe("acd");
  await expect(page.locator(".tile.loaded")).toHaveCount(3);
  await shot(page, "all-map");
});

test("somebody else's photo can be passed on, but is changed only as its album allows @desktop", async ({ family: { user, lake }, bob, page, open }) => {
  const album = await Album.make(bob, { photos: [{ name: "e.jpg", taken: "2025-01-01T12:00:00" }], members: { [user.name]: "viewer" } });
  await open(user, "#/all");
  await tile(page, "a").click();
  const edit = page.getByRole("button", { name: "Edit", exact: true });
  await expect(edit).toBeVisible();
  await page.keyboard.press("ArrowLeft");
  await expect(edit).toBeHidden();
  await page.locator("dialog.viewer").getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name: "Add to an album" }).click();
  await page.getByRole("button", { name: /^Lake/ }).click();
  await expect.poll(async () => Object.keys(await lake.hashes())).toContain("e.jpg");
  await page.close();
  await album.discard();
});
