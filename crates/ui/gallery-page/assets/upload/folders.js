// Which folders of a drop are not searched, as in crates/features/albums/import/src. The page decides this, because a visitor of a
// published link has no calotype to ask.

const APPLE_ENDING = /\.(photoslibrary|(migrated)?(photo|ap)library)$/i;
const APPLE_DATABASES = ["database/Photos.sqlite", "database/photos.db", "Database/apdb/Library.apdb", "AlbumData.xml"]; // untranslated
const THUMBNAILS_OR_DELETED = /^(@eadir|@__thumb|[@#]recycle|@recently-snapshot|#snapshot|\$recycle\.bin|thmbnl|avchdtn|.*\.lrdata)$/i;
/** Immich names each user's folder by a UUID. */
const IMMICH_COPIES = /\/(thumbs|encoded-video|profile)\/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;

/** @type {(folder: FileSystemDirectoryEntry, path: string) => Promise<boolean>} */
const hasFile = (folder, path) => new Promise((resolve) => folder.getFile(path, {}, () => resolve(true), () => resolve(false)));

/**
 * Such a library also holds what its owner has hidden or deleted.
 * @param {FileSystemDirectoryEntry} folder
 */
export async function isAppleLibrary(folder) {
  if (APPLE_ENDING.test(folder.name)) return true;

  const found = await Promise.all(APPLE_DATABASES.map((path) => hasFile(folder, path)));
  return found.includes(true);
}

/** Files by which calotype's exports and homes are known. A browser cannot see the label of a plain export. */
const OWN_MARKS = [".calotype-tree", ".calotype-album", ".calotype-follow", "calotype.db"]; // untranslated
/** The folder with the pictures of an exported web page has all of these. */
const PAGE_FILES = ["album.js", "timeline.js", "language.js"]; // untranslated

/**
 * Whether calotype has written a folder, which may then have the photos of other albums.
 * @param {FileSystemDirectoryEntry} folder
 * @param {FileSystemDirectoryEntry} parent
 */
export async function isOwnFolder(folder, parent) {
  if (folder.name === "removed" && (await hasFile(parent, ".calotype-follow"))) return true;

  const pageFiles = await Promise.all(PAGE_FILES.map((path) => hasFile(folder, path)));
  if (!pageFiles.includes(false)) return true;

  const found = await Promise.all(OWN_MARKS.map((path) => hasFile(folder, path)));
  return found.includes(true);
}

/** @param {FileSystemEntry} folder */
export const holdsThumbnailsOrDeleted = ({ name, fullPath }) => THUMBNAILS_OR_DELETED.test(name) || IMMICH_COPIES.test(fullPath);
