// A change in Photos is one change, in whichever albums the photos are by then. And a list offers and shows only what is so.
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { Album } from "../harness/albums.js";
import { expect, fromAlbumMenu, test as base } from "../harness/index.js";
import { Member } from "../harness/members.js";
import { photoAt } from "../harness/viewer.js";
import { nextNumber } from "../harness/world.js";

/** @typedef {import("@playwright/test").Page} Page */

/** @param {Page} page @param {string} name */
const tile = (page, name) => page.locator(`.tile[aria-label^="${name}.jpg,"]`);
/** @param {Page} page @param {string} name */
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
/** @param {Page} page @param {...string} names */
async function choose(page, ...names) {
  await fromAlbumMenu(page, "Choose photos");
  for (const name of names) await tile(page, name).click();
}

/** A user with the private album `camera` (a, b, c), and the album `family`, which has bob and a copy of a. */
const test = base.extend({
  library: async ({ bob }, use) => {
    const user = await Member.named(`fern${nextNumber()}`);
    const photos = [..."abc"].map((name, index) => ({ name: `${name}.jpg`, taken: `2024-07-14T${19 - index}:00:00` }));
    const camera = await Album.make(user, { name: "Camera", photos });
    const family = await Album.make(user, { name: "Family", photos: 0, members: { bob: "contributor" } });
    await camera.run(user, "copy-image", "a.jpg", "--to", family.id);
    await family.sync();

    const namesIn = async (album) => Object.keys(await album.hashes()).sort().map((name) => name[0]).join("");
    await use({ user, camera, family, inBoth: () => expect.poll(() => Promise.all([camera, family].map(namesIn))) });

    await user.stop("SIGKILL");
    await bob.run("--yes", "quit-album", family.id);
  },
});

test("the trash counts seventy photos of two albums once, and restores and deletes all of them @desktop", async ({ page, open }) => {
  const user = await Member.named(`fern${nextNumber()}`);
  const albums = [await Album.make(user, { name: "Camera", photos: 70 }), await Album.make(user, { name: "Best", photos: 0 })];
  await albums[0].run(user, "copy-image", "*.jpg", "--to", albums[1].id);
  const counts = (command) => expect.poll(() => Promise.all(albums.map(async (album) => (await album.run(user, command)).total)));

  await open(user, "#/all");
  await fromAlbumMenu(page, "Choose photos");
  await press(page, "All");
  await expect(page.getByText("70 chosen")).toBeVisible();
  await press(page, "Move to the trash");
  await press(page, "Remove");
  await expect(page.getByText("Moved 70 photos to the trash of Best and Camera")).toBeVisible();

  await open(user, "#/trash");
  await expect(page.getByText(/^70 photos · /)).toBeVisible();
  await press(page, "Choose all");
  await press(page, "Restore");
  await expect(page.getByText("Restored 70 photos")).toBeVisible();
  await counts("get-images").toEqual([70, 70]);

  await press(page, "Undo");
  await counts("trash").toEqual([70, 70]);
  await expect(page.getByText(/^70 photos · /)).toBeVisible();
  await press(page, "Choose all");
  await press(page, "Delete permanently");
  const question = page.getByRole("dialog", { name: "Delete 70 photos permanently?" });
  await expect(question).toContainText("No other computer has 70 of them");
  await question.getByRole("button", { name: "Delete permanently" }).click();
  await expect(page.getByText("Deleted 70 photos permanently")).toBeVisible();
  await counts("trash").toEqual([0, 0]);
  await page.close();
  await user.stop("SIGKILL");
});

test("stars and the trash reach an album that the photo has entered since it was chosen @desktop", async ({ library: { user, camera, family, inBoth }, page, open }) => {
  await open(user, "#/all");
  await choose(page, "b");
  await camera.run(user, "copy-image", "b.jpg", "--to", family.id);

  await press(page, "Give stars");
  await page.getByRole("menuitem", { name: "3 stars" }).click();
  await expect(page.getByText("3 stars for b.jpg · This counts in Camera and Family")).toBeVisible();
  expect((await family.run(user, "info", "b.jpg")).image.rating.mine).toBe(3);

  await press(page, "Move to the trash");
  await press(page, "Remove");
  await inBoth().toEqual(["ac", "a"]);
});

