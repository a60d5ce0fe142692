// A visitor answers a published link. The web space is MinIO, or nginx with ANSWERS_SPACE=nginx.
import { randomBytes } from "node:crypto";
import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

import { MARKUP, checkAccessible, expect, makeFilm, makePhotos, newFolder, shot } from "../harness/index.js";
import { viewerOf } from "../harness/viewer.js";
import { until } from "../harness/world.js";
import { choose, expectInAlbum, giveName, listOf, rowOf, test } from "./sending.js";

/** A film of so many pieces. Players pass over a box of the type `free`. */
async function longFilm(pieces) {
  const path = await makeFilm({ name: "party.mp4", taken: "2024-08-01T12:00:00", seconds: 1 });
  const box = randomBytes((pieces - 1) << 20);
  box.writeUInt32BE(box.length);
  box.write("free", 4);
  appendFileSync(path, box);
  return path;
}

test("a photo, a film and a comment are sent with the node stopped, and reach a second member @phone", async ({ page, newPage, open, alice, bob, newAlbum, space }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "curator" } });
  const { url } = await album.run(alice, "publish", ...space.words, "--add", "--comment");
  await alice.stop();

  const paths = [...(await makePhotos([{ name: "cake.jpg", picture: 5 }])), await longFilm(3)];
  await page.goto(url);
  await choose(page, paths);
  await giveName(page, "<i>Oma</i>");
  for (const path of paths) await expect(rowOf(page, basename(path))).toContainText("Stored");
  await checkAccessible(page);
  await shot(page, "answers-stored");
  await listOf(page).getByRole("button", { name: "Close" }).click();
  await shot(page, "answers-album");

  await page.getByRole("link", { name: /^photo-1/ }).click();
  await viewerOf(page).control("Comment").click();
  await page.getByRole("textbox", { name: "Write a comment" }).fill(MARKUP);
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await expect(page.locator(".viewer-comments")).toContainText(MARKUP);

  await alice.start();
  await expectInAlbum(album, bob, paths);
  const { comments } = await album.run(bob, "comments", "photo-1.jpg");
  expect(comments).toMatchObject([{ user: "<i>Oma</i> (guest)", text: MARKUP }]);

  await album.run(alice, "sync");
  await page.goto(url);
  await page.reload();
  await expect(page.getByRole("button", { name: "What you have sent" })).toContainText("Arrived: 3");
  await expect(page.getByText(/· 1 photo$/)).toBeVisible();

  const gallery = await newPage();
  await open(bob, `#/album/${album.id}`, gallery);
  await gallery.getByRole("button", { name: "More", exact: true }).click();
  await gallery.getByRole("menuitem", { name: "Share" }).click();
  await gallery.getByRole("button", { name: "Answers of visitors" }).click();
  await gallery.getByRole("button", { name: "Senders" }).click();
  await expect(gallery.getByRole("dialog", { name: "Senders" })).toContainText("<i>Oma</i>");
  await shot(gallery, "answers-senders");
  await gallery.keyboard.press("Escape");
  await gallery.getByRole("button", { name: "Choose all", exact: true }).click();
  await gallery.getByRole("button", { name: "Approve" }).click();
  await until("the link shows them", async () => (await alice.run("published")).links[0].images === 3);
});

test("a film goes on after a lost network and a closed tab, and no piece is sent twice @desktop @devtools", async ({ page, context, alice, newAlbum, space, consoleErrors }) => {
  consoleErrors.allow(/net::ERR_/);
  const album = await newAlbum({ photos: 1 });
  const { url } = await album.run(alice, "publish", ...space.words, "--add");
  await alice.stop();

  let sent = 0;
  let allowed = 2;
  await context.route(/\/in\//, (route) => {
    if (route.request().method() !== "PUT") return route.continue();
    if (sent >= allowed) return route.abort();
    sent++;
    return route.continue();
  });
  const film = await longFilm(8);
  const barReaches = (pieces) => expect.poll(() => listOf(page).locator("progress").evaluate((bar) => bar.value)).toBe(pieces / 8);

  await page.goto(url);
  await choose(page, [film]);
  await giveName(page, "Opa");
  await expect(listOf(page)).toContainText("Waiting for the network");
  await barReaches(2);
  allowed = 5;
  await barReaches(5);

  // The requests of a page that is closing are not routed, and so would not be counted.
  await context.setOffline(true);
  await page.close();
  await context.setOffline(false);
  allowed = Infinity;
  const again = await context.newPage();
  await again.goto(url);
  await expect(again.getByRole("button", { name: "What you have sent" })).toContainText("Unfinished: 1");
  await choose(again, [film]);
  await expect(rowOf(again, "party.mp4")).toContainText("Stored");

  await alice.start();
  await expectInAlbum(album, alice, [film]);
  expect(sent).toBe(8);
});

