// Finding photos: the search, similar photos, the map and duplicates, and that guests get none of it.
import { Album } from "./harness/albums.js";
import { draw, journeys, startWithHub } from "./harness/finding.js";
import { MARKUP, checkAccessible, expect, goInAlbum, makePhotos, shot, swipe, test } from "./harness/index.js";
import { viewerOf } from "./harness/viewer.js";

/** @typedef {import("@playwright/test").Page} Page */

/** Waits until these are the tiles, in this order. @param {Page} page @param {...string} names without `.jpg` */
const expectTiles = (page, ...names) =>
  expect.poll(() => page.locator(".tile").evaluateAll((tiles) => tiles.map((tile) => tile.ariaLabel.split(".jpg")[0]))).toEqual(names);

/** @param {Page} page @param {string} name */
const buttonOf = (page, name) => page.getByRole("button", { name, exact: true });

test("the search knows regions and plurals, and says how it read the words and which matched nothing", async ({ page, open }) => {
  const album = await journeys();
  await open(album.owner, `#/album/${album.id}/search/churches+latium+2018-2020`);
  await expectTiles(page, "pantheon");
  for (const note of ["“churches”: also church", "“latium”: the place Lazio", "taken 2018-01-01 to 2020-12-31"]) await expect(page.getByText(note)).toBeVisible();
  await page.getByRole("searchbox", { name: "Search" }).fill("rome <i>unicorn</i>");
  await expect(page.getByText(/^No photo has “/)).toHaveText("No photo has “<i>unicorn</i>”");
  await checkAccessible(page);
  await shot(page, "search-unmatched");
});

test("the search leaves out what it is told to, and says so in the page's language", async ({ newPage, open }) => {
  const album = await journeys();
  const page = await newPage({ locale: "zh" });
  await open(album.owner, `#/album/${album.id}/search/latium+churches`, page);
  await expectTiles(page, "pantheon");
  await page.getByRole("searchbox").fill("churches 2000年以后 不要latium");
  await expect(page.getByText("不含“latium”")).toBeVisible();
  await expect(page.locator(".tile[aria-label^=pantheon]")).toHaveCount(0);
  await page.getByRole("searchbox").fill("churches latium 2000年以后 -视频");
  await expectTiles(page, "pantheon");
  await expect(page.getByText("不含“视频”")).toBeVisible();
  await shot(page, "search-without");
});

test("the search finds by place, date and words, its hits open in the viewer, and the details lead to a place", async ({ page, open }) => {
  const album = await journeys();
  const hashes = await album.hashes();
  const { shows, details, viewer } = viewerOf(page);
  const field = page.getByRole("searchbox", { name: "Search" });
  await open(album.owner, `#/album/${album.id}`);
  await expect(page.getByText("8 photos")).toBeVisible();
  await page.keyboard.press("/");
  await expect(page.getByRole("link", { name: "Rome", exact: true })).toBeVisible();
  await shot(page, "search-empty");
  await page.keyboard.type("rome 2019");
  await expectTiles(page, "pantheon", "colosseum");
  await expect(page).toHaveURL(/\/search\/rome\+2019$/);

  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await shows(hashes["pantheon.jpg"]);
  await page.keyboard.press("ArrowRight");
  await shows(hashes["colosseum.jpg"]);
  await page.reload();
  await shows(hashes["colosseum.jpg"]);
  await expect(viewer.getByRole("button", { name: "Next", includeHidden: true })).toBeHidden();
  await page.keyboard.press("i");
  await expect(details).toContainText("Fujifilm X-T4");
  await expect(details.getByRole("link", { name: "Rome" })).toBeVisible();
  await shot(page, "details-place");
  await details.getByRole("link", { name: "Rome" }).click();
  await expect(viewer).toBeHidden();
  await expectTiles(page, "trevi", "pantheon", "colosseum");
  await expect(page.getByRole("search")).toContainText("Rome, Italy");
  await shot(page, "search-place");
  await page.getByLabel("Order").selectOption("By name");
  await expectTiles(page, "colosseum", "pantheon", "trevi");
  await page.getByLabel("Tag").selectOption("church");
  await expectTiles(page, "pantheon");
  await buttonOf(page, "Close the search").click();
  await expect(page.locator(".album-facts")).toHaveText(/· 8 photos$/);

  await buttonOf(page, "Search").click();
  await field.fill("CAFE");
  await expectTiles(page, "tram");
  await expect(buttonOf(page, "Download 815 MB")).toBeVisible();
  await checkAccessible(page);
  await shot(page, "search-offer");
  await buttonOf(page, "Not now").click();
  await expect(page.getByText("Only words were searched")).toBeVisible();
  await field.fill("t*i.jpg");
  await expectTiles(page, "trevi");
  await field.fill(`${MARKUP} 100% /#`);
  await expect(page.getByText(`No photo here matches “${MARKUP} 100% /#”`)).toBeVisible();
  await page.goBack();
  await expect(page.locator(".album-facts")).toHaveText(/· 8 photos$/);
  await expect(page.getByRole("searchbox", { includeHidden: true })).toHaveValue("");
});

