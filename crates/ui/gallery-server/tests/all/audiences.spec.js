// A photo that is in a private album and in the family's: its conversations, its corrections and its edits. And the next album.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { Album } from "../harness/albums.js";
import { checkAccessible, expect, fromAlbumMenu, newFolder, shot, test as base } from "../harness/index.js";
import { Member } from "../harness/members.js";
import { nextNumber } from "../harness/world.js";

/** @typedef {import("@playwright/test").Page} Page */

/** @param {Page} page @param {string} name */
const tile = (page, name) => page.locator(`.tile[aria-label^="${name}.jpg,"]`);
/** @param {Page} page @param {string} name */
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

/** @param {Page} page @param {...string} entries That of each menu on the way. */
async function fromViewerMenu(page, ...entries) {
  await page.locator("dialog.viewer").getByRole("button", { name: "More", exact: true }).click();
  for (const name of entries) await page.getByRole("menuitem", { name, exact: true }).click();
}

/** Answers the question about what Family hides. @param {Page} page @param {string} answer @param {string} [shotName] */
async function answerQuestion(page, answer, shotName) {
  const question = page.getByRole("dialog", { name: "Show what was hidden?" });
  await expect(question).toContainText("It is hidden in Family.");
  if (shotName) await shot(page, shotName);
  await question.getByRole("button", { name: answer }).click();
  await expect(question).toBeHidden();
}

/** A user with the private album `camera` (a, b, c), and the album `family`, which has bob and a copy of a. */
const test = base.extend({
  library: async ({ bob }, use) => {
    const user = await Member.named(`erin${nextNumber()}`);
    const photos = [..."abc"].map((name, index) => ({ name: `${name}.jpg`, taken: `2024-07-14T${19 - index}:00:00` }));
    const camera = await Album.make(user, { name: "Camera", photos });
    const family = await Album.make(user, { name: "Family", photos: 0, members: { bob: "contributor" } });
    await camera.run(user, "copy-image", "a.jpg", "--to", family.id);
    await family.sync();

    const info = async (album, name = "a.jpg") => (await album.run(user, "info", name)).image;
    const commentsIn = async (album) => (await info(album)).comments?.map(({ text }) => text) ?? [];
    await use({ user, camera, family, info, commentsIn });

    await user.stop("SIGKILL");
    await bob.run("--yes", "quit-album", family.id);
  },
});

test("each album has its own conversation under the photo, and only a tick takes other people's comments along", async ({ library, bob, page, open }) => {
  const { user, camera, family, commentsIn } = library;
  await family.run(bob, "comment", "a.jpg", "Who is that?");
  await family.sync();
  await open(user, "#/all");
  await tile(page, "a").click();
  await press(page, "Details");

  await expect(page.getByRole("region", { name: "Comments in Family" })).toContainText("Who is that?");
  await page.getByRole("textbox", { name: "Write a comment in Family" }).fill("Grandma");
  await page.keyboard.press("Enter");
  await expect.poll(() => commentsIn(family)).toEqual(["Who is that?", "Grandma"]);
  await page.getByRole("textbox", { name: "Write a comment in Camera" }).fill("Print this");
  await page.keyboard.press("Enter");
  await expect.poll(() => commentsIn(camera)).toEqual(["Print this"]);
  expect(await commentsIn(family)).toHaveLength(2);
  await checkAccessible(page);
  await shot(page, "audiences-conversations");

  const club = await Album.make(user, { name: "Club", photos: 0 });
  for (const [isTicked, count] of [[false, 1], [true, 2]]) {
    await open(user, `#/album/${family.id}`);
    await tile(page, "a").click();
    await fromViewerMenu(page, "Add to an album");
    await page.getByRole("checkbox", { name: /those of other people/ }).setChecked(isTicked);
    await shot(page, "audiences-add");
    await page.getByRole("button", { name: /^Club/ }).click();
    await expect.poll(() => commentsIn(club).catch(() => [])).toHaveLength(count);
    await club.run(user, "undo");
  }

  await open(user, `#/album/${camera.id}`);
  await tile(page, "a").click();
  await fromViewerMenu(page, "Add to an album");
  await page.getByRole("button", { name: /^Club/ }).click();
  await expect.poll(() => commentsIn(club).catch(() => null), "what was written in a private album stays there").toEqual([]);
});

