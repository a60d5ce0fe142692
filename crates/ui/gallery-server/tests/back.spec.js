// Back closes the uppermost thing, and what closes in another way leaves no entry in the history.
import { expect, test } from "./harness/index.js";
import { viewerOf } from "./harness/viewer.js";
import { inWorld } from "./harness/world.js";

/**
 * Waits until the history has this many entries of open things above that of the address.
 * @type {(page: import("@playwright/test").Page, depth: number) => Promise<void>}
 */
const hasDepth = (page, depth) => expect.poll(() => page.evaluate(() => history.state?.depth ?? 0)).toBe(depth);

test("Back closes a question, the editor, the details and the viewer in turn", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 2 });
  await open(alice, "#/albums");
  const { viewer, details, control } = viewerOf(page);
  await page.getByRole("heading", { name: album.name, exact: true }).click();
  await page.getByRole("link", { name: /^photo-/ }).first().click();
  await control("Details").click();
  await hasDepth(page, 1);

  // The address changes under the open details.
  const first = page.url();
  await viewer.press("ArrowRight");
  await expect(page).not.toHaveURL(first);
  const second = page.url();

  const [editor, question] = [page.locator("dialog.editor"), page.getByRole("dialog", { name: "Discard your changes?" })];
  await viewer.press("f");
  await editor.getByRole("button", { name: "Vivid" }).click();
  await page.goBack();
  await expect(question).toBeVisible();
  await page.goBack();
  // A dialog is hidden at once, but gives its answer only with the next frame, when it also leaves the page.
  await expect(page.getByText("Discard your changes?")).toHaveCount(0);
  await page.goBack();
  await question.getByRole("button", { name: "Discard" }).click();
  await expect(editor).toHaveCount(0);
  await hasDepth(page, 1);

  await page.goBack();
  await expect(details).toBeHidden();
  await expect(viewer).toBeVisible();
  await expect(page).toHaveURL(second);

  // Closing the viewer with its details takes both entries away.
  await control("Details").click();
  await viewer.press("Escape");
  await expect(page).toHaveURL(new RegExp(`${album.id}$`));
  await page.goBack();
  await expect(page).toHaveURL(/#\/albums$/);
});

test("Back ends a choice after its dialog, and a link or a reload leaves no dead entry @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 2 });
  await open(alice, "#/albums");
  const inAlbum = new RegExp(`${album.id}$`);
  const chosen = page.getByRole("checkbox", { name: /^photo-/, checked: true });
  async function choose() {
    await page.getByRole("link", { name: /^photo-/ }).first().press("x");
    await hasDepth(page, 1);
  }

  await page.getByRole("heading", { name: album.name, exact: true }).click();
  await choose();
  await page.keyboard.press("?");
  await hasDepth(page, 2);
  await page.goBack();
  await expect(page.getByRole("dialog")).toHaveCount(0);
  await expect(chosen).toHaveCount(1);
  await page.goBack();
  await expect(chosen).toHaveCount(0);
  await expect(page).toHaveURL(inAlbum);

  await choose();
  await page.reload();
  await hasDepth(page, 0);
  await choose();
  await page.getByRole("navigation").getByRole("link", { name: "Map" }).first().click();
  await expect(page).toHaveURL(/map$/);
  await page.goBack();
  await expect(page).toHaveURL(inAlbum);
  await page.goForward();
  await expect(page).toHaveURL(/map$/);
  await page.goBack();
  await page.goBack();
  await expect(page).toHaveURL(/#\/albums$/);
});

test("Back closes a menu, and a dialog that leads on leaves one entry @desktop", async ({ page, open, newHome }) => {
  const user = await newHome();
  await user.start("--register", "--user", user.name, "--password-file", inWorld("password"));
  await user.run("create-album", "Summer");
  await open(user, "#/albums");
  await page.getByRole("button", { name: "More for Summer" }).click();
  await hasDepth(page, 1);
  await page.goBack();
  await expect(page.getByRole("menu")).toHaveCount(0);

  const entries = () => page.evaluate(() => history.length);
  const before = await entries();
  await page.getByRole("button", { name: "New album" }).click();
  await page.keyboard.type("Winter\n");
  await expect(page.getByRole("heading", { name: "Winter", level: 1 })).toBeVisible();
  // The album's entry has replaced the one that the menu left for Forward.
  expect(await entries()).toBe(before);
  await page.goBack();
  await expect(page).toHaveURL(/#\/albums$/);
  await hasDepth(page, 0);
});

test("an address that is entered while a dialog closes is not lost @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await open(alice, "#/albums");
  await page.getByRole("button", { name: "New album" }).click();
  await hasDepth(page, 1);

  await page.getByRole("dialog").evaluate((dialog, hash) => {
    dialog.addEventListener("close", () => (location.hash = hash));
    dialog.close();
  }, `#/album/${album.id}`);
  await page.getByRole("link", { name: /^photo-/ }).waitFor();
  await expect(page).toHaveURL(new RegExp(`${album.id}$`));
  await page.goBack();
  await expect(page).toHaveURL(/#\/albums$/);
  await hasDepth(page, 0);
});
