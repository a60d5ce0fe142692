// The editor: filters as pictures, sliders, crop and turn, and what is saved.
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { checkAccessible, expect, fromAlbumMenu, newFolder, shot, swipe, test } from "../harness/index.js";
import { viewerOf } from "../harness/viewer.js";

const WITH_TOOLS = ["crop", "straighten", "unskew", "hide"];
/** The editor offers gentler filters in place of these. */
const CLIPPING = ["sepia", "contrast", "brightness"];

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
    recipe: editor.getByLabel("As text"),
    button: (name) => editor.getByRole("button", { name, exact: true }),
    tab: (name) => editor.getByRole("tab", { name }).click(),
    settled: () => expect(editor.locator("[aria-busy]")).toHaveCount(0),
    filtered: (recipe) => page.request.get(`${address}albums/${album.id}/filtered/${hash}`, { params: { recipe, side: 160 } }),
  };
}

/** @param {import("../harness/albums.js").Album} album */
const versionsOf = async (album) => (await album.run(album.owner, "get-images")).images.filter((image) => image.version_of);

/** @returns {string} a PNG of 1200 × 800 pixels whose quarters are red and green, and below them blue and black */
function makeQuarters(upperLeft = "red") {
  const path = join(newFolder(), "quarters.png");
  const boxes = [`0:0:600:400:${upperLeft}`, "600:0:600:400:lime", "0:400:600:400:blue"].map((box) => `,drawbox=${box}:t=fill`).join("");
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

/** @type {(page: import("@playwright/test").Page, isMobile: boolean, stroke: number[]) => Promise<void>} */
async function drag(page, isMobile, stroke) {
  if (isMobile) return swipe(page, stroke);
  await page.mouse.move(stroke[0], stroke[1]);
  await page.mouse.down();
  await page.mouse.move(stroke[2], stroke[3], { steps: 3 });
  await page.mouse.up();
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

  const [offered, recipes] = [new Set([...WITH_TOOLS, ...CLIPPING]), []];
  for (const group of ["Filters", "Styles", "Adjust", "Background", "More"]) {
    expect(asked.filter((recipe) => recipe.includes("+style")).length > 0, "styles are loaded once they are in sight").toBe(offered.has("style"));
    await tab(group);
    const waiting = editor.locator("[data-state=waiting]");
    await expect
      .poll(async () => waiting.evaluateAll((pictures) => (pictures[0]?.scrollIntoView(), pictures.length)), { timeout: 90_000, intervals: [100] })
      .toBe(0);
    await expect(editor.locator("[data-state=failed]")).toHaveCount(0);
    await shot(page, `editor-${group.toLowerCase()}`);
    for (const name of await editor.locator("[data-filter]").evaluateAll((looks) => looks.map((look) => look.dataset.filter))) offered.add(name);
    // Each slider goes to both of its ends. All that happens in one task, so that the preview does not follow.
    const ends = await editor.evaluate((dialog) => {
      const field = dialog.querySelector(".editor-recipe input");
      const looks = [...dialog.querySelectorAll("[data-filter]")].filter((look) => !look.textContent.endsWith("…"));
      return looks.flatMap((look) => {
        look.click();
        const moved = [...(look.control ? [look.control] : dialog.querySelectorAll(".editor-sliders [type=range]"))].flatMap((slider) =>
          [slider.max, slider.min].map((value) => {
            slider.value = value;
            slider.dispatchEvent(new Event("input"));
            return field.value;
          }),
        );
        dialog.querySelector(".editor-step [aria-label^=Remove]")?.click();
        return moved.filter(Boolean);
      });
    });
    recipes.push(...ends);
  }
  expect([...offered].sort()).toEqual(filters.map(({ name }) => name).sort());
  const words = filters.flatMap(({ name, choices = [] }) => choices.map((choice) => `resize:240+${name}:${choice}`));
  expect(asked).toEqual(expect.arrayContaining(words));
  expect(mostAtOnce).toBeLessThanOrEqual(2);

  const withRanges = filters.filter(({ name, parameters }) => /\(-?\d/.test(parameters) && !["rotate", "straighten", "balance", ...CLIPPING].includes(name));
  expect(recipes.map((recipe) => recipe.split(":")[0])).toEqual(expect.arrayContaining(withRanges.map(({ name }) => name)));
  expect(recipes).toEqual(expect.arrayContaining(["lightness:-100", "levels:254,255,1", "oil:1,64", "sharpen:3", "exposure:-3", "clahe:0.1,16"]));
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
  await press("Tab", "Tab", "Enter");
  await expect(recipe).toHaveValue("enhance");
  await press("Control+z", "Tab", "Tab", "Tab", "Enter");
  await expect(recipe).toHaveValue("look:vivid");
  await press("Tab", "Tab", "Tab", "Enter");
  await expect(recipe).toHaveValue("look:classic");
  await press("Tab", "Enter");
  await expect(recipe, "a look replaces the one before").toHaveValue("look:sepia");
  await editor.getByRole("tab", { name: "Filters" }).press("End");
  await editor.locator("[data-filter=lightness]").press("Enter");
  await expect(recipe, "an adjustment is added where the saved edit has it").toHaveValue("lightness:20+look:sepia");
  await editor.getByRole("slider", { name: "Amount" }).press("ArrowRight");
  await press("ArrowRight");
  await expect(recipe).toHaveValue("lightness:22+look:sepia");
  await press("Control+z");
  await expect(recipe).toHaveValue("lightness:20+look:sepia");
  await button("Add a step").press("Enter");
  await button("Oil paint").press("Enter");
  await expect(recipe).toHaveValue(/^lightness:20\+look:sepia\+oil:\d/);
  await settled();
  await expect(editor.getByRole("img", { name: "photo-1.jpg with Brightness + Sepia + Oil paint" })).toBeVisible();
  await checkAccessible(page);
  await shot(page, "editor");
  await button("Remove Oil paint").press("Enter");
  await button("Add a step").press("Enter");
  await button("Blur").press("Enter");
  await expect(recipe, "a further step takes its place too").toHaveValue(/^blur:[\d.]+\+lightness:20\+look:sepia$/);
  await button("Remove Blur").press("Enter");
  await editor.getByLabel("Only behind people").press("Space");
  await expect(recipe, "so does one that changes its kind").toHaveValue("backdrop:look:sepia+lightness:20");
  await press("Space");
  await expect(recipe).toHaveValue("lightness:20+look:sepia");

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
  expect([version.source, version.recipe]).toEqual(["photo-1.jpg", "lightness:20+look:sepia"]);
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
  await button("Enhance").click();
  await tab("Adjust");
  for (const name of ["Saturation", "Warmth", "Shadows", "Highlights"]) await editor.getByRole("slider", { name }).fill("130");
  await shot(page, "editor-adjusted");
  const first = await save();
  expect(first.recipe, "the order is fixed").toBe("enhance+highlights:30+shadows:30+warmth:30+saturation:30");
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
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("menuitem", { name: "Download", exact: true }).click()]);
  expect(download.suggestedFilename()).toBe("photo-1.jpg");

  await control("See the original").press("Enter");
  await expectPicture(frame, original);
  await shot(page, "viewer-original");
  await control("See the original").press("Enter");
  await expectShown(second.hash);
  await control("More").press("Enter");
  await page.getByRole("menuitem", { name: "Back to the original" }).click();
  await expectShown(original);
  await control("Details").press("Enter");
  const version = details.locator("button.choice", { hasText: "Crop" });
  await expect(version).toContainText("photo-1 (edited)");
  await expect(details.locator("button.choice"), "the replaced edit is in the trash").toHaveCount(1);
  await expect(details).not.toContainText(second.name);
  await version.press("Enter");
  await control("Show this one in the album").press("Enter");
  await expectShown(second.hash);
  await expect(version).toContainText("Shown in the album");

  const link = await album.run(alice, "--no-lan", "guest-link");
  await others.goto(link.url);
  await expectShown(second.hash);
  await others.locator(".tile").click();
  await expectPicture(viewerOf(others).frame, `large/${second.hash}`);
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
  await editor.getByRole("slider", { name: "Straighten" }).fill("140");
  await expect(recipe).toHaveValue("flip:v+rotate:270+straighten:10");
  await expectCorners("blue black red green");
  await editor.getByRole("button", { name: /^Remove/ }).click();

  const { x, y, width, height } = await editor.locator(".crop-frame").boundingBox();
  await drag(page, isMobile, [x, y, x + width * 0.6, y + height * 0.25]);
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

  await expect(viewerOf(page).frame.locator("img")).toHaveAttribute("src", new RegExp(version.hash));
  await page.getByRole("button", { name: "Edit", exact: true }).click();
  await expect(recipe, "the saved steps are resumed").toHaveValue(version.recipe);
});

