// Which files are photos and films, which belong together, and what is in a folder that was dropped.

import { ENDINGS, FILM_ENDINGS } from "./choose.js";
import { holdsThumbnailsOrDeleted, isAppleLibrary, isOwnFolder } from "./folders.js";
import { Sidecars, isSidecar } from "./sidecars.js";

const endingOf = (/** @type {{name: string}} */ { name }) => name.slice(name.lastIndexOf(".") + 1).toLowerCase();

/** @param {File} file */
export const isFilm = (file) => FILM_ENDINGS.split(" ").includes(endingOf(file));

/** Whether it is a part of Google's or iCloud's export. */
const isPart = (/** @type {{name: string}} */ { name }) => /^(takeout-|icloud.?(photo|foto|bilder|фото|写真|照片|사진).*\d\D+\d).*\.zip$/i.test(name);

/**
 * @typedef {object} Chosen
 * @property {File} file
 * @property {string} [folder] Set if the file was found in a dropped folder.
 * @property {Sidecars} [sidecars] Those that came with it.
 */

/**
 * Takes the sidecars out, and gives them to the other files.
 * @type {(all: Chosen[]) => Chosen[]}
 */
export function withSidecars(all) {
  const sidecars = new Sidecars(all.filter(({ file }) => isSidecar(file)));
  return all.filter(({ file }) => !isSidecar(file)).map((it) => ({ ...it, sidecars }));
}

/**
 * Puts together the files of one shot, such as the photo and the film of a Live Photo. Cameras give them one name with two endings.
 * Files for two albums, as after "Try again", are never one shot. The parts of an export are one: each may have the sidecars of another.
 * @template {Chosen & {api: {id: string | null}}} Item
 * @param {Item[]} items
 * @returns {Item[][]}
 */
export function byShot(items) {
  /** @type {Map<string, Item[]>} */
  const shots = new Map();
  for (const item of items) {
    const key = `${item.api.id}/${item.folder}/${isPart(item.file) ? "/" : item.file.name.replace(/\.[^.]*$/, "")}`;
    shots.set(key, [...(shots.get(key) ?? []), item]);
  }
  return [...shots.values()];
}

/**
 * @typedef {object} LeftOut
 * @property {string[]} unread The names of files that the browser does not give.
 * @property {boolean} hasAppleLibrary
 * @property {boolean} hasThumbnailsOrDeleted
 * @property {boolean} hasOwnFolder
 */

/**
 * The photos, films and sidecars in a folder and below it.
 * @type {(folder: FileSystemDirectoryEntry, leftOut: LeftOut) => Promise<Chosen[]>}
 */
async function search(folder, leftOut) {
  if (await isAppleLibrary(folder)) {
    leftOut.hasAppleLibrary = true;
    return [];
  }

  /** @type {<Result>(entry: FileSystemEntry, read: (resolve: (result: Result) => void, reject: () => void) => void) => Promise<Result | null>} */
  const attempt = (entry, read) => new Promise(read).catch(() => (leftOut.unread.push(entry.name), null));
  /** @type {Chosen[][]} */
  const found = [];
  const reader = folder.createReader();
  for (;;) {
    // Each call gives only some of the entries, and the last one none.
    /** @type {FileSystemEntry[] | null} */
    const entries = await attempt(folder, (resolve, reject) => reader.readEntries(resolve, reject));
    if (!entries?.length) return found.flat();
    for (const entry of entries.filter(({ name }) => !name.startsWith("."))) {
      if (entry.isDirectory && holdsThumbnailsOrDeleted(entry)) leftOut.hasThumbnailsOrDeleted = true;
      else if (entry.isDirectory && (await isOwnFolder(/** @type {FileSystemDirectoryEntry} */ (entry), folder))) leftOut.hasOwnFolder = true;
      else if (entry.isDirectory) found.push(await search(/** @type {FileSystemDirectoryEntry} */ (entry), leftOut));
      if (!entry.isFile || !(ENDINGS.includes(endingOf(entry)) || isSidecar(entry) || isPart(entry))) continue;
      /** @type {File | null} */
      const file = await attempt(entry, (resolve, reject) => /** @type {FileSystemFileEntry} */ (entry).file(resolve, reject));
      if (file) found.push([{ file, folder: folder.fullPath }]);
    }
  }
}

/**
 * The files of a drop.
 * @param {DataTransfer} transfer
 */
export async function droppedFiles(transfer) {
  // The browser empties `items` at the first wait, so all are read before.
  const items = [...transfer.items].filter(({ kind }) => kind === "file").map((item) => ({ entry: item.webkitGetAsEntry(), file: item.getAsFile() }));
  /** @type {Chosen[][]} */
  const found = [];
  /** @type {LeftOut} */
  const leftOut = { unread: [], hasAppleLibrary: false, hasThumbnailsOrDeleted: false, hasOwnFolder: false };
  for (const { entry, file } of items) {
    if (entry?.isDirectory) found.push(await search(/** @type {FileSystemDirectoryEntry} */ (entry), leftOut));
    else if (file) found.push([{ file }]);
  }

  // The exports of Google, iCloud and Immich say in such files what was hidden or deleted.
  const hasExport = found.flat().some(({ file, folder }) => folder !== undefined && ["json", "csv"].includes(endingOf(file)));
  return { chosen: withSidecars(found.flat()), hasExport, ...leftOut };
}
