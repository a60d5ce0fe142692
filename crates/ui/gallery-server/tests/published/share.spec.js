// Share: the guide to a web space, the second link, and links to chosen photos.
import { checkAccessible, expect, shot, test } from "../harness/index.js";
import { minio, nginx } from "./spaces.js";

const VERSIONING = '<VersioningConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Status>Enabled</Status></VersioningConfiguration>';

// The tests of other files publish in the same home, which then remembers their web space.
test.beforeEach(({ alice }) => alice.run("web-space", "--forget"));

test.afterEach(async ({ alice }) => {
  await alice.attempt("published", "--end", "all", "--forget");
  await alice.attempt("guest-links", "--end", "all");
  await alice.attempt("connections", "--end", "all");
  await alice.attempt("web-space", "--forget");
});

/** @type {(page: import("@playwright/test").Page, isMobile: boolean) => Promise<void>} */
async function share(page, isMobile) {
  if (isMobile) await page.getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole(isMobile ? "menuitem" : "button", { name: "Share" }).click();
}

/** Reads the link that is shown, and closes its dialog. @param {import("@playwright/test").Page} page */
async function shownLink(page) {
  const shown = page.getByRole("dialog", { name: "Send them this link" });
  const link = await shown.getByText(/^https?:/).textContent();
  await shown.getByRole("button", { name: "Done" }).click();
  return link;
}

test("a web space is set up once, and an album’s link is offered before a second is made", async ({ page, open, newPage, newAlbum, alice, isMobile, consoleErrors }) => {
  consoleErrors.allow(/status of \d+ .*api\/command/);
  const space = await minio();
  try {
    const first = await newAlbum({ name: "Spring", photos: 1 });
    const second = await newAlbum({ name: "Autumn", photos: 2 });
    const answers = [];
    page.on("response", (response) => response.url().endsWith("api/command") && answers.push(response.text().catch(() => "")));

    await open(alice, `#/album/${first.id}`);
    await share(page, isMobile);
    await page.getByRole("button", { name: "Somebody far away" }).click();
    const guide = page.getByRole("dialog", { name: "Set up a web space" });
    await expect(guide).toContainText("never tried");
    await checkAccessible(page);
    await shot(page, "guide-r2");

    await guide.getByLabel("Kind of storage").selectOption("s3");
    await guide.getByLabel("Bucket, or").fill("photos/site");
    await guide.getByLabel("Endpoint", { exact: true }).fill(space.endpoint);
    await guide.getByLabel("Key ID").fill(space.key.user);
    await guide.getByLabel("Secret key").fill("a wrong one");
    const testIt = () => guide.getByRole("button", { name: "Test it" }).click();
    await testIt();
    await expect(guide).toContainText("SignatureDoesNotMatch");

    await guide.getByLabel("Secret key").fill(space.key.secret);
    await testIt();
    await expect(guide).toContainText("It works");
    await expect(guide).not.toContainText("Visitors cannot send");
    await expect(guide).not.toContainText("keeps deleted files");
    space.put("photos?versioning=", VERSIONING);
    await testIt();
    await expect(guide).toContainText("keeps deleted files");
    await shot(page, "guide-tested");

    await guide.getByRole("button", { name: "Save" }).click();
    await page.getByRole("button", { name: "Publish", exact: true }).click();
    await expect(page.getByRole("dialog", { name: "Send them this link" })).toContainText("keeps deleted files");
    await shownLink(page);
    await page.keyboard.press("Escape");

    // The page itself counts, so that no click of a helper function is missed.
    await open(alice, `#/album/${second.id}`);
    await page.evaluate(() => {
      window.clickCount = 0;
      addEventListener("click", () => window.clickCount++, true);
    });
    await share(page, isMobile);
    await page.getByRole("button", { name: "Somebody far away" }).click();
    await shot(page, "publish-form");
    await page.getByRole("button", { name: "Publish", exact: true }).click();
    await expect(page.getByRole("dialog", { name: "Send them this link" })).toBeVisible();
    expect(await page.evaluate(() => window.clickCount)).toBe(isMobile ? 4 : 3);

    const link = await shownLink(page);
    await expect(page.getByRole("list", { name: "Published links" })).toHaveText(/^[\d.:]+All photos/);
    await checkAccessible(page);
    await shot(page, "share-who");
    const visitor = await newPage();
    await visitor.goto(link);
    await expect(visitor.getByRole("link", { name: /^photo-/ })).toHaveCount(2);
    await visitor.close();

    await page.getByRole("button", { name: "Somebody far away" }).click();
    await expect(page.getByRole("dialog", { name: "You have a link already" })).toContainText(link);
    await shot(page, "share-offer");
    await page.getByRole("button", { name: "Make another link" }).click();
    await page.getByRole("button", { name: "Your web space" }).click();
    await shot(page, "web-space");
    await page.getByRole("button", { name: "Forget" }).click();
    await page.getByRole("dialog", { name: "Forget this web space?" }).getByRole("button", { name: "Forget" }).click();
    await expect.poll(async () => (await alice.run("web-space")).url).toBeFalsy();
    expect((await second.run(alice, "published")).links).toHaveLength(1);

    expect((await Promise.all(answers)).join()).not.toContain(space.key.secret);
    expect((await alice.run("published", "--end", "all")).cautions).toEqual([{ kind: "keeps-versions" }]);
  } finally {
    await space.stop();
  }
});

