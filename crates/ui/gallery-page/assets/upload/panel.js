// The one panel that tells of uploads: how far they are, how they ended, and that one broke off.

import { button, fill, h, icon } from "../core/dom.js";
import { errorText, noteUndoable, undo } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { bytes, listed } from "../core/text.js";

/** @typedef {import("./sending.js").Sending} Sending */
/** @typedef {import("./sending.js").Wish} Wish */
/** @typedef {import("../core/dom.js").Child} Child */

/** Most files that a list names. */
const LISTED_MAX = 200;
/** How long the panel stays after a plain success: as long as a toast with a button. */
const SUCCESS_MS = 12_000;
/** Failures that sending the file again would not mend. */
const LASTING = ["not_an_image", "damaged", "too_large", "usage", "denied", "unreadable"];

/** Only the title is read aloud, and it changes seldom. */
const title = h("h2", { "aria-live": "polite" });
const [mark, body] = [h("span", { class: "upload-mark" }), h("div", { class: "upload-body" })];
const corner = h("span");
const audience = h("p", { class: "upload-audience", hidden: true });
const panel = h("section", { class: "upload-panel", "aria-label": t("Upload") }, h("header", null, mark, title, corner), body);

const close = () => panel.remove();
let closing = 0;

/** It stays while it is in use, or nobody can see it. */
function closeSoon() {
  closing = setTimeout(() => (document.hidden || panel.matches(":hover, :focus-within") ? closeSoon() : close()), SUCCESS_MS);
}

/** @type {(iconName: string, text: string, action: HTMLElement, ...children: Child[]) => void} */
function show(iconName, text, action, ...children) {
  clearTimeout(closing);
  const hadFocus = panel.contains(document.activeElement);
  if (!panel.isConnected) document.body.append(panel);
  fill(mark, icon(iconName));
  fill(title, text);
  fill(corner, action);
  fill(body, children);
  if (hadFocus) action.focus();
}

/** @type {(onClose?: () => unknown) => HTMLElement} */
const closeButton = (onClose) => button({ label: t("Close"), icon: "close", kind: "plain", iconOnly: true, onClick: () => (close(), onClose?.()) });

/** Sets the line that says who sees the files. It stays with the progress and with the summary. @param {string[]} sentences */
export function showAudience(sentences) {
  fill(audience, sentences.join(" "));
  audience.hidden = sentences.length === 0;
}

/** @param {Sending} sending */
export function showProgress(sending) {
  const [bar, detail] = [h("progress", { "aria-label": t("Sent") }), h("p", { class: "muted upload-numbers" })];
  const stop = button({ label: t("Stop"), kind: "plain", onClick: () => sending.stop() });
  show("upload", "", stop, bar, detail, audience);
  const update = () => {
    const { state, total, progress, known, failed } = sending;
    const isWaiting = state === "waiting" && !sending.isStopped;
    const heading = sending.isStopped ? t("Stopping…") : isWaiting ? t("Waiting for the connection…") : tn(total.files, "Adding {n} file", "Adding {n} files");
    if (title.textContent !== heading) {
      fill(title, heading);
      fill(mark, icon(isWaiting ? "offline" : "upload"));
    }
    bar.value = total.bytes ? progress.bytes / total.bytes : 0;
    const numbers = [[progress.files, total.files], [bytes(progress.bytes), bytes(total.bytes)]].map(([done, all]) => t("{done} of {all}", { done, all })).join(" · ");
    const others = [known.length && t("{n} already there", { n: known.length }), failed.length && t("{n} not added", { n: failed.length })].filter(Boolean);
    const note = isWaiting ? t("It will go on where it was.") : others.join(" · ") || t("Keep this page open.");
    fill(detail, numbers, h("br"), note);
  };
  sending.addEventListener("change", () => sending.state !== "done" && update());
  update();
}

