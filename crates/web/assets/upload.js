// Uploads photos that are dropped on the page, pasted or chosen. They are sent one after the other and added to the album in groups.
// Those that fail are listed and can be sent again.

import { reload, state } from "./album.js";
import { isAtLeast, me, requestChange, uploadFile } from "./api.js";
import { showChange } from "./changes.js";
import { announce, showNotice } from "./news.js";
import { $, cleanText, countText, makeElement, sizeText } from "./text.js";

const GROUP_FILES_MAX = 64; // files that are added to the album together
const GROUP_BYTES_MAX = 1e9; // a group is also added as soon as it has this many bytes
const FAILURES_LISTED_MAX = 20; // failed files that are listed by name
const PHOTO_NAME =
  /\.(jpe?g|png|gif|webp|bmp|tiff?|hei[cf]|hif|avif|jxl|dng|cr[23w]|nef|nrw|arw|raf|orf|rw2|pef|srw|mrw|x3f|mp4|m4v|mov|3gp|avi|mkv|webm|m2?ts|mpe?g|vob|[mt]od|wmv|flv|dv|psd|jp2|mxf|ogv)$/i;

/** The upload in progress, if any. New files are added to its end. */
let currentUpload = null;
/** The files that were found in dropped folders. Of these the server leaves out what was removed from the album. */
const filesOfFolders = new WeakSet();

const makeUpload = (files) => ({
  files: [...files],
  bytes: totalBytes(files),
  fileIndex: 0, // of the file that is being sent
  sentBytes: 0, // of the files before that one
  group: [], // files that were sent but not added yet, each `{file, number}`; the server knows the file by its number
  addedCount: 0,
  alreadyCount: 0, // files that the album had already
  commands: [], // ids of the commands that added the files, to undo them
  failures: [], // each `{file, status, message, hint}`
  stop: new AbortController(),
});

/** Starts to upload files, or adds them to the upload in progress. */
export function startUpload(files) {
  if (!files.length || !isAtLeast("contributor") || state.showsTrash) return;
  if (currentUpload) {
    currentUpload.files.push(...files);
    currentUpload.bytes += totalBytes(files);
    return;
  }
  currentUpload = makeUpload(files);
  $("retry-upload-button").hidden = true;
  $("stop-upload-button").textContent = "Stop";
  $("upload-panel").hidden = false;
  announce(`Adding ${countText(files.length, "picture")}`);
  sendFiles(currentUpload).finally(() => {
    const finished = currentUpload;
    currentUpload = null;
    showResult(finished);
  });
}

const totalBytes = (files) => files.reduce((bytes, file) => bytes + file.size, 0);

async function sendFiles(upload) {
  const { signal } = upload.stop;
  for (; upload.fileIndex < upload.files.length && !signal.aborted; upload.fileIndex++) {
    const file = upload.files[upload.fileIndex];
    if (upload.group.length && filesOfFolders.has(upload.group[0].file) !== filesOfFolders.has(file)) await addGroup(upload);
    const onProgress = (fileBytes) => showProgress(upload, fileBytes);
    onProgress(0);
    try {
      if (file.size > me.largest) throw { message: `it has more than ${sizeText(me.largest)}`, hint: "make it smaller first" };
      const number = await uploadFile(file, file.name, onProgress, signal);
      upload.group.push({ file, number });
    } catch (error) {
      if (!error.stopped) upload.failures.push({ file, ...error });
    }
    upload.sentBytes += file.size;
    const groupBytes = totalBytes(upload.group.map(({ file }) => file));
    if (upload.group.length >= GROUP_FILES_MAX || groupBytes >= GROUP_BYTES_MAX) await addGroup(upload);
  }
  // Files that have arrived are added even if the user stopped the rest.
  if (upload.group.length) await addGroup(upload);
}

/** Adds the files of the current group to the album. */
async function addGroup(upload) {
  const group = upload.group.splice(0);
  const uploads = group.map(({ number }) => number);
  const onProgress = ({ done }) => {
    $("upload-status").textContent = `Adding ${upload.addedCount + done} of ${upload.files.length}`;
  };
  try {
    const reply = await requestChange({ do: "add", uploads, from_folder: filesOfFolders.has(group[0].file) }, onProgress);
    upload.addedCount += reply.done;
    upload.alreadyCount += reply.already.length;
    upload.commands.unshift(...reply.commands);
    for (const failure of reply.failed) {
      const failedFile = group.find(({ file }) => file.name.normalize() === failure.name.normalize())?.file;
      upload.failures.push({ ...failure, file: failedFile });
    }
    reload();
  } catch (error) {
    upload.failures.push(...group.map(({ file }) => ({ file, ...error })));
  }
}

