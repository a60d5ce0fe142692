// A published album, as its visitors get it from nginx and from MinIO.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

import { MARKUP, test as base, checkAccessible, expect, makeFilm, makePhotos, newFolder, shot } from "../harness/index.js";
import { viewerOf } from "../harness/viewer.js";
import { filesOf, minio, nginx } from "./spaces.js";

const test = base.extend({
  /** `publish(album, flags?, server?)` gives the link's `url` and `id`, and its `space`. */
  publish: async ({ alice, newAlbum }, use) => {
    void newAlbum;
    const links = [];
    await use(async (album, flags = [], server = nginx) => {
      const link = { space: await server() };
      links.push(link);
      return Object.assign(link, await album.run(alice, "publish", ...link.space.words, ...flags));
    });
    await alice.start();
    for (const { id, space } of links) {
      await alice.attempt("--yes", "published", "--end", id);
      await space.stop();
    }
  },

  // Asking for `publish` first puts its clean-up after the end of the pages, which would complain of the stopped server.
  context: ({ publish, context }, use) => {
    void publish;
    return use(context);
  },
});

const tile = (page, name) => page.getByRole("link", { name });
const shows = (page, name) => expect(tile(page, name)).toHaveClass(/loaded/);
const says = (page, words) => expect(page.getByText(words).first()).toBeVisible();
const comeBack = (page) => page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
const playsPast = (page, second) => expect.poll(() => page.locator("video").evaluate((it) => (it.seeking ? 0 : it.currentTime))).toBeGreaterThan(second);

async function saved(page, action) {
  await viewerOf(page).control("More").click();
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("menuitem", { name: action }).click()]);
  return { name: download.suggestedFilename(), bytes: readFileSync(await download.path()) };
}

/** Presses "Save all", and gives the download. */
async function saveAll(page, question) {
  await page.getByRole("button", { name: "Save all" }).click();
  await expect(page.getByRole("dialog")).toContainText(question);
  await shot(page, "published-save-all");
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Save", exact: true }).click()]);
  return download;
}

const digestOf = (path) => createHash("sha256").update(readFileSync(path)).digest("hex");

/** The digests of the files in a ZIP archive by their names, as Info-ZIP reads them. It fails if a checksum is wrong. */
function unzipped(path) {
  const folder = newFolder();
  execFileSync("unzip", ["-q", path, "-d", folder], { env: { ...process.env, LC_ALL: "C.UTF-8" } });
  return Object.fromEntries(readdirSync(folder).map((name) => [name, digestOf(join(folder, name))]));
}

function flipLastBit(path) {
  const bytes = readFileSync(path);
  bytes[bytes.length - 1] ^= 1;
  writeFileSync(path, bytes);
}

test("a relative looks at an album from nginx, with the node stopped", async ({ page, alice, sample, publish }) => {
  const { url, space } = await publish(sample);
  await alice.stop();
  await page.goto(url);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Summers");
  await says(page, "34 photos");
  await shows(page, /^tower/);
  await checkAccessible(page);
  await shot(page, "published");

  const { viewer, slide, details, control } = viewerOf(page);
  await tile(page, /^lake/).click();
  await page.reload();
  await expect(slide.locator("img[data-side]")).toBeVisible();
  await control("Details").click();
  await expect(details).toContainText("The last evening");
  await expect(viewer).not.toContainText(/alice|carol|on my wall|Fujifilm/);
  await shot(page, "published-details");
  await control("Close").click();
  await tile(page, /^tower/).click();
  expect(await saved(page, "Save the picture")).toEqual({ name: "tower.jpg", bytes: filesOf(space, url).content("tower.jpg", "large") });
  await control("Close").click();

  await page.getByRole("button", { name: "Search" }).click();
  await page.getByRole("searchbox").fill("ONERROR");
  await expect(page.locator(".tile")).toHaveCount(1);
  await page.locator(".tile").click();
  await expect(viewer.locator(".viewer-caption")).toHaveText(MARKUP);
  await expect(page.locator("img[src=x]")).toHaveCount(0);
  expect(space.log()).not.toMatch(new RegExp(`${url.split("#")[1]}|/api/|onerror`, "i"));
});

