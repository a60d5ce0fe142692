// A link that collects photos: its guide, sending on a poor network, what waits, and what members are told of it.
import { randomBytes } from "node:crypto";
import { appendFileSync, copyFileSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { checkAccessible, expect, makeFilm, makePhotos, newFolder, shot } from "../harness/index.js";
import { until } from "../harness/world.js";
import { poorNetwork } from "./poor_network.js";
import { choose, expectInAlbum, giveName, listOf, rowOf, test } from "./sending.js";
import { fromHowTo, runAsAdmin } from "./spaces.js";

test.skip(process.env.ANSWERS_SPACE === "nginx", "these need a bucket and its keys");

/** The names of the photos that a link shows. */
const shownBy = async (member, id) => (await member.run("published", "--view", id)).photos.map(({ name }) => name).sort();

/** Opens a link in a new browser, and sends files until they are stored. */
async function send(page, url, paths) {
  await page.goto(url);
  await choose(page, paths);
  await giveName(page, "Oma");
  await expect(rowOf(page, "Stored").or(rowOf(page, "Arrived"))).toHaveCount(paths.length);
  await listOf(page).getByRole("button", { name: "Close" }).click();
}

/** Takes the answers in, and gives them to all members. */
async function takeIn(album, publisher) {
  await album.run(publisher, "published", "--update");
  await album.sync();
}

async function openShare(page) {
  await page.getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name: "Share" }).click();
}

test("20 photos go through a proxy that drops, stalls and refuses, and all arrive once @phone @devtools", async ({ page, context, alice, newAlbum, space, consoleErrors }) => {
  test.slow();
  consoleErrors.allow(/net::ERR_|status of [45]\d\d/);
  const proxy = await poorNetwork(space.endpoint);
  try {
    const album = await newAlbum({ photos: 0 });
    const { id, url } = await album.run(alice, "publish", ...space.words.map((word) => word.replace(space.endpoint, proxy.origin)), "--add");
    await alice.stop();

    await page.clock.install();
    await page.goto(url);
    await expect(page.getByRole("button", { name: "Add your photos" })).toHaveText("Add your photos");
    await shot(page, "wedding-empty");

    // Each request takes the next fault of its method. The storage then refuses all pieces, until the test lets it take them.
    const faults = {
      PUT: [null, "stall", null, "drop", null, "lose", 400, null, 503, null, 403, null, 429, null, 500, null],
      HEAD: [null, null, null, null, "drop", 503],
      GET: [null, null, null, null, null, "drop", null, 403, null, 502],
    };
    let afterwards = 403;
    proxy.faultFor = ({ method, url }) => {
      if (!/\/(in\/|answers\/offer)/.test(url)) return null;
      if (faults[method]?.length > 0) return faults[method].shift();
      return method === "PUT" ? afterwards : null;
    };

    // The last one has three pieces.
    const photos = await makePhotos(20);
    appendFileSync(photos.at(-1), randomBytes(2 << 20));
    await choose(page, photos);
    await giveName(page, "Oma");
    const status = listOf(page).getByRole("status").first();

    // The page's clock is moved on by 30 seconds, and the test then waits for less than that.
    await until("a piece stalls", () => proxy.stalled === 1);
    await expect(status).toContainText("1 of 20 sent. Keep this page open");
    await checkAccessible(page);
    await page.clock.fastForward(30_000);
    await expect(rowOf(page, "photo-2.jpg")).toContainText("Stored");

    const again = listOf(page).getByRole("button", { name: "Try again" });
    await expect(again).toBeVisible({ timeout: 120_000 });
    await expect(status).toHaveText("9 of 20 sent.");
    expect(Object.values(faults).flat()).toEqual([]);
    await checkAccessible(page);
    await shot(page, "wedding-refused");

    // The chosen files outlast even the page.
    afterwards = null;
    await page.close();
    page = await context.newPage();
    await page.goto(url);
    await page.getByRole("button", { name: "What you have sent" }).click();
    await page.getByRole("button", { name: "Try again" }).click();
    await expect(listOf(page)).toContainText("You can close this page", { timeout: 60_000 });
    await expect(rowOf(page, "Stored")).toHaveCount(20);
    await page.goto("about:blank");

    await alice.start();
    expect((await alice.run("published", "--update")).links[0].answers).toMatchObject({ files: 20, refused: 0, unfinished: 0 });
    expect((await album.run(alice, "get-images")).images).toHaveLength(20);
    await expectInAlbum(album, alice, photos);

    await alice.run("published", "--end", id);
    await page.goto(url);
    await expect(page.getByRole("heading", { name: "This link has ended" })).toBeVisible();
    await expect(page.getByRole("button", { name: "What you have sent" })).toContainText("Arrived: 20");
    await shot(page, "wedding-ended");
  } finally {
    proxy.stop();
  }
});