test("a turn, a date and a caption go to every album, each with one Undo", async ({ library: { user, camera, family, info }, page, open }) => {
  const inBoth = (key) => expect.poll(async () => [(await info(camera))[key], (await info(family))[key]]);
  await family.run(user, "--no-lan", "guest-link");
  await open(user, "#/all");
  await tile(page, "a").click();

  await fromViewerMenu(page, "Change…", "Turn right");
  await expect(page.getByText("This counts in Camera and Family")).toBeVisible();
  await inBoth("turn").toEqual([90, 90]);
  await press(page, "Undo");
  await expect.poll(async () => Boolean((await info(camera)).turn || (await info(family)).turn)).toBe(false);

  await fromViewerMenu(page, "Change…", "Change the date");
  await page.getByLabel("Day", { exact: true }).fill("1974-08-17");
  await press(page, "Change");
  await inBoth("taken").toEqual(Array(2).fill(expect.stringMatching(/^1974-08-17/)));

  await press(page, "Details");
  await expect(page.getByText(/This goes into .*Family/).first()).toBeVisible();
  await page.getByRole("textbox", { name: "Caption" }).fill("In both");
  await page.keyboard.press("Enter");
  await inBoth("caption").toEqual(["In both", "In both"]);

  await family.run(user, "caption", "a.jpg", "For all of us");
  await page.getByRole("textbox", { name: "Caption" }).blur();
  await expect(page.getByRole("textbox", { name: "Caption" })).toHaveValue("For all of us");
});

test("the viewer in Photos shows a member's correction, and the next one starts from it", async ({ library, bob, page, open }) => {
  const { user, camera, family, info } = library;
  await open(user, "#/all");
  await tile(page, "a").click();
  await press(page, "Details");

  await family.run(bob, "set-date", "a.jpg", "--shift", "-7h");
  await family.run(bob, "turn", "a.jpg", "right");
  await expect(page.locator("[data-fact=calendar]")).toContainText("12:00 · set by a member");
  await expect(page.getByText("Turned by 90°")).toBeVisible();
  await shot(page, "audiences-corrected");

  await fromViewerMenu(page, "Change…", "Turn left");
  await expect(page.getByText("Turned by")).toBeHidden();
  expect([(await info(camera)).turn ?? 0, (await info(family)).turn ?? 0]).toEqual([0, 0]);
});

test("a correction counts in Photos even if the album that disagrees cannot be changed @desktop", async ({ library: { user, camera }, bob, page, open }) => {
  const club = await Album.make(bob, { name: "Club", photos: 0, members: { [user.name]: "contributor" } });
  await camera.run(user, "copy-image", "b.jpg", "--to", club.id);
  await club.sync();
  await club.run(bob, "set-role", user.name, "viewer");
  await club.run(bob, "turn", "b.jpg", "right");
  await club.sync();

  await open(user, "#/all");
  await tile(page, "b").click();
  await press(page, "Details");
  await expect(page.getByText("Turned by 90°")).toBeVisible();
  await fromViewerMenu(page, "Change…", "Turn left");

  await expect(page.getByText("Unchanged in Club, where you can only look")).toBeVisible();
  await expect(page.getByText("Turned by")).toBeHidden();
  await page.close();
  await club.discard();
});

