// Vaults, and invitations by link.
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { join } from "node:path";

import { Album } from "./harness/albums.js";
import { MARKUP, PASSWORD, checkAccessible, expect, newFolder, shot, test } from "./harness/index.js";
import { inWorld } from "./harness/world.js";
import { minio } from "./published/spaces.js";

/** @typedef {import("@playwright/test").Page} Page */
/** @typedef {import("./harness/members.js").Member} Member */

/** @type {(within: Page | import("@playwright/test").Locator, name: string) => Promise<void>} */
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

/** @type {(page: Page, name: string) => Promise<void>} */
async function chooseInMenu(page, name) {
  await page.getByRole("region", { name: "Vaults" }).getByRole("button", { name: "More for" }).click();
  await page.getByRole("menuitem", { name }).click();
}

/** @type {(page: Page, folder: string) => Promise<void>} */
async function addFolderForAllAlbums(page, folder) {
  await press(page, "Add a vault");
  await expect(page.getByRole("radio", { name: "All my albums" })).toBeChecked();
  await page.getByLabel("Full path").fill(folder);
  await press(page, "Add the vault");
}

/**
 * Makes an account and starts its node. A place for all albums would also take those of other tests, so alice cannot have one.
 * @param {Member} home
 * @returns {Promise<string>} the recovery words
 */
async function register(home) {
  const { recovery_words: words } = await home.run("register", home.name, "--password-file", inWorld("password"));
  await home.start();
  return words;
}

test("a server with an unknown certificate gets the password only after the user has confirmed it", async ({ page, open, alice, newAlbum, consoleErrors }) => {
  consoleErrors.allow(/status of \d+ .*api\/command/);
  const folder = newFolder();
  execFileSync("openssl", "req -x509 -newkey rsa:2048 -nodes -subj /CN=nas -keyout key -out cert".split(" "), { cwd: folder, stdio: "ignore" });
  const [key, cert] = ["key", "cert"].map((name) => readFileSync(join(folder, name)));

  let login;
  const server = createSecureServer({ key, cert }, (request, answer) => {
    login = request.headers.authorization;
    answer.writeHead(401).end();
  });
  await new Promise((listens) => server.unref().listen(0, "127.0.0.1", listens));

  const album = await newAlbum({ photos: 1 });
  await open(alice, `#/album/${album.id}/storage`);
  await press(page, "Add a vault");
  await page.getByLabel("Kind of storage").selectOption("webdav");
  await page.getByLabel("WebDAV address").fill(`https://127.0.0.1:${server.address().port}/album`);
  await page.getByRole("dialog").getByLabel("User").fill("family");
  await page.getByRole("dialog").getByLabel("Password").fill("a guess");
  await press(page, "Add the vault");

  const question = page.getByRole("dialog").filter({ hasText: "Trust this certificate?" });
  await expect(question).toContainText(new X509Certificate(cert).fingerprint256.replaceAll(":", " "));
  await shot(page, "vault-certificate");
  expect(login).toBeUndefined();

  await press(question, "Trust it for this vault");
  await expect(page.getByRole("alert")).toContainText("Check the user and the password");
  expect(login).toBe(`Basic ${btoa("family:a guess")}`);
  server.close();
});