test("from MinIO it asks for its password once, and gives originals @desktop", async ({ page, alice, newAlbum, publish }) => {
  const [[photo], passwordFile] = [await makePhotos([{ name: "Größe.jpg" }]), join(newFolder(), "password")];
  writeFileSync(passwordFile, "Grüße an Oma\n");
  const album = await newAlbum({ photos: 0, files: [photo, await makeFilm()] });
  const { url } = await publish(album, ["--originals", "--password-file", passwordFile], minio);
  await alice.stop();
  await page.goto(`${url.replace("#", "?fbclid=1#")}.`);
  const type = (password) => page.getByLabel("Password").fill(password).then(() => page.keyboard.press("Enter"));
  await type("grüße an oma");
  await says(page, "That is not the password");
  await checkAccessible(page);
  await shot(page, "published-password");
  await type("Grüße an Oma ".normalize("NFD"));
  await tile(page, /^film/).click();
  await playsPast(page, 0);
  await page.goBack();
  await page.reload();
  await tile(page, /^Größe/).click();
  expect((await saved(page, "Download")).bytes).toEqual(readFileSync(photo));
});

test("a film is wound without being loaded whole, and a changed piece stops it @desktop", async ({ page, newAlbum, publish, consoleErrors }) => {
  const padded = ["-s", "96x64", "-b:v", "1M", "-minrate", "1M", "-maxrate", "1M", "-bufsize", "1M", "-nal-hrd", "cbr", "-an"];
  const { url, space } = await publish(await newAlbum({ photos: 0, files: [await makeFilm({ seconds: 240, flags: padded })] }));
  const pieces = filesOf(space, url).pieces("film.mp4", "film");
  expect(pieces.length).toBeGreaterThan(40);
  await page.goto(url);
  await tile(page, /^film/).click();
  await playsPast(page, 0);
  await page.getByRole("slider", { name: "Position in the video" }).fill("220");
  await playsPast(page, 220.1);
  const unasked = pieces.filter((path) => !space.log().includes(basename(path)));
  expect(unasked.length).toBeGreaterThan(pieces.length / 3);

  consoleErrors.allow(/status of 502/);
  for (const path of unasked) copyFileSync(pieces[1], path);
  await page.getByRole("slider", { name: "Position in the video" }).fill("170");
  await says(page, "was damaged or changed");
});

test("a browser without a service worker or storage shows pictures and films @phone", async ({ page, newAlbum, publish }) => {
  const { url } = await publish(await newAlbum({ photos: 1, files: [await makeFilm()] }));
  await page.addInitScript(() => delete Navigator.prototype.serviceWorker && delete window.caches && delete window.localStorage);
  await page.goto(url);
  await shows(page, /^photo-1/);
  await tile(page, /^film/).click();
  await playsPast(page, 0);
  await expect(page.locator("video")).toHaveAttribute("src", /^blob:/);

  await page.goBack();
  const download = await saveAll(page, "2 photos");
  expect(Object.keys(unzipped(await download.path())).sort()).toEqual(["film.mp4", "photo-1.jpg"]);
});

test("what was seen is there without a network @desktop", async ({ page, browserName, newAlbum, publish, consoleErrors }) => {
  const { url, space } = await publish(await newAlbum({ photos: 2 }));
  await page.goto(url);
  await tile(page, /^photo-1/).click();
  const large = viewerOf(page).slide.locator("img[data-side]");
  await expect(large).toBeVisible();
  const isPageKept = async () => {
    const names = performance.getEntriesByType("resource").map(({ name }) => name).filter((name) => /\.(js|css)$/.test(name));
    return (await Promise.all(["index.html", "search/search.js", "search/search.css", ...names].map((name) => caches.match(name)))).every(Boolean);
  };
  await expect.poll(() => page.evaluate(isPageKept)).toBe(true);
  if (browserName === "chromium") {
    const browser = await page.context().newCDPSession(page);
    const { manifest, errors } = await browser.send("Page.getAppManifest");
    expect([errors, manifest.startUrl.startsWith(url)], "the home screen gets the key").toEqual([[], true]);
    expect(manifest.name).toBe(await page.title());
    await browser.send("Network.clearBrowserCache");
  }

  consoleErrors.allow(/connection.refused/i);
  await space.stop();
  // No browser has this address in its own cache.
  await page.goto(url.replace("#", "?later#"));
  await says(page, "only what you have seen before");
  await shows(page, /^photo-2/);
  await shot(page, "published-offline");
  await page.getByRole("button", { name: "Search" }).click();
  await page.getByRole("searchbox").fill("photo-1");
  await expect(page.locator(".tile")).toHaveCount(1);
  await tile(page, /^photo-1/).click();
  await expect(large).toBeVisible();
});