test("the guide leads to a link that collects in at most 10 clicks, and a disabled key is noticed @phone @devtools", async ({ page, context, open, newPage, alice, newAlbum, space }) => {
  await alice.run("web-space", "--forget");
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  const album = await newAlbum({ photos: 1 });
  await open(alice, `#/album/${album.id}`);

  await page.evaluate(() => {
    window.clickCount = 0;
    addEventListener("click", () => window.clickCount++, true);
  });
  await openShare(page);
  await page.getByRole("button", { name: "Somebody far away" }).click();
  const guide = page.getByRole("dialog", { name: "Set up a web space" });
  const provider = guide.getByLabel("Kind of storage");

  await provider.selectOption("b2");
  await expect(guide).toContainText(/choose another provider before you pay.*a small payment/);
  await shot(page, "wedding-guide-b2");
  await provider.selectOption("folder");
  await guide.getByLabel("Let visitors send photos").check();
  await expect(guide.getByRole("group", { name: "nginx" })).toContainText(fromHowTo("nginx"));

  await provider.selectOption("s3");
  await shot(page, "wedding-guide");
  await guide.getByLabel("Bucket, or").fill("photos/site");
  await guide.getByLabel("Endpoint", { exact: true }).fill(space.endpoint);
  await guide.getByLabel("Key ID").fill(space.key.user);
  await guide.getByLabel("Secret key").fill(space.key.secret);
  const secondKey = await guide.getByLabel("Second key: ID").inputValue();
  await guide.getByRole("button", { name: "Copy" }).click();
  runAsAdmin(space, (await page.evaluate(() => navigator.clipboard.readText())).replaceAll("ALIAS", "home"));

  await guide.getByRole("button", { name: "Test it" }).click();
  await expect(guide).toContainText("Visitors can send photos there.");
  await checkAccessible(page);
  await shot(page, "wedding-guide-tested");
  await guide.getByRole("button", { name: "Save" }).click();
  await page.getByLabel("How much altogether").fill("0.0003");
  await shot(page, "wedding-publish");
  await page.getByRole("dialog", { name: /^Publish/ }).getByRole("button", { name: "Publish" }).click();
  const url = await page.getByRole("dialog", { name: "Send them this link" }).getByText(/^https?:/).textContent({ timeout: 60_000 });

  // Choosing the provider takes two clicks, which the page does not see.
  expect((await page.evaluate(() => window.clickCount)) + 2).toBeLessThanOrEqual(10);
  await page.goto("about:blank");

  // Each of two photos fits the limit by itself.
  await alice.stop();
  for (const picture of [5, 6]) await send(await newPage(), url, await makePhotos([{ name: `${picture}.jpg`, picture }]));
  await alice.start();
  await open(alice, `#/album/${album.id}`);
  await openShare(page);
  const row = page.getByRole("list", { name: "Published links" });
  await expect(row).toContainText("1 file waits beyond the limit", { timeout: 60_000 });
  await row.scrollIntoViewIfNeeded();
  await shot(page, "wedding-limit");
  await row.getByRole("button", { name: /^Take in/ }).click();
  await expect(row).toHaveText(/^[\d.:]+All photos/, { timeout: 60_000 });
  expect((await album.run(alice, "answers")).senders).toHaveLength(2);

  runAsAdmin(space, `mc admin user disable home ${secondKey}`);
  expect((await alice.attempt("published", "--update")).code).not.toBe(0);
  expect((await alice.run("web-space", "--test")).sending.problem.message).toContain("403");
  await expect(row).toContainText("Answers do not arrive");

  runAsAdmin(space, `mc admin user enable home ${secondKey}`);
  expect((await alice.run("published", "--update")).links[0].answers.error).toBeNull();
});

