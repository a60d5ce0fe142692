// What tests do with any page: pair it, watch its console, have axe-core judge it, and take its picture.
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join } from "node:path";

import { expect, request, test } from "@playwright/test";

import { inWorld } from "./world.js";

/** @typedef {import("@playwright/test").Page} Page */
/** @typedef {import("@playwright/test").BrowserContext} BrowserContext */

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/**
 * Makes a browser one that the member has paired. The first in a run opens a link; later ones get its cookie while that works.
 * @param {BrowserContext} context
 * @param {import("./members.js").Member} member
 * @returns {Promise<string>} the address of the member's page
 */
export async function pair(context, member) {
  const file = inWorld(`${member.name}.paired`);
  let { address, storageState } = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
  // Not the context's own client: in WebKit that has only the cookies of the open page.
  const client = await request.newContext({ storageState });
  if (!address || !(await client.get(address).catch(() => null))?.ok()) {
    const { url } = await member.gallery();
    const answer = await client.get(url);
    const forward = (await answer.text()).match(/url=([^"]+)"/);
    [address] = new URL(forward?.[1] ?? answer.url(), url).href.split("#");
    storageState = await client.storageState();
    writeFileSync(file, JSON.stringify({ address, storageState }));
  }
  await client.dispose();
  await context.addCookies(storageState.cookies);
  return address;
}

/**
 * With ASSETS, the page's files come from that folder, so a change of them needs no build. The program's headers stay.
 * @param {BrowserContext} context
 */
export async function serveAssets(context) {
  const { ASSETS } = process.env;
  if (!ASSETS) return;
  const fileOf = (url) => {
    const parts = url.pathname.split("/");
    const paths = parts.map((_, index) => join(ASSETS, ...parts.slice(index)));
    return url.protocol !== "file:" && paths.find((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  };
  await context.route(
    (url) => Boolean(fileOf(url)),
    (route) => route.fulfill({ path: fileOf(new URL(route.request().url())) }),
  );
  await context.route(/^http.*\/languages\/\w\w\.js$/, (route) => {
    const catalog = readFileSync(join(ASSETS, "../translations", `${basename(route.request().url(), ".js")}.json`));
    return route.fulfill({ contentType: "text/javascript; charset=utf-8", body: `calotypeCatalog.texts = ${catalog};` });
  });
  await context.route(
    (url) => url.protocol !== "file:" && url.pathname.length > 1 && url.pathname.endsWith("/"),
    async (route) => {
      const response = await route.fetch().catch(() => null);
      if (!response) return route.abort();
      const html = await response.text();
      if (!response.ok() || !html.includes("<script")) return route.fulfill({ response });
      const body = readFileSync(join(ASSETS, /"guest\/main/.test(html) ? "guest.html" : "index.html"));
      return route.fulfill({ response, body, headers: { ...response.headers(), "content-length": String(body.length) } });
    },
  );
}

/** Remarks of one engine that tell of no fault. */
const REMARKS = {
  // The hash is that of the style `body {}`, which Playwright adds for a screenshot.
  firefox: [/sha256-YjaKGiklmzC6wjXA513HAMmzus8VE61XCOT/],
  webkit: [
    /^Unrecognized Content-Security-Policy directive 'manifest-src'/,
    /^Viewport argument key "interactive-widget" not recognized/,
    // Said of each request of a page that is being left.
    /^(Fetch API cannot|EventSource cannot|Cannot) load .* due to access control checks/,
  ],
};

/** Tests allow a failed connection by Chromium's mark for it. @param {string} text */
const withNetMark = (text) => text.replace(/^Failed to load resource: (?!the server responded|net::)/, "$&net::ERR_ ");

/** What stands red on the consoles of a test's browsers. */
export class ConsoleErrors {
  #seen = [];
  // A picture whose bytes are still on their way is asked for again. For a page of plain text the browser asks for an icon by itself.
  #allowed = [/status of 404 .*\/small\//, /status of \d+ .*\/favicon\.ico$/, /\(img-src\) at \S+\/favicon\.ico /, ...(REMARKS[process.env.ENGINE] ?? [])];

  /** @param {BrowserContext} context */
  watch(context) {
    context.on("weberror", (error) => this.#seen.push(error.error().stack || String(error.error())));
    context.on("console", (message) => message.type() === "error" && this.#seen.push(`${withNetMark(message.text())} ${message.location().url}`));
  }

  /** @param {...RegExp} patterns errors that this test causes on purpose; each is its text, a space and its address */
  allow(...patterns) {
    this.#allowed.push(...patterns);
  }

  check() {
    const unexpected = this.#seen.filter((text) => !this.#allowed.some((pattern) => pattern.test(text)));
    expect(unexpected, "errors on the console").toEqual([]);
  }
}

/**
 * Waits for the end of animations that have one: colours are wrong in the middle of a fade.
 * @param {Page} page
 */
async function settle(page) {
  await page.evaluate(() => {
    const ending = document.getAnimations().filter((it) => it.playState === "running" && it.effect.getComputedTiming().endTime < 2000);
    return Promise.allSettled(ending.map((it) => it.finished)).then(() => {});
  });
}

/**
 * Fails if axe-core finds something serious or critical, or if the page is wider than its window.
 * @param {Page} page
 */
export async function checkAccessible(page) {
  await settle(page);
  // The content policy forbids a script element, but not this.
  if (await page.evaluate(() => !window.axe)) await page.evaluate(AXE);
  const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"], preload: false }));
  const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
  const found = serious.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html.slice(0, 160)}: ${node.failureSummary}`));
  expect(found, "what axe-core finds").toEqual([]);
  expect(await page.evaluate(() => document.documentElement.scrollWidth), "the page's width").toBeLessThanOrEqual(page.viewportSize().width);
}

/**
 * With SHOTS, leaves NAME-desktop-light.png and NAME-desktop-dark.png (or -phone-) in that folder.
 * @param {Page} page
 * @param {string} name
 */
export async function shot(page, name) {
  if (!process.env.SHOTS) return;
  const isLoaded = () =>
    [...document.images].every((image) => {
      const box = image.getBoundingClientRect();
      return image.complete || !box.width || box.top > innerHeight || box.bottom < 0;
    });
  await expect.poll(() => page.evaluate(isLoaded), "the pictures in sight are loaded").toBe(true);
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    await settle(page);
    await page.screenshot({ path: join(process.env.SHOTS, `${name}-${test.info().project.name}-${colorScheme}.png`) });
  }
}

/**
 * Draws a finger, or several, over the screen.
 * @param {Page} page
 * @param {...[number, number, number, number]} strokes for each finger x and y of its start, and x and y of its end
 */
export async function swipe(page, ...strokes) {
  const STEPS = 6;
  const session = await page.context().newCDPSession(page);
  for (let step = 0; step <= STEPS; step++) {
    const between = (from, to) => from + ((to - from) * step) / STEPS;
    const touchPoints = strokes.map(([x, y, endX, endY], id) => ({ id, x: between(x, endX), y: between(y, endY) }));
    await session.send("Input.dispatchTouchEvent", { type: step ? "touchMove" : "touchStart", touchPoints });
  }
  await session.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
  await session.detach();
}