test("chosen photos are shared without a new album", async ({ page, open, newPage, newAlbum, alice, isMobile }) => {
  const space = await nginx();
  try {
    const album = await newAlbum({ name: "Garden", photos: 3 });
    await alice.run("web-space", ...space.words);
    // Nothing asks about its later photos, since these links get none.
    await album.run(alice, "connect", "phone");
    await open(alice, `#/album/${album.id}`);
    await page.getByRole("button", { name: "More", exact: true }).click();
    await page.getByRole("menuitem", { name: "Choose photos" }).click();
    await page.locator(".tile").first().click();
    if (isMobile) await page.getByRole("button", { name: "More for the chosen photos" }).click();
    await page.getByRole(isMobile ? "menuitem" : "button", { name: "Share…" }).click();

    await expect(page.getByRole("dialog", { name: "Share 1 photo" })).toContainText("Add to a shared album");
    await checkAccessible(page);
    await shot(page, "share-chosen");
    await page.getByRole("button", { name: "Somebody here" }).click();
    await page.getByRole("button", { name: "Make the link" }).click();
    const links = [await shownLink(page)];
    await page.getByRole("button", { name: "Somebody far away" }).click();
    await expect(page.getByRole("dialog", { name: "Publish 1 photo" })).toContainText("each photo’s name, date and caption.");
    await page.getByRole("button", { name: "Publish", exact: true }).click();
    links.push(await shownLink(page));
    await expect(page.getByRole("listitem").filter({ hasText: "1 chosen photo" })).toHaveCount(2);
    await expect(page.locator(".public-mark")).toHaveText("Some photos have a link");
    expect((await album.run(alice, "published", "--update")).links).toMatchObject([{ chosen: 1 }]);

    for (const link of links) {
      const outsider = await newPage();
      await outsider.goto(link);
      await expect(outsider.getByRole("link", { name: /^photo-/ })).toHaveCount(1);
      await outsider.close();
    }
  } finally {
    await space.stop();
  }
});

test("a link keeps the terms of its form through a change, and opens again from a bookmark @desktop", async ({ page, open, newPage, newAlbum, alice }) => {
  const space = await nginx();
  try {
    const album = await newAlbum({ name: "Beach", photos: 1 });
    const links = async () => (await album.run(alice, "published", "--update")).links;
    await alice.run("web-space", ...space.words);
    await open(alice, `#/album/${album.id}`);
    await share(page, false);

    await page.getByRole("button", { name: "Somebody far away" }).click();
    await page.getByText("More options").click();
    const form = page.getByRole("dialog", { name: "Publish Beach" });
    await form.getByLabel("A password").fill("Grüße & 100% ");
    await form.getByLabel("How long it works").selectOption("A day");
    await form.getByLabel("They may download originals").check();
    await form.getByRole("button", { name: "Publish" }).evaluate((button) => [button.click(), button.click()]);
    const url = await shownLink(page);
    const [made, ...others] = await links();
    expect(others).toEqual([]);
    expect((Date.parse(made.until) - Date.parse(made.made)) / 3_600_000).toBeCloseTo(24);

    await page.getByRole("button", { name: /^More for 127/ }).click();
    await page.getByRole("menuitem", { name: "Change the link" }).click();
    await page.getByLabel("For whom").fill("<b>Oma</b>");
    await page.getByRole("button", { name: "Save" }).click();
    await expect(page.getByRole("list", { name: "Published links" })).toContainText("<b>Oma</b>");
    expect(await links()).toMatchObject([{ url, until: made.until, has_password: true, originals: true }]);

    async function visit(address) {
      const visitor = await newPage();
      await visitor.goto(address);
      await visitor.getByLabel("Password").fill("Grüße & 100%");
      await visitor.keyboard.press("Enter");
      return visitor;
    }
    const first = await visit(url);
    await first.getByRole("link", { name: /^photo-/ }).click();
    await expect(first.getByRole("button", { name: "Details", exact: true })).toBeVisible();
    const second = await visit(first.url());
    await expect(second.getByRole("button", { name: "Details", exact: true })).toBeVisible();
    await Promise.all([first.close(), second.close()]);
  } finally {
    await space.stop();
  }
});