test("it follows the album, never goes back to an older list, and ends @phone", async ({ page, newPage, alice, newAlbum, publish, consoleErrors }) => {
  const album = await newAlbum({ photos: 2 });
  const { url, id, space } = await publish(album);
  const { roots } = filesOf(space, url);
  const firstRoot = readFileSync(roots[0]);
  await page.goto(url);
  await shows(page, /^photo-1/);
  await album.run(alice, "add-image", ...(await makePhotos([{ name: "later.jpg", taken: "2020-01-01T10:00:00" }])));
  await album.run(alice, "remove-image", "photo-1.jpg");
  await album.run(alice, "filter", "photo-2.jpg", "resize:100", "--as", "edited.jpg");
  await album.run(alice, "set-top", "edited.jpg");
  await alice.run("published", "--update");
  await comeBack(page);
  await shows(page, /^later.*new$/);
  await expect(tile(page, /^photo-1/)).toHaveCount(0);
  await expect(page.locator(".tile img").first()).toHaveJSProperty("naturalWidth", 100);

  for (const path of roots) writeFileSync(path, firstRoot);
  await page.reload();
  await page.getByRole("button", { name: /^1 new/ }).click();
  await expect(page.locator(".tile")).toHaveCount(1);
  await shows(page, /^later/);

  // A host that has no roots for a while ends nothing.
  consoleErrors.allow(/status of 404/);
  for (const path of roots) rmSync(path);
  await comeBack(page);
  await says(page, "Try again later");
  await shows(page, /^later/);
  expect((await page.evaluate(() => caches.keys())).filter((name) => name.endsWith(" small"))).toHaveLength(1);
  for (const path of roots) writeFileSync(path, firstRoot);
  await comeBack(page);
  await expect(page.getByText("Try again later")).toHaveCount(0);

  await alice.run("--yes", "published", "--end", id);
  await comeBack(page);
  await says(page, "This link has ended");
  await expect(page.locator("img")).toHaveCount(0);
  expect((await page.evaluate(() => caches.keys())).filter((name) => !name.endsWith(" page"))).toEqual([]);

  const firstVisit = await newPage();
  await firstVisit.goto(url);
  await says(firstVisit, "This link has ended");
});

