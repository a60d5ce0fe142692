// The editor: filters as pictures, sliders, crop and turn, and what is saved.
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { checkAccessible, expect, newFolder, shot, swipe, test } from "../harness/index.js";
import { viewerOf } from "../harness/viewer.js";

/**
 * Opens the editor from the viewer.
 * @param {{page: import("@playwright/test").Page, open: Function}} fixtures
 * @param {import("../harness/albums.js").Album} album
 * @param {string} name
 */
async function edit({ page, open }, album, name) {
  const hash = (await album.hashes())[name];
  const address = await open(album.owner, `#/album/${album.id}/photo/${hash}`);
  await page.getByRole("button", { name: "Edit", exact: true }).click();
  const editor = page.locator("dialog.editor");
  return {
    editor,
    recipe: editor.getByRole("textbox", { name: "As text" }),
    button: (name) => editor.getByRole("button", { name, exact: true }),
    tab: (name) => editor.getByRole("tab", { name }).click(),
    settled: () => expect(editor.locator("[aria-busy]")).toHaveCount(0),
    filtered: (recipe) => page.request.get(`${address}albums/${album.id}/filtered/${hash}`, { params: { recipe, side: 160 } }),
  };
}

/** @param {import("../harness/albums.js").Album} album */
const versionsOf = async (album) => (await album.run(album.owner, "get-images")).images.filter((image) => image.version_of);

/** @returns {string} a PNG of 1200 × 800 pixels whose quarters are red and green, and below them blue and black */
function makeQuarters() {
  const path = join(newFolder(), "quarters.png");
  const boxes = ["0:0:600:400:red", "600:0:600:400:lime", "0:400:600:400:blue"].map((box) => `,drawbox=${box}:t=fill`).join("");
  execFileSync("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", `color=black:1200x800${boxes}`, "-frames:v", "1", path]);
  return path;
}

/**
 * @param {import("@playwright/test").Page} page
 * @param {Buffer} [screenshot] in place of the editor's large picture
 * @returns {Promise<string>} the colours in its four corners, in the order of reading
 */
function cornersOf(page, screenshot) {
  return page.evaluate(async (bytes) => {
    const shown = document.querySelector(".editor-picture");
    if (!bytes) await shown.decode();
    const picture = await createImageBitmap(bytes ? new Blob([new Uint8Array(bytes)]) : shown);
    const context = new OffscreenCanvas(100, 100).getContext("2d");
    context.drawImage(picture, 0, 0, 100, 100);
    const names = ["black", "red", "green", "yellow", "blue", "magenta", "cyan", "white"];
    const nameAt = ([x, y]) => names[[0, 1, 2].reduce((sum, part) => sum + ((context.getImageData(x, y, 1, 1).data[part] > 127) << part), 0)];
    return [[6, 6], [93, 6], [6, 93], [93, 93]].map(nameAt).join(" ");
  }, screenshot && [...screenshot]);
}

