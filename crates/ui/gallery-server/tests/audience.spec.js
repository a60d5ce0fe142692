// What the page says of who sees an album, and of what a change has come to, is what has happened.
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { checkAccessible, expect, fromAlbumMenu, newFolder, shot, test } from "./harness/index.js";
import { photoAt } from "./harness/viewer.js";
import { inWorld } from "./harness/world.js";

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const toastOf = (page) => page.locator(".toast:not(.news) p");

test("a phone adds to an album with a link only after a yes @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ name: "camera", photos: 1 });
  await album.run(alice, "guest-link");
  const code = page.getByRole("dialog", { name: "Scan this in the Nextcloud app" });
  await open(alice, "#/browsers");

  await press(page, "Back up a phone");
  await press(page, "Show the code");
  await expect(code).toContainText("Adds to camera 2. Who sees it: Only you.");
  await press(code, "Done");

  await press(page, "Back up a phone");
  await page.getByLabel("Its photos go to").selectOption(album.id);
  await press(page, "Show the code");
  const question = page.getByRole("dialog", { name: "Share future photos too?" });
  await expect(question).toContainText("Whoever has a link from alice");
  await press(question, "Cancel");
  await expect(page.getByRole("alert")).toContainText("Nothing was shared.");
  expect((await alice.run("connections")).connections).toHaveLength(1);

  await press(page, "Show the code");
  await press(question, "Share anyway");
  await expect(code).toContainText("Adds to camera. Who sees it: Whoever has a link from alice.");
  await alice.run("connections", "--end", "all");
  await album.run(alice, "guest-links", "--end", "all");
  for (const command of ["delete-album", "quit-album"]) await alice.attempt("--no-sync", "--yes", command, "camera 2");
});

test("a phone adds to an album with an open invitation only after a yes @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "--no-lan", "invite");
  await open(alice, "#/browsers");

  await press(page, "Back up a phone");
  await page.getByLabel("Its photos go to").selectOption(album.id);
  await press(page, "Show the code");
  const question = page.getByRole("dialog", { name: "Share future photos too?" });
  await expect(question).toContainText("Whoever has an invitation from alice");
  await press(question, "Share anyway");
  await expect(page.getByRole("dialog", { name: "Scan this in the Nextcloud app" })).toBeVisible();

  expect((await alice.run("connections")).connections.map(({ is_held: isHeld }) => Boolean(isHeld))).toEqual([false]);
  await alice.run("connections", "--end", "all");
});

/** Two running computers of one user. Both have the album "camera", which the command makes. */
async function twoComputers(newHome, ...command) {
  const [desktop, laptop] = [await newHome(), await newHome()];
  const password = ["--password-file", inWorld("password")];
  const { recovery_words: words } = await desktop.run("register", desktop.name, ...password);
  await desktop.start();
  await desktop.run("--no-lan", ...command);

  const wordsFile = inWorld(`${laptop.name}.words`);
  writeFileSync(wordsFile, words);
  await laptop.run("recover", desktop.name, "--words-file", wordsFile, ...password);
  await laptop.start();
  await laptop.run("enter-album", "camera");
  const { entries } = await desktop.run("log", "--album", "camera");
  await expect.poll(async () => (await laptop.run("log")).entries).toHaveLength(entries.length);
  return [desktop, laptop];
}

test("the album of a phone is not called private until the other computer has answered @desktop", async ({ page, open, newHome }) => {
  const [desktop, laptop] = await twoComputers(newHome, "create-album", "camera");
  const unsure = "Anybody whom another of your computers may have let in";
  await laptop.stop();

  await open(desktop, "#/browsers");
  await press(page, "Back up a phone");
  await page.getByLabel("Its photos go to").selectOption({ label: "camera" });
  await press(page, "Show the code");
  const question = page.getByRole("dialog", { name: "Share future photos too?" });
  await expect(question).toContainText(unsure);
  await press(question, "Share anyway");

  const code = page.getByRole("dialog", { name: "Scan this in the Nextcloud app" });
  await expect(code).toContainText(`Adds to camera. Who sees it: ${unsure}.`);
  await press(code, "Done");
  await expect(page.locator(".connection")).toContainText(`Adds to camera. Who sees it: ${unsure}.`);

  await laptop.start();
  await expect.poll(async () => (await desktop.run("connections")).connections[0].further, { timeout: 30_000 }).toBeUndefined();
  await page.reload();
  await expect(page.locator(".connection")).toContainText("Adds to camera. Who sees it: Only you.");
});