/** Shows how far the upload is. `fileBytes`: how much of the current file was sent. */
function showProgress(upload, fileBytes) {
  const fileCount = upload.files.length;
  const countedText = `Sending ${upload.fileIndex + 1} of ${fileCount} · ${sizeText(upload.bytes)}`;
  $("upload-status").textContent = fileCount === 1 ? `Sending ${cleanText(upload.files[0].name, 60)}` : countedText;
  $("upload-progress").hidden = false;
  $("upload-progress").value = upload.bytes ? Math.min(1, (upload.sentBytes + fileBytes) / upload.bytes) : 1;
  listFailures(upload.failures);
}

function listFailures(failures) {
  const lines = failures.slice(0, FAILURES_LISTED_MAX).map((failure) => {
    const name = makeElement("bdi", "", cleanText(failure.file?.name ?? failure.name, 60));
    const reason = [failure.message, failure.hint].filter(Boolean).join("; ");
    const line = makeElement("li");
    line.append(name, `: ${cleanText(reason)}`);
    return line;
  });
  const hiddenCount = failures.length - FAILURES_LISTED_MAX;
  if (hiddenCount > 0) lines.push(makeElement("li", "", `and ${hiddenCount} more`));
  $("failed-files").replaceChildren(...lines);
}

function showResult({ addedCount, alreadyCount, commands, failures }) {
  const alreadyText = alreadyCount ? `${alreadyCount} ${alreadyCount === 1 ? "was" : "were"} here already` : "";
  const addedText = addedCount || !alreadyCount ? `Added ${countText(addedCount, "picture")}` : "";
  if (addedCount || alreadyCount) {
    const noFailures = []; // they are listed in the panel
    showChange({ commands, failed: noFailures }, [addedText, alreadyText].filter(Boolean).join(" · "));
  } else if (!failures.length) {
    showNotice("Nothing was added");
  }
  $("upload-panel").hidden = !failures.length;
  if (!failures.length) return;
  $("upload-progress").hidden = true;
  $("upload-status").textContent = `Not added: ${countText(failures.length, "file")}`;
  announce($("upload-status").textContent);
  listFailures(failures);
  // Only offer to send files again that failed because of the connection (0), because the server had deleted them already (404), or
  // because it was busy (503). A file that is no picture would fail again.
  const mayWorkLater = ({ file, status }) => file && [0, 404, 503].includes(status);
  const retryFiles = failures.filter(mayWorkLater).map(({ file }) => file);
  $("retry-upload-button").hidden = !retryFiles.length;
  $("retry-upload-button").onclick = () => startUpload(retryFiles);
  $("stop-upload-button").textContent = "Close";
}

$("stop-upload-button").onclick = () => {
  if (currentUpload) currentUpload.stop.abort();
  else $("upload-panel").hidden = true;
};
$("add-button").onclick = () => $("file-input").click();
$("file-input").onchange = () => {
  startUpload([...$("file-input").files]);
  $("file-input").value = "";
};

/** The photos and videos in a dropped folder and the folders below it. */
async function filesInFolder(entry) {
  if (entry.isFile) {
    const file = await new Promise((resolve) => entry.file(resolve, () => resolve(null)));
    if (file) filesOfFolders.add(file);
    return file && PHOTO_NAME.test(file.name) && !file.name.startsWith(".") ? [file] : [];
  }
  const [reader, files] = [entry.createReader(), []];
  for (;;) {
    // Each call returns only some of the entries (Chrome: 100), and the last one returns none.
    const entries = await new Promise((resolve) => reader.readEntries(resolve, () => resolve([])));
    if (!entries.length) return files;
    for (const childEntry of entries) files.push(...(await filesInFolder(childEntry)));
  }
}

async function uploadDropped(event) {
  const items = [...event.dataTransfer.items].filter((item) => item.kind === "file");
  // The browser empties `items` when this function waits for the first time, so all are read before.
  const droppedFiles = items.map((item) => ({ entry: item.webkitGetAsEntry?.(), file: item.getAsFile() }));
  const files = [];
  for (const { entry, file } of droppedFiles) {
    if (entry?.isDirectory) files.push(...(await filesInFolder(entry)));
    else if (file) files.push(file);
  }
  if (files.length) startUpload(files);
  else showNotice("There is no photo in it");
}

const hasFiles = (event) => isAtLeast("contributor") && !state.showsTrash && [...(event.dataTransfer?.types ?? [])].includes("Files");
addEventListener("dragover", (event) => {
  if (!event.dataTransfer?.types.includes("Files")) return;
  // Otherwise the browser would leave the page and open the file.
  event.preventDefault();
  event.dataTransfer.dropEffect = hasFiles(event) ? "copy" : "none";
  $("drop-hint").hidden = !hasFiles(event);
});
addEventListener("dragleave", (event) => {
  if (!event.relatedTarget) $("drop-hint").hidden = true;
});
addEventListener("drop", (event) => {
  event.preventDefault();
  $("drop-hint").hidden = true;
  if (hasFiles(event)) uploadDropped(event);
});
