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
