// What a phone needs to put the album on its home screen.

import { clean } from "../core/text.js";

/**
 * Replaces the page's manifest by one with the album's name and the link's key. Neither may lie on the web space.
 * @param {string} album
 * @param {string} linkKey
 */
export function describeForHomeScreen(album, linkKey) {
  const folder = new URL(".", location.href);
  const manifest = {
    name: clean(album),
    start_url: new URL(`${location.pathname}#${linkKey}`, folder),
    scope: folder,
    display: "standalone",
    background_color: "#121315",
    icons: [{ src: new URL("icon-512.png", folder), sizes: "512x512", type: "image/png" }],
  };

  const file = new Blob([JSON.stringify(manifest)], { type: "application/manifest+json" });
  document.querySelector("link[rel=manifest]")?.setAttribute("href", URL.createObjectURL(file));
}
