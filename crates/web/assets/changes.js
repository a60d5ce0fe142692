// The changes that the user can make to images, and undo.

import { changeShownImages, reload, state } from "./album.js";
import { isAtLeast, mayRemove, mayRestore, postJson, requestChange } from "./api.js";
import { clearChoice } from "./choice.js";
import { showLastingNotice, showNotice } from "./news.js";
import { $, cleanText, countText, imagesText } from "./text.js";

const imageIds = (images) => images.map(({ hash, name }) => ({ hash, name }));

/** Changes from this page that can be undone, the last one at the end. Each is a list of ids of commands. */
const undoableChanges = [];

/** Shows why a change failed. `text`: what was not done. */
export function showError(error, text) {
  const reason = error.hint ? `${error.message}; ${error.hint}` : error.message;
  showNotice(error.stopped ? "Stopped; what is done stays" : `${text}: ${reason}`);
}

/**
 * Shows a notice about a change, with a button to undo it. `reply`: what the server answered to the change. Its `commands` can be
 * undone, and `failed` has the images that were not changed.
 */
export function showChange(reply, text, buttonLabel = "Undo") {
  const failures = reply.failed.map((image) => `${cleanText(image.name, 60)}: ${image.message}`);
  const more = failures.length > 2 ? ` and ${failures.length - 2} more` : "";
  const failureText = failures.length ? `not done: ${failures.slice(0, 2).join(", ")}${more}` : "";
  const button = reply.commands.length ? { label: buttonLabel, run: () => undo(reply.commands) } : null;
  if (button) undoableChanges.push(reply.commands);
  showNotice([text, failureText].filter(Boolean).join(" · "), button);
}

export async function undo(commands = undoableChanges.at(-1)) {
  if (!commands) return showNotice("There is nothing to undo");
  const index = undoableChanges.indexOf(commands);
  if (index >= 0) undoableChanges.splice(index, 1);
  try {
    const reply = await requestChange({ do: "undo", commands });
    // The notice offers to redo, but Ctrl-Z must undo the change before. So the entry that `showChange` made is taken off again.
    showChange(reply, reply.did ? `Undone: ${reply.did}` : "Nothing was left to undo", "Redo");
    if (reply.commands.length) undoableChanges.pop();
  } catch (error) {
    showError(error, "Not undone");
  }
  reload();
}

/** Gives the images 0 to 5 stars, or takes the user's rating back if `stars` is null. The page shows it before the server answers. */
export async function rate(images, stars) {
  if (!isAtLeast("viewer") || state.showsTrash || !images.length) return;
  const ratingsBefore = new Map(images.map((image) => [image.hash, image.rating]));
  changeShownImages(images, (image) => ({ ...image, rating: { ...image.rating, mine: stars } }));
  const starsText = stars === null ? "No stars" : "★".repeat(stars) || "0 stars";
  try {
    showChange(await requestChange({ do: "rate", images: imageIds(images), stars }), `${starsText} for ${imagesText(images)}`);
  } catch (error) {
    changeShownImages(images, (image) => ({ ...image, rating: ratingsBefore.get(image.hash) ?? image.rating }));
    showError(error, "Not rated");
  }
}

/** Which images were removed or restored, with the other files of their stacks. */
function doneText(images, { done }) {
  if (done <= images.length) return images.length === 1 ? imagesText(images) : countText(done, "picture");
  return `${imagesText(images)}, with ${countText(done - images.length, "more file")}`;
}

/** Removes those images that the user may remove. Returns whether that worked. */
export async function remove(images) {
  const removable = images.filter(mayRemove);
  if (!removable.length || state.showsTrash) return false;
  try {
    const reply = await requestChange({ do: "remove", images: imageIds(removable), stacks: true });
    clearChoice();
    showChange(reply, `Removed ${doneText(removable, reply)}`);
    reload();
    return true;
  } catch (error) {
    showError(error, "Not removed");
    return false;
  }
}

/** Brings back from the trash those images that the user may restore. If there are none, the refusal tells who can. */
export async function restore(chosen) {
  const images = chosen.some(mayRestore) ? chosen.filter(mayRestore) : chosen;
  if (!images.length) return;
  try {
    const reply = await requestChange({ do: "restore", images: imageIds(images), stacks: true });
    clearChoice();
    showChange(reply, `Brought back ${doneText(images, reply)}`);
    reload();
  } catch (error) {
    showError(error, "Not brought back");
  }
}

/** Lets the browser download the originals, with its own display of the progress. `stacks`: with what lies beneath them. */
export async function download(images, stacks = true) {
  if (!images.length || state.showsTrash) return;
  try {
    const { path, missing } = await postJson("api/download", { images: imageIds(images), stacks });
    const link = document.createElement("a");
    link.href = path;
    link.download = "";
    link.click();
    const missingNames = missing.slice(0, 5).map((name) => cleanText(name, 60));
    if (missing.length) showNotice(`Not here yet, so left out: ${missingNames.join(", ")}`);
  } catch (error) {
    showError(error, "Not downloaded");
  }
}

/** Adds a filtered version of each image, and shows the progress. */
export async function addVersions(images, recipe) {
  const stop = new AbortController();
  const stopButton = { label: "Stop", run: () => stop.abort() };
  const showProgress = ({ done, total }) => {
    const progressText = total > 1000 ? `${Math.floor((done / total) * 100)} %` : `${done} of ${total}`;
    showLastingNotice(`Filtering ${progressText}`, stopButton);
  };
  showLastingNotice(`Filtering ${imagesText(images)}`, stopButton);
  try {
    const reply = await requestChange({ do: "filter", images: imageIds(images), recipe }, showProgress, stop.signal);
    const madeText = reply.done ? `Made ${countText(reply.done, "version")}` : "";
    const oldText = reply.already.length ? `${countText(reply.already.length, "version")} were here already` : "";
    showChange(reply, [madeText, oldText].filter(Boolean).join(" · "));
    clearChoice();
    reload();
  } catch (error) {
    showError(error, "Not filtered");
  }
}

$("notice-button").onclick = () => $("notice-button").run?.();