test("Share turns answers on for a bucket at another host, and the sender reads why a file was refused @desktop @devtools", async ({ page, newPage, open, alice, newAlbum, space, consoleErrors }) => {
  test.skip(!space.endpoint, "only a bucket has a key and a host of its own");
  consoleErrors.allow(/status of \d+ .*api\/command/);
  const album = await newAlbum({ photos: 1 });
  const place = space.words.slice(0, -2).map((word) => (word === space.endpoint ? word.replace("127.0.0.1", "localhost") : word));
  await alice.run("web-space", ...place);

  await open(alice, `#/album/${album.id}`);
  await page.getByRole("button", { name: "Share", exact: true }).click();
  await page.getByRole("button", { name: "Somebody far away" }).click();
  await page.getByText("More options").click();
  await page.getByLabel("They may add photos").check();
  await page.getByRole("dialog", { name: /^Publish/ }).getByRole("button", { name: "Publish" }).click();

  // The bucket lacks its second key, so the steps for that come first. The form stays filled beneath them.
  const steps = page.getByRole("dialog", { name: "Let visitors send photos" });
  await steps.getByLabel("Second key: ID").fill("");
  await steps.getByRole("button", { name: "Save" }).click();
  await expect(steps.getByRole("alert")).toContainText("copy and read any file");
  await expect(steps).not.toContainText("--add-secret-file");

  const [user, secret] = readFileSync(space.words.at(-1), "utf8").trim().split(":");
  await steps.getByLabel("Second key: ID").fill(user);
  await steps.getByLabel("Second key: secret").fill(secret);
  await shot(page, "answers-key");
  await steps.getByRole("button", { name: "Save" }).click();
  const url = await page.getByRole("dialog", { name: "Send them this link" }).getByText(/^https?:/).textContent();

  const notes = join(newFolder(), "notes.jpg");
  writeFileSync(notes, "no picture");
  const visitor = await newPage();
  await visitor.goto(url);
  await choose(visitor, [notes]);
  await giveName(visitor, "Oma");
  await expect(rowOf(visitor, "notes.jpg")).toContainText("Stored");

  await alice.run("published", "--update");
  await visitor.reload();
  await visitor.getByRole("button", { name: "What you have sent" }).click();
  await expect(rowOf(visitor, "notes.jpg")).toContainText("That is not a photo or video");

  // The storage's clock decides, and here it says that 92 days have passed.
  await visitor.context().route(/answers\/offer/, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, headers: { ...response.headers(), date: new Date(Date.now() + 92 * 86_400_000).toUTCString() } });
  });
  await visitor.reload();
  await expect(visitor.getByText("This link is closed for answers")).toBeVisible();
  await expect(visitor.getByRole("button", { name: "Add", exact: true })).toBeHidden();
});

