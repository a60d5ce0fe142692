// News from the program that serves the page, and the page's own notices.

import { reload, showFailure, state } from "./album.js";
import { loadJson, me } from "./api.js";
import { loadStage, showArrived } from "./stage.js";
import { $, cleanText } from "./text.js";

const COLLECT_TIME = 250; // ms for which news is collected before the page loads what has changed
const RETRY_DELAY = 3000; // ms until a lost connection is tried again
const NEWS_TIME = 5000; // ms for which a line of news is shown
const NOTICE_TIME = 12000; // ms for which a notice is shown, long enough to press its button

export function showBanner(text) {
  $("banner").hidden = !text;
  $("banner").textContent = cleanText(text);
}

export function showConnectionLost() {
  showBanner("The connection is lost. Trying again…");
}

export function showPageEnded() {
  showBanner("This page has ended. `calotype gallery` prints a new link.");
}

/** Has a screen reader say a text. It does not say other changes of the page by itself. */
export function announce(text) {
  $("announcement").textContent = cleanText(text);
}

let noticeTimer = 0;
/**
 * Shows a notice about something that the user did, and hides it after a while, but not while the pointer or the focus is on it.
 * `button`: the notice's button as `{label, run}`, if it has one.
 */
export function showNotice(text, button = null) {
  showLastingNotice(text, button);
  announce(text);
  const hide = () => {
    if ($("notice").matches(":hover, :focus-within")) noticeTimer = setTimeout(hide, NEWS_TIME);
    else $("notice").hidden = true;
  };
  noticeTimer = setTimeout(hide, NOTICE_TIME);
}

/** Shows a notice until the next one replaces it. Used for progress, which screen readers do not say. */
export function showLastingNotice(text, button) {
  $("notice-text").textContent = cleanText(text);
  $("notice-button").hidden = !button;
  $("notice-button").textContent = button?.label ?? "";
  $("notice-button").run = button?.run;
  $("notice").hidden = false;
  clearTimeout(noticeTimer);
}

/** Moves the notices into the open dialog, if there is one: while it is open, nothing outside it can be clicked. */
export function moveNotices() {
  const container = [...document.querySelectorAll("dialog[open]")].at(-1) ?? document.body;
  if ($("footer").parentNode !== container) container.append($("footer"));
}

let reloadTimer = 0;
function reloadSoon() {
  reloadTimer ||= setTimeout(() => {
    reloadTimer = 0;
    reload();
  }, COLLECT_TIME);
}

let newsTimer = 0;
function showNewsLine(text) {
  $("news-line").textContent = cleanText(text);
  $("news-line").classList.add("visible");
  clearTimeout(newsTimer);
  newsTimer = setTimeout(() => $("news-line").classList.remove("visible"), NEWS_TIME);
}

/** The text for each kind of news that is worth one. After the others the page only loads what has changed. */
const NEWS_TEXTS = {
  "image-added": (news) => `${news.author} added ${news.name}${news.recipe ? ` (${news.recipe})` : ""}`,
  "image-removed": (news) => `${news.by} removed ${news.name}`,
  "version-false": (news) => `${news.name} is not what its recipe gives`,
  rated: (news) => `${news.by} rated ${news.name}`,
  noted: (news) => news.field === "comment" && !news.taken_back && `${news.by} commented on ${news.name}`,
  "member-added": (news) => `${news.user} is a member now`,
  "member-removed": (news) => `${news.user} is no member any more`,
  "peer-joined": (news) => `${news.user} is here`,
};

function handleNews(news) {
  if (news.album && news.album !== state.album) return;
  if (news.kind.startsWith("stage-")) return loadStage();
  if (news.kind === "bytes-ready") showArrived(news.hash);
  const newsText = NEWS_TEXTS[news.kind]?.(news);
  // The user's own changes have their own notices.
  const isOwnChange = (news.by ?? news.author) === me.user;
  if (newsText && !isOwnChange) showNewsLine(newsText);
  reloadSoon();
}

let stream = null;
export function followNews() {
  stream?.close();
  stream = new EventSource("api/events");
  stream.onmessage = (event) => handleNews(JSON.parse(event.data));
  stream.addEventListener("online", () => {
    reload();
    loadStage();
  });
  stream.addEventListener("offline", () => showBanner("The node of this home has ended. The page goes on when there is one again."));
  stream.onerror = () => {
    if (document.hidden) return;
    showConnectionLost();
    // CLOSED means that the server refused the stream, and the browser does not try again. Another request finds out why.
    if (stream.readyState === EventSource.CLOSED) {
      loadJson("api/status").catch(showFailure);
      setTimeout(followNews, RETRY_DELAY);
    }
  };
}

// A hidden page keeps no connection open.
document.addEventListener("visibilitychange", () => {
  if (document.hidden) stream?.close();
  else followNews();
});
