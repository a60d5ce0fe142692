// The cryptography of a published album, as docs/internals/protocol.md describes it under "Published albums".

import { recall, remember } from "../core/memory.js";
import { Problem } from "./problems.js";

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

const VERSION = 1;
/** Where the fields of a root's head begin, and where it ends. */
const HEAD = { rounds: 1, keyCheck: 5, passwordCheck: 13, end: 21 };
const [CHECK_BYTES, NONCE_BYTES, KEY_BYTES] = [8, 12, 32];
/** The head is not vouched for until the password is stretched, so it could ask for hours of work. */
const ROUNDS_MAX = 10_000_000;

const utf8 = (/** @type {string} */ text) => new TextEncoder().encode(text);
const toHex = (/** @type {ArrayBuffer | Bytes} */ bytes) => Array.from(new Uint8Array(bytes), (byte) => byte.toString(16).padStart(2, "0")).join("");
const fromHex = (/** @type {string} */ hex) => Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));

/** @type {(secret: Bytes, how: HkdfParams | Pbkdf2Params, length: number) => Promise<string>} */
async function derive(secret, how, length) {
  const key = await crypto.subtle.importKey("raw", secret, how.name, false, ["deriveBits"]);
  return toHex(await crypto.subtle.deriveBits(how, key, 8 * length));
}

/** @type {(secret: string, purpose: string, length: number) => Promise<string>} */
function hkdf(secret, purpose, length) {
  const info = utf8(`calotype published ${VERSION} ${purpose}`); // untranslated
  return derive(fromHex(secret), { name: "HKDF", hash: "SHA-256", salt: new Uint8Array(), info }, length);
}

/** The file that has a piece. @param {string} id @param {number} number */
export async function pieceName(id, number) {
  const hex = toHex(await crypto.subtle.digest("SHA-256", utf8(`${id}/${number}`)));
  return `${hex[0]}/${hex.slice(1, 32)}`;
}

export class Keys {
  #link;
  #password;
  /** @type {CryptoKey | null} */
  #files = null;

  /** @param {string} link The link's key, in hex. @param {string} password Empty if none was typed. */
  constructor(link, password) {
    this.#link = link;
    this.#password = password.trim().normalize("NFC");
  }

  /** The first root that opens gives the key for all files. @param {Bytes} file */
  async openRoot(file) {
    const head = file.slice(0, HEAD.end);
    const key = this.#files ?? (await this.#keyFor(head));
    const plain = await decrypt(key, file.subarray(HEAD.end), head);
    this.#files = key;
    return plain;
  }

  /** @param {string} name @param {Bytes} file */
  openPiece(name, file) {
    return decrypt(/** @type {CryptoKey} */ (this.#files), file, utf8(name));
  }

  /** @param {Bytes} head */
  async #keyFor(head) {
    if (head.length < HEAD.end || head[0] !== VERSION) throw new Problem("changed");
    const rounds = new DataView(head.buffer).getUint32(HEAD.rounds);
    if (rounds > ROUNDS_MAX) throw new Problem("changed");
    const [keyCheck, passwordCheck] = [HEAD.keyCheck, HEAD.passwordCheck].map((at) => toHex(head.subarray(at, at + CHECK_BYTES)));
    if ((await hkdf(this.#link, "link", CHECK_BYTES)) !== keyCheck) throw new Problem("key");
    const memory = `password.${keyCheck}`;
    const stretched = rounds ? ((await this.#stretch(rounds)) ?? recall(memory) ?? "") : "";
    const secret = this.#link + stretched;
    if ((await hkdf(secret, "password", CHECK_BYTES)) !== passwordCheck) throw new Problem(rounds ? "password" : "changed");
    // Without the link's key, which the page never stores, this opens nothing and does not help to guess the password.
    if (rounds) remember(memory, stretched);
    return crypto.subtle.importKey("raw", fromHex(await hkdf(secret, "files", KEY_BYTES)), "AES-GCM", false, ["decrypt"]);
  }

  /** @param {number} iterations */
  #stretch(iterations) {
    const how = { name: "PBKDF2", hash: "SHA-256", salt: fromHex(this.#link), iterations };
    return this.#password ? derive(utf8(this.#password), how, KEY_BYTES) : null;
  }
}

/** @type {(key: CryptoKey, sealed: Bytes, additionalData: Bytes) => Promise<Bytes>} */
async function decrypt(key, sealed, additionalData) {
  const how = { name: "AES-GCM", iv: sealed.subarray(0, NONCE_BYTES), additionalData };
  const plain = await crypto.subtle.decrypt(how, key, sealed.subarray(NONCE_BYTES)).catch(() => null);
  if (!plain) throw new Problem("changed");
  return new Uint8Array(plain);
}