test("a bad link is explained @phone", async ({ page, newPage, newAlbum, publish }) => {
  const { url } = await publish(await newAlbum({ photos: 1 }), ["--for", "1h"]);
  await page.goto(url.slice(0, -1));
  await says(page, "The end of the link is missing");
  await checkAccessible(page);
  await shot(page, "published-cut");
  await page.goto(url.replace(/#.*/, `#${"0".repeat(32)}`));
  await says(page, "This link does not fit the album");
  await page.goto(url);
  await shows(page, /^photo-1/);

  const american = await newPage({ locale: "en-US" });
  await american.goto(url);
  await expect(american.locator(".tile")).toHaveAttribute("aria-label", /[A-Z][a-z]+ \d+, \d{4}/);
  await american.close();

  const german = await newPage({ locale: "de-AT" });
  await german.goto(url);
  await says(german, "1 Foto");
  await german.goto(url.slice(0, -1));
  await says(german, "Das Ende des Links fehlt");

  await page.clock.setFixedTime(Date.now() + 2 * 3600_000);
  await comeBack(page);
  await says(page, "This link has ended");

  // A browser trusts plain http from its own computer, so the same files come under another name.
  const fromNginx = (route) => route.fetch({ url: route.request().url().replace("photos.test", "127.0.0.1") });
  await page.route(/photos\.test/, async (route) => route.fulfill({ response: await fromNginx(route) }));
  await page.goto(url.replace("127.0.0.1", "photos.test"));
  await says(page, "begins with https");
});

test("a changed, swapped or missing file is explained, and never shown @phone", async ({ newPage, alice, newAlbum, publish, consoleErrors }) => {
  const { url, space } = await publish(await newAlbum({ photos: 2 }));
  await alice.stop();
  consoleErrors.allow(/status of 404/);
  const { roots, lists, pieces } = filesOf(space, url);
  const [first, [second]] = ["photo-1.jpg", "photo-2.jpg"].map((name) => pieces(name, "small"));
  const swap = (path) => copyFileSync(second, path);
  const cases = [
    { paths: first, harm: swap, words: "was damaged or changed", pictures: 1 },
    { paths: first, harm: rmSync, words: "is missing", pictures: 1 },
    { paths: lists, harm: flipLastBit, words: "was damaged or changed", pictures: 0 },
    { paths: lists, harm: rmSync, words: "is missing", pictures: 0 },
    { paths: roots, harm: flipLastBit, words: "was damaged or changed", pictures: 0 },
    { paths: roots, harm: (path) => writeFileSync(path, "<html>Welcome to our hotel</html>"), words: "was damaged or changed", pictures: 0 },
    { paths: roots.slice(0, 1), harm: (path) => writeFileSync(path, ""), words: "2 photos", pictures: 2 },
  ];
  for (const { paths, harm, words, pictures } of cases) {
    const [page, before] = [await newPage(), paths.map((path) => readFileSync(path))];
    paths.forEach((path) => harm(path));
    await page.goto(url);
    await says(page, words);
    await expect(page.locator(".tile.loaded")).toHaveCount(pictures);
    if (harm === swap) await shot(page, "published-swapped");
    paths.forEach((path, index) => writeFileSync(path, before[index]));
    // The host has told the browser to keep the bad file for a year.
    await page.reload();
    await shows(page, /^photo-1/);
    await page.close();
  }
});

test("a TV's remote control is enough @desktop", async ({ page, newAlbum, publish }) => {
  await page.goto((await publish(await newAlbum({ photos: 3 }))).url);
  const { viewer, control } = viewerOf(page);
  const pressBack = () => page.evaluate(() => dispatchEvent(new KeyboardEvent("keydown", { key: "Unidentified", keyCode: 461 })));
  await shows(page, /^photo-3/);
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await expect(viewer).toContainText("photo-3.jpg");
  await page.keyboard.press("ArrowRight");
  await expect(viewer).toContainText("photo-2.jpg");
  await page.keyboard.press("Enter");
  await expect(control("Stop the slideshow")).toBeAttached();
  await pressBack();
  await expect(control("Slideshow")).toBeAttached();
  await pressBack();
  await expect(page.locator(".tile:focus")).toBeVisible();
});

test("all is saved as one ZIP file, and a damaged piece fails the download @desktop", async ({ page, alice, newAlbum, publish }) => {
  const photos = await makePhotos([{ name: "Größe.jpg" }, { name: "lake.jpg" }, { name: "LAKE.jpg", taken: null }, { name: "what?.jpg" }]);
  const padded = ["-s", "96x64", "-b:v", "1M", "-minrate", "1M", "-maxrate", "1M", "-bufsize", "1M", "-nal-hrd", "cbr", "-an"];
  const film = await makeFilm({ seconds: 72, flags: padded });
  const album = await newAlbum({ photos: 0, files: [...photos, film] });
  const { url, space } = await publish(album, ["--originals"]);
  await alice.stop();
  await page.goto(url);

  const download = await saveAll(page, "5 photos");
  await says(page, "The ZIP file is with your downloads");
  expect(download.url(), "it is streamed by the worker").toContain("/saving/");
  expect(download.suggestedFilename()).toBe(`${await page.title()}.zip`);
  const [first, second, third, fourth, fifth] = [...photos, film].map(digestOf);
  const expected = { "Größe.jpg": first, "lake.jpg": second, "LAKE (2).jpg": third, "what_.jpg": fourth, "film.mp4": fifth };
  expect(unzipped(await download.path())).toEqual(expected);

  const pieces = filesOf(space, url).pieces("film.mp4", "original");
  expect(pieces.length).toBeGreaterThan(1);
  flipLastBit(pieces.at(-1));
  const broken = await saveAll(page, "5 photos");
  await says(page, "was damaged or changed");
  expect(await broken.failure()).not.toBeNull();
});

test("photos of one name keep their ending in the ZIP file @desktop", async ({ page, alice, newAlbum, publish }) => {
  const album = await newAlbum({ photos: 0, files: await makePhotos([{ name: "lake.jpg", picture: 1 }]) });
  await album.run(alice, "add-image", ...(await makePhotos([{ name: "lake.jpg", picture: 2 }])));
  await page.goto((await publish(album, ["--originals"])).url);

  const download = await saveAll(page, "2 photos");
  const names = Object.keys(unzipped(await download.path()));
  expect(names).toEqual([expect.stringMatching(/^lake.*\.jpg$/), expect.stringMatching(/^lake.*\.jpg$/)]);
});

test("a download has the ending of its format @desktop", async ({ page, alice, newAlbum, publish }) => {
  const album = await newAlbum({ photos: 0, files: await makePhotos([{ name: "lake.jpg", picture: 1 }]) });
  // A JPEG cannot be transparent.
  await album.run(alice, "filter", "lake.jpg", "resize:64+background:none", "--show");
  await page.goto((await publish(album, ["--originals"])).url);

  const download = await saveAll(page, "1 photo");
  expect(Object.keys(unzipped(await download.path()))).toEqual(["lake.webp"]);
  await tile(page, /^lake/).click();
  expect((await saved(page, "Download")).name).toBe("lake.webp");
});

test("a visitor begins with the oldest photo, and starts a slideshow by a button @phone", async ({ page, newAlbum, publish }) => {
  const dates = { "old.jpg": "2001-05-01T10:00:00", "middle.jpg": "2010-05-01T10:00:00", "new.jpg": "2020-05-01T10:00:00", "undated.jpg": null };
  const files = await makePhotos(Object.entries(dates).map(([name, taken]) => ({ name, taken })));
  await page.goto((await publish(await newAlbum({ photos: 0, files }))).url);
  const names = () => page.locator(".tile").evaluateAll((tiles) => tiles.map((one) => one.ariaLabel.split(".")[0]));
  await expect.poll(names).toEqual(["new", "middle", "old", "undated"]);

  await page.getByRole("button", { name: "Oldest first" }).click();
  await expect.poll(names).toEqual(["old", "middle", "new", "undated"]);
  await says(page, "May 2001 – May 2020");
  await checkAccessible(page);
  await shot(page, "published-oldest-first");

  await page.getByRole("button", { name: "Start a slideshow" }).click();
  await expect(viewerOf(page).viewer).toContainText("old.jpg");
  await expect(viewerOf(page).viewer).toContainText("middle.jpg");
});

test("an AVIF and a panorama are published large @desktop", async ({ page, alice, newAlbum, publish }) => {
  const album = await newAlbum({ photos: 1 });
  const panorama = join(newFolder(), "panorama.jpg");
  execFileSync("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", "testsrc2=size=4800x1200", "-frames:v", "1", panorama]);
  await album.run(alice, "add-image", panorama, join(import.meta.dirname, "../../../../media/codec/tests/media/small.avif"));
  await page.goto((await publish(album)).url);

  for (const [name, width] of [
    ["panorama.jpg", 4096],
    ["small.avif", 1200],
  ]) {
    await tile(page, name).click();
    await expect(viewerOf(page).slide.locator(".viewer-picture")).toHaveJSProperty("naturalWidth", width);
    await page.keyboard.press("Escape");
  }
});

test("visitors get the album's order, and only the chapters of their photos @desktop", async ({ page, newAlbum, alice, publish }) => {
  const album = await newAlbum({ photos: [..."abc"].map((name, index) => ({ name: `${name}.jpg`, taken: `2024-0${index + 1}-10T10:00:00` })) });
  await album.run(alice, "chapter", "Private", "a.jpg");
  await album.run(alice, "chapter", MARKUP, "b.jpg", "c.jpg", "--text", "By the sea");
  const link = await publish(album, ["--taken", "2024-02.."]);
  const names = () => expect.poll(() => page.locator(".tile").evaluateAll((tiles) => tiles.map((it) => it.ariaLabel[0]).join("")));

  await page.goto(link.url);
  await expect(page.locator(".chapter-heading")).toHaveText([`${MARKUP}By the sea`]);
  await names().toBe("bc");

  await album.run(alice, "arrange", "c.jpg", "--first");
  await album.run(alice, "published", "--update");
  await page.reload();
  await names().toBe("cb");
});
