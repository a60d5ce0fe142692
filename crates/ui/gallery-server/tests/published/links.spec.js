// An album's links after they were made: its mark, the view as a visitor, changing a link, and ending that of another member.
import { checkAccessible, expect, makePhotos, shot, test } from "../harness/index.js";
import { photoAt, viewerOf } from "../harness/viewer.js";

/** Nothing can listen on port 0. */
const NOWHERE = ["--url", "http://127.0.0.1:0"];

// Publishing remembers the web space, and other specs expect that alice has none.
test.afterEach(({ alice }) => alice.run("web-space", "--forget"));

test("a public album is marked, is seen as by a visitor, and its link is changed", async ({ page, open, newAlbum, alice }, info) => {
  const files = await makePhotos(["kept", "cropped", "private"].map((name, index) => ({ name: `${name}.jpg`, picture: index + 1 })));
  const album = await newAlbum({ name: "Garden", photos: 0, files });
  await album.run(alice, "tag", "best", "kept.jpg", "cropped.jpg");
  await album.run(alice, "filter", "cropped.jpg", "crop:0,0,40,40", "--as", "edit.jpg");
  await album.run(alice, "set-top", "edit.jpg");
  await album.run(alice, "remove-image", "edit.jpg", "--no-stacks", "--yes");
  await open(alice, `#/album/${album.id}`);
  await expect(page.getByRole("link", { name: /^kept/ })).toBeVisible();

  const { id, url } = await album.run(alice, "publish", info.outputPath("space"), ...NOWHERE, "--tag", "best", "--label", "Grandma");
  const mark = page.getByRole("button", { name: "Some photos have a link" });
  await expect(mark).toBeVisible();
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), page.getByRole("button", { name: "Add", exact: true }).click()]);
  await chooser.setFiles(await makePhotos([{ name: "new.jpg", picture: 4 }]));
  await expect(page.getByRole("region", { name: "Upload" })).toContainText(/Added 1 file.*may see new photos in Garden/);
  await shot(page, "public-album");

  await mark.click();
  const row = page.getByRole("list", { name: "Published links" });
  await expect(row).toContainText("With the tag best");
  await checkAccessible(page);
  await shot(page, "public-links");
  await page.getByRole("button", { name: "More for Grandma" }).click();
  await page.getByRole("menuitem", { name: "View as a visitor" }).click();
  await page.getByText("1 photo is withheld").click();
  await expect(page.getByText("cropped.jpg Its edit was removed.")).toBeVisible();
  await expect(page.locator(".tile")).toHaveCount(1);
  await expect.poll(() => page.locator(".tile img").evaluate((image) => image.naturalWidth)).toBeGreaterThan(0);
  await shot(page, "view-as-visitor");
  await page.getByRole("link", { name: /^kept/ }).click();
  await expect(page.getByRole("button", { name: "Details", exact: true })).toBeVisible();
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Done" }).click();

  await mark.click();
  await page.getByRole("button", { name: "More for Grandma" }).click();
  await page.getByRole("menuitem", { name: "Change the link" }).click();
  await page.getByLabel("Which photos").selectOption("All photos");
  await page.getByLabel("They may download originals").check();
  await shot(page, "change-link");
  await page.getByRole("button", { name: "Save" }).click();
  const question = page.getByRole("dialog", { name: "Visitors will get more" });
  await expect(question).toContainText(/2 more photos.*added later.*Originals/);
  await shot(page, "change-link-question");
  await question.getByRole("button", { name: "Change the link" }).click();
  await expect(row).toContainText("All photos · With originals");
  await page.getByRole("button", { name: "More for Grandma" }).click();
  await page.getByRole("menuitem", { name: "Details and QR code" }).click();
  await expect(page.getByRole("dialog", { name: "Link for Grandma" })).toContainText("All photos · No password · With originals");
  expect((await album.run(alice, "published")).links[0].url).toBe(url);

  await open(alice, "#/albums");
  const card = page.locator(".album-card", { hasText: "Garden" });
  await expect(card).toContainText("Shared by link");
  await shot(page, "public-card");
  await alice.run("published", "--end", id);
  await expect(card).not.toContainText("Shared by link");
});

test("the owner ends the guest link of another member, whose computer confirms it @desktop", async ({ page, open, newAlbum, alice, bob }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "contributor" } });
  await album.run(bob, "--no-lan", "guest-link");
  await open(alice, `#/album/${album.id}`);

  const mark = page.getByRole("button", { name: "Shared by link" });
  await mark.click();
  const rows = page.getByRole("list", { name: "Links of other computers" }).getByRole("listitem");
  await expect(rows).toHaveText(/bob’s guest link/);
  await rows.getByRole("button", { name: "End bob’s guest link" }).click();
  await page.getByRole("dialog", { name: "End this link?" }).getByRole("button", { name: "End the link" }).click();

  await expect(page.locator(".public-mark")).toBeHidden();
  expect((await album.run(bob, "guest-links")).links).toEqual([]);
});

test("taking a crop back says that a link may show it @desktop", async ({ page, open, newAlbum, alice }, info) => {
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "filter", "photo-1.jpg", "crop:0,0,40,40", "--as", "edit.jpg");
  await album.run(alice, "set-top", "edit.jpg");
  const { id } = await album.run(alice, "publish", info.outputPath("space"), ...NOWHERE);

  await open(alice, `#/album/${album.id}/activity`);
  await page.getByRole("listitem").filter({ hasText: "chose which version" }).getByRole("button", { name: "Undo" }).click();
  await page.getByRole("button", { name: "Show it anyway" }).click();
  await expect(page.getByText("A link or TV may show the new picture too.")).toBeVisible();
  await alice.run("published", "--end", id);
});

test("changing an edit says that a link may show it, and the first edit does not @desktop", async ({ page, open, newAlbum, alice }, info) => {
  const album = await newAlbum({ photos: 1 });
  const { "photo-1.jpg": hash } = await album.hashes();
  const { id } = await album.run(alice, "publish", info.outputPath("space"), ...NOWHERE);
  await open(alice, photoAt(album, hash));

  const { control, frame } = viewerOf(page);
  const editor = page.locator("dialog.editor");
  const saveEdit = async (recipe) => {
    await control("Edit").press("Enter");
    await editor.getByRole("textbox", { name: "As text" }).fill(recipe);
    await editor.getByRole("button", { name: "Save", exact: true }).click();
  };

  await saveEdit("crop:0,0,40,40");
  await expect(editor).toHaveCount(0);
  await expect(page.getByText(/^Saved in .*\. The original is kept\.$/)).toBeVisible();
  await expect(frame).toHaveCSS("--ratio", "1");

  await saveEdit("crop:0,0,80,40");
  await page.getByRole("button", { name: "Show it anyway" }).click();
  await expect(editor).toHaveCount(0);
  await expect(page.getByText("A link or TV may show the new picture too.")).toBeVisible();
  await shot(page, "edit-changed-in-public");
  await alice.run("published", "--end", id);
});