test("each filter and style of the catalog is a picture, and no slider leads to a failure @desktop", async ({ page, open, alice, newAlbum }) => {
  const { filters } = await alice.run("filters");
  const [asked, pending] = [[], new Set()];
  let mostAtOnce = 0;
  page.on("request", (request) => {
    if (!request.url().includes("side=240")) return;
    asked.push(new URL(request.url()).searchParams.get("recipe"));
    mostAtOnce = Math.max(mostAtOnce, pending.add(request).size);
  });
  page.on("response", (response) => pending.delete(response.request()));
  const { editor, tab, filtered } = await edit({ page, open }, await newAlbum({ photos: 1 }), "photo-1.jpg");

  const [offered, recipes] = [new Set(), []];
  for (const group of ["Filters", "Styles", "Adjust", "Background"]) {
    expect(asked.filter((recipe) => recipe.includes("+style")).length > 0, "styles are loaded once they are in sight").toBe(offered.has("style"));
    await tab(group);
    const waiting = editor.locator("[data-state=waiting]");
    await expect
      .poll(async () => waiting.evaluateAll((pictures) => (pictures[0]?.scrollIntoView(), pictures.length)), { timeout: 90_000, intervals: [100] })
      .toBe(0);
    await expect(editor.locator("[data-state=failed]")).toHaveCount(0);
    await shot(page, `editor-${group.toLowerCase()}`);
    for (const name of await editor.locator(".editor-look").evaluateAll((looks) => looks.map((look) => look.dataset.filter))) offered.add(name);
    // Each slider goes to both of its ends. All that happens in one task, so that the preview does not follow.
    const ends = await editor.evaluate((dialog) => {
      const field = dialog.querySelector(".editor-recipe input");
      const looks = [...dialog.querySelectorAll(".editor-look:not([data-filter=crop])")].filter((look) => !look.textContent.endsWith("…"));
      return looks.flatMap((look) => {
        look.click();
        const moved = [...dialog.querySelectorAll(".editor-sliders [type=range]")].flatMap((slider) =>
          [slider.max, slider.min].map((value) => {
            slider.value = value;
            slider.dispatchEvent(new Event("input"));
            return field.value;
          }),
        );
        dialog.querySelector(".editor-step [aria-label^=Remove]").click();
        return moved;
      });
    });
    recipes.push(...ends);
  }
  expect([...offered].sort()).toEqual(filters.map(({ name }) => name).sort());
  const words = filters.flatMap(({ name, choices = [] }) => choices.map((choice) => `resize:240+${name}:${choice}`));
  expect(asked).toEqual(expect.arrayContaining(words));
  expect(mostAtOnce).toBeLessThanOrEqual(2);

  const withRanges = filters.filter(({ name, parameters }) => /\(-?\d/.test(parameters) && name !== "rotate");
  expect(recipes.map((recipe) => recipe.split(":")[0])).toEqual(expect.arrayContaining(withRanges.map(({ name }) => name)));
  expect(recipes).toEqual(expect.arrayContaining(["brightness:-255", "levels:254,255,1", "oil:1,64", "sharpen:0,250", "clahe:0.1,16"]));
  for (let first = 0; first < recipes.length; first += 10) {
    const answer = await filtered(["resize:24", ...recipes.slice(first, first + 10)].join("+"));
    expect(answer.status(), await answer.text()).toBe(200);
  }
});

test("several steps are tried by keys, compared, saved as a version and undone", async ({ page, open, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  const { editor, recipe, button, settled } = await edit({ page, open }, album, "photo-1.jpg");
  const press = async (...keys) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  await expect(editor.getByRole("tab", { name: "Filters" })).toBeFocused();
  await press("Tab", "Enter");
  await expect(recipe).toHaveValue("grayscale");
  await press("Tab", "Enter");
  await expect(recipe, "a look replaces the one before").toHaveValue("sepia");
  await press("Shift+Tab", "Shift+Tab", "ArrowRight", "ArrowRight", "Tab", "Tab", "Enter");
  await expect(recipe, "an adjustment is added").toHaveValue("sepia+brightness:20");
  await editor.getByRole("slider", { name: "Amount" }).press("ArrowRight");
  await press("ArrowRight");
  await expect(recipe).toHaveValue("sepia+brightness:22");
  await press("Control+z");
  await expect(recipe).toHaveValue("sepia+brightness:20");
  await button("Add a step").press("Enter");
  await editor.getByRole("tab", { name: "Filters" }).press("Enter");
  await button("Oil paint").press("Enter");
  await expect(recipe).toHaveValue(/^sepia\+brightness:20\+oil:\d/);
  await settled();
  await expect(editor.getByRole("img", { name: "photo-1.jpg with Sepia + Brightness + Oil paint" })).toBeVisible();
  await checkAccessible(page);
  await shot(page, "editor");
  await button("Remove Oil paint").press("Enter");

  await press("b");
  await expect(editor.getByRole("slider", { name: "Before and after" })).toBeAttached();
  await expect(editor.locator(".compare-before")).toHaveAttribute("src", /large\//);
  await expect(editor.locator(".compare-after")).toHaveAttribute("src", /^blob:/);
  await settled();
  await shot(page, "editor-compare");
  expect(await versionsOf(album)).toEqual([]);

  await press("Control+s");
  await expect(editor).toHaveCount(0);
  const [version] = await versionsOf(album);
  expect([version.source, version.recipe]).toEqual(["photo-1.jpg", "sepia+brightness:20"]);
  const picture = viewerOf(page).frame.locator("img");
  await expect(picture).toHaveAttribute("src", new RegExp(`large/${version.hash}`));
  await page.getByRole("button", { name: "Undo", exact: true }).click();
  await expect.poll(() => versionsOf(album)).toEqual([]);
  await expect(picture).toHaveAttribute("src", new RegExp(version.version_of));
});

test("members and guests see an edit, which can be changed and taken back", async ({ page, open, newPage, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "viewer" } });
  const { "photo-1.jpg": original } = await album.hashes();
  await album.run(alice, "comment", "photo-1.jpg", "Before the edit");
  const { editor, recipe, button, tab } = await edit({ page, open }, album, "photo-1.jpg");
  const { frame, details, control } = viewerOf(page);
  const others = await newPage();
  await open(bob, `#/album/${album.id}`, others);
  const expectPicture = (within, hash) => expect(within.locator("img").first()).toHaveAttribute("src", new RegExp(hash));
  const expectShown = (hash) => Promise.all([frame, others.locator(".tile.loaded")].map((within) => expectPicture(within, hash)));
  const save = async () => {
    const saved = await recipe.inputValue();
    await button("Save").click();
    await expect(editor).toHaveCount(0);
    const version = (await versionsOf(album)).find((it) => it.recipe === saved && it.version_of === original);
    await expectShown(version.hash);
    return version;
  };
  await tab("Adjust");
  for (const name of ["Auto", "Saturation", "Warmth", "Shadows", "Highlights"]) await button(name).click();
  await shot(page, "editor-adjusted");
  const first = await save();
  expect(first.recipe).toBe("auto+saturation:30+warmth:30+shadows:40+highlights:-40");
  await expect(control("1 comment")).toBeVisible();
  await checkAccessible(page);
  await shot(page, "viewer-edited");

  await page.bringToFront();
  await control("Edit").press("Enter");
  await expect(button("Save")).toBeDisabled();
  await button("Remove Warmth").press("Enter");
  await tab("Crop");
  await button("Square").press("Enter");
  const second = await save();
  await expect(frame).toHaveCSS("--ratio", "1");
  await control("More").press("Enter");
  await shot(page, "viewer-menu");
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("menuitem", { name: "Download" }).click()]);
  expect(download.suggestedFilename()).toBe(second.name);

  await control("See the original").press("Enter");
  await expectPicture(frame, original);
  await shot(page, "viewer-original");
  await control("See the original").press("Enter");
  await expectShown(second.hash);
  await control("More").press("Enter");
  await page.getByRole("menuitem", { name: "Back to the original" }).click();
  await expectShown(original);
  await control("Details").press("Enter");
  await details.getByRole("button", { name: first.name }).press("Enter");
  await control("Show this one in the album").press("Enter");
  await expectShown(first.hash);
  await expect(details.getByRole("button", { name: first.name })).toContainText("Shown in the album");

  const link = await album.run(alice, "--no-lan", "guest-link");
  await others.goto(link.url);
  await expectShown(first.hash);
  await others.locator(".tile").click();
  await expectPicture(viewerOf(others).frame, `large/${first.hash}`);
  expect(await others.evaluate(() => document.elementFromPoint(innerWidth / 2, innerHeight / 2).tagName), "for a long press").toBe("IMG");
  await others.close();
  await alice.run("guest-links", "--end", link.id);
});