test("Restore takes back only the last removal, so a photo is not shared again @desktop", async ({ library: { user, camera, family, inBoth }, page, open }) => {
  for (const album of [family, camera]) await album.run(user, "remove-image", "a.jpg");
  await open(user, "#/trash");
  await expect(page.getByText(/^1 photo · /)).toBeVisible();
  await press(page, "Choose all");
  await press(page, "Restore");

  await expect(page.getByText("Still in Camera")).toBeVisible();
  await inBoth().toEqual(["abc", ""]);
});

test("Undo under one album's Activity takes a shift back in both, and is offered only for what can be undone @desktop", async ({ library, bob, page, open }) => {
  const { user, camera, family } = library;
  const hours = () => expect.poll(() => Promise.all([camera, family].map(async (album) => (await album.run(user, "info", "a.jpg")).image.taken.slice(11, 13))));
  await family.run(bob, "rate-image", "a.jpg", "2");
  await family.sync();
  await open(user, "#/all");
  await choose(page, "a");
  await press(page, "Change the date");
  await page.getByLabel("Or shift by").fill("-7h");
  await page.keyboard.press("Enter");
  await hours().toEqual(["12", "12"]);

  await open(user, `#/album/${family.id}/activity`);
  const undos = page.getByRole("region", { name: "What happened" }).getByRole("button", { name: "Undo" });
  await expect(undos, "the shift and the copy").toHaveCount(2);
  await undos.first().click();
  await hours().toEqual(["19", "19"]);
});

test("Photos has the place, the stars and the box of a member, and agrees with the Map @desktop", async ({ library: { user, camera, family }, bob, page, open }) => {
  await camera.run(user, "set-place", "a.jpg", "--to", "Oslo");
  await family.run(bob, "set-place", "a.jpg", "--to", "Rome");
  await family.run(bob, "rate-image", "a.jpg", "2");
  await family.run(bob, "filter", "a.jpg", "hide:100,100,100,100", "--show");
  await family.sync();

  const covered = (await family.run(user, "info", "a.jpg")).image.stack.shows.hash;
  const addressOfCovered = new RegExp(`${family.id}/(small|large)/${covered}`);

  await open(user, "#/all");
  await expect(tile(page, "a").locator("img")).toHaveAttribute("src", addressOfCovered);
  await tile(page, "a").click();
  await expect(page.locator("[data-place=current] .viewer-picture")).toHaveAttribute("src", addressOfCovered);
  await press(page, "Details");
  await expect(page.locator("[data-fact=place]")).toContainText("Rome");
  await expect(page.getByText("2.0 from 1 member")).toBeVisible();
  await expect(page.getByText("What was cropped or hidden can still be seen in Camera.")).toBeVisible();

  await open(user, "#/map");
  await expect(page.getByRole("button", { name: "Rome, Italy: 1 photo" }).first()).toBeVisible();
  await expect(page.getByText("Oslo")).toHaveCount(0);
});

test("the viewer lights no stars that were not stored @desktop", async ({ library: { user, camera }, page, open, consoleErrors }) => {
  consoleErrors.allow(/api\/(command|image)|ERR_FAILED/);
  await open(user, photoAt(camera, (await camera.hashes())["b.jpg"]));
  await press(page, "Details");
  await expect(page.getByText("Added by")).toBeVisible();
  const lit = page.getByRole("group", { name: "Your stars" }).locator(".filled");

  await page.route(/api\/(command|image)/, (route) => route.abort());
  await page.keyboard.press("4");
  await expect(page.getByText("There is no answer from calotype")).toBeVisible();
  await expect(lit).toHaveCount(0);

  await page.unroute(/api\/(command|image)/);
  await page.keyboard.press("4");
  await expect(lit).toHaveCount(4);
});

