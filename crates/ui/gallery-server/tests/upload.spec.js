// Adding photos and films from the page: many at once, over a line that breaks, and by dropping them.
import { execFileSync } from "node:child_process";
import { appendFileSync, copyFileSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { MARKUP, checkAccessible, expect, makeFilm, makePhotos, newFolder, shot, test } from "./harness/index.js";

/** @typedef {import("@playwright/test").Page} Page */

const MIB = 2 ** 20;

/** @returns {{promise: Promise<void>, resolve: () => void}} */
function signal() {
  let resolve;
  return { promise: new Promise((it) => (resolve = it)), resolve };
}

/** @param {Page} page */
function uploadsOf(page) {
  /** @type {{name: string | null, offset: number}[]} */
  const pieces = [];
  page.on("request", (request) => {
    const { pathname, searchParams } = new URL(request.url());
    if (pathname.endsWith("uploads/send")) pieces.push({ name: searchParams.get("name"), offset: Number(searchParams.get("offset")) });
  });
  const panel = page.getByRole("region", { name: "Upload" });
  /** @type {(paths: string[], by?: import("@playwright/test").Locator) => Promise<void>} */
  const choose = async (paths, by = page.getByRole("button", { name: "Add", exact: true })) => {
    const [chooser] = await Promise.all([page.waitForEvent("filechooser"), by.click()]);
    // With it a phone would change the files.
    expect((await chooser.element().getAttribute("accept")) === null).toBe(await page.evaluate(() => navigator.maxTouchPoints > 0));
    await chooser.setFiles(paths);
  };
  return { pieces, panel, choose, says: (/** @type {string} */ text) => expect(panel.getByRole("heading")).toHaveText(text, { timeout: 300_000 }) };
}

/**
 * A film that an empty box makes so many MiB longer.
 * @param {number} mebibytes
 */
async function longFilm(mebibytes) {
  const [path, box] = [await makeFilm({ name: "long.mp4", seconds: 1 }), Buffer.alloc(mebibytes * MIB, "filling")];
  box.writeUInt32BE(box.length);
  box.write("free", 4);
  appendFileSync(path, box);
  return path;
}

/** @type {(page: Page, folder: string) => Promise<void>} */
async function drop(page, folder) {
  const session = await page.context().newCDPSession(page);
  const drag = (type) => session.send("Input.dispatchDragEvent", { type, x: 640, y: 400, data: { items: [], files: [folder], dragOperationsMask: 1 } });
  await expect(async () => {
    await drag("dragEnter");
    await drag("dragOver");
    await expect(page.getByText("Drop photos, videos or folders")).toBeVisible({ timeout: 500 });
  }).toPass();
  await shot(page, "upload-drop");
  await drag("drop");
}

/** @type {(folder: string, files: Record<string, string | Buffer>) => void} */
function writeFiles(folder, files) {
  for (const [path, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
}

/**
 * Google's export of a whole account. Its photos have long names that begin alike, and their titles as captions.
 * @returns {Promise<{folder: string, captions: Record<string, string>}>} the folder `Takeout`, and the caption of each photo by its name
 */
async function exportOfAccount() {
  const photos = (await makePhotos(Array(5).fill({ taken: null }))).map((path) => readFileSync(path));
  // Google leaves 46 letters of the name of a JSON file, and 47 of that of a JPEG. It numbers the two apart.
  const start = "A long walk from the harbour to the lighthouse";
  const series = [
    { name: `${start}1.jpg`, json: `${start}.json`, title: `${start}1 in the morning.jpg` },
    { name: `${start}2.jpg`, json: `${start}(1).json`, title: `${start}2 at noon.jpg` },
    { name: `${start}1(1).jpg`, json: `${start}(2).json`, title: `${start}1 at night.jpg` },
  ];
  const files = { "Drive/papers/passport.jpg": photos[3], "Contacts/All Contacts/portrait.jpg": photos[4] };
  const captions = {};
  for (const [index, { name, json, title }] of series.entries()) {
    files[`Google Photos/Photos from 2018/${name}`] = photos[index];
    files[`Google Photos/Photos from 2018/${json}`] = JSON.stringify({ title, description: title });
    captions[name] = title;
  }

  const folder = join(newFolder(), "Takeout");
  writeFiles(folder, files);
  return { folder, captions };
}

/** @type {(album: import("./harness/albums.js").Album) => Promise<Record<string, string>>} */
async function captionsIn(album) {
  const { images } = await album.run(album.owner, "get-images");
  return Object.fromEntries(images.map(({ name, caption }) => [name, caption]));
}

test("of 500 files only the new ones are sent, and a Live Photo stays a pair @phone", async ({ page, open, alice, newAlbum }) => {
  test.slow();
  const [live, ...photos] = await makePhotos([{ name: "live.jpg", taken: null }, ...Array(497).fill({})]);
  const [film, text] = [await makeFilm({ name: "live.mov", seconds: 1 }), join(newFolder(), `${MARKUP}.jpg`)];
  writeFileSync(text, "no picture");
  const album = await newAlbum({ photos: 0, files: photos.slice(0, 100) });
  const { pieces, panel, choose, says } = uploadsOf(page);
  await open(alice, `#/album/${album.id}`);
  await choose([live, ...photos, text, film]);
  await says("Added 399 files");
  expect(pieces).toHaveLength(400);
  await expect(panel).toContainText("100 files were in the album already");
  await expect(panel.getByRole("list", { name: "Not added" })).toContainText(`${MARKUP}.jpg`);
  await checkAccessible(page);
  await shot(page, "upload-summary");
  const { images } = await album.run(alice, "get-images", "--stacks");
  expect(images).toHaveLength(498);
  expect(images.map(({ name }) => name)).not.toContain("live.mov");
});

test("an upload goes on after a cut, a crash of the node and a reload @phone", async ({ page, context, open, alice, newAlbum, consoleErrors }) => {
  consoleErrors.allow(/net::ERR_/, /status of 503/, /Failed to fetch/);
  const [album, film] = [await newAlbum({ photos: 1 }), await longFilm(33)];
  const { pieces, panel, choose, says } = uploadsOf(page);
  // The first piece from each of these places on waits until the test has done its harm.
  const holds = [4, 10, 14].map((mebibytes) => ({ from: mebibytes * MIB, reached: signal(), released: signal() }));
  const ahead = [...holds];
  await page.route(/uploads\/send/, async (route) => {
    const hold = pieces.at(-1).offset >= ahead[0]?.from && ahead.shift();
    if (!hold) return route.continue();
    hold.reached.resolve();
    await hold.released.promise;
    await route.abort("connectionreset").catch(() => {});
  });
  page.on("dialog", (dialog) => dialog.accept());
  await open(alice, `#/album/${album.id}`);
  await choose([film]);

  await holds[0].reached.promise;
  await checkAccessible(page);
  await shot(page, "upload-progress");
  await context.setOffline(true);
  holds[0].released.resolve();
  await says("Waiting for the connection…");
  await shot(page, "upload-waiting");
  await context.setOffline(false);

  await holds[1].reached.promise;
  await alice.stop("SIGKILL");
  holds[1].released.resolve();
  await says("Waiting for the connection…");
  await alice.start();

  await holds[2].reached.promise;
  await page.reload();
  holds[2].released.resolve();
  await says("An upload was interrupted");
  await shot(page, "upload-broke-off");
  await choose([film], panel.getByRole("button", { name: "Choose them again" }));
  await says("Added 1 file");
  const offsets = pieces.map(({ offset }) => offset);
  expect(offsets, "nothing is sent from an earlier place").toEqual(offsets.toSorted((a, b) => a - b));
  const saved = join(newFolder(), "saved.mp4");
  await album.run(alice, "save", "long.mp4", saved);
  expect(readFileSync(saved).equals(readFileSync(film))).toBe(true);

  // Of a long film only samples are compared, and the page says so.
  const other = readFileSync(film);
  other[Math.floor(statSync(film).size / 65) * 30 - 1] ^= 1;
  writeFileSync(film, other);
  await choose([film]);
  await says("Nothing new to add");
  await panel.getByText("1 file was in the album already").click();
  await panel.getByRole("button", { name: "Compare them whole" }).click();
  await says("Added 1 file");
});

test("a dropped folder is added, also without the browser's SHA-256; Undo and Stop @desktop @devtools", async ({ page, open, alice, newAlbum }) => {
  const [album, photos] = [await newAlbum({ photos: 1 }), await makePhotos(3)];
  const folder = dirname(photos[0]);
  writeFileSync(join(folder, "notes.txt"), "no picture");
  copyFileSync(photos[0], join(folder, ".hidden.jpg"));
  const { pieces, panel, choose, says } = uploadsOf(page);
  const names = async () => Object.keys(await album.hashes());
  await page.addInitScript(() => delete Crypto.prototype.subtle);
  await open(alice, `#/album/${album.id}`);
  await drop(page, folder);
  await says("Added 3 files");
  expect([pieces.length, (await names()).length]).toEqual([3, 4]);
  await shot(page, "upload-done");
  await panel.getByRole("button", { name: "Undo" }).click();
  await expect.poll(names).toHaveLength(1);

  // The first file arrives, and the second never does.
  const more = await makePhotos([{ name: "quick.jpg" }, { name: "slow.jpg" }]);
  await page.route(/uploads\/send\?name=slow/, () => {});
  await choose(more);
  await expect(panel).toContainText("1 of 2");
  await panel.getByRole("button", { name: "Stop" }).click();
  await says("Added 1 file");
  await expect(panel).toContainText("1 file was not sent");
  expect(await names()).toContain("quick.jpg");
});

test("a folder that is dropped onto Photos becomes a private album of its name @desktop @devtools", async ({ page, open, alice, newAlbum }) => {
  await newAlbum({ photos: 1 });
  const folder = dirname((await makePhotos(2))[0]);
  await open(alice, "#/all");
  await drop(page, folder);
  await page.getByRole("button", { name: "A private album for this folder" }).click();

  const made = async () => (await alice.run("list")).albums.find(({ name }) => name === basename(folder));
  await expect.poll(async () => (await made())?.images).toBe(2);
  await page.close();
  await alice.run("--yes", "delete-album", basename(folder));
  await alice.run("--yes", "quit-album", basename(folder));
});

test("of a dropped folder, Apple's libraries, thumbnails, deleted files and exports are never sent @desktop @devtools", async ({ page, open, alice, newAlbum }) => {
  const [album, folder] = [await newAlbum({ photos: 1 }), newFolder()];
  const paths = [
    "hands/thumbs/wanted.jpg",
    "Photos Library.photoslibrary/originals/3/hidden.jpg",
    "old copy/database/Photos.sqlite",
    "old copy/originals/3/deleted.jpg",
    "immich/thumbs/0b1c2d3e-1111-4222-8333-444455556666/1f/preview.jpg",
    "#recycle/gone.jpg",
    "all/.calotype-tree",
    "all/diary/private.jpg",
    "site/index_files/album.js",
    "site/index_files/timeline.js",
    "site/index_files/language.js",
    "site/index_files/shown.jpg",
  ];
  const photos = await makePhotos(paths.length);
  for (const [index, path] of paths.entries()) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    copyFileSync(photos[index], join(folder, path));
  }

  const { pieces, says } = uploadsOf(page);
  await open(alice, `#/album/${album.id}`);
  await drop(page, folder);
  await expect(page.getByText("Export from Photos").first()).toBeVisible();
  await says("Added 1 file");
  expect(pieces.map(({ name }) => name)).toEqual(["wanted.jpg"]);
});

test("of a dropped export, what was hidden or deleted is named and never sent @desktop @devtools", async ({ page, open, alice, newAlbum }) => {
  const [album, folder] = [await newAlbum({ photos: 1 }), newFolder()];
  const photos = (await makePhotos(Array(5).fill({ taken: null }))).map((path) => readFileSync(path));
  const list = "\ufeffimgName;favorite;hidden;originalCreationDate\r\nLiked.jpg;yes;no;Friday October 06,2023 12:11 PM GMT\r\nhidden.jpg;no;yes;";
  const files = {
    "iCloud Photos Part 1 of 1/Photos/Liked.jpg": photos[0],
    "iCloud Photos Part 1 of 1/Photos/hidden.jpg": photos[1],
    "iCloud Photos Part 1 of 1/Photos/Photo Details.csv": Buffer.from(list, "utf16le"),
    "iCloud Photos Part 1 of 1/Recently Deleted/deleted.jpg": photos[2],
    "Takeout/Google Photos/2018/apples.jpg": photos[3],
    "Takeout/Google Photos/2018/gone(1).jpg": photos[4],
    "Takeout/Google Photos/2018/apples.xmp": "<cut",
    "Takeout 2/Google Photos/2018/apples.jpg.json": '{"description": "Apples", "geoData": {"latitude": 41.89, "longitude": 12.49}}',
    "Takeout 2/Google Photos/2018/gone.jpg(1).json": '{"trashed": true}',
  };
  writeFiles(folder, files);
  const { pieces, panel, says } = uploadsOf(page);
  await open(alice, `#/album/${album.id}`);
  await drop(page, folder);
  await says("Added 2 files");
  expect(pieces.map(({ name }) => name).sort()).toEqual(["Liked.jpg", "apples.jpg"]);
  for (const name of ["hidden.jpg", "deleted.jpg", "gone(1).jpg"]) await expect(panel.getByRole("list", { name: "Not added" })).toContainText(name);
  await panel.getByText("Captions and tags of 1 file were not imported").click();
  await expect(panel.getByRole("list", { name: "Not understood" })).toHaveText("apples.xmp: its XMP is damaged");
  await shot(page, "upload-private");
  const { images } = await album.run(alice, "get-images");
  expect(images.find(({ name }) => name === "Liked.jpg")).toMatchObject({ taken: expect.stringMatching(/^2023-10/), rating: { mine: 5 } });
  expect(images.find(({ name }) => name === "apples.jpg").caption).toBe("Apples");
  await open(alice, `#/album/${album.id}/photo/${images.find(({ name }) => name === "apples.jpg").hash}`);
  await page.getByRole("button", { name: "Details" }).click();
  await expect(page.locator("[data-fact=place]")).toContainText("Italy · from Google Photos");
  await shot(page, "upload-place");
});

test("of a dropped Google account, only Photos is sent, and each photo gets its own JSON @desktop @devtools", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 0 });
  const { folder, captions } = await exportOfAccount();
  const { pieces, panel, says } = uploadsOf(page);
  await open(alice, `#/album/${album.id}`);

  await drop(page, folder);
  await says("Added 3 files");
  expect(await captionsIn(album)).toEqual(captions);
  expect(pieces.map(({ name }) => name).sort()).toEqual(Object.keys(captions).sort());

  const notAdded = panel.getByRole("list", { name: "Not added" }).getByRole("listitem");
  await expect(notAdded).toHaveText([/not from Google Photos/i, /not from Google Photos/i]);
  for (const name of ["passport.jpg", "portrait.jpg"]) await expect(notAdded.filter({ hasText: name })).toBeVisible();
});

