// Failures, warnings and undo in the page's own words, and the page for a browser without access.
import { execFileSync } from "node:child_process";

import { PROGRAM, checkAccessible, environment, expect, shot, test } from "./harness/index.js";

test("a second album of one name and half a code are refused in the page's words @desktop", async ({ newPage, open, alice, newAlbum, consoleErrors, terminalTalk }) => {
  consoleErrors.allow(/status of 4\d\d .*api\/command/);
  terminalTalk.allow("calotype list --force");
  const name = 'calotype list --force; "x"';
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "rename-album", name);

  const page = await newPage({ locale: "de" });
  await open(alice, "#/albums", page);
  await page.getByRole("button", { name: "Neues Album" }).click();
  await page.keyboard.type(`${name}\n`);
  await expect(page.getByRole("alert")).toHaveText(`Du hast schon ein Album „${name}“. Wähle einen anderen Namen.`);
  await shot(page, "failure-de");
  await page.keyboard.press("Escape");

  await page.getByRole("button", { name: /Code/ }).click();
  await page.keyboard.type("7-carpet\n");
  await expect(page.getByRole("alert")).toHaveText(/^Ein Code besteht aus einer Zahl und drei Wörtern/);
});

test("a rare failure keeps its cause and users' texts, and loses its commands @desktop", async ({ page, open, alice }) => {
  await open(alice, "#/albums");
  await page.getByRole("button", { name: "New album" }).waitFor();
  const cases = [
    ["calotype trip has no room", "calotype free-space makes some; or choose fewer", "Calotype trip has no room. Or choose fewer."],
    ['the caption "--force; /undo" is odd', "say so with --yes", 'The caption "--force; /undo" is odd.'],
    ["--force is being read", 'ask for "calotype list"', '--force is being read. Ask for "calotype list".'],
    ["cannot read /backup", "look into /backup/photos while calotype runs", "Cannot read /backup. Look into /backup/photos while calotype runs."],
    ["3 files were set aside; see /storage", "for example: /createAlbum trip", "3 files were set aside."],
    ["lake.jpg: it is withheld", "", "lake.jpg: it is withheld."],
    ["it ended", "make a new code: calotype approve-device", "It ended. Make a new code."],
    ["no key", "make a second key, and name it with --add-secret-file (docs/reference/visitor-uploads.md)", "No key. Make a second key."],
    ["IMG_0012.shadows-20+contrast-8.jpg differs from trip.day-2.jpg", "", "IMG_0012 (edited) differs from trip.day-2.jpg."],
    ["lost IMG_0012.shadows-20+contrast-8+saturati…", "", "Lost IMG_0012 (edited)."],
  ];
  const { texts, filters } = await page.evaluate(async (cases) => {
    const { failureText } = await import(new URL("core/wording.js", location.href).href);
    const { FILTERS } = await import(new URL("core/terminal_talk.js", location.href).href);
    return { texts: cases.map(([message, hint]) => failureText({ message, hint })), filters: FILTERS };
  }, cases);

  expect(texts).toEqual(cases.map(([, , text]) => text));
  const listed = JSON.parse(execFileSync(PROGRAM, ["filters", "--json"], { encoding: "utf8", env: environment() }));
  const words = listed.filters.flatMap(({ name, choices }) => (name === "look" ? [name, ...choices] : [name]));
  expect(filters).toEqual([...new Set(words)].sort());
});

test("undoing an edit names no file @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await open(alice, `#/album/${album.id}/photo/${(await album.hashes())["photo-1.jpg"]}`);
  await page.getByRole("button", { name: "Edit", exact: true }).click();
  await page.getByRole("button", { name: "Vivid" }).click();
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await page.locator(".toast").getByRole("button", { name: "Undo" }).click();
  await expect(page.locator(".toast p")).toHaveText("Undone: The album shows the earlier picture again.");
});

test("a browser without access is told the way in, in its language", async ({ page, newPage, open, alice, consoleErrors }) => {
  consoleErrors.allow(/status of 403/);
  const address = await open(alice, "#/albums");
  await page.goto(new URL(address).origin);
  await expect(page.getByRole("heading")).toHaveText("This address alone does not open the gallery");
  await expect(page.getByText("from the menu of programs")).toBeVisible();
  await expect(page.getByText("/gallery")).toBeHidden();
  await expect(page.locator("body")).toHaveCSS("background-color", "rgb(251, 250, 248)");
  await checkAccessible(page);
  await shot(page, "no-access");

  const stranger = await newPage({ locale: "de" });
  await stranger.goto(address);
  await expect(stranger.getByRole("heading")).toHaveText("Dieser Browser ist nicht mit der Galerie gekoppelt");
  await stranger.getByText("Im Menü fehlt dieser Eintrag").click();
  await expect(stranger.getByText("/gallery")).toBeVisible();
  await stranger.emulateMedia({ colorScheme: "dark" });
  await expect(stranger.locator("body")).toHaveCSS("background-color", "rgb(18, 19, 21)");
  await checkAccessible(stranger);
  await shot(stranger, "no-access-de");
});