test("another computer asks before it shares the album of a phone @desktop", async ({ page, open, newHome }) => {
  const [desktop, laptop] = await twoComputers(newHome, "connect", "phone");
  await desktop.stop();

  await open(laptop, "#/albums");
  await page.getByRole("link", { name: /^camera/ }).first().click();
  await page.getByRole("button", { name: "Share" }).click();
  await page.getByRole("button", { name: "A member" }).click();
  await press(page, "Make a code");
  const question = page.getByRole("dialog", { name: "Share future photos too?" });
  await expect(question).toContainText("Phones or folders may add to this album through another of your computers.");
  await press(question, "Cancel");
  await expect(page.getByRole("alert").filter({ hasText: "Nothing was shared." })).toBeVisible();
  expect((await laptop.run("invites")).invites).toEqual([]);
});

test("a phone that was stored without consent waits for a yes @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "viewer" } });
  await album.run(alice, "--no-lan", "--yes", "connect", "phone", "--label", "pixel");
  const record = join(alice.home, "gallery/record.json");
  writeFileSync(`${record}.old`, readFileSync(record, "utf8").replaceAll(/"agreement":\[.*?\],/g, ""), { mode: 0o600 });
  renameSync(`${record}.old`, record);

  await open(alice, "#/browsers");
  const row = page.locator(".connection", { hasText: "pixel" });
  await expect(row.locator(".problem")).toHaveText("Its new files wait on this computer only, as others would see them.");
  await press(row, "Share anyway");
  const question = page.getByRole("dialog", { name: "Share future photos too?" });
  await expect(question).toContainText("bob");

  // The yes is not for whoever comes while the question is open.
  await album.run(alice, "--no-lan", "--yes", "guest-link");
  await expect(question).not.toContainText("link");
  await press(question, "Share anyway");
  await expect(question.filter({ hasText: "Whoever has a link from alice" })).toBeVisible();
  expect((await alice.run("connections")).connections[0].is_held).toBe(true);

  await press(question, "Share anyway");
  await expect(row.locator(".problem")).toHaveCount(0);
  await alice.run("connections", "--end", "all");
  await album.run(alice, "guest-links", "--end", "all");
});

