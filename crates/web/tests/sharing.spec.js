// Pairing a phone and making guest links in the page, and what the other browser then sees.
import { MARKUP, checkAccessible, expect, shot, test } from "./harness/index.js";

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
  await expect(page.getByText("No other machine can reach this page")).toBeVisible();
  await page.getByRole("button", { name: "Pair a phone" }).click();
  if (!process.env.CALOTYPE_TEST_LAN) {
    consoleErrors.allow(/status of 403/);
    return expect(page.getByText("keeps to this machine")).toBeVisible();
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
  await expect(page.getByText("No other machine can reach this page")).toBeVisible();
  await expect(phone.locator(".banner")).toBeVisible();
});

test("a guest link is made, opened, shown again and ended", async ({ page, open, newPage, newAlbum, alice, isMobile, consoleErrors }) => {
  const album = await newAlbum({ name: "Wedding", photos: 2 });
  await open(alice, `#/album/${album.id}`);
  const share = async () => {
    if (isMobile) await page.getByRole("button", { name: "More" }).click();
    await page.getByRole(isMobile ? "menuitem" : "button", { name: "Share" }).click();
  };
  await share();
  await page.getByLabel("For whom").fill("Grandma");
  await page.getByLabel("How long it works").selectOption("A month");
  await page.getByLabel("They may add photos").check();
  await checkAccessible(page);
  await shot(page, "guest-link-form");
  await page.getByRole("button", { name: "Make the link" }).click();
  const shown = page.getByRole("dialog", { name: "Link for Grandma" });
  const link = await linkOfCode(shown);
  await expect(shown).toContainText(link);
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
  await share();
  const rows = page.getByRole("list", { name: "Guest links" }).getByRole("listitem");
  await expect(rows).toHaveText([/^GrandmaMay look and add 10 GB/, /May look and download originals/]);
  await expect(rows.last()).toContainText(MARKUP);
  await checkAccessible(page);
  await shot(page, "guest-links");
  await page.getByRole("button", { name: "End Grandma" }).click();
  await page.getByRole("button", { name: "End the link" }).click();
  await expect(rows).toHaveCount(1);
  consoleErrors.allow(/status of 410/, /net::ERR_/);
  await guest.reload();
  await expect(guest.getByText("This link has ended")).toBeVisible();
  await album.run(alice, "guest-links", "--end", "all");
});

test("a phone's app is connected, logs in on its page, sends a file, and is disconnected", async ({ page, open, newPage, alice }) => {
  await open(alice, "#/browsers");
  await page.getByRole("button", { name: "Connect a phone" }).click();
  await page.getByLabel("Which phone").fill("<b>pixel</b>");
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
  await expect(row).toContainText("Adds to camera (only you)");
  await row.getByText("Files that are not in the album").click();
  await expect(row).toContainText("a.jpg: it does not have the checksum");
  await checkAccessible(page);
  await shot(page, "connections");
  await page.getByRole("button", { name: "Disconnect <b>pixel</b>" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Disconnect" }).click();
  await expect(row).toHaveCount(0);

  await page.getByRole("button", { name: "Connect a folder" }).click();
  const folder = await page.getByRole("dialog").getByText("/dav/").textContent();
  expect(await (await phone.request.fetch(`${folder}Albums`, { method: "PROPFIND" })).text()).toContain("/Albums/camera/");
  await alice.attempt("connections", "--end", "all");
  for (const command of ["delete-album", "quit-album"]) await alice.attempt("--no-sync", "--yes", command, "camera");
});
