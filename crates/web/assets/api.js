// Requests to the program that serves the page. Changes need the secret word from `api/me`, which only this page can read.

/**
 * The user of this home and what they may do in the album, as `api/me` tells. `may`: what the role allows, as text. `word`: the
 * secret word. `largest`: size of the largest file that can be uploaded, in bytes.
 */
export const me = { user: null, role: "none", may: "", why: null, word: "", largest: Infinity };
/** Each role may do all that the ones before it may do. */
const ROLES = ["none", "viewer", "contributor", "curator", "owner"];
/** Whether the user has this role or a higher one. */
export const isAtLeast = (role) => ROLES.indexOf(me.role) >= ROLES.indexOf(role);
/** Contributors may remove what they put into the album, by adding or restoring it; curators may remove all. */
export const mayRemove = (image) => isAtLeast((image.restored_by ?? image.author) === me.user ? "contributor" : "curator");
/** Contributors may restore what they added or removed; curators may restore all. */
export const mayRestore = (image) => isAtLeast([image.author, image.removed_by].includes(me.user) ? "contributor" : "curator");

/** Loads a JSON object. Throws `{status, message, hint}`; status 0 means that there was no answer. */
export async function loadJson(path) {
  return readJson(await fetchOrThrow(path, { cache: "no-store" }));
}

export async function loadMe() {
  Object.assign(me, await loadJson("api/me"));
}

async function fetchOrThrow(path, options) {
  try {
    return await fetch(path, options);
  } catch (error) {
    if (error.name === "AbortError") throw { status: 0, message: "stopped", stopped: true };
    throw { status: 0, message: "nobody answers" };
  }
}

async function readJson(answer) {
  if (!answer.headers.get("content-type")?.startsWith("application/json")) {
    throw { status: answer.status, message: await answer.text() };
  }
  return throwIfError(await answer.json(), answer.status);
}

export function throwIfError(reply, status) {
  if (reply.error) throw { status, message: reply.error.message, hint: reply.error.hint };
  return reply;
}

const postOptions = (body, signal) => ({
  method: "POST",
  headers: { "content-type": "application/json", "calotype-word": me.word },
  body: JSON.stringify(body),
  signal,
});

export const postJson = async (path, body) => readJson(await fetchOrThrow(path, postOptions(body)));

/**
 * Asks for a change and returns the reply. If the change takes longer, the answer has one line of JSON for each report of progress,
 * with which `onProgress` is called, and the last line is the reply.
 */
export async function requestChange(change, onProgress, signal) {
  const answer = await fetchOrThrow("api/act", postOptions(change, signal));
  if (!answer.headers.get("content-type")?.startsWith("application/x-ndjson")) return readJson(answer);
  let unfinishedLine = "";
  let reply = null;
  const decoder = new TextDecoder();
  const reader = answer.body.getReader();
  try {
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const lines = (unfinishedLine + decoder.decode(chunk.value, { stream: true })).split("\n");
      unfinishedLine = lines.pop();
      for (const message of lines.map((line) => JSON.parse(line))) {
        if (message.doing) onProgress?.(message);
        else reply = message;
      }
    }
  } catch (error) {
    if (error.name === "AbortError") throw { status: 0, message: "stopped", stopped: true };
    reply = null;
  }
  if (!reply) throw { status: 0, message: "the answer broke off" };
  return throwIfError(reply, answer.status);
}

/** Uploads a file and returns the number by which it can be added. `onProgress` is called with the number of bytes sent so far. */
export function uploadFile(file, name, onProgress, signal) {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open("POST", `api/upload?${new URLSearchParams({ name })}`);
    request.setRequestHeader("content-type", "application/octet-stream");
    request.setRequestHeader("calotype-word", me.word);
    request.upload.onprogress = (event) => onProgress(event.loaded);
    request.onerror = () => reject({ status: 0, message: "the connection was lost", hint: "try again" });
    request.onabort = () => reject({ status: 0, message: "stopped", stopped: true });
    request.onload = () => {
      try {
        resolve(throwIfError(JSON.parse(request.responseText), request.status).upload);
      } catch (error) {
        const isRefusal = error.message && error.status;
        reject(isRefusal ? error : { status: request.status, message: request.responseText || "refused" });
      }
    };
    signal.addEventListener("abort", () => request.abort());
    request.send(file);
  });
}
