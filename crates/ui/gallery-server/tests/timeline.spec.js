// The timeline of an album: what it shows, choosing photos, and what can be done with them.
import { readFileSync } from "node:fs";
import { MARKUP, checkAccessible, expect, fromAlbumMenu, makePhotos, shot, test } from "./harness/index.js";
import { isScreenFull, measureScreen, withoutShortDays } from "./harness/screen.js";

/** @typedef {import("@playwright/test").Page} Page */

/** @param {Page} page @param {string} name */
const tile = (page, name) => page.locator(`.tile[aria-label^="${name},"]`);
/** @param {Page} page */
const names = (page) => page.locator(".tile").evaluateAll((tiles) => tiles.map((it) => it.ariaLabel.split(",")[0]));
/** @param {Page} page */
const chosen = (page) => page.getByRole("toolbar", { name: "Chosen photos" });
/** @param {Page} page @param {string} name */
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

/** Three days, the newest first. */
const DAYS = [14, 14, 14, 13, 13, 12].map((day, index) => ({ name: `${"abcdef"[index]}.jpg`, taken: `2024-07-${day}T${19 - index}:00:00` }));
const ALL = DAYS.map((photo) => photo.name);

test("an album has its head, and full rows under the days and months", async ({ page, open, alice, sample, isMobile }) => {
  await open(alice, `#/album/${sample.id}`);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Summers");
  await expect(page.getByText("Jun 2019 – Jul 2024 · 34 photos")).toBeVisible();
  await expect(page.getByText("Where we were when it was warm")).toBeVisible();
  await expect(page.getByRole("link", { name: "3 members, 3 here now" })).toBeVisible();
  await expect(page.getByRole("heading", { name: "July 2024" })).toBeVisible();
  expect((await names(page)).slice(0, 4)).toEqual([expect.stringMatching(/^lake/), "live.jpg", "tower.jpg", "waves.mp4"]);
  await expect(page.locator(".tile").first()).toHaveAccessibleName(/14 July 2024, 2 files/);
  await expect(tile(page, "live.jpg")).toHaveAccessibleName(/Live Photo/);
  await expect(tile(page, "tower.jpg")).toHaveAccessibleName(/Favourite/);
  await expect(tile(page, "waves.mp4").locator(".tile-kind span")).toHaveAttribute("data-text", "0:04");
  await expect(page.locator(".timeline-canvas")).not.toContainText(".jpg");

  await page.waitForFunction(isScreenFull);
  const { rows, width, share } = await measureScreen(page);
  for (const row of rows.slice(0, -1)) {
    expect(Math.abs(row.at(-1).right - row[0].left - width), "a row is full").toBeLessThanOrEqual(1);
    expect(row.length).toBeGreaterThanOrEqual(isMobile && withoutShortDays(rows).includes(row) ? 3 : 2);
  }
  expect(share).toBeGreaterThan(0.7);
  await checkAccessible(page);
  await shot(page, "timeline");

  await page.getByRole("slider").press("End");
  await expect(tile(page, "undated.jpg")).toBeInViewport();
  await expect(page.getByRole("heading", { name: "No date" })).toBeAttached();
  await expect(page.getByRole("link", { name: `${MARKUP}.jpg, ${MARKUP}` })).toBeVisible();
  await expect(page.locator("img[src=x]")).toHaveCount(0);
  await expect(page.getByRole("button", { name: "Add", exact: true })).toBeInViewport();
  await shot(page, "timeline-end");

  await tile(page, "undated.jpg").click();
  await expect(page).toHaveURL(/\/photo\/[0-9a-f]{64}$/);
  await expect(page.getByRole("dialog")).toBeVisible();
  await page.goBack();
  await expect(page.getByRole("dialog")).toHaveCount(0);
  await expect(tile(page, "undated.jpg")).toBeFocused();
});

