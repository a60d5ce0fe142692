// Playwright's fixtures with the system's WebKitGTK. Playwright starts only its own build of WebKit, but it attaches to the inspector
// of any: each context here is a display and a window of its own, with one page.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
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

/** Makes the window's file choosers and downloads events of the page. */
function passOnEvents(page, lines, window) {
  // Playwright would ask the inspector to intercept choosers, which it cannot.
  const waitForEvent = page.waitForEvent.bind(page);
  page.waitForEvent = async (event, ...rest) => (event === "filechooser" ? (await once(lines, event))[0] : waitForEvent(event, ...rest));
  lines.on("line", (line) => {
    const { event, name, path } = JSON.parse(line);
    if (event === "filechooser") lines.emit(event, { setFiles: (paths) => window.stdin.write(`${JSON.stringify([paths].flat())}\n`) });
    if (event === "download") page.emit(event, { suggestedFilename: () => name, path: () => path, failure: () => null });
  });
}

/** Playwright would wait for a new document also where only the part after `#` changes. */
function goToFragments(page) {
  const goto = page.goto.bind(page);
  page.goto = (url, options) => (url.startsWith(`${page.url().split("#")[0]}#`) ? page.evaluate((it) => location.assign(it), url) : goto(url, options));
}

async function newContext(options) {
  const { viewport, locale, userAgent = "", actionTimeout } = { ...test.info().project.use, ...options };
  const display = spawn("Xvfb", ["-displayfd", "1", "-screen", "0", `${viewport.width}x${viewport.height}x24`], { stdio: ["ignore", "pipe", "ignore"] });
  const [number] = await once(createInterface(display.stdout), "line");
  const [folder, inspector] = [mkdtempSync(inWorld("webkit-")), await whileServing(null, (free) => free)];
  const env = { PATH: process.env.PATH, HOME: inWorld("user"), LANG: "C.UTF-8", DISPLAY: `:${number}`, NO_AT_BRIDGE: "1", WEBKIT_INSPECTOR_HTTP_SERVER: inspector };
  // Only the system's Python has the system's bindings.
  const window = spawn("/usr/bin/python3", [WINDOW, viewport.width, viewport.height, locale, folder, userAgent], { env, stdio: ["pipe", "pipe", "ignore"] });
  const lines = createInterface(window.stdout);
  await once(lines, "line");

  const browser = await attach(inspector);
  const [context] = browser.contexts();
  const [page] = context.pages();
  context.setDefaultTimeout(actionTimeout);
  await useRealInput(context, env);
  passOnEvents(page, lines, window);
  goToFragments(page);
  page.viewportSize = () => viewport;
  context.newPage = async () => page;
  context.close = () => browser.close().finally(() => [window, display].forEach((it) => it.kill()));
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
