// What every family does first. The gate runs this in Firefox and WebKit too.
import { PASSWORD, expect, makeFilm, makePhotos, test } from "./harness/index.js";
import { viewerOf } from "./harness/viewer.js";
import { shownWords, typeAskedWords } from "./harness/words.js";

test("begin, add, look, play, comment, edit @desktop", async ({ page, open, newHome }) => {
  test.slow();
  const user = await newHome();
  const album = `Photos of ${user.name}`;
  const { slide, details, control } = viewerOf(page);
  const button = (name) => page.getByRole("button", { name, exact: true });
  const images = async () => (await user.run("--album", album, "get-metadata")).images;

  await test.step("begin", async () => {
    await open(user);
    await page.getByLabel("Your name").fill(user.name);
    await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
    await page.getByLabel("Password again").fill(PASSWORD);
    await page.keyboard.press("Enter");
    await expect(page.getByRole("heading", { name: album })).toBeVisible();
  });

  await test.step("add", async () => {
    const files = [...(await makePhotos(1)), await makeFilm({ taken: "2001-01-01T12:00:00" })];
    const [chooser] = await Promise.all([page.waitForEvent("filechooser"), button("Add").click()]);
    await chooser.setFiles(files);
    await expect(page.locator(".tile.loaded")).toHaveCount(2);
  });

  await test.step("keep the words", async () => {
    await button("Show the words").click();
    const words = await shownWords(page);
    await button("I have kept them").click();
    await typeAskedWords(page, words);
  });

  await test.step("look and play", async () => {
    await page.getByRole("link", { name: /^photo-1\.jpg/ }).click();
    await expect.poll(() => slide.locator("img").last().evaluate((it) => it.naturalWidth)).toBeGreaterThan(0);
    await page.keyboard.press("ArrowRight");
    await expect.poll(() => slide.locator("video").evaluate((it) => it.videoWidth && it.currentTime)).toBeGreaterThan(0);
    await page.keyboard.press("ArrowLeft");
    await expect(control("Edit")).toBeVisible();
  });

  await test.step("comment", async () => {
    await page.keyboard.press("c");
    await details.getByRole("textbox", { name: "Write a comment" }).fill("What a sky");
    await page.keyboard.press("Enter");
    await expect.poll(async () => (await images()).flatMap((it) => it.comments)).toMatchObject([{ text: "What a sky" }]);
  });

  await test.step("edit", async () => {
    await control("Edit").click();
    await button("Black and white").click();
    await button("Save").click();
    await expect(page.locator("dialog.editor")).toHaveCount(0);
    const { hash } = (await images()).find((it) => it.recipe === "grayscale");
    await expect(slide.locator("img").first()).toHaveAttribute("src", new RegExp(hash));
  });
});
