// The browser tests of the gallery. scripts/e2e/gallery.sh runs them; harness/index.js says what a test can ask for.
import { defineConfig } from "@playwright/test";

const { ENGINE = "chromium", CHROMIUM = "/usr/bin/chromium", FIREFOX } = process.env;
// All three are the system's own: see harness/firefox.js and harness/webkit.
// Playwright 1.65 needs `emulation.setMediaFeaturesOverride`, which Firefox 153 lacks.
const BROWSERS = {
  chromium: { launchOptions: { executablePath: CHROMIUM, args: ["--disable-gpu", "--disable-quic"] } },
  firefox: { channel: "moz-firefox", launchOptions: { executablePath: FIREFOX } },
};
const viewport = { width: 390, height: 844 };
// Only Chromium's driver has fingers. A published album needs none, so the others show that in a narrow window.
const PHONE =
  ENGINE === "chromium"
    ? { use: { viewport, isMobile: true, hasTouch: true, deviceScaleFactor: process.env.SHOTS ? 2 : 1 } }
    : { use: { viewport }, testMatch: ["published.spec.js", "answers.spec.js"] };

// These only end a test that hangs, so they are far longer than anything takes on a busy computer. A step's deadline is the shorter
// one, so that a failure names the step.
const TEST_DEADLINE_MS = 600_000;
const STEP_DEADLINE_MS = 1000 * Number(process.env.STEP_SECONDS ?? 120);

export default defineConfig({
  testDir: ".",
  testMatch: "*.spec.js",
  globalSetup: "./harness/setup.js",
  outputDir: "../../../../target-browser",
  // All tests share the members' processes, and some stop them.
  workers: 1,
  forbidOnly: process.env.CI === "true",
  reporter: "list",
  timeout: TEST_DEADLINE_MS,
  expect: { timeout: STEP_DEADLINE_MS },
  use: {
    actionTimeout: STEP_DEADLINE_MS,
    locale: "en-GB",
    timezoneId: "UTC",
    // The certificate for phones is the node's own.
    ignoreHTTPSErrors: true,
    screenshot: "only-on-failure",
    browserName: ENGINE,
    ...BROWSERS[ENGINE],
  },
  // A test with @desktop or @phone in its title is for that size alone.
  projects: [
    { name: "desktop", grepInvert: /@phone/, use: { viewport: { width: 1280, height: 800 } } },
    { name: "phone", grepInvert: /@desktop/, ...PHONE },
  ],
});
