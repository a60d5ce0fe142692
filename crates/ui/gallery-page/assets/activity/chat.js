// The album's chat, below the comments that are new. What is shown here counts as read.

import { confirm } from "../core/dialogs.js";
import { button, emptyState, fill, fillList, h } from "../core/dom.js";
import { keepDraft } from "../core/drafts.js";
import { showError, toast } from "../core/feedback.js";
import { locale, t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { avatar } from "../core/people.js";
import { isAtLeast } from "../core/rights.js";
import { loadUnread, markRead, unreadIn } from "../core/unread.js";
import { newComments } from "./new_comments.js";

/** @typedef {Omit<import("../../replies.js").ChatLine, "album">} Line */

const LINES_AT_ONCE = 100;
/** A line that follows one of the same person within this time has no heading of its own. */
const PAUSE_MS = 10 * 60_000;

/** @param {string} at */
function timeOf(at) {
  const date = new Date(at);
  const isToday = date.toDateString() === new Date().toDateString();
  return date.toLocaleString(locale, { dateStyle: isToday ? undefined : "medium", timeStyle: "short" });
}

/**
 * The line that comes with a change of owner is in English and may name a command, so the page has its own words for it.
 * @param {Pick<Line, "user" | "text" | "heir">} line
 */
function wordsOf({ user, text, heir }) {
  const values = { who: nameOf(heir ?? user) };
  const ownWords = heir === user ? t("This album goes on with {who} as its owner.", values) : t("I hand this album over to {who}.", values);
  return h("p", { dir: "auto" }, heir ? ownWords : text);
}

/**
 * @param {Line & {isMine: boolean, isFirst: boolean, beginsNew: boolean}} line
 * @param {(() => unknown) | null} onRemove `null` if the user may not remove the line.
 */
const bubble = ({ user, at, text, heir, isMine, isFirst, beginsNew }, onRemove) =>
  h(
    "li",
    { class: `line${isMine ? " mine" : ""}${isFirst ? " first" : ""}${beginsNew ? " begins-new" : ""}` },
    beginsNew && h("small", { class: "new-line" }, t("New messages")),
    isFirst && !isMine && avatar(user),
    isFirst && h("small", { class: "muted" }, h("bdi", null, isMine ? t("You") : nameOf(user)), " · ", h("time", { datetime: at }, timeOf(at))),
    h(
      "div",
      { class: "said" },
      onRemove && button({ label: t("Remove this message"), icon: "trash", kind: "plain", iconOnly: true, onClick: onRemove }),
      wordsOf({ user, text, heir }),
    ),
  );

/** @param {import("../core/types.js").ViewContext} context */
export async function chat(context) {
  const { api, me, signal } = context;
  let limit = LINES_AT_ONCE;
  /** The time of the first line that was unread. It stays marked until the view is left. @type {string | null | undefined} */
  let newSince;
  /** What was unread when the lines were loaded. @type {ReturnType<typeof unreadIn>} */
  let unread = null;
  const comments = newComments(api);
  const list = h("ol");
  const none = emptyState({ icon: "comment", title: t("No messages in the chat yet"), text: t("Those who are away read it when they are back.") });
  const showEarlier = () => {
    limit += LINES_AT_ONCE;
    load().catch(showError);
  };
  const earlier = button({ label: t("Earlier messages"), onClick: showEarlier });
  const log = h("div", { class: "scrolls lines", role: "log", "aria-label": t("Messages"), tabindex: 0 }, h("div", null, earlier, none, list));

  /** @param {Line} line */
  async function remove({ user, at, text, heir }) {
    if (!(await confirm({ title: t("Remove this message?"), text: wordsOf({ user, text, heir }), yes: t("Remove"), danger: true }))) return;

    await api.run("remove-chat", { text, at });
    toast(t("Message removed. It stays in the album's history on the members' computers."));
    await load();
  }

  /** On a phone the list of what happened may be shown in place of the chat. */
  const markReadIfInSight = () => unread && !document.hidden && log.offsetHeight > 0 && markRead(unread);

  async function load() {
    // This is asked first, so that no line counts as read that came too late to be shown.
    await loadUnread(me.user);
    const unreadNow = unreadIn(api.id ?? "");
    /** @type {{lines: Line[], total: number}} */
    const { lines, total } = await api.run("chat", { limit }, null, { signal });

    unread = unreadNow;
    if (unread) comments.add(unread);
    newSince ??= unread?.first_message_at;
    const firstNew = lines.findIndex(({ user, at }) => at === newSince && user !== me.user);

    const marked = lines.map(({ user, at, text, heir }, index) => {
      const [before, beginsNew] = [lines[index - 1], index === firstNew];
      const isFirst = beginsNew || before?.user !== user || Date.parse(at) - Date.parse(before.at) > PAUSE_MS;
      return { user, at, text, heir, isMine: user === me.user, isFirst, beginsNew };
    });
    const mayWrite = isAtLeast(me, "viewer");
    fillList(list, marked, (line) => bubble(line, line.isMine && mayWrite ? () => remove(line).catch(showError) : null));
    earlier.hidden = total <= lines.length;
    none.hidden = total > 0;
    markReadIfInSight();
  }

  const input = h("input", { "aria-label": t("Message"), placeholder: t("Write to all members"), autocomplete: "off", enterkeyhint: "send", dir: "auto" });
  const setDraft = keepDraft(input, "chat", api.id);
  /** Messages are sent one after another, so that they keep their order. */
  let sending = Promise.resolve();
  const submit = (/** @type {Event} */ event) => {
    event.preventDefault();
    const text = input.value.trim();
    if (!text) return;
    input.value = "";
    setDraft("");
    sending = sending.then(async () => {
      try {
        await api.run("say", { text });
      } catch (error) {
        input.value = `${text} ${input.value}`.trim();
        setDraft(input.value);
        return showError(error);
      }
      await load().catch(showError);
      log.scrollTop = 0;
    });
  };
  const composer = h("form", { class: "composer", on: { submit } }, input, button({ label: t("Send"), icon: "send", iconOnly: true, kind: "primary", submits: true }));
  if (!isAtLeast(me, "viewer")) fill(composer, h("p", { class: "muted", title: me.why }, t("You cannot write here now.")));

  await load();
  keepCurrent(load, (notice) => (["chat", "more-changes"].includes(notice.kind) || notice.field === "comment") && isAbout(notice, context), signal);

  // The chat gets a size when it is put on the page, and when it is chosen on a phone.
  const observer = new ResizeObserver(markReadIfInSight);
  observer.observe(log);
  signal.addEventListener("abort", () => observer.disconnect());

  const element = h("section", { class: "card chat", "aria-label": t("Chat") }, comments.element, h("h2", null, t("Chat")), log, composer);
  return { element, isEmpty: !none.hidden && comments.element.hidden && !input.value };
}
