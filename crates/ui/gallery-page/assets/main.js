// The gallery's page: shows the view that the address names, beside the navigation. Each view is a folder with a `view.js`.

import { remindOfWords } from "./account/reminder.js";
import { show as showAll } from "./all/view.js";
import { albumApi, ApiError, askQuestionsWith, home } from "./core/api.js";
import { interrupt } from "./core/dialogs.js";
import { button, emptyState, fill, h, isTyping } from "./core/dom.js";
import { changesPictures, renewPictures } from "./core/editions.js";
import { errorText, undo } from "./core/feedback.js";
import { showKeys } from "./core/keys.js";
import { knownFailure } from "./core/known_failures.js";
import { t } from "./core/language.js";
import { recall, remember } from "./core/memory.js";
import { hideAlbumTabs, showAlbumTabs, showNavigation } from "./core/navigation.js";
import { followNews, isAbout, keepCurrent, onNews, onReconnect } from "./core/news.js";
import { tellNews } from "./core/news_toasts.js";
import { ALBUM_PLACES, HOME_PLACES, addressOf } from "./core/places.js";
import { askUser } from "./core/questions.js";
import { addressParts, go } from "./core/router.js";
import { keepScrollPosition } from "./core/scroll_position.js";
import { clean } from "./core/text.js";
import { followUnread } from "./core/unread.js";
import { recogniseFailuresBy } from "./core/wording.js";
import { show as showTimeline } from "./timeline/view.js";

/** @typedef {import("./core/types.js").Me} Me */
/** @typedef {{address: string, name: string, folder: string, under?: string, albumId: string | null, parts: string[]}} Place */

/** News after which the user's role or the album's name may be another. The node tells of following a successor by a warning. */
const STANDING_NEWS = ["role-changed", "member-added", "member-removed", "member-named", "album-renamed", "album-deleted", "album-restored", "invited", "uninvited", "warning"];

/** For how many milliseconds the first view has the browser for itself, before the page asks what is unread. */
const UNREAD_DELAY = 600;

const main = /** @type {HTMLElement} */ (document.querySelector("main"));
/** @type {{address: string, leave: AbortController, view: Promise<import("./core/types.js").View | void>} | null} */
let shown = null;
/** Whose unread messages are marked. @type {{user: string | null, stop: AbortController}} */
let reader = { user: null, stop: new AbortController() };

/** @returns {Place | null} */
function placeOfAddress() {
  const [first, ...rest] = addressParts();
  const outside = HOME_PLACES.find((place) => place.name === first);
  if (outside) return { ...outside, address: addressOf(outside, null), albumId: null, parts: rest };
  const [albumId, name, ...parts] = rest;
  if (first !== "album" || !albumId) return null;
  const inside = ALBUM_PLACES.find((place) => place.name === name) ?? ALBUM_PLACES[0];
  return { ...inside, address: addressOf(inside, albumId), albumId, parts: inside.name ? parts : rest.slice(1) };
}

/**
 * Goes to the album that was named when the gallery was started, or to the only one; else to all photos.
 * @param {AbortSignal} signal
 */
async function goToStart(signal) {
  /** @type {import("./core/types.js").Home} */
  const { albums, invited, start_album, start_is_named, user, person } = await home.get("api/home", {}, signal);
  // The bare address and a used code lead back here by this (crates/ui/gallery-server/src/refusal_page.rs).
  if (person?.may_set_up) remember("page-path", location.pathname);
  if (person?.may_set_up && !recall("phone-is-set-up")) return go("#/phone", { replace: true });
  const ids = albums.filter((album) => !album.deleted).map((album) => album.id);
  const id = [(start_is_named || !user) && start_album, user && ids.length === 1 ? ids[0] : null].find((id) => id && ids.includes(id));
  const hasAlbums = user && albums.length + invited.length > 0;
  go(id ? `#/album/${id}` : user && ids.length > 1 ? "#/all" : hasAlbums ? "#/albums" : "#/welcome", { replace: true });
}

/** The views that come with this module, so that the first photos wait for no other. */
const FIRST_VIEWS = new Map(Object.entries({ timeline: { show: showTimeline }, all: { show: showAll } }));

/** @param {string} folder */
const loadView = async (folder) => FIRST_VIEWS.get(folder) ?? import(`./${folder}/view.js`);

/**
 * Goes to the same view, or the same photo, in the album that has taken the place of this one.
 * @param {string} albumId
 */
const goOnIn = (albumId) => go(["#", "album", albumId, ...addressParts().slice(2)].join("/"), { replace: true });