/** @type {<Entry>(label: string, entries: Entry[], render: (entry: Entry) => Child) => HTMLElement} */
const list = (label, entries, render) =>
  h(
    "ul",
    { class: "upload-list", tabindex: "0", "aria-label": label },
    entries.slice(0, LISTED_MAX).map((entry) => h("li", null, render(entry))),
    entries.length > LISTED_MAX && h("li", { class: "muted" }, t("and {n} more", { n: entries.length - LISTED_MAX })),
  );

/**
 * @param {Sending} sending
 * @param {(wishes: Wish[]) => unknown} send
 */
export function showSummary({ added, known, failed, unread, left, undoable, albumNames }, send) {
  const changes = [...undoable.values()];
  changes.forEach(noteUndoable);
  const undoAll = async () => {
    close();
    for (const change of changes) await undo(change);
    document.dispatchEvent(new Event("photos-added"));
  };
  const again = failed.flatMap(({ wish, code }) => (wish && !LASTING.includes(code) ? [wish] : []));
  const sampled = known.flatMap(({ bySamples }) => (bySamples ? [{ ...bySamples, readsWhole: true }] : []));
  const isFull = failed.some(({ code }) => code === "disk_full");
  const buttons = [
    changes.length > 0 && button({ label: t("Undo"), onClick: undoAll }),
    again.length > 0 && button({ label: t("Try again"), kind: "primary", onClick: () => send(again) }),
  ].filter(Boolean);
  const nothing = known.length && !failed.length && !left ? t("Nothing new to add") : t("Nothing was added");
  show(
    failed.length ? "warning" : "check",
    added ? tn(added, "Added {n} file", "Added {n} files") : nothing,
    closeButton(),
    albumNames.size > 0 && h("p", null, t("Added to {albums}", { albums: listed([...albumNames]) })),
    added > 0 && audience,
    left > 0 && h("p", { class: "muted" }, tn(left, "You stopped it: {n} file was not sent.", "You stopped it: {n} files were not sent.")),
    known.length > 0 &&
      h(
        "details",
        null,
        h("summary", null, tn(known.length, "{n} file was in the album already", "{n} files were in the album already")),
        list(t("In the album already"), known, ({ name }) => h("bdi", null, name)),
        sampled.length > 0 && [
          h("p", { class: "muted" }, t("Long videos were compared by their size and by samples.")),
          button({ label: t("Compare them whole"), onClick: () => send(sampled) }),
        ],
      ),
    unread.size > 0 &&
      h(
        "details",
        null,
        h("summary", null, tn(unread.size, "Captions and tags of {n} file were not imported", "Captions and tags of {n} files were not imported")),
        list(t("Not understood"), [...unread], (line) => h("bdi", null, line)),
      ),
    failed.length > 0 && [
      h("p", { class: "problem" }, tn(failed.length, "{n} file was not added", "{n} files were not added")),
      isFull && h("p", { class: "problem" }, t("There is no space left on the disk.")),
      list(t("Not added"), failed, (failure) => [h("bdi", null, failure.name), h("small", { class: "muted" }, errorText(failure))]),
    ],
    buttons.length > 0 && h("div", { class: "row" }, buttons),
  );
  if (!(left || failed.length || unread.size || sampled.length)) closeSoon();
}

/**
 * A page cannot keep files over a reload, so the user has to choose them again.
 * @param {number} left
 * @param {{onChoose: () => unknown, onClose: () => unknown}} actions
 */
export function showBrokenOff(left, { onChoose, onClose }) {
  show(
    "upload",
    t("An upload was interrupted"),
    closeButton(onClose),
    h("p", { class: "muted" }, tn(left, "{n} file is missing.", "{n} files are missing."), " ", t("Choose all the same ones again: what has arrived is not sent twice.")),
    h("div", { class: "row" }, button({ label: t("Choose them again"), kind: "primary", onClick: onChoose })),
  );
  return () => title.textContent === t("An upload was interrupted") && close();
}
