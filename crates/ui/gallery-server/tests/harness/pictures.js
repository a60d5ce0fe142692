// Photos and films for the tests. They are painted, unless PHOTOS names a folder of JPEGs, which make better screenshots.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { inWorld, nextNumber, once } from "./world.js";

/** How many different pictures are painted. Every fourth, from the third on, is upright. */
const PAINTED = 12;

/**
 * @param {string[]} words
 * @param {Buffer} [input]
 */
function ffmpeg(words, input) {
  execFileSync("ffmpeg", ["-v", "error", "-y", ...words], { input });
}

/**
 * Hills before a sky.
 * @param {number} seed
 * @param {number} width
 * @param {number} height
 * @returns {Buffer} red, green and blue of each pixel
 */
function paint(seed, width, height) {
  const pixels = Buffer.alloc(width * height * 3);
  const [sky, land] = [0, 2].map((shift) => [0, 2, 4].map((part) => 170 + 70 * Math.sin(seed * 2.4 + part + shift)));
  for (let x = 0; x < width; x++) {
    const ridges = [0, 1, 2].map((i) => height * (0.45 + 0.16 * i + 0.08 * Math.sin(x / (50 + 25 * i) + seed * (i + 1))));
    for (let y = 0; y < height; y++) {
      const depth = (y > ridges[0]) + (y > ridges[1]) + (y > ridges[2]);
      for (let c = 0; c < 3; c++) pixels[(y * width + x) * 3 + c] = depth ? land[c] * (1.1 - 0.3 * depth) : sky[c] * (1 - (0.4 * y) / height);
    }
  }
  return pixels;
}

/** @returns {Promise<string[]>} the JPEGs of which all photos are made */
function sources() {
  return once("sources", async () => {
    const { PHOTOS } = process.env;
    if (PHOTOS) return readdirSync(PHOTOS).filter((name) => /\.jpe?g$/i.test(name)).sort().map((name) => join(PHOTOS, name));
    const seeds = [...Array(PAINTED).keys()];
    const shapes = [["wide", 600, 400, seeds.filter((seed) => seed % 4 !== 2)], ["tall", 400, 600, seeds.filter((seed) => seed % 4 === 2)]];
    const paths = [];
    for (const [name, width, height, own] of shapes) {
      const input = ["-f", "rawvideo", "-pix_fmt", "rgb24", "-s", `${width}x${height}`, "-i", "-"];
      ffmpeg([...input, "-q:v", "4", "-pix_fmt", "yuvj420p", inWorld(`${name}%d.jpg`)], Buffer.concat(own.map((seed) => paint(seed, width, height))));
      own.forEach((seed, index) => (paths[seed] = inWorld(`${name}${index + 1}.jpg`)));
    }
    return paths;
  });
}

/**
 * @param {Buffer} jpeg
 * @param {string} properties of XMP
 * @returns {Buffer} the same picture with no other metadata than these
 */
function withXmp(jpeg, properties) {
  let start = 2;
  while (jpeg[start + 1] >= 0xe0) start += 2 + jpeg.readUInt16BE(start + 2);
  const names = 'xmlns:exif="http://ns.adobe.com/exif/1.0/"';
  const xmp = Buffer.from(
    'http://ns.adobe.com/xap/1.0/\0<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#">' +
      `<rdf:Description rdf:about="" ${names} ${properties}/></rdf:RDF></x:xmpmeta>`,
  );
  const length = xmp.length + 2;
  return Buffer.concat([Buffer.from([0xff, 0xd8, 0xff, 0xe1, length >> 8, length & 255]), xmp, jpeg.subarray(start)]);
}

/** How many entries of a JPEG's table of quantisation tell the tests apart. Each has one bit of the test's number. */
const VARIED_ENTRIES = 14;
let testNumber = 0;

/** From now on the pictures have other pixels. A box belongs to its picture, and must not reach the next test. */
export function beginOtherPictures() {
  testNumber = nextNumber();
}

/**
 * @param {Buffer} jpeg
 * @returns {Buffer} a picture that looks the same, and has the pixels of this test
 */
export function varied(jpeg) {
  const copy = Buffer.from(jpeg);
  let segment = 2;
  while (copy[segment + 1] !== 0xdb) segment += 2 + copy.readUInt16BE(segment + 2);

  // The table's first entry, which decides the brightness, stays.
  const secondEntry = segment + 6;
  for (let bit = 0; bit < VARIED_ENTRIES; bit++) copy[secondEntry + bit] += (testNumber >> bit) & 1;
  return copy;
}

/** @returns {string} a new, empty folder */
export function newFolder() {
  const folder = inWorld("files", String(nextNumber()));
  mkdirSync(folder, { recursive: true });
  return folder;
}

/**
 * @typedef {object} PhotoWish
 * @property {string} [name] photo-1.jpg, photo-2.jpg and so on if left out
 * @property {string | null} [taken] as `2024-07-14T18:30:00`; a minute apart on that day if left out; null for no date
 * @property {number} [picture] which picture it shows; its place in the list if left out
 */

/**
 * Writes JPEGs into a new folder. No two files of a run have the same bytes.
 * @param {number | PhotoWish[]} wishes
 * @returns {Promise<string[]>} their paths
 */
export async function makePhotos(wishes) {
  const [pictures, folder] = [await sources(), newFolder()];
  return (typeof wishes === "number" ? Array(wishes).fill({}) : wishes).map((wish, index) => {
    const usual = new Date(Date.UTC(2024, 6, 14, 10, index)).toISOString().slice(0, 19);
    const { name = `photo-${index + 1}.jpg`, taken = usual, picture = index } = wish;
    const properties = `exif:ImageUniqueID="${nextNumber()}"${taken ? ` exif:DateTimeOriginal="${taken}"` : ""}`;
    writeFileSync(join(folder, name), withXmp(varied(readFileSync(pictures[picture % pictures.length])), properties));
    return join(folder, name);
  });
}

/**
 * Writes a film with sound, in H.264, that pans over a picture. The name's ending chooses the container.
 * @param {{name?: string, taken?: string, seconds?: number, picture?: number, flags?: string[]}} wish `flags` go to ffmpeg
 * @returns {Promise<string>} its path
 */
export async function makeFilm({ name = "film.mp4", taken = "2024-07-14T12:00:00", seconds = 4, picture = 0, flags = [] } = {}) {
  const [pictures, path] = [await sources(), join(newFolder(), name)];
  const pan = `scale=600:400,loop=-1:1,crop=480:320:t/${seconds}*120:40,format=yuv420p`;
  const inputs = ["-framerate", "12", "-i", pictures[picture % pictures.length], "-f", "lavfi", "-i", "sine=440"];
  const tags = ["-metadata", `creation_time=${taken}Z`, "-metadata", `comment=${nextNumber()}`];
  ffmpeg([...inputs, "-vf", pan, "-t", String(seconds), "-c:v", "libx264", "-preset", "ultrafast", "-g", "12", ...tags, ...flags, path]);
  return path;
}
