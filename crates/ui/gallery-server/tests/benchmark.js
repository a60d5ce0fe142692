// Measures the page with a large album: node benchmark.js LINK. scripts/bench/bench_gallery.sh makes the album and runs this.
// Times are taken in the page, up to the frame in which the pictures are there. It ends with 1 if a goal is missed.
import { chromium } from "@playwright/test";

import { serveAssets, swipe } from "./harness/pages.js";
import { isScreenFull, measureScreen, withoutShortDays } from "./harness/screen.js";
import { browse, watch } from "./harness/timing.js";

/** @typedef {import("@playwright/test").Page} Page */

const DESKTOP = { viewport: { width: 1280, height: 800 } };
const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };
const VISITS = 5;
/** Their Junes have large photos (scripts/lib/dated_jpegs.py). */
const JUMP_YEARS = [2015, 2022, 2007, 2019, 2011];
/** One hit, a season, and every photo. */
const SEARCHES = ["IMG_000042", "summer 2019", "img"];
const SCREENS = 12; // that are measured on the way down
const SCROLL_SPEEDS = [3000, 20_000]; // pixels a second: reading, and a hard swing
const SCROLL_MS = 4000;
const WINDOW_MS = 1500; // in which Chromium finishes the bars of a new window
const PATIENCE_MS = 180_000;

const median = (/** @type {number[]} */ values) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)];

/** @param {string} what @param {number} value @param {string} unit @param {{most?: number, least?: number}} goal */
function report(what, value, unit, { most, least } = {}) {
  const isMet = !(value > most || value < least || !Number.isFinite(value));
  const goal = most ? `goal ≤ ${most}` : least ? `goal ≥ ${least}` : "";
  console.log(`${what.padEnd(66)} ${`${Math.round(value)}`.padStart(6)} ${unit.padEnd(3)} ${goal.padEnd(12)} ${goal && (isMet ? "met" : "MISSED")}`);
  if (!isMet) process.exitCode = 1;
}

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ["--disable-gpu", "--disable-quic"] });

/** A browser with an empty cache. @param {object} options @returns {Promise<Page>} */
async function newPage(options) {
  const context = await browser.newContext(options);
  context.setDefaultTimeout(PATIENCE_MS);
  await serveAssets(context);
  await context.addInitScript(`(${watch})(${isScreenFull})`);
  return context.newPage();
}

/** @param {Page} page */
async function firstLoad(page) {
  await page.waitForSelector(".tile.loaded");
  await page.waitForFunction(isScreenFull);
  return page.evaluate(async () => {
    const [photo, screen] = [await window.firstPhoto, await window.firstScreen];
    const entries = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")];
    const isPicture = (entry) => entry.name.includes("/small/");
    const firstPicture = Math.min(...entries.filter(isPicture).map((entry) => entry.responseEnd));
    const before = entries.filter((entry) => !isPicture(entry) && entry.startTime <= firstPicture);
    const bytes = before.reduce((sum, entry) => sum + Math.max(entry.transferSize, entry.encodedBodySize), 0);
    const steps = ["api/me?", "api/home", "api/months", "api/tiles", "small/"].flatMap((path) => {
      const entry = entries.find(({ name }) => `${name}?`.includes(path));
      return entry ? [`${path.replace("?", "")} ${Math.round(entry.startTime)}–${Math.round(entry.responseEnd)}`] : [];
    });
    return { photo, screen, bytes, steps: steps.join(", ") };
  });
}

/** The screens from the top down. @param {Page} page */
async function walk(page) {
  const screens = [];
  for (let number = 0; number < SCREENS; number++) {
    await page.waitForFunction(isScreenFull);
    screens.push(await measureScreen(page));
    await page.evaluate(() => document.querySelector(".timeline-scroll").scrollBy(0, innerHeight));
  }
  return screens;
}

