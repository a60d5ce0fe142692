// An album gets another owner: by a hand-over, and when the owner is gone.
import { Album } from "./harness/albums.js";
import { PASSWORD, checkAccessible, expect, makePhotos, shot, test } from "./harness/index.js";
import { inWorld, until } from "./harness/world.js";

test("albums are handed over, continued and followed, and open pages go on in them", async ({ page, open, newPage, newHome }) => {
  test.slow();
  // "All albums" must not reach those of other tests, so these members are new.
  const members = [await newHome(), await newHome(), await newHome()];
  const [owner, heir, third] = members;
  await Promise.all(members.map((member) => member.start("--register", "--user", member.name, "--password-file", inWorld("password"))));
  const albums = [await Album.make(owner, { name: "Lake", photos: 2 }), await Album.make(owner, { name: "Rome", photos: 0 })];
  for (const album of albums) {
    for (const member of [heir, third]) {
      await album.run(owner, "--no-sync", "add-user", member.name);
      await member.run("enter-album", album.id);
    }
  }
  const [lake] = albums;
  const ownersFor = async (member) => (await member.run("list")).albums.filter(({ here }) => here).map((album) => album.owner);
  const heirs = await newPage();
  await open(heir, `#/album/${lake.id}`, heirs);
  await open(owner, `#/album/${lake.id}`);

  const handOver = async () => {
    await page.getByRole("button", { name: "More", exact: true }).click();
    await page.getByRole("menuitem", { name: "Hand over" }).click();
    await page.getByLabel("New owner").selectOption(heir.name);
    await page.getByLabel("Password").fill(PASSWORD);
    await page.getByLabel("All my albums").check();
    await shot(page, "succession-hand-over");
    await page.getByRole("button", { name: "Hand over" }).click();
  };
  await handOver();
  await page.getByRole("button", { name: "Stay the owner" }).click();
  await page.getByLabel("Password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  await expect(page.getByRole("button", { name: "Stay the owner" })).toHaveCount(0);
  await handOver();
  await expect(page.getByRole("button", { name: "Stay the owner" })).toBeVisible();

  expect((await lake.run(owner, "chat")).lines.map((line) => line.heir)).toEqual([heir.name]);
  await expect(heirs.getByRole("main").getByText("has handed Lake and Rome over to you")).toBeVisible();
  await shot(heirs, "succession-note");
  await heirs.getByRole("button", { name: "Become the owner" }).click();
  await heirs.getByRole("dialog").getByRole("button", { name: "Become the owner" }).click();
  for (const shown of [heirs, page]) await expect(shown).not.toHaveURL(new RegExp(lake.id));
  for (const member of members) await expect.poll(() => ownersFor(member)).toEqual([heir.name, heir.name]);

  for (const member of [heir, owner]) await member.run("add-vault", inWorld(`vault-${heir.name}`), "--name", "attic", "--album", "Lake");

  // The heir vanishes. The third member goes on from an old bookmark, and leaves the heir out.
  await heirs.close();
  await heir.stop();
  const thirds = await newPage();
  await open(third, `#/album/${lake.id}`, thirds);
  await expect(thirds).not.toHaveURL(new RegExp(lake.id));
  await thirds.goto(`${thirds.url()}/members`);
  await expect(thirds.getByText(`${heir.name} was last online: `)).toBeVisible();
  await thirds.getByRole("button", { name: "Become the owner" }).click();
  await thirds.getByRole("checkbox", { name: heir.name, exact: true }).uncheck();
  await thirds.getByLabel(`All albums of ${heir.name}`).check();
  await checkAccessible(thirds);
  await shot(thirds, "succession-continue");
  await thirds.getByRole("dialog").getByRole("button", { name: "Become the owner" }).click();

  await expect(page.getByRole("main").getByText(`${third.name} has continued Lake and Rome.`)).toBeVisible();

  // Only the third member can fetch a new photo of the old album, and that copy does not count there.
  await owner.run("--no-sync", "add-image", ...(await makePhotos([{ name: "late.jpg" }])), "--album", "Rome");
  const rome = (await owner.run("list")).albums.find(({ here, name }) => here && name === "Rome");
  const [late] = (await owner.run("get-images", "--album", "Rome")).images;
  const overview = await newPage();
  await open(owner, "#/safety", overview);
  await expect(overview.getByText("Members have left Rome for another album")).toBeVisible();
  await open(owner, "#/albums", overview);
  await expect(overview.getByText("only one copy that counts")).toContainText("Rome");
  await expect(overview.getByRole("button", { name: "See the offer" })).toBeVisible();
  await expect(overview.getByText("You were let into")).toHaveCount(0);
  await open(owner, `#/album/${rome.album_id}/storage`, overview);
  await expect(overview.getByRole("list", { name: "Photos by their number of copies" })).toContainText(/Only one copy that counts\s*1 file/);
  await shot(overview, "succession-stayed");
  await open(owner, `#/album/${rome.album_id}/photo/${late.hash}`, overview);
  await overview.getByRole("button", { name: "Details" }).click();
  await expect(overview.getByText("Members who use another album instead may have copies")).toBeVisible();
  await overview.close();

  const addressBefore = page.url();
  await page.getByRole("button", { name: "See the offer" }).click();
  await expect(page.getByText(`${third.name} would own it instead of ${heir.name}.`)).toHaveCount(2);
  await expect(page.getByText(`Left out: ${heir.name}`)).toHaveCount(2);
  await checkAccessible(page);
  await shot(page, "succession-offer");
  expect(await ownersFor(owner)).toEqual([heir.name, heir.name]);

  await page.getByRole("button", { name: "Go along" }).click();
  await expect(page).not.toHaveURL(addressBefore);
  await expect(page.locator(".tile")).toHaveCount(2);
  await expect.poll(() => ownersFor(owner)).toEqual([third.name, third.name]);

  // The heir has used the vault and stays behind, so it keeps what is deleted now.
  await owner.run("remove-image", (await owner.run("get-images", "--album", "Lake")).images[0].name, "--album", "Lake");
  await page.goto(`${page.url()}/trash`);
  await page.getByRole("button", { name: "Empty the trash" }).click();
  await expect(page.getByRole("dialog")).toContainText("The vault attic keeps its copies");
  await page.getByRole("dialog").getByRole("button", { name: "Delete permanently" }).click();
  await expect(page.getByRole("main").getByText("The vault attic keeps its copies")).toBeVisible();
});

/** Starts new members, of whom the first shares an album with the others. */
async function shareLake(members) {
  const [owner, ...others] = members;
  await Promise.all(members.map((member) => member.start("--register", "--user", member.name, "--password-file", inWorld("password"))));

  const album = await Album.make(owner, { name: "Lake", photos: 2 });
  for (const member of others) {
    await album.run(owner, "--no-sync", "add-user", member.name);
    await until(`${member.name} has entered`, async () => (await member.attempt("enter-album", album.id)).code === 0);
    album.members.push(member);
  }
  await album.sync();
  return album;
}

test("the page warns of a removed member's album, of missing photos and of a deletion @desktop", async ({ page, open, newHome }) => {
  test.slow();
  const members = [await newHome(), await newHome(), await newHome(), await newHome()];
  const [owner, heir, removed, reader] = members;
  const album = await shareLake(members);

  // One member continues the album without having heard of being removed.
  await removed.run("offline");
  await album.run(removed, "--no-sync", "continue-album");
  await album.run(owner, "--no-sync", "--yes", "remove-user", removed.name);
  album.members = [owner, heir, reader];
  await album.sync();
  await removed.run("online");

  await open(reader, "#/albums");
  await expect(page.getByText(`${removed.name} is no longer a member of Lake.`)).toBeVisible();
  await expect(page.getByRole("button", { name: "See the offer" })).toHaveCount(0);

  // The heir's album lacks a photo that the owner adds later.
  await album.run(heir, "continue-album");
  await album.run(owner, "--no-sync", "add-image", ...(await makePhotos([{ name: "later.jpg" }])));
  await expect.poll(async () => (await album.run(reader, "get-images")).images.length).toBe(3);

  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "See the offer" }).click();
  await expect(dialog).toContainText("Missing photos: 1");
  await expect(dialog).toContainText("The missing photos stay in the old album.");
  await expect(dialog).not.toContainText("all come along");
  await expect(dialog).not.toContainText("has deleted it");
  await page.keyboard.press("Escape");

  await owner.run("--no-sync", "--yes", "delete-album", album.id);
  const isDeleted = async () => (await reader.run("list")).albums.find(({ album_id: id }) => id === album.id).deleted;
  await expect.poll(isDeleted).toBe(true);

  await page.getByRole("button", { name: "See the offer" }).click();
  await expect(dialog).toContainText(`${owner.name} has deleted it.`);
});

