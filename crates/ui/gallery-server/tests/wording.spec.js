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

test("a rare failure keeps its cause and users' texts, and loses its commands @desktop", async ({ page, open, alice, consoleErrors }) => {
  consoleErrors.allow(/status of 404 .*api\/command/);
  await open(alice, "#/albums");
  await page.getByRole("button", { name: "New album" }).waitFor();
  const text = await page.evaluate(async () => {
    const [{ home }, { failureText }] = await Promise.all(["api", "wording"].map((name) => import(new URL(`core/${name}.js`, location.href).href)));
    return home.run("connections", { end: "--force; /undo" }).catch(failureText);
  });

  expect(text).toBe('No connection has the id "--force; /undo".');
});

test("the names of edits and the sliders agree with the program's filters @desktop", async ({ page, open, alice }) => {
  await open(alice, "#/albums");
  await page.getByRole("button", { name: "New album" }).waitFor();
  const { names, known, sliders } = await page.evaluate(async () => {
    const { FILTERS, shownName } = await import(new URL("core/edit_names.js", location.href).href);
    const { sliders } = await (await fetch("api/recipe-words")).json();
    return { names: ["IMG 12.shadows-20+contrast-8.jpg", "trip.day-2.jpg", "a.b.sepia.png~1a2b3c"].map(shownName), known: FILTERS, sliders };
  });
  expect(names).toEqual(["IMG 12 (edited)", "trip.day-2.jpg", "a.b (edited)"]);

  const { filters } = JSON.parse(execFileSync(PROGRAM, ["filters", "--json"], { encoding: "utf8", env: environment() }));
  const words = filters.flatMap(({ name, choices }) => (name === "look" ? [name, ...choices] : [name]));
  expect(known).toEqual([...new Set(words)].sort());

  for (const { name, parameters } of filters) {
    const ranges = [...parameters.matchAll(/([A-Z]+) \((-?[\d.]+)(?:-| to )([\d.]+)/g)];
    const defaults = /([\d.,]*\d)(?: \w+)? if left out|else ([\d.]+)/.exec(parameters)?.slice(1).join("").split(",").map(Number) ?? [];
    expect(sliders[name], name).toEqual(ranges.map(([, word, min, max], index) => [word, Number(min), Number(max), defaults.at(index - ranges.length) ?? null]));
  }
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
