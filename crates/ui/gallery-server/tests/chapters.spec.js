// Chapters and a hand-made order: made and dragged in the gallery, shown to outsiders, and printed.
import { execFileSync } from "node:child_process";
import { pathToFileURL } from "node:url";

import { MARKUP, checkAccessible, expect, fromAlbumMenu, goInAlbum, newFolder, shot, test } from "./harness/index.js";

/** @typedef {import("@playwright/test").Page} Page */

const PHOTOS = [..."abcdef"].map((name, index) => ({ name: `${name}.jpg`, taken: `2024-07-1${index}T10:00:00` }));

/** @param {Page} page @param {string} name */
const tile = (page, name) => page.locator(`.tile[aria-label^="${name}.jpg"]`);
/** @param {Page} page @param {string} name */
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
/** The headings and the photos, as in `Sea: a b`. @param {Page} page */
function shown(page) {
  const read = (parts) => parts.map((it) => (it.ariaLabel ? it.ariaLabel[0] : `${it.textContent}:`)).join(" ");
  return expect.poll(() => page.locator(".tile, .chapter-heading h2, .chapter h2").evaluateAll(read));
}

/**
 * Holds an element and moves it to a part of another, with a finger on a phone. Resolves to the function that lets it go.
 * @param {Page} page @param {boolean} isMobile @param {[number, number]} share Of the other's width and height.
 */
async function drag(page, isMobile, from, to, share) {
  const [start, end] = [await from.boundingBox(), await to.boundingBox()];
  const points = [{ x: start.x + start.width / 2, y: start.y + start.height / 2 }, { x: end.x + end.width * share[0], y: end.y + end.height * share[1] }];

  if (!isMobile) {
    await page.mouse.move(points[0].x, points[0].y);
    await page.mouse.down();
    await page.mouse.move(points[1].x, points[1].y, { steps: 4 });
    await expect(page.locator("[data-drop]")).toHaveCount(1);
    return () => page.mouse.up();
  }

  const session = await page.context().newCDPSession(page);
  const touch = (type, touchPoints) => session.send("Input.dispatchTouchEvent", { type, touchPoints });
  await touch("touchStart", [points[0]]);
  if (await from.evaluate((it) => it.matches(".tile"))) await expect(page.locator(".drag-ghost")).toBeVisible();
  await touch("touchMove", [{ x: points[0].x, y: (points[0].y + points[1].y) / 2 }]);
  await touch("touchMove", [points[1]]);
  await expect(page.locator("[data-drop]")).toHaveCount(1);
  return () => touch("touchEnd", []);
}

/** `Private` has a. The chapter with markup has c and b, and the others are in none. */
async function arranged(newAlbum, alice) {
  const album = await newAlbum({ name: "Year", photos: PHOTOS });
  await album.run(alice, "chapter", "Private", "a.jpg", "--text", "A secret");
  await album.run(alice, "chapter", MARKUP, "b.jpg", "c.jpg", "--text", `${MARKUP}\nby the sea`);
  await album.run(alice, "arrange", "c.jpg", "--first");
  return album;
}

test("chapters are made, and photos and chapters are dragged, while another member moves one", async ({ page, open, newAlbum, alice, bob, isMobile }) => {
  const album = await newAlbum({ photos: PHOTOS, members: { bob: "contributor" } });
  await open(alice, `#/album/${album.id}`);
  // Only the tiles near the screen are in the page.
  await page.setViewportSize({ ...page.viewportSize(), height: 2600 });
  await shown(page).toBe("f e d c b a");

  for (const [title, names] of [["Hills", "cd"], ["Sea", "ab"]]) {
    await fromAlbumMenu(page, "Choose photos");
    for (const name of names) await tile(page, name).click();
    await press(page, "More for the chosen photos");
    await page.getByRole("menuitem", { name: "Put into a chapter" }).click();
    if (title === "Sea") await press(page, "New chapter");
    await page.getByLabel("Title").fill(title);
    await press(page, "Save");
    await expect(page.getByText(`Put 2 photos into ${title}`)).toBeVisible();
    await expect(page.locator(".chapter-heading h2").first()).toHaveText(title);
  }
  await shown(page).toBe("Sea: a b Hills: c d More photos: e f");
  await checkAccessible(page);
  await shot(page, "chapters");

  if (isMobile) {
    await fromAlbumMenu(page, "Choose photos");
    await tile(page, "a").click();
  }
  const drop = await drag(page, isMobile, tile(page, "a"), tile(page, "c"), [0.8, 0.1]);
  await shot(page, "chapters-drag");
  await album.sync();
  await album.run(bob, "arrange", "f.jpg", "--first");
  await shown(page).toBe("Sea: a b Hills: c d More photos: f e");
  await drop();
  await shown(page).toBe("Sea: b Hills: c a d More photos: f e");

  await fromAlbumMenu(page, "Chapters");
  const rows = page.locator(".chapter-list li");
  await expect(rows).toHaveCount(2);
  await checkAccessible(page);
  await (await drag(page, isMobile, rows.last().locator(".chapter-handle"), rows.first(), [0.2, 0.2]))();
  await expect(rows.first()).toContainText("Hills");
  await shot(page, "chapters-list");
  await press(page, "Done");

  await press(page, "Change Hills");
  await press(page, "Remove the chapter");
  await shown(page).toMatch(/^Sea: b More photos:/);
  await page.getByRole("button", { name: "Undo" }).last().click();
  await shown(page).toBe("Hills: c a d Sea: b More photos: f e");

  if (!isMobile) {
    // The free part of a chapter's last row means its end.
    await (await drag(page, isMobile, tile(page, "f"), tile(page, "b"), [1.3, 0.5]))();
    await shown(page).toBe("Hills: c a d Sea: b f More photos: e");
  }

  await fromAlbumMenu(page, "By date");
  await shown(page).toBe("f e d c b a");
});

