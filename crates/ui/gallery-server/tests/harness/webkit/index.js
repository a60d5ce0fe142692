// Playwright's fixtures with the system's WebKitGTK. Playwright starts only its own build of WebKit, but it attaches to the inspector
// of any: each context here is a display and a window of its own, with one page.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

import { test, webkit } from "@playwright/test";

import { inWorld, until } from "../world.js";
import { useRealInput } from "./input.js";

const WINDOW = fileURLToPath(new URL("window.py", import.meta.url));

/** Calls `use` with the address of a server that answers everything with this JSON. */
async function whileServing(json, use) {
  const server = createServer((_, response) => response.end(JSON.stringify(json))).listen(0, "127.0.0.1");
  await once(server, "listening");
  try {
    return await use(`127.0.0.1:${server.address().port}`);
  } finally {
    server.close();
  }
}

/** Playwright looks for pages in a list as iOS's proxy gives it; WebKitGTK has them in HTML. */
async function attach(inspector) {
  const [socket] = await until("WebKit lists its page", async () => (await (await fetch(`http://${inspector}`)).text()).match(/\/socket\/\d+\/\d+\/WebPage/));
  return whileServing([{ webSocketDebuggerUrl: `ws://${inspector}${socket}` }], (list) => webkit.connectOverCDP(`http://${list}`));
}

/** Starts window.py. What it tells becomes events of the process, and `order` writes to it. */
async function openWindow(words, env) {
  // Only the system's Python has the system's bindings.
  const window = spawn("/usr/bin/python3", [WINDOW, ...words], { env });
  const complaints = text(window.stderr);
  createInterface(window.stdout).on("line", (line) => {
    const { event, ...details } = JSON.parse(line);
    window.emit(event, details);
  });
  await Promise.race([once(window, "loaded"), complaints.then((it) => Promise.reject(new Error(`WebKit did not start: ${it}`)))]);
  return Object.assign(window, { order: (json) => window.stdin.write(`${JSON.stringify(json)}\n`) });
}

/** Has the window do what the inspector cannot. */
function useWindow(page, window) {
  const waitForEvent = page.waitForEvent.bind(page);
  const chooser = { element: () => page.locator("input[type=file]"), setFiles: (paths) => window.order({ choose: [paths].flat() }) };
  page.waitForEvent = (event, ...rest) => (event === "filechooser" ? once(window, event).then(() => chooser) : waitForEvent(event, ...rest));
  window.on("download", ({ name, path, url, failure }) => page.emit("download", { suggestedFilename: () => name, path: () => path, url: () => url, failure: () => failure }));
  page.context().addCookies = async (cookies) => {
    for (const cookie of cookies) await Promise.all([once(window, "cookie"), window.order({ cookie })]);
  };
  // As a typed address: a script of another site, which Playwright would use, sends no strict cookie.
  page.goto = async (url, options) => {
    if (url.startsWith(`${page.url().split("#")[0]}#`)) return page.evaluate((it) => location.assign(it), url);
    return (await Promise.all([page.waitForNavigation(options), window.order({ visit: url })]))[0];
  };
}

/** The inspector hangs up on a long message, so a long script goes in pieces. */
function evaluateInPieces(page) {
  const evaluate = page.evaluate.bind(page);
  page.evaluate = async (script, argument) => {
    if (typeof script !== "string") return evaluate(script, argument);
    for (const piece of script.match(/.{1,60000}/gsu)) await evaluate((it) => (window.scriptPieces ??= []).push(it), piece);
    return evaluate(() => window.eval(window.scriptPieces.splice(0).join("")));
  };
}

async function newContext(options) {
  const { viewport, locale, userAgent = "", actionTimeout, ignoreHTTPSErrors } = { ...test.info().project.use, ...options };
  // No key repeats, and no socket in /tmp, which other network namespaces share.
  const flags = ["-displayfd", "1", "-r", "-nolisten", "unix", "-noreset", "-screen", "0", `${viewport.width}x${viewport.height}x24`];
  const display = spawn("Xvfb", flags, { stdio: ["ignore", "pipe", "ignore"] });
  const [number] = await once(createInterface(display.stdout), "line");
  const [folder, inspector] = [mkdtempSync(inWorld("webkit-")), await whileServing(null, (free) => free)];
  const env = { PATH: process.env.PATH, HOME: inWorld("user"), LANG: "C.UTF-8", DISPLAY: `:${number}`, NO_AT_BRIDGE: "1", WEBKIT_INSPECTOR_HTTP_SERVER: inspector };
  const window = await openWindow([viewport.width, viewport.height, locale, folder, userAgent], env);

  const browser = await attach(inspector);
  const [context] = browser.contexts();
  const [page] = context.pages();
  context.setDefaultTimeout(actionTimeout);
  context.setDefaultNavigationTimeout(0);
  // For `page.request`. A context that was attached to takes no options.
  Object.assign(context._connection.toImpl(context)._options, { ignoreHTTPSErrors });
  await useRealInput(context, env);
  useWindow(page, window);
  evaluateInPieces(page);
  page.viewportSize = () => viewport;
  // window.py allows the clipboard.
  context.grantPermissions = async () => {};
  context.newPage = async () => page;
  page.close = context.close = () => browser.close().finally(() => [window, display].forEach((it) => it.kill()));
  return context;
}

export const testInWebKit = test.extend({
  // eslint-disable-next-line no-empty-pattern
  browser: [({}, use) => use({ newContext }), { scope: "worker" }],
  context: async ({ viewport, locale }, use) => {
    const context = await newContext({ viewport, locale });
    await use(context);
    await context.close();
  },
});
