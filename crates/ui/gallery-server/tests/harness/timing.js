// What the benchmarks share. Times are taken in the page, up to the frame in which the pictures are there.

/** @typedef {import("@playwright/test").Page} Page */

const LOOK_MS = 1000; // for which a photo is looked at in the viewer

/** Runs in each page before its own scripts. @param {() => boolean} isFull */
export function watch(isFull) {
  window.timeOf = (condition) =>
    new Promise((resolve) => {
      const look = () => (condition() ? setTimeout(() => resolve(performance.now())) : requestAnimationFrame(look));
      requestAnimationFrame(look);
    });
  window.isFull = isFull;
  window.firstPhoto = window.timeOf(() => document.querySelector(".tile.loaded"));
  window.firstScreen = window.firstPhoto.then(() => window.timeOf(isFull));
  for (const type of ["pointerdown", "keydown"]) addEventListener(type, (event) => (window.inputTime = event.timeStamp), { capture: true });
  performance.setResourceTimingBufferSize(5000);
}

/** The times from the key to the next photo in its full size. @param {Page} page @param {string[]} hashes The first ones of the album. */
export async function browse(page, hashes) {
  await page.locator(`.tile[href$="${hashes[0]}"]`).click();
  await page.evaluate(() => {
    window.isShown = (hash) =>
      [...document.querySelectorAll(`dialog img[src*="large/${hash}"]`)].some((image) => {
        const { left, right } = image.getBoundingClientRect();
        return image.complete && image.naturalWidth && image.checkVisibility({ visibilityProperty: true }) && left >= -1 && right <= innerWidth + 1;
      });
  });
  await page.waitForFunction((hash) => window.isShown(hash), hashes[0]);
  const times = [];
  for (const hash of hashes.slice(1)) {
    await page.waitForTimeout(LOOK_MS);
    await page.evaluate((hash) => void (window.shown = window.timeOf(() => window.isShown(hash))), hash);
    await page.keyboard.press("ArrowRight");
    times.push(await page.evaluate(async () => (await window.shown) - window.inputTime));
  }
  return times;
}