test("the model is fetched only when the user says so, and then finds by content and similar photos @desktop", async ({ page, open, newHome }) => {
  const member = await newHome();
  const hub = await startWithHub(member);
  const red = (width, height = 224, ground = "gray") => ["-f", "lavfi", "-i", `color=${ground}:s=224x224,drawbox=w=${width}:h=${height}:c=0xdc1e1e:t=fill`];
  // The little red of the blue picture lies between the two cut-offs.
  const files = draw({ "a.jpg": red(32), "b.jpg": red(208), "blue.jpg": red(64, 32, "0x1e1edc"), "d.jpg": red(96) });
  const album = await Album.make(member, { photos: 0, files });
  const hashes = await album.hashes();
  await open(member, `#/album/${album.id}/search/red`);
  const download = page.getByRole("button", { name: /^Download [\d.]+ .?B$/ });
  await expect(download).toBeVisible();
  await expect(page.getByRole("heading", { name: "Nothing found" })).toBeVisible();
  expect(hub.requests).toEqual([]);
  await download.click();
  await expect(page.getByRole("progressbar", { name: "Preparing the search" })).toBeVisible();
  await shot(page, "search-download");
  hub.release();
  await expect(page.getByText("All 4 photos are prepared")).toBeVisible();
  hub.close();
  await expectTiles(page, "b", "d", "a");
  await checkAccessible(page);
  await shot(page, "search-content");
  await buttonOf(page, "Show 1 weaker match").click();
  await expectTiles(page, "b", "d", "a", "blue");

  const field = page.getByRole("searchbox", { name: "Search" });
  await field.fill("green");
  await expect(page.getByText("There is no good match for “green”.")).toBeVisible();
  await expect(buttonOf(page, "Show 4 weaker matches")).toBeVisible();
  await shot(page, "search-weaker");
  await field.fill("狗");
  await expect(page.getByText("The model cannot read “狗”. Try it in English.")).toBeVisible();
  await expect(page.getByText("No photo")).toBeHidden();
  await shot(page, "search-unreadable");
  await field.fill("red");
  await expectTiles(page, "b", "d", "a");

  const { shows, control, viewer } = viewerOf(page);
  await page.getByRole("link", { name: /^b\.jpg/ }).click();
  await shows(hashes["b.jpg"]);
  await control("More").press("Enter");
  await page.getByRole("menuitem", { name: "More…" }).click();
  await page.getByRole("menuitem", { name: "Similar photos" }).click();
  await expect(page.getByRole("search")).toContainText("Similar to b.jpg");
  await expect(viewer).toBeHidden();
  await expect(page.locator(".tile").first()).toHaveAccessibleName(/^d\.jpg/);
  await expect(page.getByRole("link", { name: /^b(lue)?\.jpg/ })).toHaveCount(0);
  await shot(page, "search-similar");
  await page.goBack();
  await shows(hashes["b.jpg"]);
});