test("only the waiting photos that were chosen are let out, and a removal says that the link still shows it @phone @devtools", async ({ page, open, newPage, alice, bob, newAlbum, space }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "curator" } });
  const { id, url } = await album.run(alice, "publish", ...space.words, "--add");
  const [late, ...photos] = await makePhotos([4, 5, 6, 7].map((picture) => ({ name: `${picture}.jpg`, picture })));
  const visitor = await newPage();
  await send(visitor, url, photos);
  await shot(visitor, "wedding-visitor");
  await takeIn(album, alice);
  await until("status counts them", async () => (await bob.run("status")).waiting_photos?.[0].photos === 3);

  await open(bob, `#/album/${album.id}`);
  const mark = page.getByRole("link", { name: "3 photos wait" });
  await expect(mark).toBeVisible();
  await shot(page, "wedding-head");
  await mark.click();
  await expect(page.getByRole("heading", { name: "3 photos wait" })).toBeVisible();
  await checkAccessible(page);
  await shot(page, "wedding-waiting");
  await page.getByRole("button", { name: "Choose all", exact: true }).click();

  // A fourth is dropped on the visitor's page meanwhile.
  await visitor.evaluate((base64) => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0))], "4.jpg"));
    document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
  }, readFileSync(late, "base64"));
  await expect(rowOf(visitor, "4.jpg")).toContainText(/Stored|Arrived/);
  await takeIn(album, alice);
  await expect(page.locator(".tile")).toHaveCount(4);
  await shot(page, "wedding-chosen");

  await page.getByRole("button", { name: "Approve" }).click();
  await expect(page.getByRole("heading", { name: "1 photo waits" })).toBeVisible();
  await takeIn(album, alice);
  expect(await shownBy(alice, id)).toEqual(["5.jpg", "6.jpg", "7.jpg", "photo-1.jpg"]);

  await alice.stop();
  await page.getByRole("button", { name: "Choose all", exact: true }).click();
  await page.getByRole("button", { name: "Remove from the album" }).click();
  await expect(page.getByText("Moved 4.jpg to the trash", { exact: true })).toBeVisible();
  expect((await album.run(bob, "remove-image", "5.jpg")).still_shown).toMatchObject([{ link: id, by: "alice", computer: expect.any(String) }]);

  await page.getByRole("button", { name: "Done" }).click();
  await page.getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name: "Choose photos" }).click();
  await page.locator(".tile").first().click();
  await page.getByRole("button", { name: "Remove from the album" }).click();
  await expect(page.getByText("may show the album as it was until the computer of alice")).toBeVisible();
  await shot(page, "wedding-removed");
});