test("a vault is added, missed, checked and removed", async ({ page, open, alice, newAlbum, consoleErrors }) => {
  consoleErrors.allow(/status of \d+ .*api\/command/);
  const album = await newAlbum({ photos: 3 });
  const [folder, dialog, vaults] = [join(newFolder(), "vault"), page.getByRole("dialog"), page.getByRole("region", { name: "Vaults" })];
  const submit = () => dialog.getByRole("button", { name: "Add the vault" }).click();
  await open(alice, `#/album/${album.id}/storage`);
  await vaults.getByRole("button", { name: "Add a vault" }).click();

  let login;
  const refusing = createServer((request, answer) => {
    login = request.headers.authorization;
    answer.writeHead(401).end();
  });
  await new Promise((listens) => refusing.unref().listen(0, "127.0.0.1", listens));
  await dialog.getByLabel("Kind of storage").selectOption("webdav");
  await dialog.getByLabel("WebDAV address").fill(`http://127.0.0.1:${refusing.address().port}/album`);
  await dialog.getByLabel("User").fill("family");
  await dialog.getByLabel("Password").fill("a guess");
  await submit();
  await expect(dialog.getByRole("alert")).toContainText("Check the user and the password");
  expect(login).toBe(`Basic ${btoa("family:a guess")}`);
  refusing.close();
  await checkAccessible(page);
  await shot(page, "vault-form");

  await dialog.getByLabel("Kind of storage").selectOption("folder");
  await dialog.getByLabel("Full path").fill("somewhere");
  await submit();
  await expect(dialog.getByRole("alert")).toContainText("full path");
  await dialog.getByLabel("Full path").fill(folder);
  await dialog.getByLabel("Name").fill(MARKUP);
  await dialog.getByRole("radio", { name: "Only this album" }).check();
  await submit();
  await expect(dialog.getByText("beside your 24 recovery words")).toBeVisible();
  await dialog.getByRole("button", { name: "Done" }).click();
  await expect(vaults.getByRole("heading", { name: MARKUP })).toBeVisible();
  await expect(vaults.getByText("All is written to the folder.")).toBeVisible();
  await expect(page.getByText(`Also in the vault ${MARKUP}`)).toHaveCount(3);

  renameSync(folder, `${folder}-pulled`);
  await expect(vaults.getByText("plugged in")).toBeVisible();
  renameSync(`${folder}-pulled`, folder);
  await vaults.getByRole("button", { name: "Check" }).click();
  await expect(page.getByText(`${MARKUP}: no damage.`)).toBeVisible();
  await checkAccessible(page);
  await shot(page, "vaults");

  await chooseInMenu(page, "Count as a copy");
  await dialog.getByRole("button", { name: "Count it" }).click();
  await expect(page.locator(".toast.error")).toContainText("disk");
  await chooseInMenu(page, "Remove");
  await dialog.getByLabel("Also delete its files").check();
  await dialog.getByRole("button", { name: "Remove" }).click();
  await press(page, "Delete the files");
  await expect(page.getByText("its files are deleted")).toBeVisible();
  await expect(vaults.getByRole("listitem")).toHaveCount(0);
  expect(existsSync(join(folder, "log")) ? readdirSync(join(folder, "log")) : []).toEqual([]);
});