test("the map gathers photos, moves by pointer and keys, and shows a cluster's or a place's photos", async ({ page, open, isMobile }) => {
  const album = await journeys();
  const asked = [];
  page.on("request", (request) => asked.push(request.url()));
  const address = await open(album.owner, `#/album/${album.id}`);
  await expect(page.getByText("8 photos")).toBeVisible();
  expect(asked.filter((url) => /\/(map|duplicates)\/|search\/search/.test(url))).toEqual([]);
  await goInAlbum(page, "Map");
  await expect(page.getByText("7 photos in 4 places")).toBeVisible();
  await expect(page.getByRole("list", { name: "Places" }).getByRole("link")).toHaveText([/^RomeItaly3/, /^FlorenceItaly2/, /./, /./]);
  const map = page.getByRole("group", { name: /^Map/ });
  const italy = buttonOf(page, "Rome and Florence: 5 photos");
  const restingBox = async (mark) => {
    await expect(map).toHaveAttribute("aria-busy", "false");
    return mark.boundingBox();
  };
  await expect(map.getByRole("button")).toHaveCount(3);
  await checkAccessible(page);
  await shot(page, "map");
  const isLand = ([x, y]) => {
    const canvas = document.querySelector("canvas");
    const { left, top } = canvas.getBoundingClientRect();
    return canvas.getContext("2d").getImageData((x - left) * devicePixelRatio, (y - top) * devicePixelRatio, 1, 1).data[3] > 0;
  };
  const lisbon = await restingBox(page.getByRole("button", { name: /^Lisbon/ }));
  const painted = [-15, 15].map((right) => page.evaluate(isLand, [lisbon.x + lisbon.width / 2 + right, lisbon.y + lisbon.height / 2]));
  expect(await Promise.all(painted), "the sea west of Lisbon, and land east of it").toEqual([false, true]);

  await italy.click();
  await expectTiles(page, "trevi", "uffizi", "duomo", "pantheon", "colosseum");
  await expect(italy).toHaveAttribute("aria-pressed", "true");
  await checkAccessible(page);
  await shot(page, "map-cluster");
  await page.getByRole("link", { name: /^duomo/ }).click();
  await viewerOf(page).shows((await album.hashes())["duomo.jpg"]);
  await page.keyboard.press("Escape");
  await expect(page).toHaveURL(/cluster\/[^/]+$/);
  await buttonOf(page, "All places").click();

  await page.getByRole("link", { name: /^Florence/ }).click();
  await expectTiles(page, "uffizi", "duomo");
  const florence = buttonOf(page, "Florence, Italy: 2 photos");
  await expect(florence).toBeVisible();
  const before = await restingBox(florence);
  await shot(page, "map-place");
  await map.press("ArrowLeft");
  await expect.poll(async () => Math.round((await restingBox(florence)).x - before.x)).toBe(120);
  const { x, y } = await map.boundingBox();
  if (isMobile) {
    await swipe(page, [x + 150, y + 60, x + 60, y + 60]);
  } else {
    await page.mouse.move(x + 150, y + 60);
    await page.mouse.down();
    await page.mouse.move(x + 60, y + 60, { steps: 3 });
    await page.mouse.up();
  }
  await expect.poll(async () => (await restingBox(florence)).x - before.x).toBeLessThan(40);
  for (let times = 0; times < 6; times++) {
    if (isMobile) await swipe(page, [x + 95, y + 60, x + 155, y + 60], [x + 295, y + 60, x + 235, y + 60]);
    else await page.mouse.wheel(0, 160);
  }
  await expect(page.getByRole("button", { name: /^Rome and / })).toBeVisible();
  expect(asked.filter((url) => !url.startsWith(new URL(address).origin))).toEqual([]);
});