test("Share begins with who sees the album, fits the screen, and follows the others", async ({ page, open, newPage, alice, bob, newAlbum, isMobile }) => {
  if (!isMobile) await page.setViewportSize({ width: 1280, height: 720 });
  const album = await newAlbum({ name: "Lake", photos: 6 });
  await open(alice, `#/album/${album.id}`);
  await (isMobile ? fromAlbumMenu(page, "Share") : press(page, "Share"));
  const share = page.getByRole("dialog", { name: "Share Lake" });
  await expect(share).toContainText("Only you");
  expect((await share.innerText()).match(/\S+/g).length).toBeLessThanOrEqual(31);
  await shot(page, "share-empty");

  const tv = await newPage();
  await tv.goto((await album.run(alice, "--no-lan", "tv")).url);
  await album.run(alice, "tv", await tv.locator(".digits").innerText());
  await tv.close();
  await expect(page.locator(".public-mark")).toHaveText("On your TV");

  await album.run(alice, "add-user", "bob", "--role", "contributor");
  await expect.poll(async () => (await bob.attempt("enter-album", album.id)).code).toBe(0);
  album.members.push(bob);
  await album.sync();
  await album.run(bob, "--no-lan", "guest-link", "photo-1.jpg");
  const { url } = await album.run(alice, "--no-lan", "guest-link", "--label", "Grandma");
  await expect(share.getByRole("listitem")).toHaveText([/^GrandmaAll photos.*CopyEnd$/, /^TV at .*End$/, /^bob’s guest linkSome photosEnd$/]);
  await expect(share.getByRole("link")).toHaveText("bob");
  await expect(share.getByRole("button", { name: /^TV/ })).toBeInViewport({ ratio: 1 });
  await checkAccessible(page);
  await shot(page, "share-full");

  // The newest link is not the one to offer, since it gives more.
  await album.run(alice, "--no-lan", "guest-link", "--label", "Printer", "--originals", "--comment");
  await expect(share.getByRole("listitem").filter({ hasText: "Printer" })).toContainText("All photos · With originals · Can comment");
  await page.getByRole("button", { name: "Somebody here" }).click();
  const offer = page.getByRole("dialog", { name: "Link for Grandma" });
  await expect(offer).toContainText(url);
  await expect(offer.getByRole("button", { name: "Make another link" })).toBeInViewport({ ratio: 1 });
  await shot(page, "share-offer-guests");
  await press(offer, "Done");
  await press(share, "Close");

  // The undo comes before anybody has asked for a link.
  await fromAlbumMenu(page, "Delete the album");
  await expect(page.getByRole("dialog")).toContainText("This ends 3 links and 1 TV connection permanently.");
  await shot(page, "delete-with-links");
  await press(page, "Delete the album");
  await expect(toastOf(page)).toContainText("Deleted Lake");
  await expect(toastOf(page)).not.toContainText("The links of alice");
  await press(page.locator(".toast"), "Undo");
  await expect(toastOf(page)).toContainText("Undone");
  await expect.poll(async () => (await album.run(alice, "members")).published).toBeUndefined();

  await open(alice, `#/album/${album.id}/activity`);
  if (isMobile) await page.getByRole("button", { name: "What happened" }).click();
  const events = page.getByRole("group", { name: "Events" });
  await expect(events).toContainText("alice has connected a TV.");
  await expect(events).not.toContainText("updated the state of a link");
});

test("a lower role and a removal name the links that end, and none is said to work afterwards @desktop", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "contributor" } });
  await open(alice, `#/album/${album.id}/members`);
  const mark = page.getByRole("button", { name: /^(Shared by link|A link may still be open)$/ });
  await album.run(bob, "guest-link");
  await expect(mark).toHaveText("Shared by link");

  await page.getByLabel("Role of bob").selectOption("viewer");
  await expect(page.getByRole("dialog")).toContainText("This ends 1 link permanently.");
  await press(page, "Cancel");
  await expect(page.getByLabel("Role of bob")).toHaveValue("contributor");
  await page.getByLabel("Role of bob").selectOption("viewer");
  await press(page, "Change the role");
  await expect(mark).toBeHidden();

  await album.run(alice, "set-role", "bob", "contributor");
  await album.sync();
  expect((await album.run(bob, "guest-links")).links).toEqual([]);
  await album.run(bob, "guest-link");
  await expect(mark).toBeVisible();

  await press(page, "Remove bob");
  await expect(page.getByRole("dialog")).toContainText("This ends 1 link permanently.");
  await press(page, "Remove");
  await press(page, "A link may still be open");
  await expect(page.getByRole("dialog").getByRole("listitem")).toContainText("Told to end. bob’s computer has not confirmed that.");
  await press(page, "More for bob’s guest link");
  await page.getByRole("menuitem", { name: "Take it off" }).click();
  await press(page, "Take it off");
  await expect(mark).toBeHidden();
});

test("Share names all that a guest learns of a photo @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "a.jpg" }] });
  for (const words of [["tag", "divorce", "a.jpg"], ["caption", "a.jpg", "Dusk"], ["rate-image", "a.jpg", "4"]]) await album.run(alice, ...words);
  const { url } = await album.run(alice, "--no-lan", "guest-link");
  const { image } = await (await page.request.get(`${url}api/image/${(await album.hashes())["a.jpg"]}`)).json();
  expect(image).toMatchObject({ caption: "Dusk", rating: { mean: 4 } });

  await open(alice, `#/album/${album.id}`);
  await press(page, "Share");
  await page.getByRole("button", { name: "Somebody here" }).click();
  await press(page, "Make another link");
  const words = { name: "name", taken: "date", caption: "caption", rating: "stars", recipe: "filters used" };
  for (const word of Object.values(words)) await expect(page.getByText("Anyone with the link")).toContainText(word);

  // The names of people and the tags are a right of their own, and the other keys describe the picture's file.
  const others = ["people", "hash", "size", "width", "height", "turn", "media", "stack", "verified", "local"];
  expect(Object.keys(image).sort()).toEqual([...Object.keys(words), ...others].sort());
  await album.run(alice, "guest-links", "--end", "all");
});