test("adding from Photos warns of originals, takes the covered picture, and counts only new photos", async ({ library, bob, page, open }) => {
  const { user, camera, family, info } = library;
  await family.run(bob, "filter", "a.jpg", "hide:100,100,100,100", "--show");
  await family.sync();
  const club = await Album.make(user, { name: "Club", photos: 0 });

  await open(user, `#/album/${club.id}`);
  await press(page, "Choose from Photos");
  await expect(page.getByText("The original of an edited photo goes along too")).toBeVisible();
  await tile(page, "a").click();
  await press(page, "Add to Club");
  await expect.poll(() => info(club).then(({ stack }) => stack?.shows?.has_box, () => false)).toBe(true);
  await club.run(user, "undo");

  // Nothing is asked while the album is private.
  await club.run(user, "--no-lan", "guest-link");
  await open(user, `#/album/${camera.id}`);
  await tile(page, "a").click();
  await fromViewerMenu(page, "Add to an album");
  await page.getByRole("button", { name: /^Club/ }).click();
  await answerQuestion(page, "Cancel", "audiences-hidden");
  expect(await club.hashes()).toEqual({});
  await page.goto("about:blank");

  await camera.run(user, "caption", "a.jpg", "Only for me");
  await open(user, `#/album/${camera.id}`);
  await fromAlbumMenu(page, "Choose photos");
  for (const name of "ab") await tile(page, name).click();
  await press(page, "Add to an album");
  await page.getByRole("button", { name: /^Family/ }).click();
  await expect(page.getByText("Copied 1 photo to Family")).toBeVisible();
  expect((await info(family)).caption).toBeFalsy();
});

test("what another album hides is downloaded unasked, and is neither made small nor shared", async ({ library, bob, page, open, consoleErrors }) => {
  consoleErrors.allow(/status of 403.*api\/download$/);
  const { user, camera, family } = library;
  await family.run(bob, "filter", "a.jpg", "hide:100,100,100,100", "--show");
  await family.sync();
  const downloads = [];
  page.on("download", (download) => downloads.push(download.suggestedFilename()));
  await page.addInitScript(() => Object.assign(navigator, { canShare: () => true, share: async () => (window.wasShared = true) }));

  await open(user, `#/album/${camera.id}`);
  await tile(page, "a").click();
  await fromViewerMenu(page, "Download");
  await expect.poll(() => downloads).toEqual(["a.jpg"]);
  await page.locator("dialog.viewer").getByRole("button", { name: "Share", exact: true }).press("Enter");
  await expect(page.getByText(/a\.jpg: withheld, as the album Family hides/)).toBeVisible();
  expect(await page.evaluate(() => window.wasShared)).toBeUndefined();

  await page.goto("about:blank");
  await open(user, `#/album/${camera.id}`);
  await fromAlbumMenu(page, "Download as JPEG…");
  await page.getByRole("radio", { name: /^Small/ }).check();
  await expect(page.getByRole("checkbox", { name: /^Remove the place/ })).toBeChecked();
  await page.getByRole("dialog").getByRole("button", { name: "Download" }).click();
  await expect(page.getByText(/a\.jpg: withheld, as the album Family hides/)).toBeVisible();
  expect(downloads).toEqual(["a.jpg"]);
});

test("Photos downloads the picture of the album that covers a photo @desktop", async ({ library: { user, family }, bob, page, open }) => {
  await family.run(bob, "filter", "a.jpg", "hide:100,100,100,100", "--show");
  await family.sync();
  const downloadIn = async (list) => {
    await page.goto("about:blank");
    await open(user, list);
    await tile(page, "a").click();
    const [download] = await Promise.all([page.waitForEvent("download"), fromViewerMenu(page, "Download")]);
    return readFileSync(await download.path());
  };

  expect((await downloadIn("#/all")).equals(await downloadIn(`#/album/${family.id}`))).toBe(true);
});

test("an invitation asks about what another album hides, and a guest link withholds it", async ({ library: { user, camera, family }, bob, page, open, isMobile }) => {
  await family.run(bob, "filter", "a.jpg", "hide:100,100,100,100", "--show");
  await family.sync();

  const ways = {
    async guests() {
      await page.getByRole("button", { name: "Somebody here" }).click();
      await press(page, "Make the link");
      await expect.poll(async () => (await camera.run(user, "guest-links")).links).toHaveLength(1);
    },
    async members() {
      await page.getByRole("button", { name: "A member" }).click();
      await press(page, "Make a code");
      await answerQuestion(page, "Cancel", "audiences-whole-members");
    },
  };
  for (const share of Object.values(ways)) {
    await page.goto("about:blank");
    await open(user, `#/album/${camera.id}`);
    await (isMobile ? fromAlbumMenu(page, "Share") : press(page, "Share"));
    await share();
  }
  expect((await camera.run(user, "guest-link", "--yes")).withheld).toMatchObject([{ name: "a.jpg" }]);
});