/** Marks what this user has not read, from now on. @param {string | null} user */
function followUnreadOf(user) {
  if (user === reader.user) return;

  reader.stop.abort();
  reader = { user, stop: new AbortController() };
  const { signal } = reader.stop;
  if (user) setTimeout(() => signal.aborted || followUnread(user, signal), UNREAD_DELAY);
}

/**
 * Keeps `me` current, and shows the view anew when the user's role changes.
 * @param {{api: import("./core/api.js").Api, me: Me, signal: AbortSignal}} context
 * @param {() => void} showName
 */
function followAlbum({ api, me, signal }, showName) {
  const check = async () => {
    const now = await api.get("api/me", {}, signal).catch(() => me);
    if ("followed" in now && now.followed) return goOnIn(now.followed);
    if (now.role !== me.role) return show();
    Object.assign(me, now);
    if (!signal.aborted) showName();
  };
  onReconnect(check, signal);
  onNews((notice) => {
    if (STANDING_NEWS.includes(notice.kind)) check();
    if (isAbout(notice, { api, me })) tellNews(notice, me);
  }, signal);
}

/** @type {(root: HTMLElement, place: Place, signal: AbortSignal) => Promise<import("./core/types.js").View | void>} */
async function openView(root, { address, name, folder, albumId, parts }, signal) {
  const api = albumId ? albumApi(albumId) : home;
  const [view, me] = await Promise.all([loadView(folder), api.get(albumId ? "api/me" : "api/home", {}, signal)]);
  if (signal.aborted) return;
  if ("followed" in me && me.followed) return goOnIn(me.followed);

  document.title = "calotype";
  if (albumId && "album" in me) {
    const showName = () => {
      document.title = `${clean(me.album)} · calotype`;
      showAlbumTabs(albumId, me.album, name);
    };
    showName();
    followAlbum({ api, me, signal }, showName);
  }

  const opened = await view.show(root, { api, me, name, parts, signal });
  keepScrollPosition(root, address, signal);
  followUnreadOf(me.user ?? null);
  return opened;
}

/** @type {(root: HTMLElement, error: unknown, signal: AbortSignal) => void} */
function showFailure(root, error, signal) {
  if (signal.aborted) return;
  // A browser does not try again to import a module that failed, so only loading the page again helps then.
  const again = error instanceof ApiError ? show : () => location.reload();
  if (!(error instanceof ApiError)) console.error(error);
  onReconnect(again, signal);
  const isMissing = error instanceof ApiError && error.status === 404;
  const state = isMissing
    ? { icon: "albums", title: t("This album is not here"), text: t("You may have left it on this computer.") }
    : { icon: "warning", title: t("This cannot be shown now"), text: errorText(error) };
  const action = isMissing ? { label: t("All albums"), onClick: () => go("#/albums") } : { label: t("Try again"), onClick: again };
  hideAlbumTabs();
  fill(root, emptyState(state, button(action)));
}

/** Shows the view of the address, in place of the one that is shown. */
function show() {
  shown?.leave.abort();
  const [place, leave, root] = [placeOfAddress(), new AbortController(), h("div", { class: "view" })];
  const hadFocus = main.contains(document.activeElement);
  main.querySelector(":scope > .view")?.remove();
  main.append(root);
  if (place) showNavigation(place);
  else hideAlbumTabs();
  // An album's tab keeps the focus.
  if (hadFocus && !main.contains(document.activeElement)) main.focus();
  const opened = place ? openView(root, place, leave.signal) : goToStart(leave.signal);
  shown = { address: place?.address ?? "", leave, view: opened.catch((error) => showFailure(root, error, leave.signal)) };
}

addEventListener("hashchange", async () => {
  const before = shown;
  if (before && before.address === placeOfAddress()?.address) {
    const view = await before.view;
    if (shown !== before) return;
    if (view?.navigate) return void view.navigate(placeOfAddress()?.parts ?? []);
  }
  for (const dialog of document.querySelectorAll("dialog")) if (dialog.matches(".sheet:not(:has(.outlasts-view)), .menu")) interrupt(dialog);
  show();
});

addEventListener("keydown", (event) => {
  if (event.defaultPrevented || event.repeat || isTyping(event)) return;
  if (event.key === "?") showKeys();
  else if ((event.ctrlKey || event.metaKey) && !event.shiftKey && event.key === "z") undo();
  else return;
  event.preventDefault();
});

askQuestionsWith(askUser);
recogniseFailuresBy(knownFailure);
show();
followNews();
keepCurrent(renewPictures, changesPictures, new AbortController().signal);
remindOfWords();