test("of the ZIP file of a Google account, only Photos is added, and each photo gets its own JSON @desktop @devtools", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 0 });
  const { folder, captions } = await exportOfAccount();
  const archive = join(newFolder(), "takeout-20240102T030405Z-001.zip");
  execFileSync("python3", ["-m", "zipfile", "--create", archive, folder]);
  const { panel, says } = uploadsOf(page);
  await open(alice, `#/album/${album.id}`);

  await drop(page, archive);
  await says("Added 3 files");
  expect(await captionsIn(album)).toEqual(captions);

  const notAdded = panel.getByRole("list", { name: "Not added" }).getByRole("listitem");
  await expect(notAdded).toHaveText([/^Contacts.*not from Google Photos/i, /^Drive.*not from Google Photos/i]);
});

test("the panel of a plain success goes, and Activity has the upload as one line with one Undo @desktop", async ({ page, open, alice, newAlbum }) => {
  const [album, photos] = [await newAlbum({ photos: 2 }), await makePhotos(70)];
  const { panel, choose, says } = uploadsOf(page);
  await page.clock.install();
  await open(alice, `#/album/${album.id}`);
  await choose(photos);
  await says("Added 70 files");
  await page.clock.fastForward(12_000);
  await expect(panel).toBeHidden();

  await page.getByRole("link", { name: "Activity" }).click();
  const lines = page.getByRole("group", { name: "Events" }).getByRole("listitem");
  await expect(lines).toHaveText([/alice added 70 photos/, /alice added 2 photos/, /alice made the album/]);
  await lines.first().getByRole("button", { name: "Undo" }).click();
  await expect(lines).toHaveText([/alice removed 70 photos/, /alice added 70 photos.*Undone/, /added 2/, /made/]);
  expect(Object.keys(await album.hashes())).toHaveLength(2);
});
