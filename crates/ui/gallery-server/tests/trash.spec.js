// The trash.
import { Album } from "./harness/albums.js";
import { MARKUP, checkAccessible, expect, shot, test } from "./harness/index.js";
import { inWorld } from "./harness/world.js";

test("photos are restored, deleted for good and called back; a viewer only looks", async ({ page, open, newPage, alice, carol, newAlbum }) => {
  const names = ["a.jpg", "b.jpg", "c.jpg", `${MARKUP}.jpg`];
  const album = await newAlbum({ photos: names.map((name) => ({ name })), members: { carol: "viewer" } });
  await open(alice, `#/album/${album.id}/trash`);
  await expect(page.getByRole("heading", { name: "The trash is empty" })).toBeVisible();
  await album.run(alice, "--yes", "remove-image", ...names);
  await expect(page.getByRole("checkbox")).toHaveCount(4);
  await expect(page.getByText(`${MARKUP}.jpg`)).toBeVisible();
  await expect(page.locator("img[src=x]")).toHaveCount(0);

  const carols = await newPage();
  await open(carol, `#/album/${album.id}/trash`, carols);
  await expect(carols.getByText("a.jpg")).toBeVisible();
  await expect(carols.locator(".page.trash").locator("button:visible:not([aria-label^='Look at']), input")).toHaveCount(0);
  await carols.getByRole("button", { name: "Look at a.jpg" }).click();
  await expect.poll(() => carols.getByRole("dialog").getByRole("img", { name: "a.jpg" }).evaluate((picture) => picture.naturalWidth)).toBeGreaterThan(0);
  await shot(carols, "trash-large");
  await carols.close();

  await page.getByRole("checkbox", { name: /^a\.jpg/ }).press("Space");
  await checkAccessible(page);
  await shot(page, "trash");
  await page.getByRole("button", { name: "Restore" }).press("Enter");
  await expect(page.getByRole("checkbox")).toHaveCount(3);
  expect(Object.keys(await album.hashes())).toEqual(["a.jpg"]);

  const trashed = async () => (await album.run(alice, "trash")).images.map(({ name }) => name).sort();
  await page.getByRole("checkbox", { name: /^b\.jpg/ }).check();
  await page.getByRole("button", { name: "Delete permanently" }).click();
  await expect(page.getByRole("dialog", { name: "Delete 1 photo permanently?" })).toContainText("b.jpg");
  await shot(page, "trash-question");
  // Enter alone must not delete.
  await page.keyboard.press("Enter");
  expect(await trashed()).toContain("b.jpg");
  await page.getByRole("button", { name: "Delete permanently" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete permanently" }).click();
  await expect(page.getByText(/may still be on .*carol’s laptop/)).toBeVisible();
  expect(await trashed()).toEqual([`${MARKUP}.jpg`, "c.jpg"]);
  await shot(page, "trash-deleted");
  await page.getByRole("button", { name: "Cancel deletion" }).click();
  await expect.poll(async () => [...(await trashed()), ...Object.keys(await album.hashes())]).toContain("b.jpg");

  await page.getByRole("button", { name: "Empty the trash" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete permanently" }).click();
  await expect(page.getByRole("heading", { name: "The trash is empty" })).toBeVisible();
  expect(await trashed()).toEqual([]);
});

test("the question names what goes from the album, and a photo without any copy is called lost", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "lake.jpg" }, { name: "dunes.jpg" }] });
  await album.run(alice, "filter", "lake.jpg", "invert", "--as", "night.jpg");
  await album.run(alice, "remove-image", "lake.jpg", "--no-stacks");
  await open(alice, `#/album/${album.id}/trash`);
  await page.getByRole("checkbox", { name: /^lake\.jpg/ }).check();
  await page.getByRole("button", { name: "Delete permanently" }).click();
  await expect(page.getByRole("dialog")).toContainText("night.jpg is in the album, not in the trash");
  await shot(page, "trash-in-album");
  await page.getByRole("dialog").getByRole("button", { name: "Delete permanently" }).click();
  await expect(page.getByText("Deleted 1 photo permanently")).toBeVisible();

  await album.run(alice, "undo");
  await page.getByRole("checkbox", { name: /^lake\.jpg/ }).check();
  await page.getByRole("button", { name: "Restore" }).click();
  await expect(page.getByText("no member has the original of lake.jpg")).toBeVisible();
  await open(alice, `#/album/${album.id}`);
  await expect(page.getByRole("link", { name: /lost: no member has the original/ })).toHaveCount(1);
  await shot(page, "tile-lost");
});

/** Starts a new member, whose trash has nothing of other tests. */
async function newMember(newHome) {
  const member = await newHome();
  await member.start("--register", "--user", member.name, "--password-file", inWorld("password"));
  return member;
}

