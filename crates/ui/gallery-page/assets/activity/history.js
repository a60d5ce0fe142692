// What happened in the album, the newest first.

import { button, fillList, h } from "../core/dom.js";
import { showError, undo } from "../core/feedback.js";
import { t } from "../core/language.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { avatar } from "../core/people.js";
import { ago } from "../core/text.js";
import { thumbnail } from "../core/thumbnail.js";
import { runsOf } from "./runs.js";
import { sentenceOf } from "./sentences.js";

const LINES_AT_ONCE = 30;
/** As `LISTED_MAX` of the node. */
const ENTRIES_MAX = 10_000;
const PICTURES_MAX = 6;
const MINUTE_MS = 60_000;

/** @param {import("../core/types.js").ViewContext} context */
export async function history(context) {
  const { api, signal } = context;
  let [lines, limit] = [LINES_AT_ONCE, 2 * LINES_AT_ONCE];
  const list = h("ol", { class: "list" });
  const reload = () => load().catch(showError);
  const showOlder = () => {
    lines += LINES_AT_ONCE;
    reload();
  };
  const older = button({ label: t("Show more"), onClick: showOlder });

  /** @param {import("./runs.js").Entry[]} run */
  function row(run) {
    const [{ user, at, seen, held, undone_by }] = run;
    const [did, commands] = [run.flatMap((entry) => entry.did), run.map((entry) => entry.id)];
    const pictures = run.flatMap((entry) => entry.pictures).slice(0, PICTURES_MAX);
    const has = (/** @type {string} */ kind) => did.some((effect) => effect.kind === kind);
    const picture = (/** @type {import("../core/types.js").ImageId} */ image) =>
      h("a", { href: `#/album/${api.id}/${has("removed") ? "trash" : `photo/${image.hash}`}`, "aria-label": image.name }, thumbnail(api, image));
    const isOverruled = run.some((entry) => "isOverruled" in entry);
    const time = at ?? seen;
    const remarks = [undone_by && t("Undone"), held && t("On hold"), isOverruled && t("Lost a conflict")].filter(Boolean).map((remark) => ` · ${remark}`);
    return h(
      "li",
      { class: undone_by || held ? "event void" : "event" },
      avatar(run[0].guest ?? user),
      h(
        "div",
        { class: "grows" },
        sentenceOf(run),
        h("small", { class: "muted", title: held }, time ? h("time", { datetime: time }, ago(time)) : t("Earlier"), remarks),
        pictures.length > 0 && !has("purged") && h("div", { class: "event-pictures" }, pictures.map(picture)),
      ),
      run.every((entry) => entry.may_undo) && button({ label: t("Undo"), kind: "plain", onClick: () => undo({ api, commands }).then(reload) }),
    );
  }

  /** @returns {Promise<void>} */
  async function load() {
    const { entries, more, overruled = [] } = await api.run("log", { limit }, null, { signal });
    const marked = new Set(overruled.map((work) => work.command));
    const runs = runsOf(entries.map((entry) => (marked.has(entry.id) ? { ...entry, isOverruled: true } : entry)));
    // The last run may go on in the entries that were not read.
    if (more && runs.length <= lines && entries.length < ENTRIES_MAX) {
      limit = 2 * entries.length;
      return load();
    }
    fillList(list, runs.slice(0, lines), row);
    older.hidden = runs.length <= lines;
  }

  await load();
  keepCurrent(load, (notice) => isAbout(notice, context) && !/^(chat|peer-|stage-|bytes-)/.test(notice.kind), signal);
  const clock = setInterval(() => list.querySelectorAll("time").forEach((time) => (time.textContent = ago(time.dateTime))), MINUTE_MS);
  signal.addEventListener("abort", () => clearInterval(clock));
  const scroller = h("div", { class: "scrolls", tabindex: 0, role: "group", "aria-label": t("Events") }, list, older);
  return h("section", { class: "card events", "aria-label": t("What happened") }, h("h2", null, t("What happened")), scroller);
}