test("the list is narrowed to this day, a name or a tag, and put in another order @desktop", async ({ page, open, carol, sample }) => {
  await open(carol, `#/album/${sample.id}`);
  await expect(page.getByText(/^You may see/)).toBeVisible();
  await expect(page.getByRole("button", { name: /^(Add|Invite)$/ })).toHaveCount(0);
  const onThisDay = page.getByRole("button", { name: /^On this day/ });
  await onThisDay.click();
  await expect(tile(page, "on-this-day.jpg")).toBeVisible();
  await expect(page.getByText(/ found$/)).toBeVisible();
  await onThisDay.click();

  await page.keyboard.press("/");
  await page.keyboard.type("TOWER");
  await expect.poll(() => names(page)).toEqual(["tower.jpg"]);
  await page.keyboard.type("z");
  await expect(page.getByText("No photo here matches “TOWERz”.")).toBeVisible();
  await checkAccessible(page);
  await shot(page, "timeline-nothing");
  await page.getByRole("searchbox").fill("");
  await page.getByLabel("Kind").selectOption("Videos only");
  await expect.poll(() => names(page)).toEqual(["waves.mp4"]);
  await page.getByLabel("Kind").selectOption("");
  await page.getByLabel("Tag", { exact: true }).selectOption("holiday");
  await expect.poll(() => names(page)).toEqual([expect.stringMatching(/^lake/), "tower.jpg"]);
  await page.getByLabel("Order").selectOption("Best rated first");
  await expect.poll(async () => (await names(page))[0]).toBe("tower.jpg");
  await page.getByRole("searchbox").press("Escape");
  await expect.poll(async () => (await names(page))[2]).toBe("tower.jpg");

  await tile(page, "tower.jpg").press("x");
  await expect(chosen(page).getByRole("button", { name: "Download" })).toBeVisible();
  await expect(chosen(page).getByRole("button", { name: /trash|Tag/ })).toHaveCount(0);
});