test("in Photos, downloads and the editor have a member's turn and date", async ({ library: { user, camera, family, info }, bob, page, open }) => {
  await family.run(bob, "set-date", "a.jpg", "--shift", "-7h");
  await family.run(bob, "turn", "a.jpg", "right");
  await family.sync();
  await open(user, "#/all");
  await tile(page, "a").click();

  const [download] = await Promise.all([page.waitForEvent("download"), fromViewerMenu(page, "Download")]);
  const tags = execFileSync("exiftool", ["-s3", "-Orientation", "-DateTimeOriginal", await download.path()], { encoding: "utf8" });
  expect(tags).toBe("Rotate 90 CW\n2024:07:14 12:00:00\n");

  const isUpright = (picture) => expect.poll(() => picture.evaluate((it) => it.naturalWidth && it.naturalWidth < it.naturalHeight));
  await press(page, "Edit");
  await page.getByRole("tab", { name: "Crop" }).click();
  await press(page, "Square");
  const { width, height } = await info(camera);
  await isUpright(page.locator("dialog.editor .tool-picture:visible").first()).toBe(width > height);
  await shot(page, "audiences-editor-turned");

  await press(page, "More ways to save");
  await page.getByRole("menuitem", { name: "Save as a new photo" }).click();
  const name = (await page.getByText(/^Saved as /).textContent()).slice("Saved as ".length);
  expect(await info(camera, name)).toMatchObject({ turn: 90, taken: "2024-07-14T12:00:00" });
  expect((await info(camera)).turn ?? 0, "a crop does not change the album's turn").toBe(0);

  // The edit rotates the file, and has to be turned on top of that as the photo was in the editor.
  await press(page, "Turn right");
  await press(page, "Save");
  await expect(page.getByText("Saved in Camera")).toBeVisible();
  const { images } = await user.run("get-images", "--all-albums", "--name", "a.jpg");
  expect(images[0].stack.shows.turn).toBe(90);
});

test("a rotation of several photos starts from the turn in sight @desktop", async ({ library: { user, family }, bob, page, open }) => {
  await family.run(bob, "turn", "a.jpg", "right");
  await family.sync();
  await open(user, "#/all");
  await tile(page, "a").click({ modifiers: ["Control"] });
  await tile(page, "b").click();

  await press(page, "Apply a filter");
  await page.getByRole("tab", { name: "More" }).click();
  await page.getByRole("tabpanel").getByRole("button", { name: /^(rotate|turn)/i }).click();
  await press(page, "Edit 2 photos");
  await expect(page.getByText("Edited 2 photos")).toBeVisible();

  const { images } = await user.run("get-images", "--all-albums", "--name", "a.*");
  expect(images.find((image) => image.recipe === "rotate:90").turn).toBe(90);
});

test("an upload into a shared album leaves out what another album hides", async ({ library: { user, camera, family }, bob, page, open }) => {
  await family.run(bob, "filter", "a.jpg", "hide:150,150,100,100", "--show");
  await family.sync();
  const file = join(newFolder(), "a.jpg");
  await camera.run(user, "save", "a.jpg", file);
  const club = await Album.make(user, { name: "Club", photos: [{ picture: 5 }], members: { bob: "viewer" } });

  await open(user, `#/album/${club.id}`);
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), press(page, "Add")]);
  await chooser.setFiles(file);
  await expect(page.getByRole("list", { name: "Not added" })).toContainText("album Family hides a part");
  expect(await club.hashes()).not.toHaveProperty(["a.jpg"]);
  await shot(page, "audiences-upload-hidden");
});