/** Scrolls as a hand does. @param {Page} page @param {"mouse" | "touch"} gestureSourceType */
async function scroll(page, gestureSourceType) {
  const session = await page.context().newCDPSession(page);
  await page.evaluate(() => {
    window.elementsMax = 0;
    const area = document.querySelector(".timeline-scroll");
    area.addEventListener("scroll", () => (window.elementsMax = Math.max(window.elementsMax, document.getElementsByTagName("*").length)));
  });
  await browser.startTracing(page, { categories: ["disabled-by-default-devtools.timeline", "devtools.timeline"] });
  // A synthesized touch gesture scrolls nothing in a Chromium without a window.
  for (const end = Date.now() + 2 * SCROLL_MS; gestureSourceType === "touch" && Date.now() < end; ) await swipe(page, [200, 700, 200, 150]);
  for (const speed of gestureSourceType === "mouse" ? SCROLL_SPEEDS : []) {
    await session.send("Input.synthesizeScrollGesture", { x: 200, y: 700, yDistance: (-speed * SCROLL_MS) / 1000, speed, gestureSourceType });
  }
  const { traceEvents } = JSON.parse(await browser.stopTracing());
  const { pid, tid } = traceEvents.find((event) => event.name === "EventDispatch" && event.args.data.type === "scroll");
  const tasks = traceEvents.filter((event) => event.name === "RunTask" && event.pid === pid && event.tid === tid && event.dur);
  const longest = (key) => tasks.reduce((most, task) => Math.max(most, task[key] ?? 0), 0) / 1000;
  return { longest: longest("dur"), working: longest("tdur"), elements: await page.evaluate(() => window.elementsMax) };
}

/** Clicks a month on the scrubber. @param {Page} page @param {{month: string, count: number}[]} months @param {number} year */
async function jump(page, months, year) {
  const sum = (some) => some.reduce((total, { count }) => total + count, 0);
  const share = sum(months.filter(({ month }) => month > `${year}-06`)) / sum(months);
  const box = await page.getByRole("slider").boundingBox();
  await page.mouse.move(box.x + box.width / 2, box.y + share * box.height);
  await page.evaluate((label) => {
    const isThere = () => document.querySelector(".scrubber").ariaValueText.endsWith(label);
    window.arrived = window.timeOf(() => isThere() && document.querySelector(".tile.loaded"));
    window.filled = window.arrived.then(() => window.timeOf(window.isFull));
  }, `${year}`);
  await page.mouse.down();
  await page.mouse.up();
  return page.evaluate(async () => ({ photo: (await window.arrived) - window.inputTime, screen: (await window.filled) - window.inputTime }));
}

/** The time of the two requests that the page makes for a search. @param {Page} page @param {string} words */
function search(page, words) {
  return page.evaluate(async (words) => {
    const { word } = await (await fetch("api/home")).json();
    const [url, headers] = [`albums/${location.hash.split("/")[2] ?? "all"}/api/command`, { "content-type": "application/json", "calotype-word": word }];
    const run = async (command, fields) => {
      const answer = await fetch(url, { method: "POST", headers, body: JSON.stringify({ command, fields }) });
      return JSON.parse((await answer.text()).trim().split("\n").at(-1));
    };
    const start = performance.now();
    const { files } = await run("find", { wanted: { words } });
    const { tiles } = await run("tiles", { files: files.slice(0, 100) });
    if (!tiles.length) throw new Error(`nothing was found for ${words}`);
    return performance.now() - start;
  }, words);
}

const first = await newPage(DESKTOP);
await first.goto(process.argv[2]);
const cold = await firstLoad(first);
const [address, storageState] = [first.url(), await first.context().storageState()];
const get = (path) => first.evaluate((path) => fetch(`albums/${location.hash.split("/")[2] ?? "all"}/${path}`).then((answer) => answer.json()), path);
const [{ total, months }, { tiles }] = [await get("api/months"), await get("api/tiles?offset=0&limit=11")];
const { albums } = await get("api/home");
await first.context().close();
console.log(`${total.toLocaleString("en")} photos in ${months.length} months and ${albums.length} albums, at ${new URL(address).hash}; Chromium ${browser.version()}`);

