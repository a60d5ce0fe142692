// A guest's page: the timeline and the viewer of one album, for a browser that was never paired.
import { checkAccessible, expect, makePhotos, shot, test } from "./harness/index.js";

test("a guest looks at one album, until the link is ended", async ({ page, alice, sample, consoleErrors }) => {
  await alice.gallery();
  const link = await sample.run(alice, "--no-lan", "guest-link");
  // A chat has copied the bracket along.
  await page.goto(`${link.url})`);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Summers");
  await expect(page.getByText("34 photos")).toBeVisible();
  await expect(page.getByRole("navigation")).toHaveCount(0);
  await expect(page.getByRole("button", { name: /^(Add|Invite|Share|Choose)/ })).toHaveCount(0);
  await checkAccessible(page);
  await shot(page, "guest");

  const tower = page.getByRole("link", { name: /^tower\.jpg/ });
  await tower.click();
  await expect(page).toHaveURL(/#\/photo\/[0-9a-f]{64}$/);
  await page.reload();
  await expect(page.getByRole("dialog")).toBeVisible();
  await page.getByRole("button", { name: "More", exact: true }).click();
  await expect(page.getByRole("menuitem", { name: "Download", exact: true })).toHaveCount(0);
  const [picture] = await Promise.all([page.waitForEvent("download"), page.getByRole("menuitem", { name: "Save the picture" }).click()]);
  expect(picture.suggestedFilename()).toBe("tower.jpg");
  await page.keyboard.press("Escape");
  await expect(tower).toBeFocused();

  consoleErrors.allow(/status of 410/);
  await alice.run("guest-links", "--end", link.id);
  await page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
  await expect(page.getByRole("heading", { name: "This link has ended" })).toBeVisible();
  await expect(page.locator("img")).toHaveCount(0);
  await checkAccessible(page);
  await shot(page, "guest-ended");
});

test("a guest adds and downloads if the link allows it @phone", async ({ page, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await alice.gallery();
  const link = await album.run(alice, "--no-lan", "guest-link", "--add", "--originals");
  await page.goto(link.url);
  const add = page.getByRole("button", { name: "Add", exact: true });
  expect(await add.evaluate((it) => innerWidth - it.getBoundingClientRect().right), "room beside the button").toBeGreaterThanOrEqual(8);
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), add.tap()]);
  await chooser.setFiles(await makePhotos([{ name: "from-a-guest.jpg", picture: 1 }]));
  await expect(page.getByRole("link", { name: /^from-a-guest\.jpg/ })).toBeVisible();

  const saved = [];
  page.on("download", (download) => saved.push(download.suggestedFilename()));
  await page.getByRole("button", { name: /^Choose all of/ }).tap();
  await page.getByRole("button", { name: "Download" }).tap();
  await expect.poll(() => saved.sort()).toEqual(["from-a-guest.jpg", "photo-1.jpg"]);
  await alice.run("guest-links", "--end", link.id);
});
