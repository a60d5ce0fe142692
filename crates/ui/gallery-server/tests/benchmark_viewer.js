// Steps through the first photos of an album in the viewer: node benchmark_viewer.js LINK CHROMIUM. Prints the milliseconds from each
// key to the sharp picture, as JSON. scripts/bench/bench_library.py makes the album and runs this.
import { chromium } from "@playwright/test";

import { isScreenFull } from "./harness/screen.js";
import { browse, watch } from "./harness/timing.js";

const [link, executablePath] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic"] });
const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
await page.addInitScript(`(${watch})(${isScreenFull})`);
await page.goto(link);
await page.waitForSelector(".tile.loaded");

const hashes = await page.locator(".tile[href]").evaluateAll((tiles) => tiles.map((tile) => tile.href.split("/").at(-1)));
console.log(JSON.stringify(await browse(page, hashes)));
await browser.close();
