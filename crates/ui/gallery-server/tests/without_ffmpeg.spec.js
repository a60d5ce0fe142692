// Films on a machine that has no ffmpeg.
import { expect, makeFilm, shot, test } from "./harness/index.js";
import { viewerOf } from "./harness/viewer.js";
import { inWorld } from "./harness/world.js";

test("a guest's film gets its picture and plays; of another the page says what is missing @desktop @codecs", async ({ page, newHome, consoleErrors }) => {
  const dora = await newHome();
  dora.variables = { PATH: "/nowhere" };
  await dora.start("--register", "--user", dora.name, "--password-file", inWorld("password"));
  await dora.run("create-album", "Films");
  const films = [await makeFilm({ name: "phone.mov", seconds: 2 }), await makeFilm({ name: "old.mp4", seconds: 1, flags: ["-c:v", "mpeg4"] })];
  consoleErrors.allow(/status of (404|422)/);
  await page.goto((await dora.run("--no-lan", "guest-link", "--add")).url);
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), page.getByRole("button", { name: "Add", exact: true }).click()]);
  await chooser.setFiles(films);

  const [phone, old] = [/^phone\.mov/, /^old\.mp4/].map((name) => page.getByRole("link", { name }));
  await expect(phone.locator("img")).toHaveJSProperty("naturalWidth", 480);
  await expect(old).toHaveAttribute("data-missing", /ffmpeg/);
  await shot(page, "without-ffmpeg");

  const { slide } = viewerOf(page);
  await phone.click();
  await expect.poll(() => slide.locator("video").evaluate((it) => it.currentTime)).toBeGreaterThan(0);
  await page.keyboard.press("Escape");
  await old.click();
  await expect(slide).toContainText("ffmpeg is not installed");
  await shot(page, "without-ffmpeg-viewer");
});
