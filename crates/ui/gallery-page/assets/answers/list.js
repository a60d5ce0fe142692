// The list of what a visitor has sent. Each answer is unfinished, stored, arrived, or refused with its reason.

import { closed, dialog } from "../core/dialogs.js";
import { button, fill, fillList, h, icon } from "../core/dom.js";
import { errorText } from "../core/feedback.js";
import { t } from "../core/language.js";
import { bytes } from "../core/text.js";
import { pieceCount } from "./uploads.js";

/**
 * @import { Entry, Outbox } from "./outbox.js"
 * @import { Uploads } from "./uploads.js"
 */

const DRAW_PAUSE_MS = 100;

const STATES = {
  unfinished: { icon: "upload", word: t("Unfinished") },
  stored: { icon: "clock", word: t("Stored") },
  arrived: { icon: "check", word: t("Arrived") },
  refused: { icon: "warning", word: t("Refused") },
};

/** By the outcomes in receipts. @type {Record<string, string>} */
const REASONS = {
  "not-allowed": t("The link does not take this any more."),
  "too-large": t("It is more than the link has space for."),
  "no-picture": t("That is not a photo or video that calotype can use."),
  removed: t("The photo was taken out of the album or the link."),
  "bad-text": t("The name or the text cannot be used."),
  incomplete: t("It was unfinished for too long. Send it again."),
};

/** `Stored: 2 · Arrived: 5`. @param {Outbox} outbox */
export function summaryOf({ entries }) {
  const counts = Object.entries(STATES).map(([state, { word }]) => ({ word, count: entries.filter((entry) => entry.state === state).length }));
  return counts.flatMap(({ word, count }) => (count > 0 ? [`${word}: ${count}`] : [])).join(" · ");
}

/** @type {(entry: Entry, look: {isSending: boolean, isKept: boolean}, outbox: Outbox, uploads: Uploads) => HTMLElement} */
function row(entry, { isSending, isKept }, outbox, uploads) {
  const { state, reason = "", file, words } = entry;
  const title = file?.name ?? words?.text ?? "♥";
  const isLeft = state === "unfinished" && !isSending;

  const facts = [isSending ? t("Sending…") : STATES[state].word, file && bytes(file.size)].filter(Boolean).join(" · ");
  const remark = isLeft && !isKept && !outbox.hasLinkEnded ? t("Choose it again to send the rest.") : REASONS[reason];
  const lines = [
    h("p", { dir: "auto" }, title),
    h("small", { class: "muted" }, facts),
    remark && h("small", { class: state === "refused" ? "problem" : "muted" }, remark),
    state === "unfinished" && h("progress", { "data-answer": entry.id, "aria-label": title, value: 0 }),
  ];

  const action = isSending
    ? { label: t("Stop"), onClick: () => uploads.stop(entry) }
    : (isLeft || state === "refused") && { label: t("Take it off"), onClick: () => uploads.forget(entry) };
  return h("li", { class: `answer ${state}` }, icon(STATES[state].icon), h("div", { class: "grows" }, lines), action && button({ ...action, icon: "close", iconOnly: true, kind: "plain" }));
}

/** @type {(outbox: Outbox, uploads: Uploads) => string} */
function statusOf(outbox, uploads) {
  const { hasLinkEnded } = outbox;
  const entries = outbox.entries.filter((entry) => !outbox.isUntraceable(entry));

  const files = entries.filter(({ file }) => file);
  const sent = files.filter(({ state }) => state === "stored" || state === "arrived").length;
  const total = files.length + uploads.kept.filter(({ entry }) => !entry).length;
  const count = t("{sent} of {total} sent.", { sent, total });

  if (uploads.isWaitingForNetwork) return `${count} ${t("Waiting for the network. Keep this page open.")}`;
  if (uploads.isBusy) return `${count} ${t("Keep this page open until all is stored.")}`;
  if (hasLinkEnded) return [total > 0 && count, t("The link takes no more answers.")].filter(Boolean).join(" ");
  if (sent < total || uploads.problem) return count;
  if (entries.some(({ state }) => state === "stored")) return t("You can close this page. What is stored arrives when the album's computer is next on.");
  if (entries.some(({ state, file }) => state === "arrived" && file)) return t("The album's members have it, and decide what this page shows.");
  return "";
}

/**
 * @param {Outbox} outbox
 * @param {Uploads} uploads
 * @param {{hint: HTMLElement, buttons: (HTMLElement | false)[], tryAgain: () => unknown}} parts
 */
export async function showList(outbox, uploads, { hint, buttons, tryAgain }) {
  const status = h("p", { role: "status" });
  const problem = h("p", { class: "problem", role: "alert" });
  const again = button({ label: t("Try again"), icon: "upload", kind: "primary", onClick: tryAgain });
  const list = h("ul", { class: "list" });

  function draw() {
    const text = statusOf(outbox, uploads);
    if (status.textContent !== text) fill(status, text);
    status.hidden = !text;
    const problemText = uploads.problem ? errorText(uploads.problem) : "";
    if (problem.textContent !== problemText) fill(problem, problemText);

    const keptIds = new Set(uploads.kept.map(({ entry }) => entry?.id));
    again.hidden = keptIds.size === 0;

    // A row stays while its bar moves, so that its button can be pressed.
    const entries = new Map(outbox.entries.map((entry) => [entry.id, entry]));
    const { sendingIds } = uploads;
    const looks = [...entries.values()].map(({ id, state }) => ({ id, state, isSending: sendingIds.has(id), isKept: keptIds.has(id), hasLinkEnded: outbox.hasLinkEnded }));
    fillList(list, looks, (look) => row(/** @type {Entry} */ (entries.get(look.id)), look, outbox, uploads));

    for (const bar of list.querySelectorAll("progress")) {
      const file = entries.get(bar.dataset.answer ?? "")?.file;
      const share = file ? file.stored.filter(Boolean).length / Math.max(1, pieceCount(file.size)) : 0;
      if (bar.value !== share) bar.value = share;
    }
  }

  // Each piece is a change, and the list may have thousands of rows.
  let isDrawDue = false;
  function drawSoon() {
    if (isDrawDue) return;
    isDrawDue = true;
    setTimeout(() => {
      isDrawDue = false;
      draw();
    }, DRAW_PAUSE_MS);
  }

  draw();
  outbox.events.addEventListener("change", drawSoon);
  await closed(dialog({ title: t("What you have sent"), body: [hint, status, problem, again, list], buttons }));
  outbox.events.removeEventListener("change", drawSoon);
}
