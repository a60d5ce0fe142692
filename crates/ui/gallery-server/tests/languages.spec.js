// The pages in other languages than English. scripts/lint/texts.js checks that the catalogs are complete.
import { readFileSync, readdirSync } from "node:fs";
import { pathToFileURL } from "node:url";

import { MARKUP, barOf, expect, goByBar, goInAlbum, newFolder, shot, tabsOf, test } from "./harness/index.js";

const CATALOGS = new URL("../../gallery-page/translations/", import.meta.url);
/** @param {string} language */
const catalogOf = (language) => JSON.parse(readFileSync(new URL(`${language}.json`, CATALOGS), "utf8"));

/** The labels that are wider than their control, or leave the screen where nothing scrolls sideways. Runs in the page. */
function cutLabels() {
  const scrolls = (it) => it && !it.matches(".view, dialog") && (getComputedStyle(it).overflowX === "auto" || scrolls(it.parentElement));
  const isCut = (it) => {
    const { left, right, width } = it.getBoundingClientRect();
    return width > 1 && (it.scrollWidth > it.clientWidth + 1 || ((left < -1 || right > innerWidth + 1) && !scrolls(it)));
  };
  return [...document.querySelectorAll(".button, .chip, .menu button, .places > a, .album-tabs > *")].filter(isCut).map((it) => it.textContent || it.ariaLabel);
}

// German has the longest words.
for (const language of (process.env.LANGUAGES ?? "de").split(" ")) {
  test(`each view is reached from the bar, Settings and an album's tabs, and its labels fit in ${language} @phone`, async ({ newPage, open, alice, sample }) => {
    const [page, texts] = [await newPage({ locale: language }), catalogOf(language)];
    const check = async (address) => {
      await expect(page).toHaveURL(new RegExp(`#/${address}$`));
      await expect(page.locator("main h1")).toBeAttached();
      await shot(page, `${language}-${address.replace(sample.id, "").replace(/\W+/g, "-")}`);
      expect.soft(await page.evaluate(cutLabels), address).toEqual([]);
    };

    await open(alice, "#/albums", page);
    await expect(barOf(page)).toHaveAccessibleName(texts.Views);
    for (const [label, address] of Object.entries({ Photos: "all", Albums: "albums", Favourites: "favourites", Map: "map", Trash: "trash", Settings: "settings" })) {
      await goByBar(page, texts[label]);
      await check(address);
    }
    for (const address of ["safety", "account", "browsers"]) {
      await goByBar(page, texts.Settings);
      await page.locator(`.settings [href="#/${address}"]`).tap();
      await check(address);
    }

    await open(alice, `#/album/${sample.id}`, page);
    await check(`album/${sample.id}`);
    for (const label of ["Activity", "People", "Members", "Map", "Duplicates", "Storage", "Trash"]) {
      await goInAlbum(page, texts[label]);
      await check(`album/${sample.id}/${label.toLowerCase()}`);
      expect(await tabsOf(page).evaluate((tabs) => tabs.scrollWidth - tabs.clientWidth), "all tabs are in sight").toBe(0);
    }
  });
}

test("the longest message can be read, and its buttons reached, in every language @phone", async ({ newPage, open, alice, newAlbum }) => {
  const camera = await newAlbum({ photos: 1 });
  const family = await newAlbum({ name: "Summer holidays with all the family", photos: 0 });
  await camera.run(alice, "copy-image", "photo-1.jpg", "--to", family.id);
  const hash = (await camera.hashes())["photo-1.jpg"];

  for (const language of ["en", ...readdirSync(CATALOGS).map((file) => file.replace(".json", ""))]) {
    const page = await newPage({ locale: language });
    const texts = language === "en" ? {} : catalogOf(language);
    const named = (/** @type {string} */ text) => ({ name: texts[text] ?? text, exact: true });

    // The message after a crop has two sentences, two albums' names and two buttons.
    await open(alice, `#/album/${camera.id}/photo/${hash}`, page);
    await page.getByRole("button", named("Edit")).click();
    await page.getByRole("tab", named("Crop")).click();
    await page.getByRole("button", named("Square")).click();
    await page.getByRole("button", named("Save")).click();

    const message = page.locator(".toast:not(.news, .working)");
    await expect(message).toContainText(family.name);
    await shot(page, `${language}-longest-message`);
    expect((await message.locator("p").boundingBox()).width, `the width of the text in ${language}`).toBeGreaterThan(300);
    for (const part of [message.locator("p"), ...["Show it there too", "Undo"].map((text) => message.getByRole("button", named(text)))]) {
      await expect(part).toBeInViewport({ ratio: 1 });
    }

    await page.close();
    await camera.run(alice, "undo", "--yes");
  }
});

