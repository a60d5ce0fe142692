// Gives the timeline and the viewer decrypted pictures, as blobs. That needs no service worker, which browsers within apps may lack.

import { Problem } from "./problems.js";

/**
 * @param {import("./routes.js").PublishedApi} api
 * @param {import("./space.js").Space} space
 * @returns {Omit<typeof import("../core/sources.js").sources, "film">}
 */
export function pictureSources(api, space) {
  /** @type {WeakMap<HTMLImageElement, AbortController>} */
  const loads = new WeakMap();
  // A picture that is taken off the page without `drop` must not keep its blob for ever.
  const forgotten = new FinalizationRegistry((/** @type {string} */ address) => URL.revokeObjectURL(address));

  /** @type {(address: string, options?: import("../core/sources.js").BlobOptions) => Promise<Blob>} */
  async function blob(address, options = {}) {
    const [route, hash] = address.split("?")[0].split("/").slice(-2);
    const { small, large, film, original } = await api.entry(hash);
    // An original is a member's file. With its own type a browser might run it, as it does an SVG.
    if (route === "original" && original) return space.blob(original, "application/octet-stream", options);
    if (route === "film" && film) return space.blob(film, "video/mp4", options);
    if (route === "large" && large) return space.blob(large, "image/jpeg", { ...options, shelf: "large" });
    if (["large", "small"].includes(route) && small) return space.blob(small, "image/jpeg", { ...options, shelf: "small" });
    throw new Problem("absent");
  }

  /** @param {HTMLImageElement} picture */
  function release(picture) {
    loads.get(picture)?.abort();
    URL.revokeObjectURL(picture.src);
  }

  return {
    blob,
    async show(picture, address) {
      release(picture);
      const load = new AbortController();
      loads.set(picture, load);
      // The space tells the visitor why. An empty blob makes the element fail as it does at a node's refusal.
      const content = await blob(address, { signal: load.signal }).catch(() => new Blob());
      if (load.signal.aborted) return;
      picture.src = URL.createObjectURL(content);
      forgotten.register(picture, picture.src);
    },
    drop(picture) {
      release(picture);
      picture.removeAttribute("src");
    },
  };
}