test("the first removal that a link cannot follow warns @desktop", async ({ page, open, alice, newAlbum, consoleErrors }) => {
  // So the viewer finds out that its photo has gone.
  consoleErrors.allow(/status of 404 .*api\/(image|position)\//);
  const [album, folder] = [await newAlbum({ photos: [{ name: "a.jpg" }, { name: "b.jpg" }] }), newFolder()];
  const [space, away] = [join(folder, "space"), join(folder, "away")];
  // Nothing can listen on port 0.
  await album.run(alice, "publish", space, "--url", "http://127.0.0.1:0");
  await open(alice, photoAt(album, (await album.hashes())["a.jpg"]));
  await page.getByRole("button", { name: "Edit", exact: true }).waitFor();

  renameSync(space, away);
  await page.keyboard.press("Delete");
  await expect(toastOf(page)).toContainText("shows the album as it was until this computer has updated it.");

  renameSync(away, space);
  await album.run(alice, "published", "--end", "all");
  await alice.attempt("web-space", "--forget");
});

for (const [bobsRecipe, told, isShownAnew] of [
  ["crop:0,0,200,200", "Undone: Your edits are gone. Those of others stay.", true],
  ["look:golden", "The album shows the same as before.", false],
]) {
  test(`an undo beneath another member's ${bobsRecipe} says what the album shows @desktop`, async ({ page, open, alice, bob, newAlbum }) => {
    const album = await newAlbum({ photos: [{ name: "a.jpg" }], members: { bob: "curator" } });
    const shown = async () => (await album.run(alice, "get-images")).images.find(({ name }) => name === "a.jpg").stack.shows.hash;
    await open(alice, photoAt(album, (await album.hashes())["a.jpg"]));
    await press(page, "Edit");
    await page.getByRole("button", { name: "Vivid" }).click();
    await press(page, "Save");
    await expect(page.locator(".toast").getByRole("button", { name: "Undo" })).toBeVisible();
    await album.sync();
    await album.run(bob, "filter", "a.jpg", bobsRecipe, "--show");
    await album.sync();

    const before = await shown();
    await page.keyboard.press("Control+z");
    await expect(toastOf(page)).toContainText(told);
    expect((await shown()) !== before).toBe(isShownAnew);
  });
}

test("a double click makes one thing, however long the node takes @desktop", async ({ page, open, alice }) => {
  await open(alice, "#/browsers");
  const button = page.getByRole("button", { name: "Connect a folder" });
  const address = page.getByRole("dialog", { name: "Open this in a file manager" });
  const expectOne = async () => {
    await press(address, "Done");
    await expect(address).toHaveCount(0);
    expect((await alice.run("connections")).connections).toHaveLength(1);
    await alice.run("connections", "--end", "all");
  };

  await button.dblclick();
  await expectOne();

  // Two presses before the answer.
  await button.evaluate((element) => [element.click(), element.click()]);
  await expectOne();

  // The dialog is there before the second click, which lands on its backdrop.
  await button.click();
  await address.waitFor();
  await page.mouse.move(2, 2);
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await expectOne();
});

test("every button that asks the node takes a double click as one @desktop", async ({ page, open, alice }) => {
  await open(alice, "#/albums");
  await page.getByRole("button", { name: "New album" }).waitFor();
  await page.evaluate(async () => {
    const { button } = await import(new URL("core/dom.js", location.href).href);
    window.counts = { asks: 0, turns: 0 };
    const buttons = [button({ label: "asks", onClick: async () => window.counts.asks++ }), button({ label: "turns", onClick: () => window.counts.turns++ })];
    document.querySelector(".albums-page").append(...buttons);
  });

  for (const name of ["asks", "turns"]) await page.getByRole("button", { name }).dblclick();
  expect(await page.evaluate(() => window.counts)).toEqual({ asks: 1, turns: 2 });
});
