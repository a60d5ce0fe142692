// Requests to the program that serves the page.

import { editionQuery } from "./editions.js";
import { t } from "./language.js";
import { learnNames } from "./names.js";

/** @import { Commands, Reply, Routes } from "./types.js" */
/** @typedef {Record<string, string | number | boolean | null | undefined>} Query Null values are left out. */
/** @typedef {{onProgress?: (progress: import("./types.js").Progress) => unknown, signal?: AbortSignal, confirmSharing?: () => Promise<boolean>}} PostOptions */
/** @typedef {(question: any, loadFeeders: () => Promise<any>, confirmSharing?: () => Promise<boolean>) => Promise<boolean>} AskUser */

/** @type {AskUser} A page that cannot ask agrees to nothing. */
let askUser = async () => false;

/** @param {AskUser} ask */
export function askQuestionsWith(ask) {
  askUser = ask;
}

/**
 * A request that failed. `code` is that of the node's failure, or one of the page's own: `stopped` (by the request's signal),
 * `offline` (nobody answers), `ended` (this browser is not let in any more).
 */
export class ApiError extends Error {
  /** @param {{code: string, message: string, hint?: string, reason?: import("./known_failures.js").Reason, status?: number, reply?: any}} failure */
  constructor({ code, message, hint = "", reason, status = 0, reply = {} }) {
    super(message);
    // Views tell a stopped request as they would with `fetch`.
    this.name = code === "stopped" ? "AbortError" : "ApiError";
    this.code = code;
    this.hint = hint;
    this.reason = reason;
    this.status = status;
    /** The whole answer, which may say what was done before the failure. */
    this.reply = reply;
  }
}

/** Sends the event `trouble` when a request suggests that the node is gone or that this browser is shut out. */
export const requests = new EventTarget();

let secretWord = "";
/** Where the word can be read: `api/me` on a guest's page. */
let wordUrl = "api/home";

/** The secret that a change must carry in the header `calotype-word`. It changes when the node starts again. */
export const word = () => secretWord;

/** Reads the word again. Throws if the node does not answer, so it also tells whether the node is there. */
export const refreshWord = () => getJson(wordUrl);

/** @param {AbortSignal | null | undefined} signal */
function noAnswer(signal) {
  if (signal?.aborted) return new ApiError({ code: "stopped", message: "stopped" });
  requests.dispatchEvent(new Event("trouble"));
  return new ApiError({ code: "offline", message: t("There is no answer from calotype."), hint: t("Try again when it is back.") });
}

/** @type {(url: string, options: RequestInit) => Promise<Response>} */
const send = (url, options) => fetch(url, options).catch(() => Promise.reject(noAnswer(options.signal)));

/** @type {(reply: any, status: number) => any} */
function unlessFailure(reply, status) {
  if (reply?.error) throw new ApiError({ ...reply.error, status, reply });
  return reply;
}

/** @type {(response: Response, signal?: AbortSignal) => Promise<any>} */
async function readJson(response, signal) {
  const { status, headers } = response;
  const text = await response.text().catch(() => Promise.reject(noAnswer(signal)));
  const type = headers.get("content-type") ?? "";
  if (type.startsWith("application/json")) return unlessFailure(JSON.parse(text), status);
  // A reverse proxy answers so for a node that is gone.
  if ([502, 503, 504].includes(status)) throw noAnswer(signal);
  // The guard refuses in plain words, the node in JSON.
  const code = [401, 403, 404, 410].includes(status) ? "ended" : "refused";
  if (code === "ended") requests.dispatchEvent(new Event("trouble"));
  throw new ApiError({ code, status, message: (type.startsWith("text/plain") && text.trim()) || `refused with status ${status}` }); // untranslated
}

/** @type {(url: string, signal?: AbortSignal) => Promise<any>} */
async function getJson(url, signal) {
  const hasWord = /(^|\/)api\/(me|home)$/.test(url);
  // An album may be quit, so its `api/me` is no place to ask again.
  if (hasWord && !url.startsWith("albums/")) wordUrl = url;
  const reply = await readJson(await send(url, { signal }), signal);
  if (hasWord) secretWord = reply.word;
  if (hasWord) learnNames(reply.names, reply.user);
  return reply;
}

/**
 * Reads an answer that has a line of JSON for each report of progress. The last line is the reply.
 * @type {(body: ReadableStream<any>, options: PostOptions) => Promise<any>}
 */
async function readLines(body, { onProgress, signal }) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let unfinished = ""; ; ) {
    const chunk = await reader.read().catch(() => null);
    if (!chunk || chunk.done) throw noAnswer(signal);
    const lines = (unfinished + chunk.value).split("\n");
    unfinished = lines.pop() ?? "";
    for (const message of lines.filter(Boolean).map((line) => JSON.parse(line))) {
      if (!message.doing) return unlessFailure(message, 200);
      onProgress?.(message);
    }
  }
}

