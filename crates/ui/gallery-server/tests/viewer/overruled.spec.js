// Changes that were made apart and collide: what the page says, and how it settles them.
import { MARKUP, checkAccessible, expect, shot, test } from "../harness/index.js";
import { photoAt, viewerOf } from "../harness/viewer.js";

test("overruled changes are told, marked, and settled at the photo", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "a.jpg" }, { name: "b.jpg" }], members: { bob: "curator" } });
  const hashes = await album.hashes();
  const { details, control, shows } = viewerOf(page);
  await album.run(bob, "sync");
  await open(alice, photoAt(album, hashes["a.jpg"]));
  await shows(hashes["a.jpg"]);

  await album.run(bob, "offline");
  try {
    await album.run(alice, "caption", "a.jpg", "b.jpg", MARKUP);
    await album.run(alice, "turn", "a.jpg", "90");
    await album.run(alice, "set-date", "a.jpg", "--to", "2001");

    // Bob does more first, so his values are later in the order and count.
    await album.run(bob, "remove-image", "b.jpg");
    await album.run(bob, "tag", "sea", "a.jpg");
    await album.run(bob, "caption", "a.jpg", "Dusk");
    await album.run(bob, "turn", "a.jpg", "180");
    await album.run(bob, "set-date", "a.jpg", "--to", "2002");
  } finally {
    // The command also waits for the albums of other tests, and the message may have gone by then.
    const isTold = expect(page.getByText("4 of your changes did not take effect")).toBeVisible({ timeout: 60_000 });
    await Promise.all([isTold, album.run(bob, "online")]);
  }

  await control("Details").click();
  const rows = details.locator(".viewer-overruled li");
  await expect(rows.first()).toContainText(`Meanwhile alice wrote “${MARKUP}”`);
  await checkAccessible(page);
  await shot(page, "viewer-overruled");

  for (const [index, name] of ["Use this", "Keep", "Use this"].entries()) {
    await rows.first().getByRole("button", { name }).press("Enter");
    await expect(rows).toHaveCount(2 - index);
  }
  await expect.poll(async () => (await album.run(bob, "info", "a.jpg")).overruled).toBeUndefined();
  expect((await album.run(bob, "info", "a.jpg")).image).toMatchObject({ caption: MARKUP, turn: 180, taken_roughly: "2001" });

  await page.evaluate((hash) => (location.hash = hash), `#/album/${album.id}/trash`);
  await expect(page.getByText("Meanwhile alice worked on it")).toBeVisible();
  await shot(page, "trash-overruled");
  await page.getByRole("button", { name: "Empty the trash" }).press("Enter");
  await expect(page.getByRole("dialog")).toContainText("Somebody worked on b.jpg");
  await page.keyboard.press("Escape");

  await page.evaluate((hash) => (location.hash = hash), `#/album/${album.id}/activity`);
  await expect(page.getByText("Lost a conflict")).toHaveCount(1);
});

test("edits that conflict are marked in the open viewer, and chosen by their pictures", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "a.jpg" }], members: { bob: "curator" } });
  const { "a.jpg": original } = await album.hashes();
  const { details, control, frame, shows } = viewerOf(page);
  await open(alice, photoAt(album, original));
  await shows(original);

  await album.run(bob, "offline");
  const edits = {};
  try {
    edits.alice = (await album.run(alice, "filter", "a.jpg", "straighten:6", "--show")).image.hash;
    edits.bob = (await album.run(bob, "filter", "a.jpg", "crop:0,0,300,300", "--show")).image.hash;
  } finally {
    await album.run(bob, "online");
  }

  await control("Conflicting edits").focus();
  await shot(page, "viewer-conflict-mark");
  await page.keyboard.press("Enter");
  const rivalOf = (name) => details.locator("figure", { hasText: name });
  for (const [name, hash] of Object.entries(edits)) await expect(rivalOf(name).locator("img")).toHaveAttribute("src", new RegExp(hash));
  await expect(rivalOf("bob").getByRole("button")).toBeInViewport();
  await checkAccessible(page);
  await shot(page, "viewer-conflict");

  await rivalOf("bob").getByRole("button", { name: "Use this" }).click();
  await expect(details.locator("figure")).toHaveCount(0);
  await expect(frame.locator("img").first()).toHaveAttribute("src", new RegExp(edits.bob));
  await control("Close the details").click();
  await expect(control("Conflicting edits")).toBeHidden();
});