test("a guest gets the first known language of the browser, and only its catalog @desktop", async ({ newPage, alice, sample }) => {
  await alice.gallery();
  const link = await sample.run(alice, "--no-lan", "guest-link");
  const cases = [
    [["de-AT@euro"], "de", "34 Fotos", "Juli 2024"],
    [["i-default", "es-419", "en"], "es", "34 fotos", "julio de 2024"],
    [["fr_CA"], "fr", "34 photos", "juillet 2024"],
    [["pt-PT"], "pt", "34 fotos", "julho de 2024"],
    [["zh-Hans-CN"], "zh", "34 张照片", "2024年7月"],
    [["nl", "en-US", "de"], "en", "34 photos", "July 2024"],
  ];
  expect(cases, "one for each catalog, and English").toHaveLength(readdirSync(CATALOGS).length + 1);
  for (const [wishes, language, count, month] of cases) {
    const [page, loaded] = [await newPage(), []];
    page.on("request", (request) => loaded.push(...(/languages\/(\w\w)\.js/.exec(request.url())?.slice(1) ?? [])));
    await page.addInitScript((value) => Object.defineProperty(navigator, "languages", { value }), wishes);
    await page.goto(link.url);
    await expect(page.getByText(count)).toBeVisible();
    await expect(page.getByRole("heading", { name: month }).first()).toBeVisible();
    await expect(page.locator("html")).toHaveAttribute("lang", language);
    expect(loaded).toEqual(language === "en" ? [] : [language]);
    await page.close();
  }
  await sample.run(alice, "guest-links", "--end", link.id);
});

test("English dates follow the browser's region, for members and guests @desktop", async ({ newPage, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: [{ name: "a.jpg", taken: "2024-07-03T12:00:00" }] });
  await alice.gallery();
  const link = await album.run(alice, "--no-lan", "guest-link");
  const cases = [
    [["en-US", "en"], /Jul 3\b/, /July 3, 2024/],
    [["en-GB", "en-US"], /3 Jul/, /3 July 2024/],
    [["en-CA"], /Jul\.? 3\b/, /July 3, 2024/],
    [["ru-RU", "en-US"], /3 Jul/, /3 July 2024/],
  ];

  for (const [wishes, heading, label] of cases) {
    const page = await newPage();
    await page.addInitScript((value) => Object.defineProperty(navigator, "languages", { value }), wishes);
    for (const visit of [() => page.goto(link.url), () => open(alice, `#/album/${album.id}`, page)]) {
      await visit();
      await expect(page.locator(".day-heading")).toContainText(heading);
      await expect(page.locator(".tile")).toHaveAttribute("aria-label", label);
    }
    await page.close();
  }
});

test("a failure is told by its code, a translation stays text, and a lost catalog leaves English @desktop", async ({ newPage, open, alice, sample, consoleErrors }) => {
  consoleErrors.allow(/api\/command/, /languages\/de\.js/);
  const [page, texts] = [await newPage({ locale: "de" }), catalogOf("de")];
  // While a page has a route, the browser caches nothing. A cached catalog would not reach the routes below.
  await page.route(/languages\/de\.js/, (route) => route.continue());
  await open(alice, `#/album/${sample.id}/storage`, page);
  await page.getByRole("button", { name: texts["Add a vault"] }).click();
  await page.locator("[name=place]").fill("somewhere");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("alert")).toHaveText(/^Ein Ordner braucht hier seinen vollständigen Pfad/);

  const rare = { error: { code: "usage", message: "a rare cause", hint: "" } };
  await page.route(/api\/command/, (route) => route.fulfill({ json: rare }), { times: 1 });
  await page.keyboard.press("Enter");
  await expect(page.getByRole("alert")).toHaveText(/^Das geht so nicht.*\(A rare cause/);

  const body = `calotypeCatalog.texts = ${JSON.stringify({ Storage: `\u202e${MARKUP}\u0007` })}`;
  await page.route(/languages\/de\.js/, (route) => route.fulfill({ contentType: "text/javascript; charset=utf-8", body }));
  await page.reload();
  await expect(page.locator("h1")).toHaveText(MARKUP);

  await page.route(/languages\/de\.js/, (route) => route.abort());
  await page.reload();
  await expect(page.locator("h1")).toHaveText("Storage");
  await expect(page.locator("html")).toHaveAttribute("lang", "en");
});

test("an exported page follows the browser from a disk @phone", async ({ newPage, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  const address = pathToFileURL((await album.run(alice, "export", "--web", newFolder())).web.page).href;
  for (const [locale, count, close] of [["de", /^1 Foto\b/, "Schließen"], ["zh", /^1 张照片/, "关闭"]]) {
    const page = await newPage({ locale });
    await page.goto(address);
    await expect(page.locator("#summary")).toHaveText(count);
    await shot(page, `${locale}-export`);
    await page.getByRole("link").click();
    await expect(page.getByRole("button", { name: close })).toBeVisible();
  }
});
