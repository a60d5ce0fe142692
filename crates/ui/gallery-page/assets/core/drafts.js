// Keeps typed text until it is saved or cancelled. Drafts are in `sessionStorage`, so they outlast a reload, and end with the tab.

import { isKeptField, mayHoldSecret } from "./secrets.js";

/** @typedef {HTMLInputElement | HTMLTextAreaElement} Field */

/** All drafts of this visit, also those that must not or cannot be stored. @type {Map<string, string>} */
const inMemory = new Map();
/** The key of each field that `keepDrafts` watches, and the value that it came with. @type {WeakMap<object, {key: string, first: string}>} */
const watched = new WeakMap();
/** The keys of all fields that a container has had. @type {WeakMap<Element, Set<string>>} */
const containerKeys = new WeakMap();

/**
 * A short hash, because the page's path and a published link's address are secrets. The path tells apart pages of one origin.
 * @param {...unknown} parts
 */
function keyOf(...parts) {
  let hash = 0;
  for (const character of JSON.stringify([location.pathname, ...parts])) hash = (hash * 8191 + character.charCodeAt(0)) % (2 ** 39 - 7);
  return `calotype.draft.${hash.toString(36)}`;
}

/** @type {(key: string) => string | null} */
function read(key) {
  try {
    return inMemory.get(key) ?? sessionStorage.getItem(key);
  } catch {
    return null;
  }
}

/** @type {(key: string, text: string | null) => void} */
function write(key, text) {
  if (text === null) inMemory.delete(key);
  else inMemory.set(key, text);

  try {
    // Removing comes first, so that a full storage is not left with an older text.
    sessionStorage.removeItem(key);
    if (text !== null && !mayHoldSecret(text)) sessionStorage.setItem(key, text);
  } catch {
    // Without storage, a draft lasts until the next reload.
  }
}

/**
 * One draft, for a field that is used for several. An empty text ends it.
 * @param {...unknown} subject What the text is for.
 */
export function draftOf(...subject) {
  const key = keyOf(...subject);
  return { get: () => read(key) ?? "", set: (/** @type {string} */ text) => write(key, text || null) };
}

/**
 * Keeps the text of a field that stands alone and begins empty, such as that of the chat. Fields in a `form` or a `dialog` of
 * core/ need no such call.
 * @param {Field} field
 * @param {...unknown} subject What the text is for, as `"comment", albumId, hash`.
 * @returns {(text: string) => void} Sets the draft without changing the field. An empty text ends it.
 */
export function keepDraft(field, ...subject) {
  if (!isKeptField(field)) return () => {};

  const draft = draftOf(...subject);
  field.value = draft.get();
  field.addEventListener("input", () => draft.set(field.value));
  return draft.set;
}

/** @type {(container: Element) => Field[]} */
const fieldsIn = (container) => [...container.querySelectorAll("input"), ...container.querySelectorAll("textarea")];

/**
 * Keeps what is typed into the fields of a container, also of those that it gets later, and fills in what was kept.
 * @param {HTMLElement} container
 * @param {string} title Tells the container from others at the same address.
 * @param {string} [subject] What it is about, such as an album's id. By default, the address and a field's first value stand for that.
 */
export function keepDrafts(container, title, subject) {
  const address = location.hash;
  /** @type {Set<string>} */
  const keys = new Set();
  /** @type {WeakSet<Field>} */
  const adopted = new WeakSet();
  containerKeys.set(container, keys);

  /** @param {Field} field */
  function adopt(field) {
    adopted.add(field);

    // A field that has moved here from another form keeps its key. A dialog replaces the keys of its form, because it has a title.
    const before = watched.get(field);
    if (before && !container.matches("dialog")) return void keys.add(before.key);

    const label = field.closest("label")?.firstChild?.textContent ?? field.getAttribute("aria-label");
    const key = keyOf(title, subject ?? [address, field.value], field.name, label);
    watched.set(field, { key, first: field.value });
    keys.add(key);

    const draft = read(key);
    if (draft === null) return;
    field.value = draft;
    // Other parts of the form may depend on the field.
    field.dispatchEvent(new Event("input", { bubbles: true }));
  }

  const adoptNewFields = () => fieldsIn(container).filter((field) => isKeptField(field) && !adopted.has(field)).forEach(adopt);

  container.addEventListener("input", ({ target }) => {
    const field = /** @type {Field} */ (target);
    const known = watched.get(field);
    if (known) write(known.key, field.value === known.first ? null : field.value);
  });
  new MutationObserver(adoptNewFields).observe(container, { childList: true, subtree: true });
  adoptNewFields();
}

/**
 * Ends the drafts of a container, because they are saved or cancelled.
 * @param {Element} container
 */
export function forgetDrafts(container) {
  const keys = [...(containerKeys.get(container) ?? []), ...fieldsIn(container).map((field) => watched.get(field)?.key)];
  for (const key of keys) if (key) write(key, null);
}
