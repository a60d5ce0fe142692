// Naming people, and the list of them.
import { MARKUP, checkAccessible, expect, shot, test } from "../harness/index.js";
import { photoAt, viewerOf } from "../harness/viewer.js";

const photos = ["a.jpg", "b.jpg", "c.jpg"].map((name) => ({ name }));

test("a box that is drawn on a turned photo lies on the same spot of its file", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos });
  await album.run(alice, "turn", "a.jpg", "90");
  await album.run(alice, "name-person", MARKUP, "a.jpg", "--box", "0.6,0.1,0.2,0.3");
  const { details, control } = viewerOf(page);
  await open(alice, photoAt(album, (await album.hashes())["a.jpg"]));
  await control("Details").click();
  await details.getByRole("button", { name: "Name a person" }).click();
  const dialog = page.getByRole("dialog", { name: "Name a person" });
  await expect(dialog.locator(".face-box").first()).toHaveText(MARKUP);
  await dialog.getByRole("img").evaluate((picture) => picture.decode());
  await dialog.locator(".face-frame").hover();
  const { x, y, width, height } = await dialog.getByRole("img").boundingBox();
  expect(height).toBeGreaterThan(width);
  // From right to left, and over the edge.
  await page.mouse.move(x + 0.4 * width, y + 0.3 * height);
  await page.mouse.down();
  await page.mouse.move(x - 10, y + 0.1 * height);
  await page.mouse.up();
  await page.keyboard.type("Grandma");
  await checkAccessible(page);
  await shot(page, "people-drawing");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(details.getByRole("list", { name: "People" }).getByRole("link")).toHaveText([MARKUP, "Grandma"]);
  await shot(page, "people-details");
  const { people } = await album.run(alice, "people", "a.jpg");
  expect(people[1].face.box).toEqual([0.1, 0.6, 0.2, 0.4].map((part) => expect.closeTo(part, 1.5)));

  await control(`This is not ${MARKUP}`).click();
  await expect(details.getByRole("link", { name: MARKUP })).toBeHidden();
  await details.getByRole("link", { name: "Grandma" }).click();
  await expect(page.getByRole("heading", { name: "Grandma" })).toBeVisible();
  await expect(page.locator(".tile")).toHaveCount(1);
});

test("people are renamed, merged, split, hidden and forgotten", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos });
  await open(alice, `#/album/${album.id}/people`);
  await expect(page.getByRole("heading", { name: "Nobody is named yet" })).toBeVisible();
  await album.run(alice, "name-person", "Oma", "a.jpg", "b.jpg", "--box", "0.4,0.3,0.2,0.3");
  await album.run(alice, "name-person", MARKUP, "b.jpg", "c.jpg");
  const cards = page.getByRole("list", { name: "People" }).getByRole("link");
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  const choose = async (opener, name) => {
    await press(opener);
    await page.getByRole("menuitem", { name }).click();
  };
  const type = async (name) => {
    await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill(name);
    await press("Save");
  };
  const tick = async (name) => {
    await page.getByRole("checkbox", { name }).check();
    await press("OK");
  };
  await expect(cards).toHaveText([`${MARKUP}2 photos`, "Oma2 photos"]);
  await checkAccessible(page);
  await shot(page, "people");

  await choose(`More for ${MARKUP}`, "Rename");
  await type("Bo/50%");
  await choose("More for Bo/50%", "The same person as…");
  await tick("Oma");
  await expect(cards).toHaveText(["Bo/50%3 photos"]);
  await choose("More for Bo/50%", "Oma is somebody else");
  await expect(cards).toHaveCount(2);

  await cards.first().click();
  await expect(page.locator(".tile")).toHaveCount(2);
  await choose("More", "Together with…");
  await tick("Oma");
  await expect(page.locator(".tile")).toHaveCount(1);
  await shot(page, "people-together");
  await page.goBack();
  await expect(page.locator(".tile")).toHaveCount(2);
  await choose("More", "Choose photos");
  await press("All");
  await choose("More for the chosen photos", "This is somebody else");
  await type("Cy");
  await expect(page.locator(".tile")).toHaveCount(0);
  await page.goBack();

  await choose("More for Cy", "Hide");
  await expect(cards).toHaveText(["Oma2 photos"]);
  await page.getByLabel("Show hidden people").check();
  await choose("More for Oma", "Forget");
  await press("Forget");
  await expect(cards).toHaveText(["Cy2 photos"]);
  await press("Undo");
  await expect(cards).toHaveCount(2);
});
