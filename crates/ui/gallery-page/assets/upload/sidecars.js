// The files that say something about the photos beside them: XMP, Google's JSON, iCloud's lists. This only picks those that may belong to
// some photos. The server reads them, and says which photos their owner has hidden before any is sent.

import { t } from "../core/language.js";

/** @typedef {{file: File, folder?: string}} Found */

/** Most text of XMP in one request, which has room for 4 MiB. */
const XMP_BYTES_MAX = 1e6;
/** As in crates/media/metadata/src/limits.rs. */
const JSON_BYTES_MAX = 256 * 2 ** 10;
const CSV_BYTES_MAX = 32 * 2 ** 20;
const LIST_HEAD = /img.?name/i;

export const isSidecar = (/** @type {{name: string}} */ { name }) => /\.(xmp|json|csv)$/i.test(name);

const caseless = (/** @type {string} */ text) => text.normalize().toLowerCase();
const pathOf = (/** @type {Found} */ { file, folder }) => (folder ? `${folder}/${file.name}` : file.name);
/** The parts of an export have folders of the same names. */
const keyOf = (/** @type {Found} */ { folder = "" }, /** @type {string} */ name) => `${folder.split("/").pop()}/${name}`;
/** A name without its endings, and without the number of a second file. */
const stemOf = (/** @type {File} */ { name }) => caseless(name).split(".")[0].replace(/ ?\(\d+\)$/, "");

/** @param {Blob} file */
async function textOf(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  if (bytes[0] >= 0xfe) return new TextDecoder(bytes[0] === 0xff ? "utf-16le" : "utf-16be").decode(bytes);
  const text = new TextDecoder().decode(bytes);
  return text.includes("\ufffd") ? new TextDecoder("windows-1252").decode(bytes) : text;
}

/**
 * The lines of one of iCloud's lists, and none of any other table.
 * @param {File} file
 */
async function linesOf(file) {
  const isList = file.size <= CSV_BYTES_MAX && LIST_HEAD.test(await textOf(file.slice(0, 4096)));
  return isList ? caseless(await textOf(file)).split(/[\r\n]+/) : [];
}

/** Those of one drop or choice. */
export class Sidecars {
  /** @type {Map<string, Found[]>} */
  #byStem = new Map();
  /** @type {(Found & {lines?: string[]})[]} */
  #tables = [];

  /** @param {Found[]} all */
  constructor(all) {
    for (const found of all) {
      const key = keyOf(found, stemOf(found.file));
      if (/\.csv$/i.test(found.file.name)) this.#tables.push({ ...found });
      else this.#byStem.set(key, [...(this.#byStem.get(key) ?? []), found]);
    }
  }

  /**
   * The texts that may tell of these photos, by their paths. Of a list they have only the head and the rows with such names.
   * @param {Found[]} photos
   * @param {Set<string>} unread gets a line for each that is left out
   */
  async about(photos, unread) {
    /** @type {Record<string, string>} */
    const texts = {};
    // Google cuts long names, and an edited copy has a longer name than its JSON.
    const keys = photos.flatMap((photo) => [...caseless(photo.file.name)].map((_, end, name) => keyOf(photo, name.slice(0, end + 1).join(""))));
    let xmpBytes = 0;
    for (const found of new Set(keys.flatMap((key) => this.#byStem.get(key) ?? []))) {
      const { name, size } = found.file;
      const isXmp = /\.xmp$/i.test(name);
      const fits = isXmp ? xmpBytes + size <= XMP_BYTES_MAX : size <= JSON_BYTES_MAX;
      if (fits && isXmp) xmpBytes += size;
      if (fits) texts[pathOf(found)] = await textOf(found.file);
      else unread.add(`${name}: ${t("That is too large.")}`);
    }
    const stems = photos.map(({ file }) => stemOf(file).replace(/^img_e|(_hevc)?(-\d{1,2})?$/g, ""));
    for (const table of this.#tables) {
      table.lines ??= await linesOf(table.file);
      const lines = table.lines.filter((line) => LIST_HEAD.test(line) || stems.some((stem) => line.includes(stem)));
      if (lines.length || /^photo.?details/i.test(table.file.name)) texts[pathOf(table)] = lines.join("\n");
    }
    return texts;
  }
}
