// Copies and room.
import { MARKUP, checkAccessible, expect, makePhotos, shot, test } from "./harness/index.js";

/** @param {import("@playwright/test").Page} page */
const counts = (page) => page.getByRole("list", { name: "Photos by their number of copies" }).getByRole("listitem");

test("the page names the computers that keep an album", async ({ page, open, carol, sample }) => {
  await open(carol, `#/album/${sample.id}/storage`);
  await expect(counts(page)).toHaveText([/On three or more/]);
  const computers = page.getByRole("list", { name: "Computers" }).getByRole("listitem");
  await expect(computers).toHaveText([/alice’s laptop\s*Here now/, /bob’s laptop\s*Here now/, /carol’s laptop\s*This computer/]);
  await checkAccessible(page);
  await shot(page, "storage");
});

test("what is only here is named and is not freed; room is freed and limited", async ({ page, open, alice, bob, newAlbum, consoleErrors }) => {
  const album = await newAlbum({ photos: 3, members: { bob: "contributor" } });
  // A member tells of its new files a moment after it has them.
  await expect.poll(async () => (await album.run(alice, "get-images", "--copies", "1")).total).toBe(0);
  await bob.stop();
  await album.run(alice, "--no-sync", "add-image", ...(await makePhotos([{ name: `${MARKUP}.jpg` }])));
  await open(alice, `#/album/${album.id}/storage`);
  await expect(counts(page)).toHaveText([/On two computers\s*3 files/, /On one computer only\s*1 file/]);
  await expect(page.getByRole("list", { name: "Photos without a second copy" }).getByRole("link")).toHaveText([`${MARKUP}.jpgOnly on this computer`]);
  await expect(page.getByRole("link", { name: "Safety of all albums" })).toHaveAttribute("href", "#/safety");
  await checkAccessible(page);
  await shot(page, "storage-at-risk");

  consoleErrors.allow(/status of \d+ .*api\/command/);
  const free = async () => {
    await page.getByRole("button", { name: "Free up space" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Free up space" }).click();
  };
  await free();
  await expect(page.getByText("Nothing was freed. Kept 4 originals")).toBeVisible();
  await bob.start();
  await expect(counts(page)).toHaveText([/On two computers\s*4 files/]);
  await free();
  await expect(page.getByText(/Kept 4 originals.*Photos that you added usually need/).last()).toBeVisible();
  await expect(page.getByText("4 of 4 on this computer")).toBeVisible();
  await album.run(alice, "storage", "copies", "1");
  await free();
  await expect(page.getByText("0 of 4 on this computer")).toBeVisible();
  await album.run(alice, "storage", "copies", "default");
  await expect(page.getByText("Only on bob’s laptop")).toHaveCount(4);
  await page.getByRole("button", { name: "Download all originals" }).click();
  await expect(page.getByText("4 of 4 on this computer")).toBeVisible();

  for (const [typed, shown, limit] of [["1.5", "of 1.5 GB used", 1.5e9], ["", "used, no limit", null]]) {
    await page.getByRole("button", { name: "Set a limit" }).click();
    await page.getByLabel("Limit in GB").fill(typed);
    await page.keyboard.press("Enter");
    await expect(page.getByText(shown)).toBeVisible();
    expect((await album.run(alice, "storage")).limit).toBe(limit);
  }
});
