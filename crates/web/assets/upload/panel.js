// The one panel that tells of uploads: how far they are, how they ended, and that one broke off.

import { button, fill, h, icon } from "../core/dom.js";
import { errorText, noteUndoable, undo } from "../core/feedback.js";
import { bytes, count } from "../core/text.js";

/** @typedef {import("./sending.js").Sending} Sending */
/** @typedef {import("./sending.js").Wish} Wish */
/** @typedef {import("../core/dom.js").Child} Child */

/** Most files that a list names. */
const LISTED_MAX = 200;
/** Failures that sending the file again would not mend. */
const LASTING = ["not_an_image", "damaged", "too_large", "usage", "denied", "unreadable"];

/** Only the title is read aloud, and it changes seldom. */
const title = h("h2", { "aria-live": "polite" });
const [mark, body] = [h("span", { class: "upload-mark" }), h("div", { class: "upload-body" })];
const corner = h("span");
const panel = h("section", { class: "upload-panel", "aria-label": "Upload" }, h("header", null, mark, title, corner), body);

const close = () => panel.remove();

/** @type {(iconName: string, text: string, action: HTMLElement, ...children: Child[]) => void} */
function show(iconName, text, action, ...children) {
  const hadFocus = panel.contains(document.activeElement);
  if (!panel.isConnected) document.body.append(panel);
  fill(mark, icon(iconName));
  fill(title, text);
  fill(corner, action);
  fill(body, children);
  if (hadFocus) action.focus();
}

/** @type {(onClose?: () => unknown) => HTMLElement} */
const closeButton = (onClose) => button({ label: "Close", icon: "close", kind: "plain", iconOnly: true, onClick: () => (close(), onClose?.()) });

/** @param {Sending} sending */
export function showProgress(sending) {
  const [bar, detail] = [h("progress", { "aria-label": "Sent" }), h("p", { class: "muted upload-numbers" })];
  const stop = button({ label: "Stop", kind: "plain", onClick: () => sending.stop() });
  show("upload", "", stop, bar, detail);
  const update = () => {
    const { state, total, progress, known, failed } = sending;
    const isWaiting = state === "waiting" && !sending.isStopped;
    const heading = sending.isStopped ? "Stopping…" : isWaiting ? "Waiting for the connection…" : `Adding ${count(total.files, "file")}`;
    if (title.textContent !== heading) {
      fill(title, heading);
      fill(mark, icon(isWaiting ? "offline" : "upload"));
    }
    bar.value = total.bytes ? progress.bytes / total.bytes : 0;
    const numbers = `${progress.files} of ${total.files} · ${bytes(progress.bytes)} of ${bytes(total.bytes)}`;
    const others = [known.length && `${known.length} already there`, failed.length && `${failed.length} not added`].filter(Boolean);
    const note = isWaiting ? "It will go on where it was." : others.join(" · ") || "Keep this page open.";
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
    entries.length > LISTED_MAX && h("li", { class: "muted" }, `and ${entries.length - LISTED_MAX} more`),
  );

/**
 * @param {Sending} sending
 * @param {(wishes: Wish[]) => unknown} send
 */
export function showSummary({ added, known, failed, unsure, unread, left, undoable }, send) {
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
    changes.length > 0 && button({ label: "Undo", onClick: undoAll }),
    again.length > 0 && button({ label: "Try again", kind: "primary", onClick: () => send(again) }),
  ].filter(Boolean);
  const nothing = known.length && !failed.length && !left ? "Nothing new to add" : "Nothing was added";
  show(
    failed.length ? "warning" : "check",
    added ? `Added ${count(added, "file")}` : nothing,
    closeButton(),
    left > 0 && h("p", { class: "muted" }, `You stopped it: ${count(left, "file was", "files were")} not sent.`),
    known.length > 0 &&
      h(
        "details",
        null,
        h("summary", null, `${count(known.length, "file was", "files were")} in the album already`),
        list("In the album already", known, ({ name }) => h("bdi", null, name)),
        sampled.length > 0 && [
          h("p", { class: "muted" }, "Long films were compared by their size and by samples."),
          button({ label: "Compare them whole", onClick: () => send(sampled) }),
        ],
      ),
    unsure.length > 0 &&
      h(
        "details",
        null,
        h("summary", null, `${count(unsure.length, "file")} may still tell where ${unsure.length > 1 ? "they were" : "it was"} taken`),
        list("May tell their place", unsure, (name) => h("bdi", null, name)),
      ),
    unread.size > 0 &&
      h(
        "details",
        null,
        h("summary", null, `Words of ${count(unread.size, "file")} did not come along`),
        list("Not understood", [...unread], (line) => h("bdi", null, line)),
      ),
    failed.length > 0 && [
      h("p", { class: "problem" }, `${count(failed.length, "file was", "files were")} not added${isFull ? ": the album’s disk is full" : ""}`),
      list("Not added", failed, (failure) => [h("bdi", null, failure.name), h("small", { class: "muted" }, errorText(failure))]),
    ],
    buttons.length > 0 && h("div", { class: "row" }, buttons),
  );
}

/**
 * A page cannot keep files over a reload, so the user has to choose them again.
 * @param {number} left
 * @param {{onChoose: () => unknown, onClose: () => unknown}} actions
 */
export function showBrokenOff(left, { onChoose, onClose }) {
  show(
    "upload",
    "An upload broke off",
    closeButton(onClose),
    h("p", { class: "muted" }, `${count(left, "file is", "files are")} missing. Choose all the same ones again: what has arrived is not sent twice.`),
    h("div", { class: "row" }, button({ label: "Choose them again", kind: "primary", onClick: onChoose })),
  );
  return () => title.textContent === "An upload broke off" && close();
}