test("a photo that the album shows turned is cropped where the frame is", async ({ page, open, alice, newAlbum, isMobile }) => {
  const album = await newAlbum({ photos: 0, files: [makeQuarters()] });
  await album.run(alice, "turn", "quarters.png", "90");
  const { editor, recipe, button, tab, settled } = await edit({ page, open }, album, "quarters.png");
  /** What the crop tool draws in its frame is what the program makes of the recipe. */
  const expectCorners = async (colours) => {
    await editor.locator(".crop-clip img").evaluate((picture) => picture.decode());
    expect(await cornersOf(page, await page.screenshot({ clip: await editor.locator(".crop-frame").boundingBox() }))).toBe(colours);
    await tab("Background");
    await settled();
    expect(await cornersOf(page)).toBe(colours);
    await tab("Crop");
  };
  await tab("Crop");
  await button("Mirror").click();
  await button("Turn left").click();
  await editor.getByRole("slider", { name: "Straighten" }).fill("400");
  await expect(recipe).toHaveValue(/^flip:v\+rotate:280\+crop:/);
  await expectCorners("blue black red green");
  await editor.getByRole("button", { name: /^Remove/ }).click();

  const { x, y, width, height } = await editor.locator(".crop-frame").boundingBox();
  const stroke = [x, y, x + width * 0.6, y + height * 0.25];
  if (isMobile) await swipe(page, stroke);
  else {
    await page.mouse.move(x, y);
    await page.mouse.down();
    await page.mouse.move(stroke[2], stroke[3], { steps: 3 });
    await page.mouse.up();
  }
  await expect(recipe).toHaveValue(/^crop:(29\d|30\d),0,(89\d|90\d),(31\d|32\d)$/);
  await expectCorners("red red green green");
  await checkAccessible(page);

  await button("Square").click();
  await button("Move the frame").press("Shift+ArrowUp");
  await page.keyboard.press("Shift+ArrowUp");
  await page.keyboard.press("Shift+ArrowUp");
  await button("Lower left corner").press("Shift+ArrowRight");
  await expect(editor.getByText("720 × 720 pixels")).toBeVisible();
  await button("3:2").click();
  await button("Free").click();
  await button("Upper left corner").press("Shift+ArrowRight");
  await expect(editor.getByText("720 × 533 pixels")).toBeVisible();
  await button("Save").click();
  await expect(editor).toHaveCount(0);
  const [version] = await versionsOf(album);
  expect(version).toMatchObject({ recipe: "crop:93,0,533,720", width: 533, height: 720, turn: 90 });
});

