// What the viewer's specs share.
import { expect } from "@playwright/test";

/** What the browser reports when the viewer asks for an image that has just gone. */
export const GONE = /status of 404 .*\/(api\/(position|image|command)|large\/)/;

/**
 * The parts of the open viewer.
 * @param {import("@playwright/test").Page} page
 */
export function viewerOf(page) {
  const viewer = page.getByRole("dialog", { name: "Viewer" });
  const slide = viewer.locator("[data-place=current]");
  const frame = slide.locator(".viewer-frame");
  return {
    viewer,
    slide,
    frame,
    details: viewer.getByRole("complementary", { name: "Details" }),
    control: (name) => viewer.getByRole("button", { name, exact: true }),
    /** Waits until this image is in sight, and in the address. */
    async shows(hash) {
      await expect(slide).toHaveAttribute("data-hash", hash);
      await expect(page).toHaveURL(new RegExp(`/photo/${hash}$`));
    },
    /** By how much the picture is enlarged. */
    scale: () => frame.evaluate((it) => Math.round((100 * it.getBoundingClientRect().width) / it.offsetWidth) / 100),
  };
}

/**
 * The address of an image.
 * @param {{id: string}} album
 * @param {string} hash
 */
export const photoAt = (album, hash) => `#/album/${album.id}/photo/${hash}`;