/** Opens the page several times, each in a new window. @param {number} pause Milliseconds for which the window is open before. */
async function visit(pause, url = address) {
  const loads = [];
  for (let number = 0; number < VISITS; number++) {
    const page = await newPage({ ...DESKTOP, storageState });
    if (pause) await page.waitForTimeout(pause);
    await page.goto(url);
    loads.push(await firstLoad(page));
    await page.context().close();
  }
  return loads;
}

const [visits, laterVisits] = [await visit(0), await visit(WINDOW_MS)];
report("first photos, just after the node has started", cold.photo, "ms");
report("  their whole screen", cold.screen, "ms");
report(`first photos, in a browser with an empty cache (median of ${VISITS})`, median(visits.map((it) => it.photo)), "ms", { most: 500 });
report("  their whole screen", median(visits.map((it) => it.screen)), "ms");
report("  first photos, if the window was open before", median(laterVisits.map((it) => it.photo)), "ms");
console.log(`  the requests of the last, in ms: ${visits.at(-1).steps}`);
report("bytes before the first picture", Math.max(...visits.map((it) => it.bytes)) / 1000, "kB", { most: 300 });
if (albums.length > 1) {
  const loads = await visit(0, address.replace(/#.*/, `#/album/${albums[0].id}`));
  report(`first photos of one album (median of ${VISITS})`, median(loads.map((it) => it.photo)), "ms", { most: 500 });
}

const searching = await newPage({ ...DESKTOP, storageState });
await searching.goto(address);
await firstLoad(searching);
report("the first search, which makes the catalog", await search(searching, "2020"), "ms");
for (const words of SEARCHES) {
  const times = [];
  for (let number = 0; number < VISITS; number++) times.push(await search(searching, words));
  report(`search for "${words}", with its first tiles (median of ${VISITS})`, median(times), "ms", { most: 200 });
}
await searching.context().close();

for (const [size, options] of Object.entries({ desktop: DESKTOP, phone: PHONE })) {
  const page = await newPage({ ...options, storageState });
  await page.goto(address);
  const screens = await walk(page);
  const shares = screens.map((screen) => 100 * screen.share);
  report(`${size}: share of the window that photos cover, first screen`, shares[0], "%", { least: 75 });
  report(`${size}: the same, the least of the next ${SCREENS - 1} screens`, Math.min(...shares.slice(1)), "%", { least: 75 });
  if (size === "phone") {
    const counts = screens.flatMap(({ rows }) => withoutShortDays(rows).map((row) => row.length));
    report("phone: fewest photos in a row, of days with three or more", Math.min(...counts), "", { least: 3 });
  }
  const { longest, working, elements } = await scroll(page, size === "phone" ? "touch" : "mouse");
  report(`${size}: longest task while scrolling`, longest, "ms", { most: 50 });
  report("  the most processor time in a task", working, "ms");
  report(`${size}: most elements`, Math.max(elements, ...screens.map((screen) => screen.elements)), "", { most: 1500 });
  if (size === "desktop") {
    const jumps = [];
    for (const year of JUMP_YEARS) jumps.push(await jump(page, months, year));
    report(`jump to a month not seen before, first photos (slowest of ${jumps.length})`, Math.max(...jumps.map((it) => it.photo)), "ms", { most: 300 });
    report("  their whole screen", Math.max(...jumps.map((it) => it.screen)), "ms");
    await page.getByRole("slider").press("Home");
    const times = await browse(page, tiles.map((tile) => tile.hash));
    report(`next photo in the viewer, 12 megapixels (slowest of ${times.length})`, Math.max(...times), "ms", { most: 100 });
  }
  await page.context().close();
}
await browser.close();
