// Vaults, and invitations by link.
import { existsSync, readdirSync, renameSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

import { MARKUP, checkAccessible, expect, newFolder, shot, test } from "./harness/index.js";
import { inWorld } from "./harness/world.js";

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

  const choose = async (name) => {
    await vaults.getByRole("button", { name: "More for" }).click();
    await page.getByRole("menuitem", { name }).click();
  };
  await choose("Count as a copy");
  await dialog.getByRole("button", { name: "Count it" }).click();
  await expect(page.locator(".toast.error")).toContainText("disk");
  await choose("Remove");
  await dialog.getByLabel("Also delete its files").check();
  await dialog.getByRole("button", { name: "Remove" }).click();
  await expect(page.getByText("its files are deleted")).toBeVisible();
  await expect(vaults.getByRole("listitem")).toHaveCount(0);
  expect(existsSync(join(folder, "log")) ? readdirSync(join(folder, "log")) : []).toEqual([]);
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
