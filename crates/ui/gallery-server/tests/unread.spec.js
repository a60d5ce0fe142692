// Chat and comments are marked until they are read.
import { MARKUP, barOf, checkAccessible, expect, goByBar, goInAlbum, shot, tabsOf, test } from "./harness/index.js";

/** @typedef {import("@playwright/test").Page} Page */

/** @param {Page} page */
const activityTab = (page) => tabsOf(page).getByRole("link", { name: "Activity" });

/** Does something, and waits until the page has the node's answer about what is unread. @type {(page: Page, act: () => Promise<unknown>) => Promise<any>} */
async function unreadAfter(page, act) {
  const [answer] = await Promise.all([page.waitForResponse((response) => response.request().postData()?.includes('"unread"')), act()]);
  return (await answer.json()).albums;
}

test("what others say while the page is closed is marked until it is read", async ({ page, open, alice, bob, newAlbum, isMobile }) => {
  const album = await newAlbum({ photos: 2, members: { bob: "contributor" } });
  const badge = page.getByRole("link", { name: new RegExp(` in ${album.name}$`) });
  await album.run(bob, "say", "Answered long ago");
  await album.sync();
  await album.run(alice, "say", "My answer");
  const address = await open(alice, `#/album/${album.id}`);
  const counted = await unreadAfter(page, () => page.reload());
  expect(counted.find(({ id }) => id === album.id)).toMatchObject({ messages: 0, comments: 0 });

  await page.goto("about:blank");
  await album.run(bob, "say", "Are you there?");
  await album.run(bob, "say", "Look at the first one");
  await album.run(bob, "comment", "photo-1.jpg", MARKUP);
  await album.sync();
  await album.run(alice, "comment", "photo-2.jpg", "My own comment");
  await page.goto(`${address}#/all`);
  await expect(barOf(page).getByRole("link", { name: "Albums" })).toHaveAccessibleDescription(/new messages/);
  await expect(barOf(page).locator(".unread")).toBeVisible();
  await shot(page, "unread-photos");

  await goByBar(page, "Albums");
  await expect(badge).toHaveAccessibleName(`2 new messages · 1 new comment in ${album.name}`);
  await checkAccessible(page);
  await shot(page, "unread-albums");
  await page.getByRole("link", { name: new RegExp(`^${album.name} `) }).click();
  await expect(activityTab(page)).toHaveAccessibleDescription("2 new messages · 1 new comment");
  await page.reload();
  await expect(activityTab(page).locator(".unread")).toHaveAttribute("data-count", "3");
  await checkAccessible(page);
  await shot(page, "unread-album");

  await goInAlbum(page, "Activity");
  await expect(page.getByRole("log").getByRole("listitem").filter({ hasText: "New messages" })).toContainText("Are you there?");
  await expect(page.getByRole("region", { name: "New comments" }).getByRole("link")).toHaveText([new RegExp(`^bob .*<img src=x`)]);
  await expect(page.getByRole("heading", { name: "New comments", level: 2 })).toBeVisible();
  await expect(activityTab(page).locator(".unread")).toHaveCount(0);
  await checkAccessible(page);
  await shot(page, "unread-activity");

  if (isMobile) {
    // A message is not read while the chat is out of sight.
    await page.getByRole("button", { name: "What happened" }).click();
    await album.run(bob, "say", "One more");
    await expect(activityTab(page).locator(".unread")).toBeVisible();
    await page.getByRole("button", { name: "Chat" }).click();
  } else {
    await album.run(bob, "say", "One more");
  }
  await expect(page.getByRole("log")).toContainText("One more");
  await expect(activityTab(page).locator(".unread")).toHaveCount(0);

  await goByBar(page, "Albums");
  const afterReading = await unreadAfter(page, () => page.reload());
  expect(afterReading.find(({ id }) => id === album.id)).toMatchObject({ messages: 0, comments: 0 });
  await expect(badge).toHaveCount(0);
});

test("a new browser marks what has had no answer; a comment is read at its photo, and goes with it @desktop", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 3, members: { bob: "contributor" } });
  for (const name of ["photo-1.jpg", "photo-2.jpg", "photo-3.jpg"]) await album.run(bob, "comment", name, `About ${name}`);
  await album.sync();
  await open(alice, `#/album/${album.id}`);
  await expect(activityTab(page)).toHaveAccessibleDescription("3 new comments");

  await page.getByRole("link", { name: /^photo-1\.jpg/ }).click();
  await expect(page.getByRole("dialog")).toContainText("photo-1.jpg");
  await page.keyboard.press("i");
  await expect(page.getByText("About photo-1.jpg")).toBeVisible();
  await expect(tabsOf(page).locator(".unread")).toHaveAttribute("data-count", "2");

  await album.run(alice, "remove-image", "photo-2.jpg", "--yes");
  await open(alice, `#/album/${album.id}/members`);
  await page.reload();
  await expect(activityTab(page)).toHaveAccessibleDescription("1 new comment");
});

test("a new comment under Activity, and the viewer's button, lead to the end of a long conversation @phone", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "contributor" } });
  await album.run(alice, "filter", "photo-1.jpg", "sepia", "--show");
  for (const number of [1, 2, 3]) await album.run(alice, "comment", "photo-1.jpg", `${number}: ${"A long thought. ".repeat(15)}`);
  await album.sync();
  await album.run(bob, "comment", "photo-1.jpg", "Who is that?");
  await album.sync();

  const details = page.getByRole("complementary", { name: "Details" });
  const expectConversation = async () => {
    // This row is the last to be loaded.
    await details.locator("[data-fact=safe], [data-fact=unsafe]").waitFor();
    await expect(details.getByText("Who is that?")).toBeInViewport({ ratio: 1 });
    await expect(details.getByRole("textbox", { name: "Write a comment" })).toBeInViewport({ ratio: 1 });
  };

  await open(alice, `#/album/${album.id}/activity`);
  await page.getByRole("region", { name: "New comments" }).getByRole("link").tap();
  await expectConversation();
  await shot(page, "unread-comment");

  await page.getByRole("button", { name: "Close the details" }).tap();
  await page.getByRole("button", { name: "4 comments" }).tap();
  await expectConversation();
});
