// Playwright's fixtures with the system's Firefox, which is driven by WebDriver BiDi.
import { test } from "@playwright/test";

import { inWorld } from "./world.js";

const firefoxUserPrefs = {
  "media.autoplay.default": 0,
  "dom.events.testing.asyncClipboard": true,
  // The panel would take the focus from the page.
  "browser.download.alwaysOpenPanel": false,
  // Without a display Firefox believes that there is no mouse; 6 is "fine" and "hover".
  "ui.primaryPointerCapabilities": 6,
  "ui.allPointerCapabilities": 6,
  // Processes that are started in advance only take processor time.
  "dom.ipc.processPrelaunch.enabled": false,
  "browser.newtab.preload": false,
};

/** Firefox gives no id to the download of an `<a download>`, and Playwright, whose version is pinned, drops those without one. */
function nameDownloads(page) {
  const session = page._connection.toImpl(page).delegate._session;
  for (const stage of ["downloadWillBegin", "downloadEnd"]) {
    session.prependListener(`browsingContext.${stage}`, (event) => (event.download ??= event.navigation ?? event.url));
  }
}

/** Playwright would wait for a new document also where only the part after `#` changes. */
function goBackByHistory(page) {
  page.goBack = () => page.evaluate(() => new Promise((done) => (addEventListener("popstate", () => done(), { once: true }), history.back())));
}

/** Firefox counts clicks only within one command, and Playwright sends several. */
function doubleClickAtOnce(page) {
  const session = page._connection.toImpl(page).delegate._session;
  const click = ["pointerDown", "pointerUp"].map((type) => ({ type, button: 0 }));
  page.mouse.dblclick = async (x, y) => {
    await page.mouse.move(x, y);
    await session.send("input.performActions", { context: session.sessionId, actions: [{ type: "pointer", id: "pw_mouse", actions: [...click, ...click] }] });
  };
}

export const testInFirefox = test.extend({
  launchOptions: [
    // As root, Firefox does not start in another user's home.
    ({ launchOptions }, use) => use({ ...launchOptions, firefoxUserPrefs, env: { PATH: process.env.PATH, HOME: inWorld("user"), LANG: "C.UTF-8" } }),
    { scope: "worker" },
  ],
  context: ({ context }, use) => {
    // BiDi has no permission for the clipboard; a preference allows it.
    context.grantPermissions = async () => {};
    return use(context.on("page", nameDownloads).on("page", goBackByHistory).on("page", doubleClickAtOnce));
  },
});