/** @typedef {{hash: string, album_ids?: string[], turn?: number | null, shows?: {hash: string, turn: number} | null}} Pictured */

/**
 * A picture's address changes with its turn, so that the browser asks again. Among all photos it also says that there is no turn,
 * since the album that gives the picture may have an older one.
 * @param {Pictured} image
 */
export const turnInAddress = (image) => (image.shows ?? image).turn || (image.album_ids ? 0 : null);

export const undecidedText = () => t("No edit of this photo hides all that members have hidden. Choose one of its versions in the details.");

/**
 * Throws if the photo has no picture, because its edits are in conflict.
 * @param {{shows?: {undecided?: boolean} | null}} image
 */
export function requirePicture({ shows }) {
  if (shows?.undecided) throw new ApiError({ code: "usage", message: undecidedText() });
}

/** The routes of one album, or those without an album. */
export class Api {
  /** @param {string | null} id */
  constructor(id) {
    this.id = id;
  }

  get isAll() {
    return this.id === "all";
  }

  /**
   * The routes of the album that a tile among all photos is of.
   * @param {{album_ids?: string[]}} tile
   * @returns {Api}
   */
  of({ album_ids: albums }) {
    return albums ? new Api(albums[0]) : this;
  }

  /**
   * @param {string} path
   * @param {Query} [query]
   */
  url(path, query) {
    const given = Object.entries({ ...editionQuery(path, query), ...query }).filter(([, value]) => value !== null && value !== undefined);
    const search = String(new URLSearchParams(given.map(([name, value]) => [name, String(value)])));
    return `${this.id ? `albums/${encodeURIComponent(this.id)}/` : ""}${path}${search && `?${search}`}`;
  }

  /**
   * The address of an image's picture, or of the version that it shows.
   * @param {"small" | "large"} size
   * @param {Pictured} image
   * @param {Query} [query]
   */
  picture(size, image, query) {
    return this.of(image).url(`${size}/${(image.shows ?? image).hash}`, { turn: turnInAddress(image), ...query });
  }

  /**
   * @template {keyof Routes} Path
   * @param {Path} path
   * @param {Query} [query]
   * @param {AbortSignal} [signal]
   * @returns {Promise<Routes[Path]>}
   */
  get(path, query, signal) {
    return getJson(this.url(path, query), signal);
  }

  /**
   * @template {keyof Routes} Path
   * @param {Path} path
   * @param {unknown} json
   * @param {PostOptions} [options]
   * @returns {Promise<Routes[Path]>}
   */
  post(path, json, options) {
    return this.#post(path, json, options);
  }

  /**
   * The node answers a request that would reveal something with a question. After a yes, the request is sent again.
   * @param {string} path
   * @param {unknown} json
   * @param {PostOptions} [options]
   * @returns {Promise<any>}
   */
  async #post(path, json, options = {}) {
    const reply = await this.#postOnce(path, json, options);
    const { agreed, uncovered } = reply ?? {};
    if (!agreed) return reply;

    const isYes = await askUser(reply, () => this.run("feeders"), options.confirmSharing);
    if (!isYes) throw new ApiError({ code: "stopped", message: uncovered.length ? t("Nothing was changed.") : t("Nothing was shared.") });
    return this.#post(path, Object.assign({}, json, { agreed }), options);
  }

  /**
   * @param {string} path
   * @param {unknown} json
   * @param {PostOptions} options
   * @returns {Promise<any>}
   */
  async #postOnce(path, json, options) {
    const { signal } = options;
    const attempt = (/** @type {string} */ sentWord) => {
      const headers = { "content-type": "application/json", "calotype-word": sentWord };
      return send(this.url(path), { method: "POST", headers, body: JSON.stringify(json), signal });
    };
    const firstWord = secretWord;
    let response = await attempt(firstWord);
    if (response.status === 403) {
      // A request with an outdated word never reached the node, so it is safe to send it again.
      await refreshWord();
      if (secretWord !== firstWord) response = await attempt(secretWord);
    }
    const hasLines = response.headers.get("content-type")?.startsWith("application/x-ndjson");
    return hasLines && response.body ? readLines(response.body, options) : readJson(response, signal);
  }

  /**
   * Runs one of the commands that the server allows a page.
   * @template {keyof Commands} Name
   * @template {object} Fields
   * @param {Name} command
   * @param {Fields} [fields]
   * @param {import("./types.js").ImageId[] | null} [images]
   * @param {PostOptions} [options]
   * @returns {Promise<Reply<Name, Fields> & {commands: string[]}>} `commands` has the ids for an undo.
   */
  run(command, fields, images, options) {
    return this.#post("api/command", { command, fields, images: images?.map(({ hash, name }) => ({ hash, name })) }, options);
  }
}

/** The routes without an album. */
export const home = new Api(null);

/** The routes that list, search and map all albums. */
export const allAlbums = new Api("all");

/** @param {string | null} id Null on a guest's page, which knows one album only. */
export const albumApi = (id) => new Api(id);