test("one place takes all albums, gives them back to a new computer, and names what it has lost", async ({ page, open, newHome, consoleErrors }) => {
  consoleErrors.allow(/status of \d+ .*api\/command/, /net::ERR_/);
  const dialog = page.getByRole("dialog");
  const vaults = page.getByRole("region", { name: "Vaults" });
  const folder = newFolder();
  const owner = await newHome();
  const words = await register(owner);

  const first = await Album.make(owner, { name: "First", photos: 2 });
  await open(owner, `#/album/${first.id}/storage`);
  await addFolderForAllAlbums(page, folder);
  await expect(dialog).toContainText("No other member is told of it.");
  await shot(page, "library-added");
  await press(dialog, "Done");

  const later = await Album.make(owner, { name: "Later", photos: [{ name: "beach.jpg", picture: 9 }] });
  await open(owner, `#/album/${later.id}/storage`);
  await expect(vaults).toContainText("It is part of your place for all albums. No other member is told of it.");
  await expect(vaults).toContainText("All is written to the folder.");
  await chooseInMenu(page, "Check all albums");
  await expect(page.getByText("Checked 2 vaults: no damage.")).toBeVisible();

  await chooseInMenu(page, "Share with the members");
  await expect(dialog).toContainText("could delete your other albums there, but cannot read them");
  await shot(page, "library-share");
  await press(dialog, "Share the vault");
  await expect(vaults).toContainText("Shared with this album’s members.");
  expect((await first.run(owner, "vaults")).vaults.map(({ shared }) => shared)).toEqual([false]);

  // The only computer is lost, and so is the photo of the later album in the vault.
  const [{ place }] = (await later.run(owner, "vaults")).vaults;
  await page.goto("about:blank");
  await owner.stop();
  rmSync(join(place, "packs"), { recursive: true });

  const successor = await newHome();
  await open(successor);
  await press(page, "I have an account");
  await page.getByRole("button", { name: "Use your recovery words" }).click();
  await page.getByLabel("Your name").fill("somebody");
  await page.getByLabel("Your recovery words").fill(words);
  await page.getByLabel("New password").fill(PASSWORD);
  await page.getByLabel("Password again").fill(PASSWORD);
  await page.getByRole("combobox").selectOption("folder");
  await page.getByLabel("Full path").fill(folder);
  await press(page, "Go on");
  await expect(page.getByRole("alert")).toContainText(`These are the words of "${owner.name}"`);

  await page.getByLabel("Your name").fill(owner.name);
  await press(page, "Go on");
  await expect(dialog).toContainText("2 albums are back. 2 photos came from the vault.");
  await expect(dialog).toContainText("The original of 1 photo of Later did not come back: beach.jpg.");
  await checkAccessible(page);
  await shot(page, "library-recovered");
  await press(dialog, "Go on");
  await expect(page).toHaveURL(/#\/albums$/);

  const loss = "This vault has lost the original of 1 photo: beach.jpg.";
  await open(successor, `#/album/${later.id}/storage`);
  await chooseInMenu(page, "Check all albums");
  await expect(dialog).toContainText(loss);
  await checkAccessible(page);
  await shot(page, "library-check");
  await press(dialog, "Done");
  await expect(vaults).toContainText(loss);
  await expect(vaults).not.toContainText("All is");
  await shot(page, "library-loss");

  await chooseInMenu(page, "Remove");
  await dialog.getByRole("radio", { name: "All my albums" }).check();
  await checkAccessible(page);
  await shot(page, "library-remove");
  await press(dialog, "Remove");
  await expect(page.getByText("The vault may have the only copy of 1 original: beach.jpg.")).toBeVisible();
  await press(page, "Remove anyway");
  await expect(vaults.getByRole("listitem")).toHaveCount(0);
  expect((await successor.run("vaults", "--all-albums")).vaults).toEqual([]);
});

test("a new computer opens a vault by the password, and a vault that is away is named before a computer is shut out @desktop", async ({ page, open, newHome, consoleErrors }) => {
  consoleErrors.allow(/status of \d+ .*api\/command/);
  const dialog = page.getByRole("dialog");
  const folder = newFolder();
  const away = `${folder}-pulled`;
  const owner = await newHome();
  const words = await register(owner);
  const album = await Album.make(owner, { photos: 1 });
  await owner.run("add-vault", folder, "--all-albums", "--name", "stick");
  await album.run(owner, "sync");

  // The second computer comes while the stick is away, so nothing in the vault is written for it.
  renameSync(folder, away);
  const wordsFile = join(newFolder(), "words");
  writeFileSync(wordsFile, words);
  const second = await newHome();
  await second.run("recover", owner.name, "--words-file", wordsFile, "--password-file", inWorld("password"));
  await album.run(second, "sync");
  await owner.stop();
  renameSync(away, folder);

  await open(second, `#/album/${album.id}/storage`);
  await addFolderForAllAlbums(page, folder);
  await expect(dialog).toContainText("This computer cannot open");
  await shot(page, "library-password");
  await dialog.getByLabel("Password").fill(PASSWORD);
  await press(dialog, "Open the vault");
  await expect(dialog).toContainText("is a vault for all your albums");
  await expect(dialog).not.toContainText("cannot open");
  await press(dialog, "Done");

  renameSync(folder, away);
  await open(second, "#/account");
  await press(page, "Shut out");
  await expect(dialog).toContainText(/The vault \S+ could not be read/);
  await expect(dialog.getByRole("button", { name: "Shut out anyway" })).toBeVisible();
  await shot(page, "library-unread");
});

test("a link shows the album while its maker is off", async ({ page, open, newPage, newHome, alice, newAlbum }) => {
  const [album, folder, guest] = [await newAlbum({ photos: 2 }), newFolder(), await newHome()];
  await album.run(alice, "add-vault", folder);
  const maker = await newPage();
  await open(alice, `#/album/${album.id}/members`, maker);
  await maker.getByRole("button", { name: "Invite" }).click();
  await maker.getByLabel("A link instead").check();
  await maker.getByRole("dialog").getByRole("button", { name: "Invite" }).click();
  const link = await maker.getByText(/^calotype:/).textContent();
  await checkAccessible(maker);
  await shot(maker, "vault-link");
  await maker.getByRole("button", { name: "Done" }).click();
  await expect(maker.getByRole("listitem").getByRole("button", { name: "End the link" })).toBeVisible();
  await maker.close();
  await album.run(alice, "sync");
  await alice.stop();

  await guest.start("--register", "--user", guest.name, "--password-file", inWorld("password"));
  await open(guest);
  await page.getByRole("button", { name: /Join with a code/ }).click();
  await page.getByLabel("Code or link").fill(link);
  await page.getByLabel("Where its vault is").fill(folder);
  await page.getByRole("button", { name: "Join", exact: true }).click();
  await expect(page.getByText(/not let in yet/)).toBeVisible();
  await expect.poll(() => page.locator(".tile img").evaluateAll((all) => all.filter((image) => image.naturalWidth).length)).toBe(2);
  await shot(page, "vault-guest");
  await alice.start();
  await expect(page.getByText(/not let in yet/)).toBeHidden();
  await open(guest, `#/album/${album.id}/storage`);
  await expect(page.getByRole("list", { name: "Who has read it" })).toContainText("alice");
  await shot(page, "vault-readers");
});

test("a vault's secret is shared from its menu, and then each newcomer is asked about @desktop", async ({ page, open, newHome }) => {
  const [bucket, owner] = [await minio(), await newHome()];
  await register(owner);
  const album = await Album.make(owner, { name: "Lake", photos: 1 });
  const secretFile = bucket.words.at(-1);
  await album.run(owner, "add-vault", "s3://photos/lake", "--endpoint", bucket.endpoint, "--secret-file", secretFile, "--name", "cloud");

  const vaults = page.getByRole("region", { name: "Vaults" });
  await open(owner, `#/album/${album.id}/storage`);
  await expect(vaults).toContainText("No other member is told of it.");
  await chooseInMenu(page, "Share with the members");
  await expect(page.getByRole("dialog")).toContainText("every member gets the secret");
  await press(page, "Share the vault");
  await expect(vaults).toContainText("Shared with this album’s members.");

  const question = page.getByRole("dialog", { name: "Give them the vault’s secret too?" });
  await open(owner, `#/album/${album.id}/members`);
  await page.getByRole("button", { name: "Invite" }).click();
  await page.getByLabel("A link instead").check();
  await page.getByRole("dialog").getByRole("button", { name: "Invite" }).click();
  await expect(question).toContainText("Every member of Lake gets the secret of the vault cloud.");
  expect((await owner.run("invites")).invites).toEqual([]);
  await press(question, "Let them in anyway");
  await expect(page.getByText(/^calotype:/)).toBeVisible();
  await press(page, "Done");

  await open(owner, "#/account");
  await press(page, "Add a person");
  const form = page.getByRole("dialog", { name: "Add a person" });
  await form.getByLabel("Name").fill(`Mia ${owner.name}`);
  await form.getByLabel("Lake").check();
  await press(form, "Show the code");
  await press(question, "Cancel");
  await expect(form.getByRole("alert")).toContainText("Nothing was shared.");
  expect((await owner.run("household")).people.map(({ name }) => name)).toEqual([owner.name]);

  await press(form, "Show the code");
  await press(question, "Let them in anyway");
  await expect(page.getByRole("img", { name: "QR code of the link" })).toBeVisible({ timeout: 60_000 });
  await bucket.stop();
});
