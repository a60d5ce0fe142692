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
  await checkAccessible(page);
  await shot(page, "pair-phone");

  const phone = await newPage({ userAgent: "Mozilla/5.0 (iPhone; CPU iPhone OS 18_1 like Mac OS X) Version/18.1 Safari/604.1" });
  await phone.goto(link);
  await expect(phone.getByRole("heading", { level: 1 })).toBeVisible();
  await expect(dialog).toBeHidden();
  await expect(rows.filter({ hasText: "Safari on iPhone" })).toHaveCount(1);
  await checkAccessible(page);
  await shot(page, "browsers");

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