test("a known face is hidden by one click, and boxes stay where they are when corners are dragged", async ({ page, open, alice, newAlbum, isMobile }) => {
  const album = await newAlbum({ photos: 0, files: [makeQuarters()] });
  await album.run(alice, "name-person", "Ann", "quarters.png", "--box", "0.4,0.25,0.2,0.5");
  await album.run(alice, "turn", "quarters.png", "90");
  const { editor, recipe, button, tab, settled } = await edit({ page, open }, album, "quarters.png");
  const dragOnPhoto = async (...fractions) => {
    const { x, y, width, height } = await editor.locator(".crop-bounds:visible").boundingBox();
    await drag(page, isMobile, fractions.map((fraction, index) => (index % 2 ? y + fraction * height : x + fraction * width)));
  };
  const roughly = async (index) => (await recipe.inputValue()).split("+")[index].replace(/\d+/g, (pixels) => 20 * Math.round(pixels / 20));

  await tab("Hide");
  await dragOnPhoto(0.25, 0.1, 0.75, 0.2);
  await expect.poll(() => roughly(0)).toBe("hide:120,200,120,400");
  await settled();
  await checkAccessible(page);
  await shot(page, "editor-hide");
  await button("Remove the box").click();
  await button("Hide the face of Ann").click();
  await expect(recipe).toHaveValue("hide:444,140,312,520");

  await tab("Crop");
  await button("Perspective").click();
  await dragOnPhoto(0, 0, 0.6, 0.1);
  await expect.poll(() => roughly(1)).toBe("unskew:0,0,1200,0,1200,800,120,320");
  for (let press = 0; press < 7; press++) await button("Upper right corner").press("Shift+ArrowLeft");
  expect(await roughly(1), "a corner stops before the shape gets a dent").toBe("unskew:0,240,1200,0,1200,800,120,320");
  await page.keyboard.press("Control+z");
  await settled();
  await shot(page, "editor-corners");

  await button("Square").click();
  await button("Save").click();
  await expect(editor).toHaveCount(0);
  const [version] = await versionsOf(album);
  expect(version.recipe).toMatch(/^hide:444,140,312,520\+unskew:[\d,]+\+crop:/);
  expect(version.width).toBe(version.height);
});