test("nothing is called stored that the link has no room for, or that came after it had closed @desktop @devtools", async ({ page, context, alice, newAlbum, space, consoleErrors }) => {
  consoleErrors.allow(/net::ERR_|status of (40[34]|500)/);
  const album = await newAlbum({ photos: 1 });
  const { id, url } = await album.run(alice, "publish", ...space.words, "--add", "--up-to", "20MB");
  const change = (...flags) => alice.run("published", "--change", id, ...flags);
  await alice.stop();

  // Two files have the same name and size, and each would fit by itself.
  await page.goto(url);
  await choose(page, [await longFilm(12), await longFilm(12)]);
  await giveName(page, "Opa");
  await expect(rowOf(page, "more than the link has space for")).toHaveCount(1);
  await expect(rowOf(page, "Stored")).toHaveCount(1);

  // A full disk: the page gives up, and does not try the files behind the first.
  await alice.start();
  await change("--up-to", "1GB");
  let puts = 0;
  let onPut = (route) => route.fulfill({ status: 500 });
  await context.route(/\/in\//, (route) => (route.request().method() === "PUT" ? onPut(route, ++puts) : route.continue()));
  await page.reload();
  await choose(page, await makePhotos([{ name: "a.jpg", picture: 5 }, { name: "b.jpg", picture: 6 }]));
  await expect(listOf(page).getByRole("alert")).toContainText("storage refuses this", { timeout: 30_000 });
  await expect(rowOf(page, "Unfinished")).toHaveCount(2);
  expect(puts).toBe(4);

  // Answers are turned off while the last piece is on its way. Its signature still holds.
  puts = 0;
  const film = await longFilm(2);
  onPut = async (route, count) => {
    if (count === 2) await change("--no-add");
    await route.continue();
  };
  await page.reload();
  await choose(page, [film]);
  await expect(listOf(page).getByRole("alert")).toContainText("closed for answers", { timeout: 60_000 });
  await expect(listOf(page).getByRole("listitem").first()).toContainText("Unfinished");

  await listOf(page).getByRole("button", { name: "Close" }).click();
  await page.getByRole("button", { name: "What you have sent" }).click();
  await expect(listOf(page)).toContainText("takes no more answers");

  // The pieces were deleted, so all of them are sent again.
  await change("--add");
  await page.reload();
  await choose(page, [film]);
  await expect(listOf(page).getByRole("listitem").first()).toContainText("Stored");
  await until("both films have arrived", async () => (await album.run(alice, "answers")).senders[0].images === 2);
});

test("what was stored before answers were off keeps its receipt @desktop @devtools", async ({ page, alice, newAlbum, space, consoleErrors }) => {
  consoleErrors.allow(/status of 40[34] .*answers\/offer/);
  const album = await newAlbum({ photos: 1 });
  const { id, url } = await album.run(alice, "publish", ...space.words, "--add");
  await alice.stop();
  const photos = await makePhotos([{ name: "cake.jpg", picture: 5 }]);

  await page.goto(url);
  await choose(page, photos);
  await giveName(page, "Oma");
  await expect(listOf(page)).toContainText("You can close this page");
  await page.goto("about:blank");

  await alice.start();
  for (const flag of ["--no-add", "--add"]) await alice.run("published", "--change", id, flag);
  await page.goto(url);
  await page.getByRole("button", { name: "What you have sent" }).click();
  await expect(rowOf(page, "cake.jpg")).toContainText("Arrived");

  await alice.run("published", "--change", id, "--no-add");
  await page.reload();
  await expect(page.getByRole("button", { name: "What you have sent" })).toContainText("Arrived: 1");
});

test("two tabs keep one list, and a file that cannot be read holds no other up @desktop @devtools", async ({ page, context, alice, newAlbum, space }) => {
  const album = await newAlbum({ photos: 1 });
  const { url } = await album.run(alice, "publish", ...space.words, "--add");
  await alice.stop();
  const [gone, first, second] = await makePhotos([5, 6, 7].map((picture) => ({ name: `${picture}.jpg`, picture })));

  const other = await context.newPage();
  await other.goto(url);
  await page.goto(url);
  await choose(page, [gone, first]);
  rmSync(gone);
  await giveName(page, "Oma");
  await expect(listOf(page).getByRole("alert")).toContainText("“5.jpg”: This browser cannot read it");
  await expect(rowOf(page, "6.jpg")).toContainText("Stored");

  await choose(other, [second]);
  await expect(rowOf(other, "Stored")).toHaveCount(2);
  await rowOf(other, "5.jpg").getByRole("button", { name: "Take it off" }).click();

  // The first tab saves its list again when the receipts come.
  await alice.start();
  await until("they have arrived", async () => (await album.run(alice, "answers")).senders[0]?.images === 2);
  await album.run(alice, "sync");
  await listOf(page).getByRole("button", { name: "Close" }).click();
  await page.getByRole("button", { name: "What you have sent" }).click();
  await expect(rowOf(page, "6.jpg")).toContainText("Arrived");
  await expect(rowOf(page, "7.jpg")).toBeVisible();
  await expect(rowOf(page, "5.jpg")).toHaveCount(0);
});

test("a film that is taken off the list in another tab is sent no further @desktop @devtools", async ({ page, context, alice, newAlbum, space }) => {
  const album = await newAlbum({ photos: 1 });
  const { url } = await album.run(alice, "publish", ...space.words, "--add");
  await alice.stop();

  // The first three pieces are held up until the film has been taken off.
  const held = [];
  let isHolding = true;
  let puts = 0;
  await context.route(/\/in\//, (route) => {
    if (route.request().method() !== "PUT") return route.continue();
    puts++;
    return isHolding ? held.push(route) : route.continue();
  });

  await page.goto(url);
  await choose(page, [await longFilm(8)]);
  await giveName(page, "Opa");
  await expect.poll(() => held.length).toBe(3);

  const other = await context.newPage();
  await other.goto(url);
  await other.getByRole("button", { name: "What you have sent" }).click();
  await rowOf(other, "party.mp4").getByRole("button", { name: "Take it off" }).click();
  await expect(rowOf(other, "party.mp4")).toHaveCount(0);

  // Files are sent one after the other, so the film's turn is over once the photo is stored.
  await listOf(page).getByRole("button", { name: "Close" }).click();
  await choose(page, await makePhotos([{ name: "cake.jpg", picture: 5 }]));
  await expect(rowOf(page, "party.mp4")).toHaveCount(0);
  isHolding = false;
  await Promise.all(held.map((route) => route.continue()));
  await expect(rowOf(page, "cake.jpg")).toContainText("Stored");
  expect(puts).toBe(3 + 1);
});