test("keys and the menu move photos, also into the next chapter @desktop", async ({ page, open, newAlbum, alice }) => {
  const album = await newAlbum({ photos: PHOTOS.slice(0, 3) });
  await open(alice, `#/album/${album.id}`);
  await fromAlbumMenu(page, "Arrange");
  await shown(page).toBe("a b c");

  await tile(page, "c").click({ modifiers: ["Control"] });
  await press(page, "More for the chosen photos");
  await page.getByRole("menuitem", { name: "Move…" }).click();
  await page.getByRole("menuitem", { name: "To the beginning" }).click();
  await shown(page).toBe("c a b");
  await shot(page, "chapters-arranging");
  await press(page, "End the choice");
  await press(page, "Done");
  await expect(page.getByText("Drag photos to their places.")).toHaveCount(0);
  await shown(page).toBe("c a b");

  await album.run(alice, "chapter", "Sea", "b.jpg");
  await shown(page).toBe("Sea: b More photos: c a");
  await tile(page, "a").focus();
  for (let count = 0; count < 2; count++) await page.keyboard.press("Alt+ArrowUp");
  await shown(page).toBe("Sea: b a More photos: c");
  await expect(tile(page, "a")).toBeFocused();

  await goInAlbum(page, "Activity");
  await expect(page.getByText("alice made a chapter")).toBeVisible();
  await expect(page.getByText("alice moved c.jpg")).toBeVisible();
});

test("a guest and a TV have the order, and the words as text @desktop", async ({ page, newPage, newAlbum, alice }) => {
  const album = await arranged(newAlbum, alice);
  await album.run(alice, "remove-image", "a.jpg");
  const link = await album.run(alice, "--no-lan", "guest-link");
  await page.goto(link.url);
  await shown(page).toBe(`${MARKUP}: c b More photos: d e f`);
  await expect(page.locator(".chapter-heading p")).toHaveText(`${MARKUP} by the sea`);
  expect(await page.evaluate(async () => (await fetch("api/months")).text())).not.toMatch(/Private|secret/);

  const tv = await newPage({ viewport: { width: 1920, height: 1080 } });
  await tv.goto((await album.run(alice, "--no-lan", "tv")).url);
  const { id } = await album.run(alice, "tv", await tv.locator(".digits").innerText());
  await expect(tv.locator(".months .item")).toHaveText([MARKUP, "More photos"]);
  await tv.locator(".tile").first().click();
  await expect(tv.locator(".caption")).toContainText("by the sea");

  await Promise.all([page.close(), tv.close()]);
  for (const ended of [link.id, id]) await alice.run("guest-links", "--end", ended);
});

/** The text of each page that the browser prints, and how many pictures it has. Poppler reads them. @param {Page} page @param {string} path */
async function printed(page, path) {
  await page.pdf({ path, format: "A4" });
  const texts = execFileSync("pdftotext", [path, "-"], { encoding: "utf8" }).split("\f").slice(0, -1);
  const pagesOfPictures = execFileSync("pdfimages", ["-list", path], { encoding: "utf8" }).split("\n").slice(2, -1).map((line) => parseInt(line));
  return texts.map((text, index) => [text.trim().split("\n")[0].slice(0, 7), pagesOfPictures.filter((number) => number === index + 1).length]);
}

test("the gallery and an exported page print the same book", async ({ page, open, newAlbum, alice }, info) => {
  const album = await arranged(newAlbum, alice);
  await album.run(alice, "caption", "f.jpg", "The end");
  const pages = [["Year", 0], ["Private", 1], [MARKUP.slice(0, 7), 2], ["More ph", 2], ["The end", 1]];

  await open(alice, `#/album/${album.id}`);
  await goInAlbum(page, "Book");
  await expect(page.getByRole("button", { name: "Print" })).toBeEnabled();
  await checkAccessible(page);
  await shot(page, "book");
  expect(await printed(page, info.outputPath("gallery.pdf"))).toEqual(pages);

  await page.goto(pathToFileURL((await album.run(alice, "export", "--web", newFolder())).web.page).href);
  await shown(page).toMatch(/^Private: a <img.*: c b/);
  await shot(page, "export-chapters");
  expect(await printed(page, info.outputPath("exported.pdf"))).toEqual(pages);
});
