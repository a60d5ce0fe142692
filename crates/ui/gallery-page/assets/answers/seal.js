// Seals the pieces of an answer to the publisher's key, as docs/internals/protocol.md describes it under "Answers".

/** @import { Bytes } from "../published/keys.js" */

export const VERSION = 1;
const HEAD_BYTES = 4096;
const FILE_PIECE_BYTES = 1 << 20;
const TAG_BYTES = 16;
/** The version and a public key. */
const PREFIX_BYTES = 66;
/** How much of its file a piece holds. */
export const CONTENT_BYTES = FILE_PIECE_BYTES - HEAD_BYTES - TAG_BYTES;

const CURVE = { name: "ECDH", namedCurve: "P-256" };
const KEY_INFO = "calotype answers 1"; // untranslated
const BLANK = 0x20;

/** @param {ArrayBuffer | Bytes} bytes */
export const toHex = (bytes) => Array.from(new Uint8Array(bytes), (byte) => byte.toString(16).padStart(2, "0")).join("");

/** @param {string} hex */
const fromHex = (hex) => Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));

/** @param {number} byteCount */
export const randomHex = (byteCount) => toHex(crypto.getRandomValues(new Uint8Array(byteCount)));

/**
 * The key of one piece, and the bytes from which the publisher gets the same one.
 * @param {{key: string, salt: string}} lock
 */
async function newKey({ key, salt }) {
  const publishers = await crypto.subtle.importKey("raw", fromHex(key), CURVE, false, []);
  const own = await crypto.subtle.generateKey(CURVE, true, ["deriveBits"]);
  const prefix = Uint8Array.of(VERSION, ...new Uint8Array(await crypto.subtle.exportKey("raw", own.publicKey)));

  const shared = await crypto.subtle.deriveBits({ name: "ECDH", public: publishers }, own.privateKey, 256);
  const material = await crypto.subtle.importKey("raw", shared, "HKDF", false, ["deriveBits"]);
  const info = Uint8Array.of(...new TextEncoder().encode(KEY_INFO), ...prefix);
  const bits = await crypto.subtle.deriveBits({ name: "HKDF", hash: "SHA-256", salt: fromHex(salt), info }, material, 256);

  return { prefix, cipher: await crypto.subtle.importKey("raw", bits, "AES-GCM", false, ["encrypt"]) };
}

/**
 * @param {CryptoKey} cipher
 * @param {number} number The last byte of the nonce.
 * @param {Bytes} plain
 */
async function encrypt(cipher, number, plain) {
  const iv = new Uint8Array(12);
  iv[11] = number;
  return new Uint8Array(await crypto.subtle.encrypt({ name: "AES-GCM", iv }, cipher, plain));
}

/**
 * @param {{key: string, salt: string}} lock
 * @param {object} head
 * @param {Bytes} [content] For a piece of a file.
 * @returns {Promise<Bytes>}
 */
export async function seal(lock, head, content) {
  const { prefix, cipher } = await newKey(lock);
  const piece = new Uint8Array(content ? FILE_PIECE_BYTES : HEAD_BYTES);
  piece.set(prefix);

  // Each part is laid out in its place with its padding, and then replaced by its ciphertext. That saves a copy of the content.
  const json = piece.subarray(PREFIX_BYTES, HEAD_BYTES - TAG_BYTES).fill(BLANK);
  json.set(new TextEncoder().encode(JSON.stringify(head)));
  piece.set(await encrypt(cipher, 0, json), PREFIX_BYTES);

  if (content) {
    piece.set(content, HEAD_BYTES);
    piece.set(await encrypt(cipher, 1, piece.subarray(HEAD_BYTES, HEAD_BYTES + CONTENT_BYTES)), HEAD_BYTES);
  }
  return piece;
}