test("one trash restores the photos of all albums, a deleted album and files that are set aside", async ({ page, open, newHome }) => {
  test.slow();
  const user = await newMember(newHome);
  const make = (name, ...photos) => Album.make(user, { name, photos: photos.map((photo) => ({ name: photo })) });
  const [lake, rome, winter, attic] = [await make("Lake", "boat.jpg", "pier.jpg", "swan.jpg"), await make("Rome", "forum.jpg"), await make("Winter", "snow.jpg"), await make("Attic", "old.jpg")];
  await lake.run(user, "--yes", "remove-image", "boat.jpg");
  await rome.run(user, "--yes", "remove-image", "forum.jpg");
  await lake.run(user, "move-image", "pier.jpg", "--to", "Rome");
  await lake.run(user, "filter", "swan.jpg", "sepia+blur:2");
  await lake.run(user, "undo");
  for (const look of ["vivid", "golden", "soft"]) await lake.run(user, "filter", "swan.jpg", look, "--show");
  for (const album of [winter, attic]) await user.run("--yes", "delete-album", album.id);

  await open(user, "#/albums");
  await page.getByRole("link", { name: "Trash" }).click();
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Leave the album: Attic" }).click();
  await dialog.getByRole("button", { name: "Leave the album" }).click();
  await expect(page.getByText("From Attic")).toBeVisible();

  await page.reload();
  const removed = page.getByRole("list", { name: "Removed photos" }).getByRole("listitem");
  await expect(removed).toHaveCount(2);
  await expect(page.getByRole("main")).not.toContainText(/sepia|pier/);
  await expect(page.getByText("3 earlier edits")).toBeVisible();
  await page.getByText("1 photo was moved to another album").click();
  await expect(page.getByRole("list", { name: "Moved photos", exact: true })).toContainText(/pier\.jpg.*Now in Rome/);
  await checkAccessible(page);
  await shot(page, "trash-moved");
  await page.getByRole("heading", { name: "Trash", level: 1 }).scrollIntoViewIfNeeded();
  await shot(page, "trash-all");

  await page.getByRole("checkbox", { name: /^boat/ }).check();
  await page.goBack();
  await expect(page.getByRole("checkbox", { name: /^boat/ })).not.toBeChecked();

  await page.getByRole("checkbox", { name: /^boat/ }).check();
  await page.getByRole("checkbox", { name: /^forum/ }).check();
  await page.getByRole("button", { name: "Restore", exact: true }).click();
  await expect(page.getByText("Restored 2 photos")).toBeVisible();
  expect(Object.keys(await rome.hashes()).sort()).toEqual(["forum.jpg", "pier.jpg"]);
  await page.getByRole("button", { name: "Undo" }).click();
  await expect(removed).toHaveCount(2);

  await page.getByRole("button", { name: "Restore: Winter" }).click();
  await expect(page.getByRole("heading", { name: "Deleted albums" })).toBeHidden();
  expect((await user.run("list")).albums.find(({ name }) => name === "Winter").deleted).toBeFalsy();

  // Enter alone must not send the files to an album.
  await page.getByRole("button", { name: "Restore: From Attic" }).click();
  await checkAccessible(page);
  await shot(page, "trash-set-aside");
  await page.keyboard.press("Enter");
  expect(Object.keys(await lake.hashes())).not.toContain("old.jpg");
  await page.reload();

  await page.getByRole("button", { name: "Restore: From Attic" }).click();
  await dialog.getByRole("button", { name: "New album" }).click();
  await dialog.getByRole("button", { name: "Make it" }).click();
  await expect(page.getByText("Restored 1 photo to Attic")).toBeVisible();
  await expect(page.getByRole("heading", { name: "Set aside" })).toBeHidden();
  expect((await user.run("get-images", "--album", "Attic")).images).toMatchObject([{ name: "old.jpg", local: true }]);

  await page.getByLabel("Show the trash of").selectOption("Rome (1)");
  await expect(removed).toHaveText([/^forum\.jpg/]);
  await page.getByLabel("Show the trash of").selectOption("All albums");
  await expect(removed).toHaveCount(2);

  await page.getByRole("button", { name: "Empty the trash" }).click();
  await expect(dialog).toContainText("Moved photos stay in their new albums.");
  await expect(dialog).not.toContainText("sepia");
  await dialog.getByRole("button", { name: "Delete permanently" }).click();
  await expect(page.getByRole("heading", { name: "The trash is empty" })).toBeVisible();
  await expect(page.getByRole("main")).not.toContainText("sepia");
  expect(Object.keys(await rome.hashes())).toEqual(["pier.jpg"]);
});

test("files that are set aside are deleted only after a question @desktop", async ({ page, open, newHome }) => {
  const user = await newMember(newHome);
  const album = await Album.make(user, { name: "Attic", photos: [{ name: "old.jpg" }] });
  await user.run("--yes", "delete-album", album.id);

  // The album's own menu restores it too.
  await open(user, `#/album/${album.id}`);
  await page.getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name: "Restore the album" }).click();
  await expect(page.getByText("This album was deleted.")).toHaveCount(0);
  await user.run("--yes", "delete-album", album.id);

  await open(user, "#/trash");
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Leave the album: Attic" }).click();
  await dialog.getByRole("button", { name: "Leave the album" }).click();

  await page.getByRole("button", { name: "Delete permanently: From Attic" }).click();
  await expect(dialog).toContainText("They may be the last copies.");
  await page.keyboard.press("Enter");
  expect((await user.run("storage")).set_aside).toHaveLength(1);

  await page.getByRole("button", { name: "Delete permanently: From Attic" }).click();
  await dialog.getByRole("button", { name: "Delete permanently" }).click();
  await expect(page.getByRole("heading", { name: "The trash is empty" })).toBeVisible();
  expect((await user.run("storage")).set_aside).toEqual([]);
});
