// Keeps chosen files in the browser until they are stored, since a phone may close a page as soon as it is out of sight.
// A browser that forbids storage, or has no room, keeps nothing.

/** A browser may make a copy of the file, which for a long film would fill the phone. */
const FILE_BYTES_MAX = 50_000_000;
const STORE = "files";

/** @type {<T>(request: IDBRequest<T>) => Promise<T>} */
const resultOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/** @type {Promise<IDBDatabase> | undefined} */
let database;

async function openStore() {
  if (!database) {
    // Several links may share an origin.
    const request = indexedDB.open(`calotype.answers.${new URL(".", location.href).pathname}`);
    request.onupgradeneeded = () => request.result.createObjectStore(STORE, { keyPath: "id" });
    database = resultOf(request);
  }
  return (await database).transaction(STORE, "readwrite").objectStore(STORE);
}

/** @type {(id: string, file: File) => void} */
export function saveFile(id, file) {
  if (file.size <= FILE_BYTES_MAX) openStore().then((store) => resultOf(store.put({ id, file }))).catch(() => {});
}

/** @param {string} id */
export function deleteSavedFile(id) {
  openStore().then((store) => resultOf(store.delete(id))).catch(() => {});
}

/** Each with the id of its answer. @returns {Promise<{id: string, file: File}[]>} */
export const savedFiles = () => openStore().then((store) => resultOf(store.getAll())).catch(() => []);