test("a turn alone makes no second image, and leaving with changes asks", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  const { editor, recipe, button, tab } = await edit({ page, open }, album, "photo-1.jpg");
  await tab("Crop");
  await button("4:3").click();
  await editor.getByRole("slider", { name: "Straighten" }).fill("280");
  await shot(page, "editor-crop");
  for (const attempt of [1, 2]) {
    await page.keyboard.press("Escape");
    await page.getByRole("dialog", { name: "Leave without your changes?" }).getByRole("button", { name: "Cancel" }).press("Escape");
    await expect(page.locator("dialog.sheet")).toHaveCount(0);
    await expect(recipe, `after Escape ${attempt}`).toHaveValue(/^rotate:-2\+crop:/);
  }
  await button("Close the editor").click();
  await page.getByRole("button", { name: "Leave" }).click();
  await expect(editor).toHaveCount(0);

  await page.getByRole("button", { name: "Edit", exact: true }).click();
  await tab("Crop");
  await button("Turn left").click();
  await button("Save").click();
  await expect(page.getByText("Turned photo-1.jpg")).toBeVisible();
  expect((await album.run(alice, "get-images")).images.map(({ turn }) => turn)).toEqual([270]);
});

test("a recipe can be typed, and a filter can take another photo of the album @desktop", async ({ page, open, newAlbum, consoleErrors }) => {
  consoleErrors.allow(/status of 400 .*sepai/);
  const album = await newAlbum({ photos: [{}, { name: "sun+sea.jpg" }, { name: "beach.jpg" }] });
  const { editor, recipe, button, tab, settled } = await edit({ page, open }, album, "photo-1.jpg");
  await recipe.fill("sepai");
  await expect(editor.getByRole("alert")).toContainText("sepia");
  await expect(button("Save")).toBeDisabled();
  await recipe.fill("vignette:30");
  await expect(editor.getByRole("slider", { name: "Amount" })).toHaveAttribute("aria-valuetext", "30");

  for (const [group, look, other] of [["Styles", "Style of a photo…", "beach.jpg"], ["Filters", "Colours of a photo…", "sun+sea.jpg"], ["Background", "Other background…", "beach.jpg"]]) {
    await tab(group);
    await button(look).click();
    await expect(page.getByRole("button", { name: other })).toBeVisible();
    if (group === "Styles") await checkAccessible(page);
    await shot(page, "editor-other-photo");
    await page.getByRole("button", { name: other }).click();
    await expect(button(look).locator("img")).toHaveAttribute("data-state", "ready");
  }
  await expect(recipe).toHaveValue(/^vignette:30\+transfer:[0-9a-f]+\+background:beach\.jpg$/);
  await settled();
  await button("Save").click();
  await expect(editor).toHaveCount(0);
  expect((await versionsOf(album))[0].recipe).toMatch(/^vignette:30\+transfer:[\d.,-]+\+background:[0-9a-f]{64}/);
});

test("the preview of a large photo skips what it cannot follow, and saving can be stopped @desktop", async ({ page, open, newAlbum }) => {
  const album = await newAlbum({ photos: 0, files: [makeQuarters()] });
  const { editor, recipe, button, settled } = await edit({ page, open }, album, "quarters.png");
  await settled();
  const asked = [];
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.route(/filtered\/.*side=(?!240)/, async (route) => {
    asked.push(new URL(route.request().url()).searchParams.get("recipe"));
    await released;
    await route.continue();
  });
  await button("Pixelate").click();
  for (const key of ["ArrowLeft", "ArrowLeft", "ArrowLeft", "End"]) await editor.getByRole("slider", { name: "Block size" }).press(key);
  release();
  await settled();
  expect(asked, "a smaller copy twice, then the recipe itself").toEqual(["resize:900+pixelate:14", "resize:900+pixelate:750", "pixelate:1000"]);

  const slowRecipe = Array(12).fill("style:starry").join("+");
  await recipe.fill(slowRecipe);
  await button("Save").click();
  await expect(page.getByRole("progressbar", { name: "Saving the version" })).toBeVisible();
  await page.getByRole("button", { name: "Stop" }).click();
  await expect(page.getByText("Saving was stopped")).toBeVisible();
  await expect(recipe).toHaveValue(slowRecipe);
  await recipe.fill("invert");
  await recipe.press("Control+s");
  await expect(editor).toHaveCount(0);
  expect((await versionsOf(album)).map((version) => version.recipe)).toEqual(["invert"]);
});