test("the editor hides the rotations around a background, and asks before guests see what was cropped @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 0, files: [makeQuarters()] });
  await album.run(alice, "turn", "quarters.png", "90");
  await album.run(alice, "filter", "quarters.png", "crop:600,0,200,300+background:white", "--show");
  await album.run(alice, "--no-lan", "guest-link");
  const { editor, recipe, button } = await edit({ page, open }, album, "quarters.png");
  await expect(recipe).toHaveValue("crop:0,0,300,200+background:white");

  await button("Remove Crop").click();
  await button("Save").click();
  const question = page.getByRole("dialog", { name: "Show what was cut off?" });
  await shot(page, "editor-uncover");
  await question.getByRole("button", { name: "Cancel" }).click();
  expect(await versionsOf(album)).toHaveLength(1);

  await button("Save").click();
  await question.getByRole("button", { name: "Show it anyway" }).click();
  await expect(editor).toHaveCount(0);
  expect((await versionsOf(album)).map((version) => version.recipe)).toContain("rotate:90+background:white+rotate:270");
  await album.run(alice, "guest-links", "--end", "all");
});

test("every picture of the editor has the photo's boxes @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 0, files: [makeQuarters()] });
  await album.run(alice, "filter", "quarters.png", "hide:300,200,600,400");
  // The program adds the boxes to all other requests.
  const recipes = [];
  page.on("request", (request) => request.url().includes("own_boxes=true") && recipes.push(new URL(request.url()).searchParams.get("recipe")));

  const { editor } = await edit({ page, open }, album, "quarters.png");
  await expect.poll(() => editor.locator(".editor-sample img[data-state=ready]").count()).toBeGreaterThan(3);
  await shot(page, "editor-covered");
  expect(recipes).not.toEqual([]);
  expect(recipes.filter((recipe) => !recipe.includes("hide:300,200,600,400"))).toEqual([]);
});

test("steps that were added one by one are resumed from the original, with the boxes first @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 0, files: [makeQuarters()] });
  await album.run(alice, "filter", "quarters.png", "sepia+rotate:90+crop:100,200,600,500", "--as", "first.png");
  await album.run(alice, "filter", "first.png", "hide:20,40,60,80+resize:300", "--as", "second.png");
  const { recipe, button } = await edit({ page, open }, album, "quarters.png");

  await expect(recipe).toHaveValue("hide:240,620,80,60+rotate:90+crop:100,200,600,500+resize:300+look:sepia");
  await expect(button("Save")).toBeDisabled();
  await button("Remove Turn, Crop").click();
  await expect(recipe).toHaveValue("hide:240,620,80,60+resize:300+look:sepia");
});

