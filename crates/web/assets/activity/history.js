// What happened in the album, the newest first.

import { button, fillList, h } from "../core/dom.js";
import { showError, undo } from "../core/feedback.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { avatar } from "../core/people.js";
import { isAtLeast } from "../core/rights.js";
import { ago } from "../core/text.js";
import { thumbnail } from "../core/thumbnail.js";

/**
 * An entry of the reply of `log`.
 * @typedef {object} Entry
 * @property {string} id
 * @property {string} user
 * @property {string | null} at
 * @property {string | null} seen
 * @property {string} text
 * @property {import("../core/types.js").ImageId[]} pictures
 * @property {{kind: string}[]} did
 * @property {string | null} held
 * @property {string | null} undone_by
 */

const ENTRIES_AT_ONCE = 30;
const MINUTE_MS = 60_000;
/** The effects that `undo` can take back. */
const UNDOABLE = ["added", "restored", "removed", "rated", "noted", "unnoted", "renamed"];

/** @param {import("../core/types.js").ViewContext} context */
export async function history(context) {
  const { api, me, signal } = context;
  let limit = ENTRIES_AT_ONCE;
  const list = h("ol", { class: "list" });
  const reload = () => load().catch(showError);
  const showOlder = () => {
    limit += ENTRIES_AT_ONCE;
    reload();
  };
  const older = button({ label: "Show more", onClick: showOlder });

  /** @param {Entry} entry */
  function row({ id, user, at, seen, text, pictures, did, held, undone_by }) {
    const has = (/** @type {string} */ kind) => did.some((effect) => effect.kind === kind);
    const isUndoable = did.length > 0 && did.every(({ kind }) => UNDOABLE.includes(kind)) && !undone_by && !held;
    const picture = (/** @type {import("../core/types.js").ImageId} */ image) =>
      h("a", { href: `#/album/${api.id}/${has("removed") ? "trash" : `photo/${image.hash}`}`, "aria-label": image.name }, thumbnail(api, image));
    const time = at ?? seen;
    const remarks = [undone_by && "Undone", held && `On hold: ${held}`].filter(Boolean).map((remark) => ` · ${remark}`);
    return h(
      "li",
      { class: undone_by || held ? "event void" : "event" },
      avatar(user),
      h(
        "div",
        { class: "grows" },
        h("p", null, h("strong", null, h("bdi", null, user === me.user ? "You" : user)), " ", text),
        h("small", { class: "muted" }, time ? h("time", { datetime: time }, ago(time)) : "Earlier", remarks),
        pictures.length > 0 && !has("purged") && h("div", { class: "event-pictures" }, pictures.map(picture)),
      ),
      isUndoable && user === me.user && isAtLeast(me, "viewer") && button({ label: "Undo", kind: "plain", onClick: () => undo({ api, commands: [id] }).then(reload) }),
    );
  }

  async function load() {
    const { entries, more } = await api.run("log", { limit }, null, { signal });
    fillList(list, entries, row);
    older.hidden = !more;
  }

  await load();
  keepCurrent(load, (notice) => isAbout(notice, context) && !/^(chat|peer-|stage-|bytes-)/.test(notice.kind), signal);
  const clock = setInterval(() => list.querySelectorAll("time").forEach((time) => (time.textContent = ago(time.dateTime))), MINUTE_MS);
  signal.addEventListener("abort", () => clearInterval(clock));
  const scroller = h("div", { class: "scrolls", tabindex: 0, role: "group", "aria-label": "Events" }, list, older);
  return h("section", { class: "card events", "aria-label": "What happened" }, h("h2", null, "What happened"), scroller);
}
