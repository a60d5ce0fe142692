// Typed text stays until it is saved or cancelled, and secrets are never stored.
import { expect, test } from "./harness/index.js";
import { photoAt, viewerOf } from "./harness/viewer.js";

/** @param {import("@playwright/test").Page} page */
const storedDrafts = (page) => page.evaluate(() => Object.entries(sessionStorage).flatMap(([key, text]) => (key.includes("draft") ? [text] : [])).sort());

test("a caption, a tag, a comment and a message outlast a reload and a change of view @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "caption", "photo-1.jpg", "Old");
  const address = await open(alice, photoAt(album, (await album.hashes())["photo-1.jpg"]));
  const { control, details } = viewerOf(page);
  const [caption, tag, comment] = ["Caption", "Add a tag", "Write a comment"].map((name) => details.getByLabel(name, { exact: true }));

  await control("Details").click();
  await expect(caption).toHaveValue("Old");
  await comment.fill("What a day");
  await tag.fill("lak");
  await caption.fill("--force");
  await page.reload();
  await control("Details").click();
  await expect(caption).toBeVisible();
  await expect(caption).toHaveValue("--force");
  await expect(tag).toHaveValue("lak");
  await expect(comment).toHaveValue("What a day");

  await caption.press("Enter");
  await expect(page.getByText("Caption saved")).toBeVisible();
  await comment.press("Enter");
  await expect(page.getByText("Comment added")).toBeVisible();
  expect(await storedDrafts(page)).toEqual(["lak"]);

  const message = page.getByRole("textbox", { name: "Message" });
  await page.goto(`${address}#/album/${album.id}/activity`);
  await message.fill("Hello");
  await page.goto(`${address}#/albums`);
  await expect(message).toHaveCount(0);
  await page.goBack();
  await expect(message).toHaveValue("Hello");
  await page.reload();
  await expect(message).toHaveValue("Hello");
  await message.press("Enter");
  await expect(page.getByRole("log")).toContainText("Hello");
  expect(await storedDrafts(page)).toEqual(["lak"]);
});

test("a dialog's text outlasts a stray click, Back and a reload, and goes when it is saved or cancelled @desktop", async ({ page, open, alice, newAlbum }) => {
  const [album, other] = [await newAlbum({ photos: 1 }), await newAlbum({ photos: 1 })];
  await open(alice, "#/albums");
  const text = page.getByLabel("Description");
  async function describe({ name }) {
    await page.getByRole("button", { name: `More for ${name}`, exact: true }).click();
    await page.getByRole("menuitem", { name: "Describe" }).click();
  }

  await describe(album);
  await text.fill("By the lake");
  await page.mouse.click(5, 5);
  await expect(text).toHaveValue("By the lake");
  await page.goBack();
  await expect(text).toHaveCount(0);

  await describe(other);
  await expect(text).toHaveValue("");
  await text.fill("Never mind");
  await page.getByRole("button", { name: "Cancel" }).click();
  await expect.poll(() => storedDrafts(page)).toEqual(["By the lake"]);

  await describe(album);
  await expect(text).toHaveValue("By the lake");
  await page.reload();
  await describe(album);
  await expect(text).toHaveValue("By the lake");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Description saved")).toBeVisible();
  expect(await storedDrafts(page)).toEqual([]);
});

test("the first page keeps its form for a code, and stores no secret @desktop", async ({ page, open, newHome }) => {
  await open(await newHome());
  const [name, password] = [page.getByLabel("Your name"), page.getByLabel("Password", { exact: true })];
  await name.fill("Zoë");
  await password.fill("hunter two");
  await page.getByRole("button", { name: "Join with a code" }).click();
  await page.getByLabel("Code or link").fill("7 carpet monkey");
  await expect(name).toHaveValue("Zoë");
  await expect(password).toHaveValue("hunter two");
  expect(await storedDrafts(page)).toEqual(["Zoë"]);

  await page.reload();
  await expect(name).toHaveValue("Zoë");
  await expect(password).toHaveValue("");

  await page.getByRole("button", { name: "I have an account" }).click();
  await page.getByRole("button", { name: /recovery words/ }).click();
  await page.getByLabel("Your recovery words").fill("abandon ability able");
  await page.getByLabel("Where your albums come from").selectOption("s3");
  await page.getByLabel("Key ID").fill("AKIA1");
  await page.getByLabel("Secret key").fill("sesame");
  await page.getByLabel("Bucket and folder").fill("s3://bucket/photos");
  for (const address of ["https://ann:sesa", "https://ann@example.org", "https://example.org/s/Ab3", "https://example.org/?sig=1"]) {
    await page.getByLabel("Endpoint").fill(address);
    expect(await storedDrafts(page), address).toEqual(["Zoë", "s3://bucket/photos"]);
  }
});