test("a typed recipe is shown in the order in which it is saved @desktop", async ({ page, open, newAlbum }) => {
  const album = await newAlbum({ photos: 0, files: [makeQuarters()] });
  const { editor, recipe, button } = await edit({ page, open }, album, "quarters.png");
  const ordered = "hide:110,220,50,50+crop:100,200,600,400+vignette:30";

  await recipe.fill("vignette:30+crop:100,200,600,400+hide:10,20,50,50");
  await recipe.blur();
  await expect(recipe).toHaveValue(ordered);

  await button("Save").click();
  await expect(editor).toHaveCount(0);
  expect((await versionsOf(album)).map((version) => version.recipe)).toEqual([ordered]);
});

test("Save keeps a look that has come while the editor was open @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 0, files: [makeQuarters()] });
  const { editor, recipe, button, settled } = await edit({ page, open }, album, "quarters.png");
  await recipe.fill("crop:0,0,600,400");
  await recipe.press("Tab");
  await settled();

  await album.run(alice, "filter", "quarters.png", "golden+hide:5,5,20,20");
  await button("Save").click();
  await expect(editor).toBeHidden();
  expect((await versionsOf(album)).map((version) => version.recipe)).toEqual(["hide:5,5,20,20+crop:0,0,600,400+look:golden"]);
});

test("a click finds the white balance, a recent look is offered, and the result can be a new photo", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1, files: [makeQuarters("0xc8a078")] });
  await album.run(alice, "filter", "photo-1.jpg", "hide:1,1,9,9+crop:0,0,50,50+exposure:0.4+warmth:12");
  const { editor, recipe, button, settled } = await edit({ page, open }, album, "quarters.png");

  await button("Recent: Exposure + Warmth").click();
  await button("White balance").click();
  await expect(recipe).toHaveValue("balance+exposure:0.4+warmth:12");
  await settled();
  const picture = editor.locator(".editor-picture");
  const { width, height } = await picture.boundingBox();
  await picture.click({ position: { x: width / 2 + 40, y: height / 2 + 40 } });
  await expect(page.getByText("This spot is too dark")).toBeVisible();
  await picture.click({ position: { x: width / 2 - 40, y: height / 2 - 40 } });
  await expect(recipe).toHaveValue(/^balance:(19[7-9]|20[0-3]),(15[7-9]|16[0-3]),(11[7-9]|12[0-3])\+exposure/);
  await shot(page, "editor-balance");

  await button("More ways to save").click();
  await page.getByRole("menuitem", { name: "Save as a new photo" }).click();
  await expect(page.getByText(/^Saved as quarters/)).toBeVisible();
  await button("Close the editor").click();
  await expect(editor).toHaveCount(0);
  const { images } = await album.run(alice, "get-images");
  expect(images.filter((image) => !image.version_of)).toHaveLength(3);
});

