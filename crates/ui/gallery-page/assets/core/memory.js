// What the browser keeps between visits. A browser that forbids storage keeps nothing.

/** @param {string} key */
export function recall(key) {
  try {
    return localStorage.getItem(`calotype.${key}`);
  } catch {
    return null;
  }
}

/** @type {(key: string, value: string) => void} */
export function remember(key, value) {
  try {
    localStorage.setItem(`calotype.${key}`, value);
  } catch {
    // The page works without it.
  }
}

/** What was kept for as long as the browser's tab is open, or null. @param {string} key @returns {any} */
export function recallInTab(key) {
  try {
    return JSON.parse(sessionStorage.getItem(`calotype.${key}`) ?? "null");
  } catch {
    return null;
  }
}

/** @type {(key: string, value: unknown) => void} Null forgets it. */
export function rememberInTab(key, value) {
  try {
    if (value === null) sessionStorage.removeItem(`calotype.${key}`);
    else sessionStorage.setItem(`calotype.${key}`, JSON.stringify(value));
  } catch {
    // The page works without it.
  }
}

/**
 * Calls `save` when a view is left, and before the page is loaded anew or closed.
 * @param {() => void} save
 * @param {AbortSignal} signal The view's.
 */
export function beforeLeaving(save, signal) {
  signal.addEventListener("abort", save);
  addEventListener("pagehide", save, { signal });
  // A phone may throw a hidden page away without telling it.
  document.addEventListener("visibilitychange", () => document.hidden && save(), { signal });
}
