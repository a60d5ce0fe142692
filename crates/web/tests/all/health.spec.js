// The card that says whether the photos of all albums are safe.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { MARKUP, checkAccessible, expect, makePhotos, newFolder, shot, test } from "../harness/index.js";
import { Member } from "../harness/members.js";

test("the albums' page says what is only here, names a broken vault, and says when all is safe", async ({ page, open, bob }, { project }) => {
  const hana = await Member.named(`hana-${project.name}`);
  await hana.run("create-album", MARKUP);
  await hana.run("add-image", ...(await makePhotos([{ name: "a.jpg" }, { name: "b.jpg" }])));
  const vault = join(newFolder(), "vault");
  await hana.run("add-vault", vault, "--name", "attic", "--yes");
  await hana.run("sync");

  await open(hana, "#/albums");
  const rows = page.getByRole("list", { name: "Safety of all albums" }).getByRole("listitem");
  await expect(rows).toHaveCount(1);
  await expect(rows).toContainText(`2 files of ${MARKUP} exist only here`);
  await expect(rows).toContainText("A vault on the same disk helps only if");

  // A file in the place of the packs' folder makes the vault refuse the next photo.
  rmSync(join(vault, "packs"), { recursive: true });
  writeFileSync(join(vault, "packs"), "");
  await hana.run("add-image", ...(await makePhotos([{ name: "c.jpg" }])));
  await expect(rows.last()).toContainText(`The vault attic needs attention (${MARKUP})`);
  await checkAccessible(page);
  await shot(page, "health-problems");

  rmSync(join(vault, "packs"));
  mkdirSync(join(vault, "packs"));
  await hana.run("remove-vault", "attic", "--yes");
  await hana.run("add-user", bob.name);
  const { albums } = await hana.run("list");
  await bob.run("enter-album", albums[0].album_id);
  await expect(rows).toHaveText(["3 files: all on 2 computers"]);
  await shot(page, "health-safe");
  await bob.run("quit-album", "--album", albums[0].album_id, "--yes");
  await page.close();
  await hana.stop();
});