test("photos chosen with the mouse are changed together, and each change is undone @desktop", async ({ page, open, alice, newAlbum, consoleErrors }) => {
  const [album, other] = [await newAlbum({ photos: DAYS }), await newAlbum({ photos: 0 })];
  const images = async (of = album) => Object.fromEntries((await of.run(alice, "get-images")).images.map((image) => [image.name, image]));
  const fromMenu = async (opener, item) => {
    await press(page, opener);
    await page.getByRole("menuitem", { name: item }).click();
  };
  const undo = async () => {
    await press(page, "Undo");
    await expect(page.getByText(/^Undone/)).toBeVisible();
  };
  await open(alice, `#/album/${album.id}`);
  await expect(tile(page, "a.jpg")).toHaveAccessibleName(/only the copy on this computer counts/);
  await tile(page, "b.jpg").click({ position: { x: 18, y: 18 } });
  await tile(page, "e.jpg").click({ modifiers: ["Shift"] });
  await expect(chosen(page)).toContainText("4 chosen");
  await checkAccessible(page);
  await shot(page, "timeline-choice");
  await press(page, "End the choice");
  await press(page, "Choose all of Sat, 13 Jul");
  await expect(page.getByRole("checkbox", { checked: true })).toHaveCount(2);

  await fromMenu("Give stars", "4 stars");
  await expect(tile(page, "e.jpg")).toHaveAccessibleName(/4 stars/);
  await undo();
  await expect(tile(page, "e.jpg")).not.toHaveAccessibleName(/stars/);

  await press(page, "Tag");
  await page.getByRole("textbox", { name: "Tag" }).fill("on the way");
  await checkAccessible(page);
  await page.keyboard.press("Enter");
  await expect(page.getByText("Tagged 2 photos with “on the way”")).toBeVisible();
  expect((await album.run(alice, "tags")).tags).toEqual([{ tag: "on the way", images: 2, photos: 2 }]);
  await undo();

  await press(page, "Change the date");
  await page.getByLabel("Day", { exact: true }).fill("2025-01-02");
  await checkAccessible(page);
  await shot(page, "timeline-date");
  await press(page, "Change");
  await expect.poll(() => names(page)).toEqual(["d.jpg", "e.jpg", "a.jpg", "b.jpg", "c.jpg", "f.jpg"]);
  await undo();
  await expect.poll(() => names(page)).toEqual(ALL);

  await fromMenu("More for the chosen photos", "Set the place");
  const place = page.getByRole("textbox", { name: "Place" });
  consoleErrors.allow(/status of 404 .*api\/command/);
  await place.fill("Xyzzyq");
  await page.keyboard.press("Enter");
  await expect(page.getByText("The place “Xyzzyq” is not known")).toBeVisible();
  await expect(place).toHaveValue("Xyzzyq");
  await place.fill("Home");
  await expect(page.getByRole("radio", { name: /^Home, Washington/ }), "a namesake is seen before it is set").toBeVisible();
  await place.fill("Roma");
  await expect(page.getByRole("radio", { name: /^Rome, .*Italy/ })).toBeChecked();
  await checkAccessible(page);
  await shot(page, "timeline-place");
  await page.keyboard.press("Enter");
  await expect(page.getByText(/Set the place of 2 photos: Rome/)).toBeVisible();
  expect((await album.run(alice, "places")).places).toMatchObject([{ town: "Rome", images: 2 }]);
  await undo();

  await press(page, "Turn right");
  await expect(tile(page, "d.jpg").locator("img")).toHaveAttribute("src", /turn=90\b/);
  await undo();
  await expect(tile(page, "d.jpg").locator("img")).toHaveAttribute("src", /turn=0\b/);

  const [download] = await Promise.all([page.waitForEvent("download"), press(page, "Download")]);
  expect([download.suggestedFilename(), await download.failure()]).toEqual([`${album.name}.zip`, null]);

  await press(page, "Add to an album");
  await page.getByRole("button", { name: other.name }).click();
  await expect(page.getByText(`Copied 2 photos to ${other.name}`)).toBeVisible();
  await expect(chosen(page)).toBeHidden();
  await expect(page.getByRole("button", { name: "Open the album" })).toBeVisible();
  expect(Object.keys(await images(other)).sort()).toEqual(["d.jpg", "e.jpg"]);
  await undo();
  expect(await images(other)).toEqual({});

  await tile(page, "d.jpg").click({ modifiers: ["Control"] });
  await tile(page, "e.jpg").click();
  await fromMenu("More for the chosen photos", "Move to another album");
  await page.getByRole("button", { name: other.name }).click();
  await expect.poll(() => names(page)).toEqual(["a.jpg", "b.jpg", "c.jpg", "f.jpg"]);
  await undo();
  await expect.poll(() => names(page)).toEqual(ALL);

  await tile(page, "c.jpg").click({ modifiers: ["Control"] });
  await fromMenu("More for the chosen photos", "Use as the album's cover");
  await expect(page.getByText("c.jpg is the album's cover")).toBeVisible();
  await tile(page, "f.jpg").click();
  await press(page, "Apply a filter");
  await page.getByRole("dialog").getByRole("button", { name: /^sepia/i }).click();
  await press(page, "Edit 2 photos");
  await expect(page.getByRole("link", { name: /2 files/ })).toHaveCount(2);
  // The news may come before the answer, and until that Undo is the cover's.
  await expect(page.getByText("Edited 2 photos")).toBeVisible();

  // The archive has the two edits under the names of their photos, once in front of each and once in its directory.
  await expect(chosen(page)).toBeHidden();
  await tile(page, "c.jpg").click({ modifiers: ["Control"] });
  await tile(page, "f.jpg").click();
  const [edits] = await Promise.all([page.waitForEvent("download"), press(page, "Download")]);
  const archive = readFileSync(await edits.path(), "latin1");
  expect(archive.match(/[cf](\.sepia)?\.jpg/g).sort()).toEqual(["c.jpg", "c.jpg", "f.jpg", "f.jpg"]);
  await undo();
  await expect(page.getByRole("link", { name: /2 files/ })).toHaveCount(0);
});