test("a search ends the choice of what it hides, and the order by name keeps the hearts @desktop", async ({ library: { user, camera }, page, open }) => {
  await camera.run(user, "rate-image", "c.jpg", "5");
  await open(user, `#/album/${camera.id}`);
  await press(page, "Search");
  await tile(page, "a").click({ modifiers: ["Control"] });
  await expect(page.getByText("1 chosen")).toBeVisible();
  await page.getByRole("searchbox").fill("b.*");
  await expect(page.locator(".tile")).toHaveCount(1);
  await expect(page.getByText("1 chosen")).toBeHidden();

  await page.getByRole("searchbox").fill("");
  await expect(page.locator(".tile")).toHaveCount(3);
  await page.getByLabel("Order").selectOption("By name");
  await expect(page.getByRole("heading", { name: "July 2024" })).toHaveCount(0);
  await expect(tile(page, "c")).toHaveAccessibleName(/Favourite/);
});

test("a contributor is offered the trash only for their own photos @desktop", async ({ library: { family }, bob, page, open }) => {
  const own = await Album.make(bob, { photos: [{ name: "d.jpg", picture: 9 }] });
  await own.run(bob, "copy-image", "d.jpg", "--to", family.id);
  await open(bob, `#/album/${family.id}`);
  await choose(page, "a");
  await expect(page.getByRole("button", { name: "Add to an album" })).toBeVisible();
  await expect(page.getByRole("button", { name: "Remove from the album" })).toHaveCount(0);

  await tile(page, "d").click();
  await press(page, "Remove from the album");
  await expect(page.getByText(/^Removed d\.jpg from the album · Not done: a\.jpg/)).toBeVisible();
  await page.close();
  await own.discard();
});

test("the trash of one album restores to it alone, and a deletion from two albums is one question and one row @desktop", async ({ library, page, open }) => {
  const { user, camera, inBoth } = library;
  await camera.run(user, "remove-image", "a.jpg", "--all-albums");
  await open(user, `#/album/${camera.id}/trash`);
  await press(page, "Choose all");
  await press(page, "Restore");
  await inBoth().toEqual(["abc", ""]);

  await press(page, "Undo");
  await inBoth().toEqual(["bc", ""]);
  await open(user, "#/trash");
  await press(page, "Choose all");
  await press(page, "Delete permanently");
  const question = page.getByRole("dialog", { name: "Delete 1 photo permanently?" });
  await expect(question).toContainText("you can cancel the deletion");
  await expect(question).not.toContainText("nothing can bring that back");
  await question.getByRole("button", { name: "Delete permanently" }).click();

  const rows = page.locator(".purges li");
  await expect(rows).toHaveCount(1);
  await expect(rows).toContainText(/Camera and Family|Family and Camera/);
  await press(page, "Cancel deletion");
  await expect(rows).toHaveCount(0);
});

test("Choose all in the trash means those that are not loaded too @desktop", async ({ page, open }) => {
  const user = await Member.named(`fern${nextNumber()}`);
  const album = await Album.make(user, { name: "Camera", photos: 125 });
  await album.run(user, "remove-image", "*.jpg", "--yes");

  await open(user, "#/trash");
  await press(page, "Choose all");
  await expect(page.getByText("125 chosen")).toBeVisible();
  await press(page, "Restore");
  await expect(page.getByText("Restored 125 photos")).toBeVisible();
  await page.close();
  await user.stop("SIGKILL");
});

test("Photos finds a smaller copy in another album, and that album gets the best one after a question @desktop", async ({ library, page, open }) => {
  const { user, camera, family, inBoth } = library;
  const folder = await mkdtemp(join(tmpdir(), "smaller-"));
  await camera.run(user, "save", "b.jpg", join(folder, "b.jpg"));
  await promisify(execFile)("convert", [join(folder, "b.jpg"), "-resize", "70%", "-strip", join(folder, "x.jpg")]);
  await family.run(user, "add-image", join(folder, "x.jpg"));
  await rm(folder, { recursive: true });

  await open(user, "#/all");
  await fromAlbumMenu(page, "Duplicates");
  await page.getByRole("listitem", { name: "Copies of b.jpg" }).getByRole("button", { name: "Keep the best" }).click();
  await expect(page.getByRole("dialog")).toContainText("This goes into Family (bob)");
  await press(page, "Replace the copies");
  await inBoth().toEqual(["abc", "ab"]);
  expect((await family.run(user, "comments", "b.jpg")).comments).toEqual([]);

  await press(page, "Undo");
  await inBoth().toEqual(["abc", "ax"]);
});
