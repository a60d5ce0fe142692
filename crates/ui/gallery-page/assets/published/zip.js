// Writes a ZIP archive piece by piece, so that only one piece is in memory. Files are stored, since photos do not compress.
// Every archive uses the 64-bit records, whatever its size, so there is one layout, and the tests see it.
// The layout is that of PKWARE's APPNOTE.TXT, sections 4.3 and 4.5.3.

/**
 * @import { Bytes } from "./keys.js"
 * @typedef {object} ZipFile
 * @property {string} name
 * @property {number} size
 * @property {string} [taken] As `2024-07-14T10:30:00`.
 * @property {() => AsyncIterable<Bytes>} read
 * @typedef {[width: 2 | 4 | 8, value: number] | Bytes} Field A little-endian number, or bytes.
 */

const VERSION_WITH_ZIP64 = 45;
/** Made on Unix. Info-ZIP would convert the names of an archive from DOS, even those that are marked as UTF-8. */
const MADE_BY = (3 << 8) | VERSION_WITH_ZIP64;
/** A plain file with the mode 644. */
const FILE_ATTRIBUTES = 0o100644 * 2 ** 16;
/** The checksum follows the content, and the name is UTF-8. */
const FLAGS = 0x0008 | 0x0800;
const STORED = 0;
/** In a field of 32 bits, this says that the value is in the 64-bit record. */
const SEE_ZIP64 = 0xffff_ffff;
const ZIP64_EXTRA = 1;

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0xedb88320 : crc >>> 1;
  return crc;
});

/** @param {Bytes} bytes @param {number} before The checksum of all earlier bytes. */
function crc32(bytes, before) {
  let crc = ~before;
  for (let index = 0; index < bytes.length; index++) crc = CRC_TABLE[(crc ^ bytes[index]) & 0xff] ^ (crc >>> 8);
  return ~crc >>> 0;
}

/** @param {Field[]} fields @returns {Bytes} */
function record(fields) {
  /** @type {number[]} */
  const bytes = [];

  for (const field of fields) {
    if (field instanceof Uint8Array) {
      bytes.push(...field);
      continue;
    }

    // A shift would cut the value to 32 bits.
    const [width, value] = field;
    for (let place = 0; place < width; place++) bytes.push(Math.floor(value / 256 ** place) % 256);
  }

  return Uint8Array.from(bytes);
}

/** Date and time as DOS has them. It knows only the years from 1980 to 2107. @param {string} [taken] @returns {Field[]} */
function dosTime(taken = "") {
  const [year = 0, month = 1, day = 1, hour = 0, minute = 0, second = 0] = (taken.match(/\d+/g) ?? []).map(Number);
  if (year < 1980 || year > 2107) return dosTime("1980-01-01");

  const time = (hour << 11) | (minute << 5) | (second >> 1);
  const date = ((year - 1980) << 9) | (month << 5) | day;
  return [[2, time], [2, date]];
}

/** The fields that a file's header and its row in the directory share. @param {ZipFile} file @param {number} crc @returns {Field[]} */
function commonFields({ taken }, crc) {
  return [[2, VERSION_WITH_ZIP64], [2, FLAGS], [2, STORED], ...dosTime(taken), [4, crc], [4, SEE_ZIP64], [4, SEE_ZIP64]];
}

/** @param {ZipFile} file */
function header(file) {
  const name = new TextEncoder().encode(file.name);
  const extra = record([[2, ZIP64_EXTRA], [2, 16], [8, file.size], [8, file.size]]);

  return record([[4, 0x04034b50], ...commonFields(file, 0), [2, name.length], [2, extra.length], name, extra]);
}

/** What follows a file's content. @param {ZipFile} file @param {number} crc */
function descriptor({ size }, crc) {
  return record([[4, 0x08074b50], [4, crc], [8, size], [8, size]]);
}

/** @param {ZipFile} file @param {number} crc @param {number} offset Of its header. */
function directoryRow(file, crc, offset) {
  const name = new TextEncoder().encode(file.name);
  const extra = record([[2, ZIP64_EXTRA], [2, 24], [8, file.size], [8, file.size], [8, offset]]);
  /** The comment's length, the disk, and the attributes. @type {Field[]} */
  const others = [[2, 0], [2, 0], [2, 0], [4, FILE_ATTRIBUTES]];

  /** @type {Field[]} */
  const start = [[4, 0x02014b50], [2, MADE_BY], ...commonFields(file, crc)];
  return record([...start, [2, name.length], [2, extra.length], ...others, [4, SEE_ZIP64], name, extra]);
}

/** @param {number} count Of files. @param {number} start Of the directory. @param {number} size Of the directory. */
function ending(count, start, size) {
  const versions = record([[2, MADE_BY], [2, VERSION_WITH_ZIP64]]);
  const zip64End = record([[4, 0x06064b50], [8, 44], versions, [4, 0], [4, 0], [8, count], [8, count], [8, size], [8, start]]);
  const locator = record([[4, 0x07064b50], [4, 0], [8, start + size], [4, 1]]);
  const end = record([[4, 0x06054b50], [2, 0], [2, 0], [2, 0xffff], [2, 0xffff], [4, SEE_ZIP64], [4, SEE_ZIP64], [2, 0]]);

  return record([zip64End, locator, end]);
}

/** The archive's size in bytes, which is known before any file is read. @param {ZipFile[]} files */
export function zipSize(files) {
  let size = ending(0, 0, 0).length;
  for (const file of files) size += header(file).length + file.size + descriptor(file, 0).length + directoryRow(file, 0, 0).length;
  return size;
}

/** @param {ZipFile[]} files @returns {AsyncGenerator<Bytes, void>} */
export async function* zip(files) {
  const rows = [];
  let offset = 0;

  for (const file of files) {
    const start = header(file);
    yield start;

    let crc = 0;
    for await (const piece of file.read()) {
      crc = crc32(piece, crc);
      yield piece;
    }

    const end = descriptor(file, crc);
    yield end;

    rows.push(directoryRow(file, crc, offset));
    offset += start.length + file.size + end.length;
  }

  const directory = new Uint8Array(await new Blob(rows).arrayBuffer());
  yield directory;
  yield ending(files.length, offset, directory.length);
}