test("one click keeps the best copy with the words of all, and can be undone", async ({ page, open, alice, newAlbum }) => {
  const files = await makePhotos([{ name: "lake.jpg" }, { name: "hill.jpg" }, { name: "alone.jpg" }]);
  const [lake, hill] = files;
  const copies = draw({ "chat.jpg": ["-i", lake, "-vf", "scale=iw/2:-2"], "turned.jpg": ["-i", lake, "-vf", "scale=iw*3/4:-2,transpose"], "mail.jpg": ["-i", hill, "-vf", "scale=iw/2:-2"] });
  const album = await newAlbum({ photos: 0, files: [...files, ...copies] });
  await album.run(alice, "--no-sync", "caption", "chat.jpg", MARKUP);
  const images = async () => Object.fromEntries((await album.run(alice, "get-images")).images.map((image) => [image.name, image]));
  const before = await images();
  await open(alice, `#/album/${album.id}`);
  await goInAlbum(page, "Duplicates");
  const [ofLake, ofHill] = ["lake", "hill"].map((name) => page.getByRole("listitem", { name: `Copies of ${name}.jpg` }));
  await expect(ofLake.getByRole("listitem")).toHaveText([/^\d+ × \d+[\d.]+ kBlake\.jpg/, /turned\.jpg/, /chat\.jpg.*<img src=x/]);
  await checkAccessible(page);
  await shot(page, "duplicates");
  await ofLake.getByRole("link").first().click();
  await viewerOf(page).shows(before["lake.jpg"].hash);
  await page.keyboard.press("ArrowRight");
  await viewerOf(page).shows(before["turned.jpg"].hash);
  await page.keyboard.press("Escape");
  await expect(ofLake.getByRole("link", { name: /turned/ })).toBeFocused();

  await buttonOf(ofLake, "Keep the best").press("Enter");
  await expect(page.getByText("Kept lake.jpg, and moved 2 copies to the trash")).toBeVisible();
  await expect(ofLake).toBeHidden();
  const after = await images();
  expect([Object.keys(after).sort(), after["lake.jpg"].caption]).toEqual([["alone.jpg", "hill.jpg", "lake.jpg", "mail.jpg"], MARKUP]);
  await buttonOf(page, "Undo").click();
  await expect(ofLake.getByRole("listitem")).toHaveCount(3);

  await buttonOf(ofLake, "Keep all").click();
  await page.reload();
  await buttonOf(ofHill, "Keep this one").click();
  await expect(page.getByRole("heading", { name: "No duplicates" })).toBeVisible();
  expect(Object.keys(await images()).sort()).toEqual(["alone.jpg", "chat.jpg", "lake.jpg", "mail.jpg", "turned.jpg"]);
  await shot(page, "duplicates-none");
});

test("a guest finds by name alone, and learns no place or camera @desktop", async ({ page }) => {
  const album = await journeys();
  const hash = (await album.hashes())["colosseum.jpg"];
  await album.owner.gallery();
  expect((await album.run(album.owner, "get-images", "--place", "Rome")).images, "the node knows the places").toHaveLength(3);
  const link = await album.run(album.owner, "--no-lan", "guest-link", "--add");
  const ask = async (route) => (await page.request.get(link.url + route)).text();
  for (const route of ["api/months", "api/tiles", `api/image/${hash}`]) {
    const answer = await ask(route);
    expect(answer).toMatch(/2019-05/);
    expect(answer).not.toMatch(/Rome|Italy|41\.8|X-T4|place|camera|position|latitude/i);
    expect(await ask(`${route}?place=Rome&wanted=Rome&words=Rome`), "no selection by place").toBe(answer);
  }
  const headers = { "calotype-word": JSON.parse(await ask("api/me")).word, origin: new URL(link.url).origin };
  for (const command of ["find", "tiles", "index", "map-places", "map-window", "duplicates", "keep-best", "info"]) {
    const answer = await page.request.post(`${link.url}api/command`, { headers, data: { command } });
    expect([answer.status(), (await answer.json()).error.message], command).toEqual([404, "there is no such page"]);
  }

  await page.goto(`${link.url}#/place/Rome`);
  await expect(page.locator(".album-facts")).toHaveText(/· 8 photos$/);
  await page.keyboard.press("/");
  await page.keyboard.type("rome");
  await expect(page.getByText("No photo here has “rome” in its name.")).toBeVisible();
  await page.getByRole("searchbox", { name: "Search by name" }).fill("COLOS");
  await expectTiles(page, "colosseum");
  await page.locator(".tile").click();
  await viewerOf(page).shows(hash);
  await page.keyboard.press("i");
  await expect(viewerOf(page).details).toContainText("colosseum.jpg");
  await expect(viewerOf(page).details).not.toContainText(/Rome|X-T4/);
  await album.owner.run("guest-links", "--end", link.id);
});