test("None and Reset take edits off one photo or many, and small things can be straightened and hidden", async ({ page, open, alice, bob, newAlbum, isMobile }) => {
  const album = await newAlbum({ photos: 3, members: { bob: "contributor" } });
  const shownEdits = async () => (await album.run(alice, "get-images", "--sort", "name")).images.flatMap(({ version_of: source, stack }) => (source ? [] : (stack?.shows?.summary ?? "")));
  await album.run(alice, "filter", "--all", "grayscale+vignette:30", "--show");
  const { editor, recipe, button, tab, settled } = await edit({ page, open }, album, "photo-1.jpg");
  await button("Enhance").click();
  await expect(recipe).toHaveValue(/enhance/);
  await button("None").click();
  await expect(recipe, "only the look goes, as for many photos").toHaveValue("enhance+vignette:30");
  await expect(button("None")).toHaveAttribute("aria-pressed", "true");
  await button("Reset").click();
  await expect(recipe).toHaveValue("");

  await tab("More");
  await editor.locator("[data-filter=resize]").click();
  await tab("Filters");
  await expect(editor.getByText(/reduces the size to at most [\d,]+ pixels/)).toBeVisible();
  await settled();
  await shot(page, "editor-none");
  await button("Reset").click();
  await expect(editor.getByText(/reduces the size/)).toBeHidden();

  await tab("Crop");
  await expect(editor.getByText("So can guests"), "the album has no link").toHaveCount(0);
  const track = await editor.getByRole("slider", { name: "Straighten" }).boundingBox();
  const middle = [track.x + track.width / 2, track.y + track.height / 2];
  await drag(page, isMobile, [...middle, middle[0] + 30, middle[1]]);
  await expect(recipe).toHaveValue(/^straighten:[12](\.\d)?$/);
  await shot(page, "editor-straighten");
  await button("Reset").click();
  await button("A little to the left").click();
  await expect(recipe).toHaveValue("straighten:-0.1");
  await button("Reset").click();

  await tab("Hide");
  const whole = await editor.locator(".hide-surface").boundingBox();
  const [x, y] = [whole.x + whole.width / 2, whole.y + whole.height / 2];
  if (isMobile) {
    const session = await page.context().newCDPSession(page);
    const fingers = (type, reach) => session.send("Input.dispatchTouchEvent", { type, touchPoints: reach ? [{ x: x - reach, y, id: 0 }, { x: x + reach, y, id: 1 }] : [] });
    for (const [type, reach] of [["touchStart", 30], ["touchMove", 60], ["touchMove", 120], ["touchEnd", 0]]) await fingers(type, reach);
  } else {
    await editor.getByRole("slider", { name: "Zoom" }).fill("30");
  }
  await expect(editor.getByRole("slider", { name: "Zoom" })).toHaveAttribute("aria-valuetext", "4×");
  await expect(recipe, "two fingers draw no box").toHaveValue("");
  await drag(page, isMobile, [x, y, x + whole.width / 5, y + whole.width / 5]);
  await expect(recipe).toHaveValue(/^hide:[\d,]+$/);
  const [left, , width] = (await recipe.inputValue()).slice("hide:".length).split(",").map(Number);
  expect(left / width, "a twentieth of the photo, from its middle on").toBeCloseTo(10, -0.3);
  await settled();
  await checkAccessible(page);
  await shot(page, "editor-zoom");
  await button("Close the editor").click();
  await page.getByRole("button", { name: "Discard" }).click();

  await viewerOf(page).control("Close").click();
  await album.run(bob, "filter", "photo-2.jpg", "vivid+vignette:0", "--show");
  await album.sync();
  /** A phone has these actions in a menu of their own. */
  const changeAll = async (action) => {
    await fromAlbumMenu(page, "Choose photos");
    await page.getByRole("button", { name: "All", exact: true }).click();
    await expect(page.getByRole("toolbar")).toContainText("3 chosen");
    if (!isMobile && action === "Apply a filter") return page.getByRole("button", { name: action }).click();
    await page.getByRole("button", { name: "More for the chosen photos" }).click();
    const [folded, item] = ["Change…", action].map((name) => page.getByRole("menuitem", { name }));
    await folded.or(item).first().waitFor();
    if (await folded.count()) await folded.click();
    return item.click();
  };
  await changeAll("Apply a filter");
  await button("None").click();
  await settled();
  await shot(page, "editor-none-of-many");
  await button("Edit 3 photos").click();
  await expect(page.getByText("Edited 3 photos")).toBeVisible();
  expect(await shownEdits()).toEqual(["adjusted", "", "adjusted"]);

  await page.evaluate((hash) => (location.hash = hash), `#/album/${album.id}/activity`);
  await expect(page.locator(".event").first().locator("img"), "one picture for each photo").toHaveCount(3);
  await shot(page, "activity-edits");
  await page.goBack();
  await changeAll("Back to the original");
  await expect(page.getByText("Reverted 2 photos to their originals")).toBeVisible();
  expect(await shownEdits()).toEqual(["", "", ""]);
});

