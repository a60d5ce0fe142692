// The verdict on whether the photos of all albums are safe.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { MARKUP, checkAccessible, expect, makePhotos, newFolder, shot, test } from "../harness/index.js";
import { Member } from "../harness/members.js";

test("the page about safety says what is only here, names a broken vault, and says when all is safe", async ({ page, open, bob }, { project }) => {
  const hana = await Member.named(`hana-${project.name}`);
  await hana.run("create-album", MARKUP);
  await hana.run("add-image", ...(await makePhotos([{ name: "a.jpg" }, { name: "b.jpg" }])));
  const vault = join(newFolder(), "vault");
  await hana.run("add-vault", vault, "--name", "attic", "--yes");
  await hana.run("sync");
  rmSync(join(hana.home, "gallery/words-kept"));

  await open(hana, "#/safety");
  const rows = page.getByRole("list", { name: "Safety of all albums" }).getByRole("listitem");
  await expect(rows).toHaveCount(2);
  await expect(rows.first()).toContainText(`2 photos of ${MARKUP} exist only here`);
  await expect(rows.first()).toContainText("A vault on the same disk helps only if");
  await expect(rows.nth(1)).toContainText("The recovery words are not confirmed");

  // A file in the place of the packs' folder makes the vault refuse the next photo.
  rmSync(join(vault, "packs"), { recursive: true });
  writeFileSync(join(vault, "packs"), "");
  await hana.run("add-image", ...(await makePhotos([{ name: "c.jpg" }])));
  await expect(rows.nth(1)).toContainText(`The vault attic needs attention (${MARKUP})`);
  await checkAccessible(page);
  await shot(page, "health-problems");

  rmSync(join(vault, "packs"));
  mkdirSync(join(vault, "packs"));
  await hana.run("remove-vault", "attic", "--yes");
  await hana.run("add-user", bob.name);
  const { albums } = await hana.run("list");
  await bob.run("enter-album", albums[0].album_id);
  await expect(rows).toHaveText(["3 photos: all on 2 computers"]);
  await shot(page, "health-safe");
  await bob.run("quit-album", "--album", albums[0].album_id, "--yes");
  await page.close();
  await hana.stop();
});

test("a vault on another disk counts in the album's pages too, and the household is named @desktop", async ({ page, open }, { project }) => {
  const ines = await Member.named(`ines-${project.name}`);
  const disk = mkdtempSync("/dev/shm/calotype-");
  try {
    await ines.run("create-album", "garden");
    await ines.run("add-image", ...(await makePhotos([{ name: "a.jpg" }])));
    await ines.run("add-vault", join(disk, "vault"), "--yes");
    await ines.run("sync");
    await ines.run("household", "add", `kim-${project.name}`);
    const { albums } = await ines.run("list");
    const { images } = await ines.run("get-images");

    await open(ines, "#/safety");
    const rows = page.getByRole("list", { name: "Safety of all albums" }).getByRole("listitem");
    await expect(rows.first()).toHaveText("1 photo: on a computer and in a vault");
    await expect(rows.last()).toHaveText(`kim-${project.name}: No photos yet`);
    await shot(page, "health-household");

    await open(ines, `#/album/${albums[0].album_id}/storage`);
    await expect(page.getByRole("list", { name: "Photos by their number of copies" })).toHaveText(/^In two places\s*1 file$/);

    await open(ines, `#/album/${albums[0].album_id}/photo/${images[0].hash}`);
    await page.getByRole("button", { name: "Details" }).click();
    await expect(page.getByText("Safe in 2 places")).toBeVisible();
  } finally {
    await page.close();
    await ines.stop();
    rmSync(disk, { recursive: true });
  }
});
