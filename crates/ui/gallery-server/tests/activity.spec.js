// The chat, and the list of what happened.
import { MARKUP, checkAccessible, expect, shot, test } from "./harness/index.js";

test("markup stays text in the chat and in what happened", async ({ page, open, alice, sample, isMobile }) => {
  await open(alice, `#/album/${sample.id}/activity`);
  await expect(page.getByRole("log").getByText(MARKUP)).toBeVisible();
  await checkAccessible(page);
  await shot(page, "activity");
  if (isMobile) {
    await page.getByRole("button", { name: "What happened" }).click();
    await checkAccessible(page);
    await shot(page, "activity-events");
  }
  const events = page.getByRole("group", { name: "Events" });
  await expect(events).toContainText("<img src=x");
  await expect(page.locator("img[src=x]")).toHaveCount(0);
  await events.getByRole("listitem").filter({ hasText: "bob rated lake.jpg" }).getByRole("link", { name: "lake.jpg" }).click();
  await expect(page).toHaveURL(new RegExp(`/photo/${(await sample.hashes())["lake.jpg"]}$`));
});

test("the chat is live, and one's own deeds can be undone", async ({ page, open, alice, carol, newAlbum, isMobile, consoleErrors }) => {
  const album = await newAlbum({ photos: 2, members: { carol: "viewer" } });
  await open(carol, `#/album/${album.id}/members`);
  await expect(page.getByText("2 members, 2 here now")).toBeVisible();
  await album.run(alice, "say", "Which one do you like?");
  await expect(page.getByText("alice: Which one do you like?")).toBeVisible();
  await expect(page.getByRole("link", { name: "Activity" })).toHaveAccessibleDescription("1 new message");
  await page.getByRole("link", { name: "Activity" }).click();

  const message = page.getByRole("textbox", { name: "Message" });
  await message.pressSequentially("The first?\nNo, both\n");
  await expect.poll(async () => (await album.run(alice, "chat")).lines.length).toBe(3);
  await album.run(alice, "say", "Good");
  await expect(page.getByRole("log").locator("li p")).toHaveText(["Which one do you like?", "The first?", "No, both", "Good"]);
  const removeButtons = page.getByRole("button", { name: "Remove this message" });
  await expect(removeButtons).toHaveCount(2);
  await removeButtons.first().click();
  await page.getByRole("dialog", { name: "Remove this message?" }).getByRole("button", { name: "Remove" }).click();
  await expect(page.getByRole("log").locator("li p")).toHaveText(["Which one do you like?", "No, both", "Good"]);
  await expect.poll(async () => (await album.run(alice, "chat")).lines.length).toBe(3);
  consoleErrors.allow(/status of 4\d\d .*api\/command/);
  await message.fill("x".repeat(3000));
  await message.press("Enter");
  await expect(page.locator(".toast.error")).toBeVisible();
  await expect(message).toHaveValue("x".repeat(3000));

  if (isMobile) await page.getByRole("button", { name: "What happened" }).click();
  await album.run(alice, "rate-image", "photo-2.jpg", "3");
  await album.run(carol, "rate-image", "photo-1.jpg", "5");
  const events = page.getByRole("group", { name: "Events" });
  await expect(events).toContainText("alice rated photo-2.jpg");
  await expect(events.getByRole("button", { name: "Undo" })).toHaveCount(1);
  await events.getByRole("button", { name: "Undo" }).click();
  await expect(events.getByRole("listitem").filter({ hasText: "carol rated photo-1.jpg" })).toContainText("Undone");
  expect((await album.run(carol, "get-images")).images.map(({ rating }) => rating.count)).toEqual([0, 1]);
});

test("undoing an edit brings no photo back, and an empty chat does not cover that", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "filter", "photo-1.jpg", "sepia", "--show");
  await album.run(alice, "filter", "photo-1.jpg", "brighter", "--show");
  await album.run(alice, "undo");

  await open(alice, `#/album/${album.id}/activity`);
  const events = page.getByRole("group", { name: "Events" });
  await expect(events).toBeVisible();
  await expect(events).toContainText("alice took back the edit of photo-1.jpg");
  await expect(events).not.toContainText("brought back");
});