test("a new photo that is made of another one asks about what another album hides @desktop", async ({ library: { user, camera, family }, bob, page, open }) => {
  await family.run(bob, "filter", "a.jpg", "hide:150,150,100,100", "--show");
  await family.sync();
  await open(user, `#/album/${camera.id}`);
  await tile(page, "a").click();

  await press(page, "Edit");
  await page.getByRole("tab", { name: "Crop" }).click();
  await press(page, "Square");
  await press(page, "More ways to save");
  await page.getByRole("menuitem", { name: "Save as a new photo" }).click();
  await answerQuestion(page, "Cancel");
});

test("a photo that was removed from two albums together is one photo in the trash", async ({ library: { user, camera, family }, page, open }) => {
  await user.run("remove-image", "a.jpg", "--all-albums");
  await open(user, "#/trash");
  await page.getByRole("checkbox", { name: /^a\.jpg/ }).check();
  await expect(page.getByText(/From (Camera and Family|Family and Camera)/)).toBeVisible();
  await press(page, "Restore");

  await expect(page.getByText("Restored 1 photo")).toBeVisible();
  for (const album of [camera, family]) expect(await album.hashes()).toHaveProperty(["a.jpg"]);
});

test("the trash asks before it returns a photo to a shared album in place of another", async ({ library: { user, camera, family }, page, open }) => {
  await camera.run(user, "remove-image", "a.jpg");
  // The times of removals are in seconds.
  const second = Math.floor(Date.now() / 1000);
  await expect.poll(() => Math.floor(Date.now() / 1000)).toBeGreaterThan(second);
  await family.run(user, "remove-image", "a.jpg");

  await open(user, "#/trash");
  await page.getByRole("checkbox", { name: /^a\.jpg/ }).check();
  await press(page, "Restore");
  const question = page.getByRole("dialog", { name: "Share these photos?" });
  await expect(question).toContainText("a.jpg would return to a shared album, and not to Camera.");
  await shot(page, "audiences-restore-question");
  await question.getByRole("button", { name: "Cancel" }).click();
  await expect(question).toBeHidden();
  expect(await family.hashes()).not.toHaveProperty(["a.jpg"]);

  await page.getByRole("checkbox", { name: /^a\.jpg/ }).check();
  await press(page, "Restore");
  await question.getByRole("button", { name: "Share anyway" }).click();
  await expect(page.getByText("Restored 1 photo")).toBeVisible();
  expect(await family.hashes()).toHaveProperty(["a.jpg"]);
});

test("after a crop the page names the album that still shows the rest, and one tap crops it there", async ({ library, bob, page, open }) => {
  const { user, camera, family } = library;
  const shownIn = async (album, member) => (await album.run(member, "get-images", "--name", "a.jpg")).images[0].stack?.shows?.hash;
  await open(user, "#/all");
  await tile(page, "a").click();
  await press(page, "Edit");
  await page.getByRole("tab", { name: "Crop" }).click();
  await press(page, "Square");
  await press(page, "Save");

  await expect(page.locator(".toast")).toContainText("What was cropped or hidden can still be seen in Family.");
  expect(await shownIn(family, user)).toBeUndefined();
  await shot(page, "audiences-edit");
  await page.locator(".toast").getByRole("button", { name: "Show it there too" }).click();

  await expect(page.getByText("The edit is now shown in Family too")).toBeVisible();
  await family.sync();
  expect(await shownIn(family, bob)).toBe(await shownIn(camera, user));
});

test("deleting an album counts the photos that are in no other, and keeps them", async ({ library: { user, camera }, page, open }) => {
  await open(user, `#/album/${camera.id}`);
  await fromAlbumMenu(page, "Delete the album");
  await expect(page.getByRole("dialog")).toContainText("2 photos are in no other album");
  await page.getByRole("checkbox", { name: "Keep them in a private album" }).check();
  await checkAccessible(page);
  await shot(page, "audiences-delete");
  await page.getByRole("dialog").getByRole("button", { name: /^Delete/ }).click();

  await expect(page.getByText("Copied 2 photos to Camera (kept)")).toBeVisible();
  const { images } = await user.run("get-images", "--album", "Camera (kept)", "--sort", "name");
  expect(images.map(({ name }) => name)).toEqual(["b.jpg", "c.jpg"]);
});