test("a selection shows its own answers, which join no other photo, and what was out stays out @desktop @devtools", async ({ page, alice, newAlbum, space }) => {
  const taken = "2024-07-14T12:00:00";
  const album = await newAlbum({ photos: [{ name: "IMG_1.jpg", taken, picture: 0 }, { name: "private.jpg" }] });
  await album.run(alice, "tag", "best", "IMG_1.jpg");
  const { id, url } = await album.run(alice, "publish", ...space.words, "--add", "--tag", "best", "--show-answers");

  const [undated, copy] = await makePhotos([{ name: "cake.jpg", taken: null, picture: 5 }, { name: "copy.jpg", taken, picture: 0 }]);
  utimesSync(undated, new Date(), new Date("2023-05-06T12:00:00Z"));
  await send(page, url, [undated, await makeFilm({ name: "IMG_1.mov", taken, seconds: 1, picture: 7 })]);
  await takeIn(album, alice);
  const shown = ["IMG_1.jpg", "IMG_1.mov", "cake.jpg"];
  expect(await shownBy(alice, id)).toEqual(shown);
  expect((await album.run(alice, "get-images", "--name", "cake.jpg")).images[0].taken).toMatch(/^2023-05-0/);

  await alice.run("published", "--change", id, "--hold-answers");
  await choose(page, [copy]);
  await expect(rowOf(page, "copy.jpg")).toContainText(/Stored|Arrived/);
  await takeIn(album, alice);
  expect((await album.run(alice, "keep-best", "--keep", "IMG_1.jpg")).groups[0].removed).toMatchObject([{ name: "copy.jpg" }]);
  expect(await shownBy(alice, id)).toEqual(shown);

  await album.run(alice, "undo");
  await album.run(alice, "keep-best", "--keep", "copy.jpg");
  expect(await shownBy(alice, id)).toEqual(["IMG_1.mov", "cake.jpg", "copy.jpg"]);

  await alice.run("published", "--change", id, "--tag", "best");
  expect(await shownBy(alice, id)).toEqual(["copy.jpg"]);
});

test("a refusal without CORS headers is not taken for a lost network @desktop @devtools", async ({ page, alice, newAlbum, space, consoleErrors }) => {
  consoleErrors.allow(/net::ERR_|CORS|status of 4\d\d/);
  const proxy = await poorNetwork(space.endpoint);
  try {
    const album = await newAlbum({ photos: 0 });
    const { id, url } = await album.run(alice, "publish", ...space.words.map((word) => (word === space.endpoint ? proxy.origin : word)), "--add");
    proxy.faultFor = ({ method, headers }) => (method === "PUT" && headers.origin ? 403 : null);

    // A sender who closes the question for the name does not have to choose again either.
    await page.goto(url);
    await choose(page, await makePhotos(1));
    await page.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: "Try again" }).click();
    await giveName(page, "Oma");
    await expect(listOf(page).getByRole("alert")).toContainText("storage refuses this", { timeout: 60_000 });

    proxy.faultFor = () => null;
    await page.getByRole("button", { name: "Try again" }).click();
    await expect(rowOf(page, "photo-1.jpg")).toContainText(/Stored|Arrived/);
    await alice.run("published", "--end", id);
  } finally {
    proxy.stop();
  }
});

test("a dropped export is not sent, since it may hold deleted photos @desktop @devtools", async ({ page, alice, newAlbum, space }) => {
  const album = await newAlbum({ photos: 1 });
  const { url } = await album.run(alice, "publish", ...space.words, "--add");
  const folder = newFolder();
  copyFileSync((await makePhotos(1))[0], join(folder, "deleted.jpg"));
  writeFileSync(join(folder, "deleted.jpg.json"), '{"trashed": true}');

  await page.goto(url);
  const session = await page.context().newCDPSession(page);
  const drag = (type) => session.send("Input.dispatchDragEvent", { type, x: 640, y: 400, data: { items: [], files: [folder], dragOperationsMask: 1 } });
  await expect(async () => {
    await drag("dragEnter");
    await drag("dragOver");
    await expect(page.getByText("Drop photos, videos or folders")).toBeVisible({ timeout: 500 });
  }).toPass();
  await drag("drop");

  await expect(page.getByText("Nothing was sent").first()).toBeVisible();
  await expect(page.getByRole("dialog")).toHaveCount(0);
});