test("nothing cuts or covers a count, a year, a label or a button, and no message speaks of bytes", async ({ page, open, alice, newAlbum, isMobile, consoleErrors }) => {
  const photos = ["2019-09-25", "2023-11-22", `2020-${new Date().toISOString().slice(5, 10)}`].map((day, index) => ({ name: `${index}.jpg`, taken: `${day}T12:00:00` }));
  const album = await newAlbum({ name: "Summers and winters with the whole family", photos, members: { bob: "viewer" } });
  const other = await newAlbum({ photos: 0 });
  await album.run(alice, "describe-album", "Where we were when it was warm, and where we went when it was not");
  await album.run(alice, "copy-image", "0.jpg", "--to", other.id);
  const expectWhole = (locator) => expect.poll(() => locator.evaluateAll((all) => all.length > 0 && all.every((it) => it.scrollWidth <= it.clientWidth))).toBe(true);
  await open(alice, `#/album/${album.id}`);
  await expect(page.getByRole("button", { name: "On this day" })).toBeVisible();
  await expectWhole(page.locator(".album-facts"));
  await shot(page, "timeline-head");

  await press(page, "Search");
  await expect(page.getByRole("button", { name: "Search", exact: true })).toBeHidden();
  await press(page, "Close the search");

  await tile(page, "1.jpg").click();
  await expect(page.locator(".viewer-title h2")).toContainText("2023");
  await expectWhole(page.locator(".viewer-title h2"));
  await press(page, "Details");
  await press(page, "Rename");
  consoleErrors.allow(/status of 422 .*api\/command/);
  await page.getByRole("textbox", { name: "Name", exact: true }).fill(`${"海".repeat(90)}.jpg`);
  await page.keyboard.press("Enter");
  await expect(page.getByText("This text is too long")).toBeVisible();
  if (!isMobile) expect((await page.locator(".toast").boundingBox()).y, "above the dialog's buttons").toBeLessThan(100);
  await press(page, "Cancel");
  await page.evaluate((hash) => (location.hash = hash), `#/album/${album.id}`);

  await fromAlbumMenu(page, "Choose photos");
  for (const name of ["0.jpg", "1.jpg"]) await tile(page, name).click();
  await press(page, "Remove from the album");
  await expect(page.getByText("Removed 2 photos from the album · 1 was in no other album, and is in the trash")).toBeVisible();
  await page.evaluate((hash) => (location.hash = hash), `#/album/${album.id}/trash`);
  await expect(page.locator(".trash-grid li")).toHaveCount(2);
  if (isMobile) await expectWhole(page.locator(".trash-grid small"));
  await shot(page, "timeline-removed");
});

test("all works by keys @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: DAYS });
  const type = async (...keys) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  await open(alice, `#/album/${album.id}`);
  await expect(tile(page, "a.jpg")).toBeVisible();
  for (let tabs = 0; tabs < 30 && !(await page.locator(".tile:focus").count()); tabs++) await type("Tab");
  await expect(tile(page, "a.jpg")).toBeFocused();
  await type("End", "ArrowLeft");
  await expect(tile(page, "e.jpg")).toBeFocused();
  await type("ArrowUp");
  expect((await page.locator(".tile:focus").boundingBox()).y).toBeLessThan((await tile(page, "e.jpg").boundingBox()).y);
  await type("Home", "3");
  await expect(tile(page, "a.jpg")).toHaveAccessibleName(/3 stars/);
  await type("Shift+ArrowRight");
  await expect(chosen(page)).toContainText("2 chosen");
  await type("Escape", "Shift+X");
  await expect(chosen(page)).toContainText("3 chosen");
  await type("Control+a");
  await expect(chosen(page)).toContainText("6 chosen");
  await type("Escape", "Delete");
  await expect.poll(() => names(page)).toEqual(ALL.toSpliced(1, 1));
  await expect(tile(page, "c.jpg")).toBeFocused();
  await expect(page.getByText("Moved b.jpg to the trash")).toBeVisible();
  await type("Control+z");
  await expect.poll(() => names(page)).toEqual(ALL);
  const [download] = await Promise.all([page.waitForEvent("download"), type("d")]);
  expect(download.suggestedFilename()).toBe("c.jpg");
  await type("Enter");
  await expect(page.getByRole("dialog")).toBeVisible();
  await type("Escape");
  await expect(page).toHaveURL(new RegExp(`${album.id}$`));
  await expect(tile(page, "c.jpg")).toBeFocused();
});

test("a held key acts once @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: DAYS });
  await open(alice, `#/album/${album.id}`);
  await tile(page, "a.jpg").focus();
  await page.keyboard.down("Delete");
  await expect(tile(page, "b.jpg")).toBeFocused();
  await page.keyboard.down("Delete");
  await page.keyboard.up("Delete");
  await page.keyboard.press("3");
  await expect(tile(page, "b.jpg")).toHaveAccessibleName(/3 stars/);
  expect(Object.keys(await album.hashes()).sort()).toEqual(ALL.slice(1));
});

test("each day begins a full row, and the menu for chosen photos is short @phone", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: DAYS });
  await open(alice, `#/album/${album.id}`);
  await page.waitForFunction(isScreenFull);
  const { rows, width } = await measureScreen(page);
  expect(rows.map((row) => row.map(({ name }) => name[0]).join(""))).toEqual(["abc", "de", "f"]);
  expect(rows.map((row) => row.at(-1).right - row[0].left)).toEqual([width, width, width]);
  await shot(page, "timeline-days");
  await press(page, "Choose all of Fri, 12 Jul");
  await press(page, "More for the chosen photos");
  await expect(page.getByRole("menuitem")).toHaveCount(6);
  await expect(page.getByRole("menuitem", { name: "Share…" })).toBeVisible();
  await page.getByRole("menuitem", { name: "Change…" }).tap();
  await page.getByRole("menuitem", { name: "Turn left" }).tap();
  await expect(page.getByText("Turned f.jpg")).toBeVisible();
});