test("the next album starts with earlier members, and takes photos from Photos", async ({ library: { user }, page, open }) => {
  await open(user, "#/albums");
  await press(page, "New album");
  await page.getByLabel("Name of the album").fill("Rome");
  await page.getByRole("checkbox", { name: "Start with the members of an earlier album" }).check();
  await expect(page.getByRole("dialog")).toContainText("All that is added will be seen by bob.");
  await checkAccessible(page);
  await shot(page, "audiences-new-album");
  await press(page, "Make it");

  await press(page, "Choose from Photos");
  await tile(page, "b").click();
  await shot(page, "audiences-choose");
  await press(page, "Add to Rome");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Rome");
  await expect(page.locator(".tile")).toHaveCount(1);

  const { members } = await user.run("members", "--album", "Rome");
  expect(members.map((member) => member.user).sort()).toEqual(["bob", user.name]);
  await user.run("--yes", "remove-user", "bob", "--album", "Rome");
});

test("a description reaches an open page, and a photo is downloaded as a JPEG", async ({ library: { user, family }, page, open }) => {
  await open(user, `#/album/${family.id}`);
  await tile(page, "a").waitFor();

  // The page may not listen for news yet when its first photo is there.
  let attempt = 0;
  await expect(async () => {
    await family.run(user, "describe-album", `${"Two weeks in July, by train. ".repeat(8)}The end. ${++attempt}`);
    await expect(page.getByText("The end.")).toBeVisible({ timeout: 3000 });
  }).toPass({ timeout: 60_000 });
  await shot(page, "audiences-description");

  await fromAlbumMenu(page, "Download as JPEG…");
  await page.getByRole("radio", { name: /^Small/ }).check();
  await page.getByRole("checkbox", { name: /^Credit the uploader/ }).check();
  await page.getByLabel("JPEG quality").fill("40");
  await page.getByLabel("Numbered file names").fill("weekend-##");
  await checkAccessible(page);
  await shot(page, "audiences-jpeg");
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("dialog").getByRole("button", { name: "Download" }).click()]);
  expect(execFileSync("exiftool", ["-s3", "-FileType", await download.path()], { encoding: "utf8" })).toBe("JPEG\n");
  expect(download.suggestedFilename()).toBe("weekend-01.jpg");
  expect(execFileSync("exiftool", ["-s3", "-JPEGQualityEstimate", "-Creator", await download.path()], { encoding: "utf8" })).toMatch(/^40\n.+\n$/);
});

test("a finger that was held chooses the photos over which it is dragged @phone @devtools", async ({ library: { user }, page, open }) => {
  await open(user, "#/all");
  const middleOf = async (name) => {
    const { x, y, width, height } = await tile(page, name).boundingBox();
    return { x: x + width / 2, y: y + height / 2 };
  };
  const session = await page.context().newCDPSession(page);
  const touch = (type, ...touchPoints) => session.send("Input.dispatchTouchEvent", { type, touchPoints });

  await touch("touchStart", await middleOf("a"));
  await expect(page.getByText("1 chosen")).toBeVisible();
  for (const name of "bc") await touch("touchMove", await middleOf(name));
  await touch("touchEnd");
  await expect(page.getByText("3 chosen")).toBeVisible();
});

test("the slideshow's speed is chosen while it runs, and is remembered @desktop", async ({ library: { user }, page, open }) => {
  await open(user, "#/all");
  await fromAlbumMenu(page, "Slideshow");
  await page.mouse.move(300, 300);
  await press(page, "Speed of the slideshow");
  await shot(page, "audiences-speed");
  await page.getByRole("menuitem", { name: "15 seconds for each photo" }).click();

  expect(await page.evaluate(() => Object.entries(localStorage).find(([key]) => key.includes("slideshow-seconds"))?.[1])).toContain("15");
});
