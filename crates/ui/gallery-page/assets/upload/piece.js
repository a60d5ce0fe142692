// Sends one piece of a file. It uses XMLHttpRequest, because `fetch` does not tell how much has gone out.

import { ApiError, word } from "../core/api.js";
import { t } from "../core/language.js";

/** A connection that takes no byte for so long is given up. A phone that has left its network gets no error. */
const STALL_MS = 40_000;

/**
 * Resolves to the number of bytes of the file that the server has now.
 * @param {string} url
 * @param {ArrayBuffer} bytes
 * @param {{onProgress: (sent: number) => unknown, signal: AbortSignal}} options
 * @returns {Promise<number>}
 */
export function sendPiece(url, bytes, { onProgress, signal }) {
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    const abort = () => request.abort();
    let timer = setTimeout(abort, STALL_MS);
    request.upload.onprogress = ({ loaded }) => {
      clearTimeout(timer);
      timer = setTimeout(abort, STALL_MS);
      onProgress(loaded);
    };
    request.onloadend = () => {
      clearTimeout(timer);
      signal.removeEventListener("abort", abort);
      const { status, response } = request;
      if (response?.file) resolve(response.file.received);
      else if (response?.error) reject(new ApiError({ ...response.error, status }));
      // Whoever has answered is not calotype, or does not know the word. The next request finds out.
      else reject(new ApiError({ code: status ? "cut" : "offline", status, message: t("Sending was refused with status {status}.", { status }) }));
    };
    signal.addEventListener("abort", abort);
    request.open("POST", url);
    request.responseType = "json";
    request.setRequestHeader("content-type", "application/octet-stream");
    request.setRequestHeader("calotype-word", word());
    request.send(bytes);
  });
}
