// Pairing a phone and making guest links in the page, and what the other browser then sees.
import { readdir } from "node:fs/promises";
import { MARKUP, checkAccessible, expect, makePhotos, shot, test } from "./harness/index.js";

async function share(page, isMobile) {
  if (isMobile) await page.getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole(isMobile ? "menuitem" : "button", { name: "Share" }).click();
}

/** @param {import("@playwright/test").Locator} dialog */
async function linkOfCode(dialog) {
  const code = dialog.getByRole("img", { name: "QR code of the link" });
  await expect.poll(() => code.evaluate((image) => image.complete && image.naturalWidth > 0)).toBe(true);
  return new URL(await code.evaluate((image) => image.src)).searchParams.get("text");
}

test("a phone is paired by a code, comes back after a restart, and is unpaired", async ({ page, open, newPage, alice, consoleErrors }) => {
  await open(alice, "#/browsers");
  const rows = page.getByRole("list", { name: "Paired browsers" }).getByRole("listitem");
  await expect(rows.filter({ hasText: "(this one)" })).toHaveCount(1);
  await expect(page.getByText("No other computer can reach this page")).toBeVisible();
  await page.getByRole("button", { name: "Pair a phone" }).click();
  if (!process.env.CALOTYPE_TEST_LAN) {
    consoleErrors.allow(/status of 403/);
    return expect(page.getByText("keeps to this computer")).toBeVisible();
  }
  const dialog = page.getByRole("dialog", { name: "Scan this with the phone" });
  const link = await linkOfCode(dialog);
  await expect(dialog).toContainText("Keep this open");
  await checkAccessible(page);
  await shot(page, "pair-phone");

  const phone = await newPage({ userAgent: "Mozilla/5.0 (iPhone; CPU iPhone OS 18_1 like Mac OS X) Version/18.1 Safari/604.1" });
  await phone.goto(link);
  await expect(phone.getByRole("heading", { level: 1 })).toBeVisible();
  await expect(dialog).toBeHidden();
  await expect(rows.filter({ hasText: "Safari on iPhone" })).toHaveCount(1);
  await checkAccessible(page);
  await shot(page, "browsers");
  await phone.goto(`${phone.url().split("#")[0]}#/account`);
  await expect(phone.getByText("open calotype on the computer itself")).toBeVisible();
  await expect(phone.getByRole("button", { name: /password|words|computer|folder/ })).toHaveCount(0);

  consoleErrors.allow(/net::ERR_/, /status of (403|503)/);
  await phone.context().clearCookies({ name: "calotype" });
  await alice.stop("SIGKILL");
  await expect(phone.getByText("calotype does not answer")).toBeVisible();
  await alice.start();
  await expect(phone.getByText("calotype does not answer")).toBeHidden();
  await phone.reload();
  await expect(phone.getByRole("heading", { level: 1 })).toBeVisible();

  await page.getByRole("button", { name: "Unpair Safari on iPhone" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Unpair" }).click();
  await expect(page.getByText("No other computer can reach this page")).toBeVisible();
  await expect(phone.locator(".banner")).toBeVisible();
});

test("a guest link is made, opened, shown again and ended", async ({ page, open, newPage, newAlbum, alice, isMobile, consoleErrors }) => {
  const album = await newAlbum({ name: "Wedding", photos: 2 });
  await open(alice, `#/album/${album.id}`);
  await share(page, isMobile);
  await page.getByRole("button", { name: "Somebody here" }).click();
  await page.getByLabel("For whom").fill("Grandma");
  await page.getByLabel("How long it works").selectOption("A month");
  await shot(page, "guest-link-form");
  await page.getByText("More options").click();
  await page.getByLabel("They may add photos").check();
  await checkAccessible(page);
  await page.getByRole("button", { name: "Make the link" }).click();
  const shown = page.getByRole("dialog", { name: "Link for Grandma" });
  const link = await linkOfCode(shown);
  await expect(shown).toContainText(link);
  await expect(shown).toContainText("All photos · Can add 10 GB");
  await checkAccessible(page);
  await shot(page, "guest-link");
  await shown.getByRole("button", { name: "Done" }).click();
  const [made] = (await album.run(alice, "guest-links")).links;
  expect([made.url, made.may_add, made.may_download]).toEqual([link, true, false]);
  expect(Date.parse(made.until) - Date.parse(made.made)).toBe(30 * 86_400_000);

  const guest = await newPage();
  await guest.goto(link);
  await expect(guest.getByRole("link", { name: /^photo-/ })).toHaveCount(2);

  await album.run(alice, "guest-link", "--label", MARKUP, "--originals");
  const rows = page.getByRole("list", { name: "Guest links" }).getByRole("listitem");
  await expect(rows).toHaveText([/^GrandmaAll photos · Can add 10.GB · Until/, /All photos · With originals · Until/]);
  await expect(rows.last()).toContainText(MARKUP);
  await checkAccessible(page);
  await shot(page, "guest-links");
  await page.getByRole("button", { name: "End Grandma" }).click();
  await page.getByRole("button", { name: "End the link" }).click();
  await expect(rows).toHaveCount(1);
  // The stylesheet is the one that WebKit gives to a page of plain text.
  consoleErrors.allow(/status of 410/, /net::ERR_/, /^Refused to apply a stylesheet.*\/guest\//);
  await guest.reload();
  await expect(guest.getByText("This link has ended")).toBeVisible();
  await album.run(alice, "guest-links", "--end", "all");
});

test("a phone's app is connected, logs in on its page, sends a file, and is disconnected", async ({ page, open, newPage, alice, isMobile }) => {
  await open(alice, "#/browsers");
  await page.getByRole("button", { name: "Back up a phone" }).click();
  await page.getByLabel("Name of the phone").fill("<b>pixel</b>");
  await shot(page, "connect-phone");
  await page.getByRole("button", { name: "Show the code" }).click();
  const dialog = page.getByRole("dialog", { name: "Scan this in the Nextcloud app" });
  const [, user, password, server] = /^nc:\/\/login\/user:(.+)&password:(.+)&server:(.+)$/.exec(await linkOfCode(dialog));
  await expect(dialog).toContainText(password);
  await checkAccessible(page);
  await shot(page, "connect-code");

  const phone = await newPage();
  const { login, poll } = await (await phone.request.post(`${server}/index.php/login/v2`)).json();
  await phone.goto(login);
  await phone.getByLabel("The password").fill(password);
  await shot(phone, "connect-login");
  await phone.getByRole("button", { name: "Connect" }).click();
  await expect(phone.getByText("go back to the app")).toBeVisible();
  expect((await (await phone.request.post(poll.endpoint, { form: { token: poll.token } })).json()).loginName).toBe(user);
  const headers = { Authorization: `Basic ${btoa(`${user}:${password}`)}`, "OC-Checksum": "SHA1:00" };
  expect((await phone.request.put(`${server}/remote.php/webdav/a.jpg`, { headers, data: "x" })).status()).toBe(400);

  await dialog.getByRole("button", { name: "Done" }).click();
  const row = page.getByRole("list", { name: "Connections" }).getByRole("listitem");
  await expect(row).toContainText("Adds to camera. Who sees it: Only you");
  await row.getByText("Files that are not in the album").click();
  await expect(row).toContainText("a.jpg: it does not have the checksum");
  await checkAccessible(page);
  await shot(page, "connections");

  await page.getByRole("button", { name: "New password for <b>pixel</b>" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Show the code" }).click();
  await expect(dialog).toContainText(user);
  await expect(dialog).not.toContainText(password);
  await dialog.getByRole("button", { name: "Done" }).click();

  await page.evaluate(() => (location.hash = "#/albums"));
  await page.getByRole("link", { name: /^camera/ }).first().click();
  await share(page, isMobile);
  await page.getByRole("button", { name: "A member" }).click();
  await page.getByRole("button", { name: "Make a code" }).click();
  const question = page.getByRole("dialog", { name: "Share future photos too?" });
  await expect(question).toContainText("comes from <b>pixel</b>");
  await shot(page, "feeders");
  await question.getByRole("button", { name: "Cancel" }).click();
  await expect(page.getByRole("alert").filter({ hasText: "Nothing was shared." })).toBeVisible();
  await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("dialog", { name: /^Share camera/ }).getByRole("button", { name: "Close" }).click();
  await page.evaluate(() => (location.hash = "#/browsers"));

  await page.getByRole("button", { name: "Disconnect <b>pixel</b>" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Disconnect" }).click();
  await expect(row).toHaveCount(0);

  await page.getByRole("button", { name: "Connect a folder" }).click();
  const folder = await page.getByRole("dialog").getByText("/dav/").textContent();
  expect(await (await phone.request.fetch(`${folder}Albums`, { method: "PROPFIND" })).text()).toContain("/Albums/camera/");
  await alice.attempt("connections", "--end", "all");
  for (const command of ["delete-album", "quit-album"]) await alice.attempt("--no-sync", "--yes", command, "camera");
});

test("guests comment, give a heart and add, and the link's maker is told who it was @phone", async ({ page, open, newPage, newAlbum, alice }) => {
  const album = await newAlbum({ name: "Party", photos: 1 });
  await open(alice, `#/album/${album.id}`);
  const link = await album.run(alice, "--no-lan", "guest-link", "--comment", "--add", "--label", "Cousins");
  const guest = await newPage();
  await guest.goto(link.url);
  await guest.getByRole("link", { name: /^photo-/ }).click();
  await guest.getByRole("button", { name: "Comment", exact: true }).click();
  await guest.getByRole("button", { name: "Give a heart" }).click();
  await guest.getByRole("textbox", { name: "Your name" }).fill("<i>Anna");
  await guest.getByRole("button", { name: "Done" }).click();
  await expect(guest.getByText("♥ <i>Anna")).toBeVisible();
  await expect(page.getByText(/<i>Anna \(guest\) gave .* a heart/)).toBeVisible();
  await guest.getByLabel("Write a comment").pressSequentially("<b>is fine");
  await guest.keyboard.press("Enter");
  await expect(guest.locator(".viewer-comments")).toContainText("<b>is fine");
  await checkAccessible(guest);
  await shot(guest, "guest-talk");
  await guest.getByRole("button", { name: "Give a heart", pressed: true }).click();
  await expect(guest.getByText("♥ <i>Anna")).toBeHidden();

  await guest.goto(link.url);
  const [chooser] = await Promise.all([guest.waitForEvent("filechooser"), guest.getByRole("button", { name: "Add", exact: true }).click()]);
  await chooser.setFiles(await makePhotos([{ name: "cake.jpg", picture: 1 }]));
  await expect(page.getByText("Cousins (guest) added cake.jpg")).toBeVisible();
  await page.getByRole("link", { name: /^cake\.jpg/ }).click();
  await page.getByRole("button", { name: "Details", exact: true }).click();
  await expect(page.getByText("Added by Cousins (guest)")).toBeVisible();
  await guest.close();
  await album.run(alice, "guest-links", "--end", "all");
});

test("an album is published from Share, shows among its members, and is ended", async ({ page, open, newAlbum, alice, isMobile }, info) => {
  const [album, folder] = [await newAlbum({ name: "Lake", photos: 2 }), info.outputPath("space")];
  await open(alice, `#/album/${album.id}`);
  await share(page, isMobile);
  await page.getByRole("button", { name: "Somebody far away" }).click();
  const guide = page.getByRole("dialog", { name: "Set up a web space" });
  await expect(guide).not.toContainText("may not take photos");
  await guide.getByLabel("Kind of storage").selectOption("folder");
  await guide.getByLabel("Full path").fill(folder);
  // The gallery stands in for a web server that refuses.
  await guide.getByLabel("Its address for browsers").fill(new URL(page.url()).origin);
  await guide.getByRole("button", { name: "Save" }).click();
  const form = page.getByRole("dialog", { name: "Publish Lake" });
  await form.getByLabel("For whom").fill("Grandma");
  await checkAccessible(page);
  await shot(page, "publish-form");
  await form.getByRole("button", { name: "Publish" }).click();
  const shown = page.getByRole("dialog", { name: "Link for Grandma" });
  await expect(shown).toContainText("The link does not work yet");
  expect(await linkOfCode(shown)).toBe((await album.run(alice, "published")).links[0].url);
  await shown.getByRole("button", { name: "Done" }).click();
  await expect(page.getByRole("list", { name: "Published links" })).toContainText("Does not open · All photos");
  await checkAccessible(page);
  await shot(page, "share");
  await open(alice, `#/album/${album.id}/members`);
  await page.getByRole("button", { name: "Shared by link" }).click();
  await page.getByRole("button", { name: "End Grandma" }).click();
  await page.getByRole("button", { name: "End the link" }).click();
  await expect(page.getByText("The link has ended")).toBeVisible();
  expect((await readdir(folder, { recursive: true })).filter((name) => /[0-9a-f]{31}$/.test(name))).toEqual([]);
  await alice.run("web-space", "--forget");
});
