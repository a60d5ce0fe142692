// The page's address: the part after `#`.

/** The parts of the address, as `["album", ID, "trash"]`. */
export const addressParts = () => location.hash.split("/").slice(1).filter(Boolean);

/**
 * Goes to an address such as `#/albums`. Listeners of `hashchange` hear of it, also if it replaces the one in the history.
 * @param {string} hash
 * @param {{replace?: boolean}} [options]
 */
export function go(hash, { replace = false } = {}) {
  if (hash === location.hash) return;
  history[replace ? "replaceState" : "pushState"](null, "", hash);
  // Later, so that the caller is not called back before it has finished.
  queueMicrotask(() => dispatchEvent(new HashChangeEvent("hashchange")));
}
