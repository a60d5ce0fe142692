// The bar, an album's tabs, Settings, the list of albums, and returning to the place that was left.
import { Album } from "./harness/albums.js";
import { barOf, checkAccessible, expect, fromAlbumMenu, goByBar, goBySettings, goInAlbum, shot, tabsOf, test as base } from "./harness/index.js";
import { Member } from "./harness/members.js";
import { isScreenFull, measureScreen } from "./harness/screen.js";
import { nextNumber } from "./harness/world.js";

/** `user` has no albums yet. */
const test = base.extend({
  user: async ({ page }, use) => {
    const user = await Member.named(`dora${nextNumber()}`);
    await use(user);
    await page.close();
    await user.stop("SIGKILL");
  },
});

const BAR = ["Photos", "Albums", "Favourites", "Map", "Trash", "Settings"];

/** @param {import("@playwright/test").Page} page */
const markedInBar = (page) => barOf(page).locator("a:not([aria-current=false])");

test("the bar never changes, and an album has tabs", async ({ page, open, alice, sample }) => {
  const entries = barOf(page).locator("a:visible, button:visible");
  await open(alice, "#/all");
  await expect(entries).toHaveText(BAR);
  await expect(tabsOf(page)).toHaveCount(0);

  await goByBar(page, "Albums");
  await page.getByRole("link", { name: /^Summers/ }).click();
  await expect(tabsOf(page).locator("a, button")).toHaveText(["Photos", "Activity", "People", "Members", "More"]);
  for (const name of ["Activity", "People", "Members", "Map", "Duplicates", "Storage", "Trash"]) {
    await goInAlbum(page, name);
    await expect(page).toHaveURL(new RegExp(`${sample.id}/${name.toLowerCase()}$`));
    await expect(page.getByRole("heading", { level: 1, name })).toBeVisible();
    await expect(tabsOf(page).locator("> :not([aria-current=false])")).toHaveText(new RegExp(`^(${name}|More)$`));
    await expect(entries).toHaveText(BAR);
    await expect(markedInBar(page)).toHaveText("Albums");
    await shot(page, `tabs-${name.toLowerCase()}`);
  }
  await goInAlbum(page, "Photos");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Summers");

  await goByBar(page, "Settings");
  await expect(page.getByRole("list", { name: "Settings" }).getByRole("listitem")).toHaveText([/^Safety/, /^Account/, /^Phones and browsers Phone backup/, /^Keyboard shortcuts/]);
  await expect(tabsOf(page)).toHaveCount(0);
  await checkAccessible(page);
  await shot(page, "settings");
  await goBySettings(page, "Phones and browsers");
  await expect(page.getByRole("heading", { name: "Phone backup and folders" })).toBeVisible();
  await expect(page.getByRole("button", { name: "Back up a phone" })).toBeVisible();
  await expect(markedInBar(page)).toHaveText("Settings");
  await goBySettings(page, "Keyboard shortcuts");
  await expect(page.getByRole("dialog", { name: "Keyboard shortcuts" })).toBeVisible();
});

test("the addresses of the release lead to the same views @desktop", async ({ page, open, alice, sample }) => {
  const [album, lake] = [`#/album/${sample.id}`, (await sample.hashes())["lake.jpg"]];
  const headings = {
    "#/all": "All photos",
    "#/albums": "Albums",
    "#/favourites": "Favourites",
    "#/map": "Map",
    "#/browsers": "Phones and browsers",
    "#/account": "Account",
    "#/all/search/tower": "All photos",
    [album]: "Summers",
    [`${album}/map`]: "Map",
    [`${album}/activity`]: "Activity",
    [`${album}/search/tower`]: "Summers",
    [`${album}/people`]: "People",
    [`${album}/members`]: "Members",
    [`${album}/storage`]: "Storage",
    [`${album}/duplicates`]: "Duplicates",
    [`${album}/trash`]: "Trash",
    [`${album}/visitor/all`]: "Summers",
  };
  const address = await open(alice, "#/settings");
  for (const [hash, heading] of Object.entries(headings)) {
    await page.goto(address + hash);
    await expect(page.getByRole("heading", { level: 1 }), hash).toHaveText(heading);
    expect(page.url()).toBe(address + hash);
  }

  for (const hash of [`${album}/stage`, `${album}/waiting`]) {
    await page.goto(address + hash);
    await expect(page.locator("main > .view > *").first()).toBeVisible();
    await expect(tabsOf(page)).toBeVisible();
    expect(page.url()).toBe(address + hash);
    await shot(page, `tabs-${hash.split("/").at(-1)}`);
  }

  await page.goto(`${address}${album}/photo/${lake}`);
  await expect(page.getByRole("dialog")).toContainText("lake");
});

