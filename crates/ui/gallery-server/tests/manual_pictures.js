// The scenes of the manual's pictures, played in the demo's album. scripts/assets/picture_gallery.sh runs this file.
import { execFileSync, spawn } from "node:child_process";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath, pathToFileURL } from "node:url";

import { chromium, expect } from "@playwright/test";

/** @typedef {import("@playwright/test").Locator} Locator */

const { CALOTYPE, CHROMIUM } = process.env;
const PICTURES = fileURLToPath(new URL("../../../../docs/pictures", import.meta.url));
const WINDOW = { width: 1000, height: 600 };

// The demo names its photos as a phone does.
const LAKE = "IMG_20250614_183000.jpg";
const OSPREY = "IMG_20250614_151200.jpg";
const DESERT = "IMG_20240317_171000.jpg";
const WREN = "IMG_20240317_080500.jpg";
const COLOSSEUM = "IMG_20230922_164000.jpg";

/** Waits for a line that matches, and returns the pattern's group. @type {(input: NodeJS.ReadableStream, pattern: RegExp) => Promise<string>} */
async function readUntil(input, pattern) {
  for await (const line of createInterface({ input })) {
    const found = pattern.exec(line);
    if (found) return found[1];
    console.error(line);
  }
  throw new Error("the demo has ended early");
}

/** Gives a command as alice, and returns its reply. @type {(...words: string[]) => any} */
function run(...words) {
  const flags = ["--home", join(homes, "alice"), "--no-lan", "--json"];
  return JSON.parse(execFileSync(CALOTYPE, [...flags, ...words], { encoding: "utf8", timeout: 60_000 }));
}

/** Loads a view of alice's gallery. @type {(view: string) => Promise<void>} */
async function open(view) {
  await page.goto(`${gallery}#/${view}`);
  await page.locator("main h1").first().waitFor({ state: "attached" });
}

/** @type {(name: string) => Promise<void>} */
const openPhoto = (name) => open(`${album}/photo/${images.find((image) => image.name === name).hash}`);

/** @type {(name: string) => Promise<void>} */
const press = (name) => page.getByRole("button", { name, exact: true }).first().click();

/** @type {(selector: string) => Promise<void>} */
const waitFor = (selector) => page.locator(selector).first().waitFor();

/**
 * Each scene arranges the page. It returns the part to show, or nothing for the whole window.
 * Those that change the album come last.
 * @type {Record<string, () => Promise<Locator | void>>}
 */
const SCENES = {
  async gallery() {
    await page.setViewportSize({ width: 1400, height: 736 });
    await open(album);
    await waitFor(".tile");
  },
  async albums() {
    await open("albums");
    await waitFor("main img");
  },
  async search() {
    await open(`${album}/search/animals+2024-2025`);
    await waitFor(".tile");
  },
  async map() {
    await open("map");
    await waitFor("main img");
  },
  async details() {
    await openPhoto(LAKE);
    await waitFor(".viewer-frame");
    await page.keyboard.press("i");
    await waitFor("text=Worth every blister");
  },
  async editor() {
    await openPhoto(DESERT);
    await press("Edit");
    await waitFor("dialog.editor img");
  },
  async invite() {
    await open(`${album}/members`);
    await press("Invite");
    return page.getByRole("dialog");
  },
  async share() {
    await page.setViewportSize({ width: 1280, height: 900 });
    await open(album);
    await press("Share");
    await waitFor("text=In its browser");
    return page.getByRole("dialog");
  },
  async vault() {
    await page.setViewportSize({ ...WINDOW, height: 900 });
    await open(`${album}/storage`);
    await press("Add a vault");
    await page.getByLabel("Full path").fill("/media/stick/photos");
    return page.getByRole("dialog");
  },
  async exported() {
    const { web } = run("export", "--web", join(tmpdir(), "exported"));
    await page.goto(pathToFileURL(web.page).href);
  },
  async trash() {
    run("remove-image", OSPREY, WREN, "--yes");
    await open("trash");
    await page.getByRole("checkbox").first().check();
  },
  async activity() {
    await open(`${album}/activity`);
    await waitFor("text=June is in");
  },
  async stage() {
    run("stage", "open", COLOSSEUM);
    run("stage", "propose", "sepia", "oil:4", "pencil", "--time", "5m");
    await open(`${album}/stage`);
    await page.getByRole("group", { name: "Suggestions" }).getByRole("button", { name: "Oil" }).click();
  },
  async tv() {
    await page.setViewportSize({ width: 960, height: 540 });
    await page.goto(run("tv").url);
    run("tv", await page.locator(".digits").innerText());
    await waitFor(".tile");

    // The TV's page gives a picture its class when it has arrived.
    await waitFor("body:not(:has(.tile img:not([class])))");
  },
};

/** Whether all pictures in sight have arrived; the page loads no others. Runs in the page. @returns {Promise<boolean>} */
function isLoaded() {
  const loading = [...document.images].filter((image) => !image.complete);
  const unfinished = [...loading, ...document.querySelectorAll("[data-state=waiting], [aria-busy=true]")];
  if (unfinished.length === 0) return Promise.resolve(true);

  return new Promise((resolve) => {
    const observer = new IntersectionObserver((entries) => {
      observer.disconnect();
      resolve(!entries.some((entry) => entry.isIntersecting));
    });
    unfinished.forEach((element) => observer.observe(element));
  });
}

/** Plays a scene and writes its picture. @type {(name: string) => Promise<void>} */
async function take(name) {
  // By way of an empty page, so that no dialog of the last scene stays open.
  await page.goto("about:blank");
  await page.setViewportSize(WINDOW);
  const subject = (await SCENES[name]()) ?? page;

  await page.mouse.move(0, 0);
  await expect.poll(() => page.evaluate(isLoaded), { timeout: 120_000 }).toBe(true);

  if (name === "gallery") {
    await subject.screenshot({ path: join(PICTURES, "gallery.jpg"), quality: 78, animations: "disabled" });
    return;
  }

  // Round corners would show scraps of the page behind a dialog.
  const input = await subject.screenshot({ animations: "disabled", style: "dialog { border-radius: 0 !important }" });

  // WebP keeps text sharp in fewer bytes than JPEG.
  execFileSync("cwebp", ["-quiet", "-q", "78", "-sharp_yuv", "-o", join(PICTURES, `${name}.webp`), "--", "-"], { input });
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(SCENES);
if (!names.every((name) => name in SCENES)) throw new Error(`the scenes are: ${Object.keys(SCENES).join(" ")}`);

const demo = spawn(CALOTYPE, ["demo", "--gallery"]);
const [link, homes, browser] = await Promise.all([
  readUntil(demo.stdout, /(http:\S+)/),
  readUntil(demo.stderr, /--home (\S+)\/bob gallery/),
  chromium.launch({ executablePath: CHROMIUM, args: ["--disable-gpu"] }),
]);
const { images } = run("get-images");

// The link pairs the browser, and leads on to the album.
const page = await browser.newPage({ locale: "en-GB", reducedMotion: "reduce", bypassCSP: true });
await page.goto(link);
await page.waitForURL(/#\/album\//);
const [gallery, album] = page.url().split("#/");

for (const name of names) {
  try {
    await take(name);
    console.log(`took ${name}`);
  } catch (error) {
    console.error(`${name}: ${error.message}`);
    process.exitCode = 1;
  }
}

// The demo would run until Ctrl-C.
await browser.close();
process.exit();
