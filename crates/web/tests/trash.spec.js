// The trash.
import { MARKUP, checkAccessible, expect, shot, test } from "./harness/index.js";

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
  await expect(carols.getByRole("main").locator("button:visible, input")).toHaveCount(0);
  await carols.close();

  await page.getByRole("checkbox", { name: /^a\.jpg/ }).press("Space");
  await checkAccessible(page);
  await shot(page, "trash");
  await page.getByRole("button", { name: "Restore" }).press("Enter");
  await expect(page.getByRole("checkbox")).toHaveCount(3);
  expect(Object.keys(await album.hashes())).toEqual(["a.jpg"]);

  const trashed = async () => (await album.run(alice, "trash")).images.map(({ name }) => name).sort();
  await page.getByRole("checkbox", { name: /^b\.jpg/ }).check();
  await page.getByRole("button", { name: "Delete for good" }).click();
  await expect(page.getByRole("dialog", { name: "Delete 1 photo for good?" })).toContainText("b.jpg");
  await shot(page, "trash-question");
  // Enter alone must not delete.
  await page.keyboard.press("Enter");
  expect(await trashed()).toContain("b.jpg");
  await page.getByRole("button", { name: "Delete for good" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete for good" }).click();
  await expect(page.getByText(/may still be on .*carol’s laptop/)).toBeVisible();
  expect(await trashed()).toEqual([`${MARKUP}.jpg`, "c.jpg"]);
  await shot(page, "trash-deleted");
  await page.getByRole("button", { name: "Call back" }).click();
  await expect.poll(async () => [...(await trashed()), ...Object.keys(await album.hashes())]).toContain("b.jpg");

  await page.getByRole("button", { name: "Empty the trash" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete for good" }).click();
  await expect(page.getByRole("heading", { name: "The trash is empty" })).toBeVisible();
  expect(await trashed()).toEqual([]);
});

test("the question names what goes from the album, and a photo without any copy is called lost", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "lake.jpg" }, { name: "dunes.jpg" }] });
  await album.run(alice, "filter", "lake.jpg", "invert", "--as", "night.jpg");
  await album.run(alice, "remove-image", "lake.jpg", "--no-stacks");
  await open(alice, `#/album/${album.id}/trash`);
  await page.getByRole("checkbox", { name: /^lake\.jpg/ }).check();
  await page.getByRole("button", { name: "Delete for good" }).click();
  await expect(page.getByRole("dialog")).toContainText("night.jpg is in the album, not in the trash");
  await shot(page, "trash-in-album");
  await page.getByRole("dialog").getByRole("button", { name: "Delete for good" }).click();
  await expect(page.getByText("Deleted 2 photos for good")).toBeVisible();

  await album.run(alice, "undo");
  await page.getByRole("checkbox", { name: /^lake\.jpg/ }).check();
  await page.getByRole("button", { name: "Restore" }).click();
  await expect(page.getByText("no member has the original of lake.jpg")).toBeVisible();
  await open(alice, `#/album/${album.id}`);
  await expect(page.getByRole("link", { name: /lost: no member has the original/ })).toHaveCount(1);
  await shot(page, "tile-lost");
});