test("albums are searched and sorted, and Back returns to the place in their list", async ({ page, open, user }) => {
  const photos = (...years) => years.map((year, index) => ({ name: `${year}.jpg`, taken: `${year}-06-01T12:00:00`, picture: index }));
  await Album.make(user, { name: "Zürich", photos: photos(2023) });
  await Album.make(user, { name: "School", photos: photos(2010, 2012, 2014) });
  await Album.make(user, { name: "Alps", photos: photos(2018, 2019) });
  await page.setViewportSize({ ...page.viewportSize(), height: 480 });
  const [names, search] = [page.getByRole("list", { name: "Albums" }).getByRole("heading"), page.getByRole("searchbox", { name: "Search the albums" })];
  await open(user, "#/albums");
  await expect(names).toHaveText(["Zürich", "Alps", "School"]);

  for (const [words, found] of [["zurich", "Zürich"], ["2011", "School"], ["AL 2019", "Alps"]]) {
    await search.fill(words);
    await expect(names).toHaveText([found]);
  }
  await search.fill("beach");
  await expect(page.getByText("No album matches “beach”.")).toBeVisible();
  await checkAccessible(page);
  await page.getByRole("button", { name: "Show all" }).click();

  const orders = { "Oldest first": ["School", "Alps", "Zürich"], "Most photos first": ["School", "Alps", "Zürich"], "By name": ["Alps", "School", "Zürich"] };
  for (const [order, sorted] of Object.entries(orders)) {
    await page.getByLabel("Order").selectOption(order);
    await expect(names).toHaveText(sorted);
  }

  const last = page.getByRole("link", { name: /^Zürich/ });
  await last.evaluate((link) => link.scrollIntoView({ block: "end" }));
  const scrolled = () => page.locator("main > .view").evaluate((view) => view.scrollTop);
  const left = await scrolled();
  expect(left).toBeGreaterThan(50);
  await last.click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Zürich");
  await page.goBack();
  await expect.poll(scrolled).toBe(left);
  await page.reload();
  await expect(names).toHaveText(orders["By name"]);
  await expect.poll(scrolled).toBe(left);
});

test("the verdict above the albums has most of a narrow screen, also in German @phone", async ({ open, newPage, user }) => {
  await Album.make(user, { name: "Sommerferien 2024", photos: 2 });
  const page = await newPage({ locale: "de", viewport: { width: 320, height: 640 } });
  await open(user, "#/albums", page);
  const link = page.getByRole("link", { name: /Sommerferien 2024.* Sicherheit$/ });

  const { x, width } = await link.locator("strong").boundingBox();
  expect(width).toBeGreaterThan(160);
  expect(x + width).toBeLessThan(320 - 16);
  await checkAccessible(page);
  await shot(page, "albums-german");
  await page.close();
});

test("spaces around the name of a new album are dropped @desktop", async ({ page, open, user }) => {
  await open(user, "#/albums");
  await page.getByRole("button", { name: "New album" }).click();
  await page.getByLabel("Name of the album").fill(" By the sea ");
  await page.keyboard.press("Enter");

  await expect(page.getByRole("heading", { level: 1 })).toHaveText("By the sea");
  expect((await user.run("list")).albums).toMatchObject([{ name: "By the sea" }]);
});

test("the albums to which a photo can be added are in the order of their list @desktop", async ({ page, open, user }) => {
  const album = await Album.make(user, { name: "Garden", photos: 1 });
  for (const name of ["Zoo", "Year 10", "Year 9", "Äpfel", "beach"]) await user.run("create-album", name);
  const address = await open(user, "#/albums");
  await page.getByLabel("Order").selectOption("By name");

  await page.goto(`${address}#/album/${album.id}`);
  await fromAlbumMenu(page, "Choose photos");
  await page.locator(".tile").click();
  await page.getByRole("button", { name: "Add to an album" }).click();
  await expect(page.getByRole("dialog").locator(".choice bdi")).toHaveText(["Äpfel", "beach", "Year 9", "Year 10", "Zoo"]);
});

test("a timeline is where it was left after Back and after a reload, also if photos have come meanwhile", async ({ page, open, alice, newAlbum }) => {
  const photos = [...Array(30).keys()].map((day) => ({ name: `day-${day + 1}.jpg`, taken: `2024-07-${String(day + 1).padStart(2, "0")}T12:00:00` }));
  const album = await newAlbum({ photos });
  const firstInSight = async () => {
    await page.waitForFunction(isScreenFull);
    const [[{ name, top }]] = (await measureScreen(page)).rows;
    return { name, top };
  };
  await open(alice, `#/album/${album.id}`);
  await page.waitForFunction(isScreenFull);
  await page.locator(".timeline-scroll").evaluate((area) => area.scrollTo(0, 730));
  await expect.poll(async () => (await firstInSight()).name).not.toBe("day-30.jpg");
  const left = await firstInSight();

  await goInAlbum(page, "Members");
  await expect(page.getByRole("heading", { name: "Members" })).toBeVisible();
  await page.goBack();
  await expect.poll(firstInSight).toEqual(left);
  await page.reload();
  await expect.poll(firstInSight).toEqual(left);

  await goByBar(page, "Settings");
  await album.run(alice, "set-date", ...photos.slice(0, 9).map(({ name }) => name), "--to", "2025-01-01");
  await page.goBack();
  await expect(page.locator(`.tile[aria-label^="${left.name},"]`)).toBeInViewport();
  await expect(page.locator('.tile[aria-label^="day-30.jpg,"]')).not.toBeInViewport();
});

test("a name with a slash gets an offer that can be taken", async ({ page, open, user }) => {
  await open(user, "#/albums");
  await page.getByRole("button", { name: "New album" }).click();
  await page.getByLabel("Name of the album").fill("Christmas 2024/25");
  await checkAccessible(page);
  await shot(page, "name-offer");
  await page.getByRole("button", { name: "Use “Christmas 2024–25”" }).click();
  await page.keyboard.press("Enter");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Christmas 2024–25");
});
