// Publishes an album and measures first visits to it: node benchmark.js PROGRAM FLAG…. scripts/publish/bench_page.sh runs this.
import { execFileSync } from "node:child_process";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { chromium } from "@playwright/test";

import { isScreenFull } from "../harness/screen.js";
import { slowLineTo } from "./slow_line.js";
import { filesOf, nginx } from "./spaces.js";

const VISITS = 5;
const FIGURES = {
  photo: ["first photo", "ms", 1500],
  screen: ["all photos of the first screen", "ms"],
  size: ["page and lists until then", "kB", 400],
  film: ["from a click until the film moves", "ms", 2000],
  wound: ["from winding until it moves again", "ms"],
};

/** Runs in the page before its own scripts. @param {() => boolean} isFull */
async function measure(isFull) {
  const timeOf = async (condition) => {
    while (!condition()) await new Promise(requestAnimationFrame);
    return performance.now();
  };
  const photo = await timeOf(() => document.querySelector(".tile.loaded"));
  const screen = await timeOf(isFull);
  const loaded = performance.getEntries().flatMap(({ name, transferSize }) => (transferSize ? [{ name, transferSize }] : []));
  document.querySelector(".tile").click();
  const moves = await timeOf(() => document.querySelector("video")?.currentTime > 0);
  const video = Object.assign(document.querySelector("video"), { currentTime: 17 });
  const movesAgain = await timeOf(() => !video.seeking && video.currentTime > 17);
  window.figures = { photo, screen, loaded, film: moves - screen, wound: movesAgain - moves };
}

/** @param {import("@playwright/test").Browser} browser @param {URL} link @param {string[]} lists the names of the list's parts */
async function visit(browser, link, lists) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, locale: "de-DE" });
  await page.addInitScript(`(${measure})(${isScreenFull})`);
  await page.goto(link.href);
  await page.locator("video").waitFor();
  let figures;
  for (const end = Date.now() + 30_000; !figures && Date.now() < end; await sleep(500)) figures = await page.evaluate(() => window.figures);
  if (!figures) throw new Error("the film did not play");
  await page.close();
  const isPicture = ({ name }) => /\/[0-9a-f]{31}$/.test(name) && !lists.includes(basename(name));
  return { ...figures, size: figures.loaded.reduce((sum, file) => sum + (isPicture(file) ? 0 : file.transferSize), 0) / 1000 };
}

const [program, ...flags] = process.argv.slice(2);
const space = await nginx();
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ["--disable-gpu", "--autoplay-policy=no-user-gesture-required"] });
try {
  const { url } = JSON.parse(execFileSync(program, [...flags, "publish", ...space.words], { encoding: "utf8" }).trim().split("\n").at(-1));
  const lists = filesOf(space, url).lists.map((path) => basename(path));
  const visits = [];
  while (visits.length < VISITS) visits.push(await visit(browser, Object.assign(new URL(url), { port: await slowLineTo(space.port) }), lists));
  for (const [key, [what, unit, most]] of Object.entries(FIGURES)) {
    const values = visits.map((figures) => Math.round(figures[key])).sort((a, b) => a - b);
    const median = values[Math.floor(VISITS / 2)];
    const verdict = most ? `goal ≤ ${most} ${median <= most ? "met" : "MISSED"}` : "";
    console.log(`${what.padEnd(36)} ${String(median).padStart(6)} ${unit} (${values[0]} to ${values.at(-1)}) ${verdict}`);
    if (median > most) process.exitCode = 1;
  }
} finally {
  await Promise.all([browser.close(), space.stop()]);
}