test("a follower hears that the heir was removed, and goes back @desktop", async ({ page, open, newHome, consoleErrors }) => {
  consoleErrors.allow(/status of 403.*uploads\/add/);
  const members = [await newHome(), await newHome(), await newHome()];
  const [owner, heir, follower] = members;
  const album = await shareLake(members);
  const { albums: [successor] } = await album.run(heir, "continue-album");
  await expect.poll(async () => (await follower.run("status")).successions?.[0].kind).toBe("offered");
  await follower.run("--yes", "enter-album", successor.album_id);
  await open(follower, `#/album/${successor.album_id}`);

  await album.run(owner, "--no-sync", "--yes", "remove-user", heir.name);
  const warning = page.getByRole("main").getByText(`${heir.name} is no longer a member under the former owner`);
  await expect(warning).toBeVisible();
  await shot(page, "succession-heir-removed");

  const add = page.getByRole("button", { name: "Add", exact: true });
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), add.click()]);
  await chooser.setFiles(await makePhotos(1));
  await expect(page.getByRole("region", { name: "Upload" })).toContainText(`${heir.name} was removed from the old album`, { ignoreCase: true });

  await page.getByRole("button", { name: "Go back" }).click();
  await shot(page, "succession-going-back");
  await page.getByRole("dialog").getByRole("button", { name: "Go back" }).click();
  await expect(page).toHaveURL(new RegExp(album.id));
  await expect(warning).toHaveCount(0);
});

