// What members and guests say to each other, and what an album says of files that a phone has sent.
import { readFileSync } from "node:fs";

import { checkAccessible, expect, makePhotos, shot, test } from "./harness/index.js";

const press = (scope, name) => scope.getByRole("button", { name, exact: true }).click();

async function comment(page, text) {
  await page.getByLabel("Write a comment").fill(text);
  await press(page, "Send");
}

test("a guest reads a member's answer, and no other comment", async ({ page, open, newPage, newAlbum, alice, bob }) => {
  const album = await newAlbum({ name: "Party", photos: 1, members: { bob: "contributor" } });
  const link = await album.run(alice, "--no-lan", "guest-link", "--comment", "--add");
  await album.sync();
  await open(bob, `#/album/${album.id}`);
  await page.getByRole("link", { name: /^photo-/ }).click();
  await press(page, "Edit");
  await page.getByRole("tab", { name: "Crop" }).click();
  await expect(page.getByText("So can guests whose link allows originals.")).toBeVisible();
  await press(page, "Close the editor");
  await press(page, "Details");

  const guest = await newPage();
  await guest.goto(link.url);
  await guest.getByRole("link", { name: /^photo-/ }).click();
  await press(guest, "Comment");
  await comment(guest, "Where is this?");
  await guest.getByRole("textbox", { name: "Your name" }).fill("Anna");
  await press(guest, "Done");

  const [comments, readers] = [page.locator(".viewer-comments li"), page.locator(".viewer-readers")];
  await expect(readers).toHaveText("Only members read this.");
  await comment(page, "Who is Anna?");
  await expect(comments).toHaveCount(2);
  const field = page.getByLabel("Write a comment");
  await field.fill("Not for Anna");
  await press(page, "Answer");
  await expect(field, "a draft for members is no answer").toHaveValue("");
  await press(readers, "Cancel");
  await expect(field).toHaveValue("Not for Anna");
  await field.fill("");

  await press(page, "Answer");
  await field.fill("At the");
  await page.reload();
  await press(page, "Details");
  await expect(field).toHaveValue("At the");
  await expect(readers).toContainText("everyone with the link of Anna (guest)");
  await checkAccessible(page);
  await shot(page, "answer-guest");
  await comment(page, "At the lake.");
  await expect(comments.last()).toContainText("Guests read this too");
  await expect(readers).toHaveText("Only members read this.");
  await comment(page, "Between us.");

  const [{ name }] = (await album.run(alice, "get-images")).images;
  await expect.poll(async () => (await album.run(alice, "comments", name)).comments).toHaveLength(4);
  await expect(guest.locator(".viewer-comments li")).toHaveText([/Anna.*Where is this/, /bob Member.*At the lake/]);
  await shot(guest, "guest-reads-answer");

  await guest.goto(link.url);
  const [cake] = await makePhotos([{ name: "cake.jpg", picture: 1 }]);
  const whole = readFileSync(cake);
  const files = [["cake.jpg", whole], ["cut.jpg", whole.subarray(0, 100)]].map(([fileName, buffer]) => ({ name: fileName, mimeType: "image/jpeg", buffer }));
  const [chooser] = await Promise.all([guest.waitForEvent("filechooser"), press(guest, "Add")]);
  await chooser.setFiles(files);
  await expect(guest.getByRole("list", { name: "Not added" })).toHaveText("cut.jpgThe file is damaged or incomplete.");
  await expect(guest.getByRole("link", { name: /^cake\.jpg/ })).toBeVisible();
  await expect(guest.getByTitle("New since your last visit")).toBeHidden();
  await expect(page.getByText("a guest added cake.jpg")).toBeVisible();
  await guest.close();
  await album.run(alice, "guest-links", "--end", "all");
});

test("an album says that a phone's file waits, until the user agrees", async ({ page, open, newPage, newAlbum, alice, bob }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "curator" } });
  const phone = await album.run(alice, "--no-lan", "--yes", "connect", "phone", "--label", "Pixel");
  await open(alice, "#/browsers");
  await expect(page.locator(".connection")).not.toContainText("photo");
  await open(alice, `#/album/${album.id}`);

  await album.run(bob, "--no-lan", "guest-link");
  await expect.poll(async () => (await alice.run("connections")).connections[0].is_held).toBe(true);
  const [photo] = await makePhotos([{ name: "private.jpg", picture: 2 }]);
  const headers = { Authorization: `Basic ${btoa(`${phone.user}:${phone.password}`)}` };
  await (await newPage()).request.put(`${phone.dav}private.jpg`, { headers, data: readFileSync(photo) });

  const mark = page.getByRole("link", { name: "1 file from your phone waits for your approval" });
  await expect(mark).toBeVisible();
  await shot(page, "album-phone-waits");
  await mark.click();
  await expect(page.locator(".connection")).toBeVisible();
  await shot(page, "phones-held");
  await press(page, "Share anyway");
  await press(page.getByRole("dialog"), "Share anyway");
  await open(alice, `#/album/${album.id}`);
  await expect(page.getByRole("link", { name: /^private\.jpg/ })).toBeVisible();
  await expect(mark).toBeHidden();
  await alice.run("connections", "--end", "all");
  await album.run(bob, "guest-links", "--end", "all");
});
