// What the specs about answers share. The web space is MinIO, or nginx with ANSWERS_SPACE=nginx.
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";

import { test as base, expect, newFolder } from "../harness/index.js";
import { until } from "../harness/world.js";
import { minioForAnswers, nginxForAnswers } from "./spaces.js";

export const test = base.extend({
  space: async ({ alice, newAlbum, consoleErrors }, use) => {
    void newAlbum;
    // The page asks whether a slot is empty, and whether an earlier offer has left receipts.
    consoleErrors.allow(/status of 40[34] .*\/(in\/\d+|receipts)/);
    const space = await (process.env.ANSWERS_SPACE === "nginx" ? nginxForAnswers() : minioForAnswers());
    await use(space);

    await alice.start();
    await alice.attempt("published", "--end", "all", "--forget");
    await alice.attempt("web-space", "--forget");
    await space.stop();
  },

  // Asking for `space` first puts its clean-up after the end of the pages, which would complain of the stopped server.
  context: ({ space, context }, use) => {
    void space;
    return use(context);
  },
});

export const listOf = (page) => page.getByRole("dialog", { name: "What you have sent" });
export const rowOf = (page, text) => listOf(page).getByRole("listitem").filter({ hasText: text });

export async function choose(page, paths) {
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), page.getByRole("button", { name: "Add your photos" }).click()]);
  await chooser.setFiles(paths);
}

export async function giveName(page, name) {
  await page.getByRole("textbox", { name: "Your name" }).fill(name);
  await page.getByRole("button", { name: "Done" }).click();
}

export async function expectInAlbum(album, member, paths) {
  await until("the files have arrived", async () => (await album.hashes())[basename(paths.at(-1))]);
  await album.sync();
  const folder = newFolder();
  await album.run(member, "export", folder);
  for (const path of paths) expect(readFileSync(join(folder, basename(path))).equals(readFileSync(path)), path).toBe(true);
}