test("a follower hears that the owner has named another heir, and changes over @desktop", async ({ page, open, newHome }) => {
  const members = [await newHome(), await newHome(), await newHome(), await newHome()];
  const [owner, named, rival, follower] = members;
  const album = await shareLake(members);
  const { albums: [ofRival] } = await album.run(rival, "continue-album");
  await expect.poll(async () => (await follower.run("status")).successions?.[0].kind).toBe("offered");
  await follower.run("--yes", "enter-album", ofRival.album_id);
  await open(follower, `#/album/${ofRival.album_id}`);

  await album.run(owner, "set-role", named.name, "owner", "--password-file", inWorld("password"));
  const { albums: [ofNamed] } = await album.run(named, "continue-album");
  const warning = page.getByRole("main").getByText(`${named.name} was named as the new owner of Lake`);
  await expect(warning).toBeVisible();

  await page.getByRole("button", { name: "See the offer" }).click();
  await page.getByRole("button", { name: "Go along" }).click();
  await expect(page).toHaveURL(new RegExp(ofNamed.album_id));
  await expect(warning).toHaveCount(0);
});

test("a takeover says that the owner is here, both sides see the split, and going back keeps the new photo", async ({ page, open, newPage, newHome }) => {
  test.slow();
  const [owner, member] = [await newHome(), await newHome()];
  const album = await shareLake([owner, member]);
  const owners = await newPage();
  await open(owner, `#/album/${album.id}/members`, owners);

  await open(member, `#/album/${album.id}/members`);
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Become the owner" }).scrollIntoViewIfNeeded();
  await shot(page, "takeover-members");
  await page.getByRole("button", { name: "Become the owner" }).click();
  await expect(dialog).toContainText(`${owner.name} is here now.`);
  await shot(page, "takeover-question");
  await dialog.getByRole("button", { name: "Become the owner" }).click();

  await expect(page.getByRole("heading", { name: "Only you use this album" })).toBeVisible();
  for (const [shown, other] of [[page, owner], [owners, member]]) {
    await expect(shown.getByRole("listitem").filter({ hasText: "Uses another album" })).toContainText(other.name);
    await expect(shown.getByText("2 members, 1 here now")).toBeVisible();
    await expect(shown.getByText(`You and ${other.name} no longer get each other’s new photos.`)).toBeVisible();
    await checkAccessible(shown);
  }
  await shot(page, "takeover-alone");
  await shot(owners, "takeover-owner");

  await member.run("--no-sync", "add-image", ...(await makePhotos([{ name: "meanwhile.jpg" }])), "--album", "Lake");
  await page.goto(page.url().replace("/members", ""));
  await page.reload();
  await expect(page.getByText("Only you use Lake.")).toBeVisible();
  await shot(page, "takeover-note");
  await page.getByRole("button", { name: "Go back" }).click();
  await dialog.getByRole("button", { name: "Go back" }).click();

  await expect(page).toHaveURL(new RegExp(album.id));
  await expect(page.locator(".tile")).toHaveCount(3);
  await expect.poll(async () => Object.keys(await album.hashes())).toContain("meanwhile.jpg");
  await expect(owners.getByText("2 members, 2 here now")).toBeVisible();
  await expect(owners.getByText("has continued")).toHaveCount(0);

  // The line that the takeover has left in the chat names no command.
  await owners.getByRole("link", { name: "Activity" }).click();
  await expect(owners.getByRole("log").getByRole("paragraph")).toHaveText([`This album goes on with ${member.name} as its owner.`]);
});

for (const [reason, commandFor] of Object.entries({
  "the member may only look": (member) => ["set-role", member.name, "viewer"],
  "the old album is deleted": () => ["delete-album"],
})) {
  test(`going back keeps the photos that cannot come along, because ${reason} @desktop`, async ({ page, open, newHome }) => {
    const [owner, member] = [await newHome(), await newHome()];
    const album = await shareLake([owner, member]);
    await album.run(owner, "--no-sync", "--yes", ...commandFor(member));
    await album.sync();
    const { albums: [successor] } = await album.run(member, "continue-album");
    await member.run("--no-sync", "add-image", ...(await makePhotos([{ name: "mine.jpg" }])), "--album", successor.album_id);

    await open(member, `#/album/${successor.album_id}/members`);
    await page.getByRole("button", { name: "Go back" }).click();
    await expect(page.getByRole("checkbox", { name: "Keep it in a new album of my own" })).toBeChecked();
    await shot(page, "takeover-keep");
    await page.getByRole("dialog").getByRole("button", { name: "Go back" }).click();
    await expect(page).toHaveURL(new RegExp(album.id));
    await expect(page.getByText("The other photos are in Lake 2")).toBeVisible();

    const kept = (await member.run("list")).albums.find(({ name }) => name.startsWith("Lake 2"));
    expect((await member.run("get-images", "--album", kept.album_id)).images).toMatchObject([{ name: "mine.jpg", local: true }]);
    expect(Object.keys(await album.hashes())).not.toContain("mine.jpg");
  });
}