test("a finger that rests on a photo chooses it @phone", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: DAYS });
  await open(alice, `#/album/${album.id}`);
  const { x, y } = await tile(page, "b.jpg").boundingBox();
  const session = await page.context().newCDPSession(page);
  await session.send("Input.dispatchTouchEvent", { type: "touchStart", touchPoints: [{ x: x + 50, y: y + 50 }] });
  await expect(chosen(page)).toContainText("1 chosen");
  await session.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
  await tile(page, "f.jpg").tap();
  await page.getByRole("button", { name: "Choose all of Sat, 13 Jul" }).tap();
  await expect(chosen(page)).toContainText("4 chosen");
  await checkAccessible(page);
  await shot(page, "timeline-choice");
  await page.getByRole("button", { name: "Remove from the album" }).tap();
  await expect.poll(() => names(page)).toEqual(["a.jpg", "c.jpg"]);
  await expect(chosen(page)).toBeHidden();
});

test("what others add moves nothing on the screen, and is new until seen @desktop @tabs", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 0, members: { bob: "contributor" } });
  const address = await open(alice, `#/album/${album.id}`);
  await expect(page.getByRole("heading", { name: "No photos yet" })).toBeVisible();
  await checkAccessible(page);
  await shot(page, "timeline-empty");
  await album.run(alice, "--no-sync", "add-image", ...(await makePhotos(36)));
  await expect(page.getByText("Jul 2024 · 36 photos")).toBeVisible();
  await page.locator(".timeline-scroll").evaluate((area) => area.scrollTo(0, 600));
  await expect(tile(page, "photo-36.jpg")).not.toBeInViewport();
  const [[before]] = (await measureScreen(page)).rows;

  const later = (name, numbers) => makePhotos(numbers.map((number) => ({ name: `${name}-${number}.jpg`, taken: `2024-08-0${number}T12:00:00` })));
  // More than a row, so that all below them moves.
  await album.run(bob, "add-image", ...(await later("live", [1, 2, 3, 4, 5, 6])));
  await expect(page.getByText("6 new since your last visit")).toBeAttached();
  await expect(page.getByRole("slider")).toHaveAttribute("aria-valuemax", "1");
  await expect.poll(() => page.locator(".timeline-scroll").evaluate((area) => area.scrollTop)).not.toBe(600);
  expect((await tile(page, before.name).boundingBox()).y).toBe(before.top);

  await page.close();
  await album.run(bob, "add-image", ...(await later("away", [7, 8])));
  const next = await page.context().newPage();
  await next.goto(`${address}#/album/${album.id}`);
  await expect(tile(next, "away-7.jpg")).toHaveAccessibleName(/, new/);
  await expect(tile(next, "live-6.jpg")).not.toHaveAccessibleName(/, new/);
  await shot(next, "timeline-new");
  await press(next, "2 new since your last visit");
  await expect.poll(() => names(next)).toEqual(["away-8.jpg", "away-7.jpg"]);
  await press(next, "Mark as seen");
  await expect(next.getByText("44 photos")).toBeVisible();
  await expect(next.getByText(/new since your last visit/)).toBeHidden();
});

test("a date may be only a decade, and its dialog does not make a day of it @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: DAYS.slice(0, 1) });
  await open(alice, `#/album/${album.id}`);
  const rough = page.getByLabel("Or only roughly");

  await page.getByRole("button", { name: /^Choose all of/ }).click();
  await press(page, "Change the date");
  await rough.fill("1960s");
  await press(page, "Change");
  await expect(tile(page, "a.jpg")).toHaveAccessibleName(/^a.jpg, 1960s/);

  await page.reload();
  await expect(page.getByText("1960s · 1 photo")).toBeVisible();
  await press(page, "Choose all of 1960s");
  await press(page, "Change the date");
  await expect(rough).toHaveValue("1960s");
  await expect(page.getByLabel("Day", { exact: true })).toHaveValue("");
});
