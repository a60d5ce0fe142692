// What the files that the gallery gives say about their photos, as exiftool reads it.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, fromAlbumMenu, makePhotos, newFolder, test } from "./harness/index.js";

/** @param {...string} words */
const exiftool = (...words) => execFileSync("exiftool", words, { encoding: "utf8" });

/** @type {(page: import("@playwright/test").Page, start: () => Promise<void>) => Promise<string>} The path of the file. */
async function downloaded(page, start) {
  const [download] = await Promise.all([page.waitForEvent("download"), start()]);
  return download.path();
}

test("after a shift, turned and plain JPEGs have the new date, and an untouched one is as it was added @desktop", async ({ page, open, alice, newAlbum }) => {
  const files = await makePhotos(["turned.jpg", "plain.jpg", "untouched.jpg"].map((name) => ({ name, taken: "2024-07-14T19:00:00" })));
  exiftool("-overwrite_original", "-EXIF:DateTimeOriginal=2024:07:14 19:00:00", ...files);
  const album = await newAlbum({ photos: 0, files });
  await album.run(alice, "set-date", "turned.jpg", "plain.jpg", "--shift", "-7h");
  await album.run(alice, "turn", "turned.jpg", "right");

  await open(alice, `#/album/${album.id}`);
  await fromAlbumMenu(page, "Choose photos");
  await expect(page.locator(".tile")).toHaveCount(3);
  for (const tile of await page.locator(".tile").all()) await tile.click();
  const folder = newFolder();
  const archive = await downloaded(page, () => page.getByRole("button", { name: "Download", exact: true }).click());
  execFileSync("python3", ["-m", "zipfile", "-e", archive, folder]);

  // With -a, a date in XMP counts too.
  const datesIn = (name) => new Set(exiftool("-a", "-s3", "-DateTimeOriginal", join(folder, name)).trim().split("\n"));
  for (const name of ["turned.jpg", "plain.jpg"]) expect(datesIn(name), name).toEqual(new Set(["2024:07:14 12:00:00"]));
  expect(readFileSync(join(folder, "untouched.jpg")).equals(readFileSync(files[2]))).toBe(true);
});

test("a small picture names no person, no camera and no earlier town @desktop", async ({ page, open, alice, newAlbum }) => {
  const secrets = {
    "XMP:PersonInImage": "Berta",
    "XMP:RegionName": "Clara",
    "IPTC:Keywords": "Doris",
    "EXIF:OwnerName": "Edgar",
    "EXIF:SerialNumber": "SN-4711",
    "XMP:City": "Hamburg",
    "IPTC:City": "Altona",
  };
  const files = await makePhotos(1);
  exiftool("-overwrite_original", ...Object.entries(secrets).map(([tag, text]) => `-${tag}=${text}`), ...files);
  const secretsIn = (path) => Object.values(secrets).filter((text) => readFileSync(path).includes(text));
  expect(secretsIn(files[0])).toEqual(Object.values(secrets));
  const album = await newAlbum({ photos: 0, files });
  await album.run(alice, "set-place", "photo-1.jpg", "--to", "41.9,12.5");

  await open(alice, `#/album/${album.id}`);
  await page.locator(".tile").waitFor();
  await fromAlbumMenu(page, "Download as JPEG…");
  await page.getByRole("radio", { name: /^Small/ }).check();
  await page.getByRole("checkbox", { name: /^Remove the place/ }).uncheck();
  const small = await downloaded(page, () => page.getByRole("dialog").getByRole("button", { name: "Download" }).click());
  expect(secretsIn(small)).toEqual([]);
  expect(Number(exiftool("-s3", "-n", "-GPSLatitude", small))).toBeCloseTo(41.9);

  const folder = newFolder();
  await album.run(alice, "export", folder, "--size", "100");
  expect(secretsIn(join(folder, "photo-1.jpg"))).toEqual([]);
});
