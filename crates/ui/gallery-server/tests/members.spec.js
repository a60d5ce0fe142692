// Members, their roles, and codes.
import { MARKUP, checkAccessible, expect, makePhotos, shot, test } from "./harness/index.js";

test("the owner sees who is here, gives roles, removes, and ends a code", async ({ page, open, newPage, alice, bob, carol, newAlbum }) => {
  const album = await newAlbum({ photos: 2, members: { bob: "contributor", carol: "viewer" } });
  const carols = await newPage();
  await open(carol, `#/album/${album.id}/members`, carols);
  await expect(carols.getByText("3 members")).toBeVisible();
  const controls = carols.locator("main > .view").locator("button:visible, select");
  await expect(controls).toHaveCount(2);
  await expect(controls.first()).toHaveAccessibleName("Change your name");
  await expect(controls.last()).toHaveAccessibleName("Become the owner");

  await open(alice, `#/album/${album.id}/members`);
  const bobs = page.getByRole("list", { name: "Members" }).getByRole("listitem").filter({ hasText: "bob" });
  await expect(bobs).toContainText("Here now · bob’s laptop");
  await bob.stop();
  await expect(bobs).toContainText("Away");

  await page.getByRole("button", { name: "Invite" }).click();
  await expect(page.getByRole("radio")).toHaveCount(3);
  await checkAccessible(page);
  await shot(page, "invite");
  await page.keyboard.press("Enter");
  const code = await page.locator(".code").textContent();
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.bringToFront();
  await shot(page, "invite-code");
  await page.getByRole("button", { name: "Copy" }).click();
  await expect(page.getByText("Copied")).toBeVisible();
  expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(code);
  await page.keyboard.press("Escape");
  await expect(page.getByRole("listitem").filter({ hasText: code })).toBeVisible();
  await checkAccessible(page);
  await shot(page, "members");
  await page.getByRole("button", { name: "End the code" }).click();
  await expect(page.getByText(code)).toHaveCount(0);
  expect((await alice.run("invites")).invites.map((invite) => invite.code)).not.toContain(code);

  // A curator may change contributors and viewers, but not the owner.
  await page.getByLabel("Role of carol").selectOption("Can remove and invite");
  await expect(carols.getByRole("combobox")).toHaveCount(1);
  await expect(carols.getByLabel("Role of bob").getByRole("option")).toHaveText(["Can look", "Can add and edit"]);
  await page.getByRole("button", { name: "Remove bob" }).click();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  await expect(bobs).toHaveCount(0);
  expect((await album.run(alice, "members")).members.map(({ user, role }) => `${user} ${role}`)).toEqual(["alice owner", "carol curator"]);
  await bob.start();
});

test("photos that only a member has are named and fetched before the removal", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 0, members: { bob: "contributor" } });
  await album.run(alice, "storage", "keep", "previews");
  await album.run(bob, "add-image", ...(await makePhotos([{ name: `${MARKUP}.jpg` }])));
  const bobs = async () => (await album.run(alice, "get-images", "--by", "bob")).images;
  await expect.poll(bobs).toMatchObject([{ local: false, copies: 1 }]);

  await open(alice, `#/album/${album.id}/members`);
  await page.getByRole("button", { name: "Remove bob" }).click();
  await expect(page.getByRole("dialog")).toContainText(`Only bob has the original of 1 photo: ${MARKUP}.jpg`);
  await checkAccessible(page);
  await shot(page, "remove-last-holder");
  await page.getByRole("button", { name: "Download first" }).click();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  await expect(page.getByText("1 member,")).toBeVisible();
  expect(await bobs()).toMatchObject([{ local: true }]);
});

test("a member whose removal has come without its history is shown as paused", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 0, members: { bob: "contributor", carol: "viewer" } });
  await album.sync();
  await bob.stop();
  await album.run(alice, "say", "this keeps the removal out of his copy");
  await album.run(alice, "remove-user", "carol", "--yes");
  await alice.stop();
  await bob.start();

  await expect.poll(async () => (await album.run(bob, "members")).paused).toEqual(["carol"]);
  await open(bob, `#/album/${album.id}/members`);
  await expect(page.getByText("is paused, and gets nothing")).toContainText("carol");
  await checkAccessible(page);

  await alice.start();
  await expect(page.getByText("is paused, and gets nothing")).toHaveCount(0);
});

test("who leaves an album is told which of their own photos go", async ({ page, open, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "contributor" } });
  await album.run(bob, "add-image", ...(await makePhotos([{ name: "mine.jpg" }])));
  await album.sync();

  await open(bob, "#/albums");
  await page.getByRole("button", { name: `More for ${album.name}` }).click();
  await page.getByRole("menuitem", { name: "Leave the album" }).click();
  await expect(page.getByText("You added these yourself")).toHaveText(/back: \W*mine\.jpg\W*$/);
  await page.getByRole("button", { name: "Leave the album" }).click();
  await expect(page.getByText("You have left")).toBeVisible();
});

test("members are shown by the names that they choose, and nobody passes for another", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "viewer" } });
  const names = page.getByRole("list", { name: "Members" }).locator("strong");
  try {
    await open(alice, `#/album/${album.id}/members`);
    await page.getByRole("button", { name: "Change your name" }).click();
    const field = page.getByRole("textbox", { name: "Your name" });
    await field.fill(MARKUP);
    await expect(page.locator("input:invalid")).toHaveCount(1);
    await field.fill("Alice Berg");
    await field.press("Enter");
    await expect(names).toHaveText(["Alice Berg", "bob"]);
    await bob.run("set-name", "AIice Berg");
    await expect(names).toHaveText(["Alice Berg (alice)", "AIice Berg (bob)"]);
    await bob.run("set-name", "Opa Bob");
    await expect(names).toHaveText(["Alice Berg", "Opa Bob"]);
    await shot(page, "members-names");
    await album.run(bob, "comment", "photo-1.jpg", "Lovely");
    await open(alice, `#/album/${album.id}/photo/${(await album.hashes())["photo-1.jpg"]}`);
    await page.getByRole("button", { name: "Details" }).press("Enter");
    await expect(page.getByRole("complementary")).toContainText(/Opa Bob[^L]*Lovely.*Added by Alice Berg/);
  } finally {
    await Promise.all([alice, bob].map((member) => member.run("set-name", "--clear")));
  }
});