test("a turn alone makes no second image, and leaving with changes asks", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  const { editor, recipe, button, tab } = await edit({ page, open }, album, "photo-1.jpg");
  await tab("Crop");
  await button("4:3").click();
  await editor.getByRole("slider", { name: "Straighten" }).fill("60");
  await shot(page, "editor-crop");
  for (const attempt of [1, 2]) {
    await page.keyboard.press("Escape");
    await page.getByRole("dialog", { name: "Discard your changes?" }).getByRole("button", { name: "Cancel" }).press("Escape");
    await expect(page.locator("dialog.sheet")).toHaveCount(0);
    await expect(recipe, `after Escape ${attempt}`).toHaveValue(/^straighten:-2\+crop:/);
  }
  await button("Close the editor").click();
  await page.getByRole("button", { name: "Discard" }).click();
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

  for (const [group, look, other] of [["Styles", "Style of a photo…", "beach.jpg"], ["More", "Colours of a photo…", "sun+sea.jpg"], ["Background", "Other background…", "beach.jpg"]]) {
    await tab(group);
    await button(look).click();
    await expect(page.getByRole("button", { name: other })).toBeVisible();
    if (group === "Styles") await checkAccessible(page);
    await shot(page, "editor-other-photo");
    await page.getByRole("button", { name: other }).click();
    await expect(button(look).locator("img")).toHaveAttribute("data-state", "ready");
  }
  await expect(recipe).toHaveValue(/^background:beach\.jpg\+transfer:[0-9a-f]+\+vignette:30$/);
  await settled();
  await button("Save").click();
  await expect(editor).toHaveCount(0);
  expect((await versionsOf(album))[0].recipe).toMatch(/^background:[0-9a-f]{64}[^+]*\+transfer:[\d.,-]+\+vignette:30$/);
});

test("the preview of a large photo skips what it cannot follow, and saving can be stopped @desktop", async ({ page, open, newAlbum }) => {
  const album = await newAlbum({ photos: 0, files: [makeQuarters()] });
  const { editor, recipe, button, tab, settled } = await edit({ page, open }, album, "quarters.png");
  await tab("More");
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
  await expect(page.getByRole("progressbar", { name: "Saving" })).toBeVisible();
  await page.getByRole("button", { name: "Stop" }).click();
  await expect(page.getByText("Saving was stopped")).toBeVisible();
  await expect(recipe).toHaveValue(slowRecipe);
  await recipe.fill("invert");
  await recipe.press("Control+s");
  await expect(editor).toHaveCount(0);
  expect((await versionsOf(album)).map((version) => version.recipe)).toEqual(["invert"]);
});

test("on a large photo lengths grow, a style brings its size, and typed words become steps", async ({ page, open, newAlbum, isMobile }) => {
  const path = join(newFolder(), "wide.jpg");
  execFileSync("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", "testsrc2=3000x600", "-frames:v", "1", path]);
  const album = await newAlbum({ photos: 0, files: [path] });
  const { editor, recipe, button, tab, settled } = await edit({ page, open }, album, "wide.jpg");
  await expect(recipe).toBeVisible({ visible: !isMobile });

  await button("Enhance").click();
  await editor.getByRole("slider", { name: "Amount" }).fill("40");
  await expect(recipe).toHaveValue("enhance:40");
  await shot(page, "editor-enhance");
  await button("Remove Enhance").click();

  // The page and the program must come to the same lengths.
  await tab("More");
  await button("Blur").click();
  await expect(recipe).toHaveValue("blur:6");
  await recipe.fill("black and white, then blur");
  await expect(button("Remove Black and white")).toBeVisible();
  await expect(button("Remove Blur")).toBeVisible();
  await expect(recipe, "words stay while they are typed").toHaveValue("black and white, then blur");
  await recipe.blur();
  await expect(recipe).toHaveValue("blur:6+grayscale");
  await settled();
  await checkAccessible(page);
  await shot(page, "editor-more");
  await recipe.fill("");

  await tab("Styles");
  await button("Pastel").click();
  await expect(recipe).toHaveValue("resize:1500+style:pastel");
  await button("Remove Pastel").click();
  await expect(recipe, "the size goes with the style").toHaveValue("");
  await button("Pastel").click();
  await button("Remove Resize").click();
  await expect(recipe).toHaveValue("style:pastel");
  await button("Undo the last change").click();
  await button("Poster").click();
  await settled();
  await button("Save").click();
  await expect(editor).toHaveCount(0);
  expect((await versionsOf(album)).map((version) => version.recipe)).toEqual(["resize:1500+style:poster"]);
});

test("the note that an edit is saved leaves the tools of the next one free @phone", async ({ page, open, newAlbum }) => {
  const { editor, tab, button } = await edit({ page, open }, await newAlbum({ photos: 1 }), "photo-1.jpg");
  await tab("Crop");
  await button("Square").click();
  await button("Save").click();
  await expect(page.getByText(/^Saved in/)).toBeVisible();
  await page.getByRole("button", { name: "Edit", exact: true }).click();
  await expect(editor.getByRole("tablist")).toBeVisible();
  expect(await page.locator(".toast").count()).toBe(0);
});
