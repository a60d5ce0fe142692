// All albums of this home, with their covers.

import { albumApi, home } from "../core/api.js";
import { menu } from "../core/dialogs.js";
import { button, emptyState, fill, fillList, h, icon, useStyle } from "../core/dom.js";
import { progress, showError } from "../core/feedback.js";
import { t, tn, tParts } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { unreadMark } from "../core/navigation.js";
import { keepCurrent, onNews } from "../core/news.js";
import { avatar } from "../core/people.js";
import { isAtLeast } from "../core/rights.js";
import { go } from "../core/router.js";
import { year } from "../core/text.js";
import { thumbnail } from "../core/thumbnail.js";
import { linksText } from "../sharing/audience.js";
import { loadUnread, onUnreadChange, summaryOf } from "../core/unread.js";
import { openInvite } from "../members/invite.js";
import { safetyLink } from "../safety/verdict.js";
import { successionNotes } from "../succession/notes.js";
import { albumActions, joinAlbum, makeAlbum } from "./actions.js";
import { albumFinder } from "./order.js";

/** @typedef {import("../core/types.js").Album} Album */
/** @typedef {import("../core/types.js").Home} Home */

const AVATARS_SHOWN = 5;

/** @param {Album} album */
function summary({ count: photos, first, last, deleted, role }) {
  const years = [...new Set([first, last].map((day) => day && year(day)))].filter(Boolean).join("–");
  const state = deleted ? t("Deleted") : role === "none" && t("Only to look at");
  return [state, photos ? tn(photos, "{n} photo", "{n} photos") : t("No photos yet"), years].filter(Boolean).join(" · ");
}

/** Leads to what is unread in an album. @type {(album: Album, unread: import("../core/navigation.js").Unread) => HTMLElement} */
function unreadLink({ id, name }, { count, text }) {
  const label = t("{unread} in {album}", { unread: text, album: name });
  return h("a", { class: "chip unread-badge", href: `#/album/${id}/activity`, "aria-label": label, title: text }, icon("comment"), unreadMark(count));
}

/** @type {(album: Album & {unread: import("../core/navigation.js").Unread | null}, user: Home["user"], load: () => Promise<unknown>) => HTMLElement} */
function albumCard(album, user, load) {
  const target = { api: albumApi(album.id), me: { album: album.name, role: album.role }, deleted: album.deleted };
  const openMenu = () =>
    menu(more, [
      isAtLeast(album, "curator") && !album.deleted && { label: t("Invite"), icon: "invite", onClick: () => openInvite(target) },
      ...albumActions(target).map((item) => ({ ...item, onClick: () => item.onClick().then(load).catch(showError) })),
    ]);
  /** @type {HTMLElement} */
  const more = button({ label: t("More for {name}", { name: album.name }), icon: "more", iconOnly: true, kind: "plain", onClick: openMenu });
  const members = [...album.members].sort((a, b) => Number(b.online) - Number(a.online));
  const others = members.length - AVATARS_SHOWN;
  return h(
    "li",
    { class: `album-card${album.deleted ? " deleted" : ""}` },
    h("a", { href: `#/album/${album.id}` }, thumbnail(target.api, album.cover), h("h2", { dir: "auto" }, album.name), h("p", { class: "muted" }, summary(album))),
    Boolean(album.links?.length) && h("span", { class: "chip public-badge" }, icon("link"), linksText(album.links ?? [], user)),
    album.unread && unreadLink(album, album.unread),
    h("div", { class: "card-people" }, members.slice(0, AVATARS_SHOWN).map(({ name, online }) => avatar(name, { online })), others > 0 && h("small", { class: "muted" }, `+${others}`)),
    more,
  );
}

/** @param {Home["invited"][number]} album */
function invitation({ id, name, owner }) {
  const onClick = async () => {
    const waiting = progress(t("Downloading {name}", { name }));
    await albumApi(id).run("enter-album").then(() => go(`#/album/${id}`), showError);
    waiting.end();
  };
  const text = h("p", { class: "grows" }, tParts("You were let into {album} of {who}.", { album: h("strong", null, h("bdi", null, name)), who: nameOf(owner) }));
  return h("li", null, icon("invite"), text, button({ label: t("Open it"), onClick }));
}

/** @type {(root: HTMLElement, context: {me: Home, signal: AbortSignal}) => Promise<void>} */
export async function show(root, { me, signal }) {
  if (!me.account) return go("#/welcome", { replace: true });
  const [health] = await Promise.all([safetyLink(signal), useStyle(import.meta.url, "albums.css")]);
  const invitations = h("ul", { class: "card list invitations", "aria-label": t("Invitations") });
  const albums = h("ul", { class: "albums", "aria-label": t("Albums") });
  const none = emptyState({ icon: "albums", title: t("No albums yet"), text: t("Make one, or join somebody’s with their code.") });
  const notFound = h("div", { role: "status" });
  const finder = albumFinder(() => draw(shown));
  let shown = me;
  const load = async () => draw(await home.get("api/home", {}, signal));
  /** @type {(known: Home) => void} */
  const draw = (known) => {
    shown = known;
    const found = finder.arrange(known.albums);
    fillList(albums, found.map((album) => ({ ...album, unread: summaryOf(album.id) })), (album) => albumCard(album, known.user, load));
    finder.element.hidden = known.albums.length < 2 && !finder.words;

    const nothing = { icon: "search", title: t("Nothing found"), text: t("No album matches “{words}”.", { words: finder.words }) };
    fill(notFound, known.albums.length > 0 && found.length === 0 && emptyState(nothing, button({ label: t("Show all"), onClick: finder.clear })));
    fillList(invitations, known.invited, invitation);
    invitations.hidden = !known.invited.length;
    health.hidden = !known.albums.length;
    none.hidden = known.albums.length > 0;
  };
  const buttons = me.user
    ? [
        button({ label: t("Join with a code"), icon: "key", onClick: () => joinAlbum().then(load).catch(showError) }),
        button({ label: t("New album"), icon: "plus", kind: "primary", onClick: makeAlbum }),
      ]
    : button({ label: t("Log in"), kind: "primary", onClick: () => go("#/welcome") });
  const head = h("header", { class: "page-head" }, h("h1", null, t("Albums")), h("div", { class: "row" }, buttons));
  draw(me);
  root.classList.add("scrolls");
  root.append(h("div", { class: "page albums-page" }, head, health, successionNotes({ isAbovePhotos: false, signal }), invitations, finder.element, albums, none, notFound));
  onUnreadChange(() => draw(shown), signal);
  loadUnread(me.user);
  keepCurrent(load, ({ kind }) => !/^(stage-|chat|rated)/.test(kind), signal);
  // Only the central server knows of albums into which the user was just let. It may be away.
  const askCentral = () => home.run("list", {}, null, { signal }).then(load).catch(() => {});
  onNews(({ kind }) => kind === "invited" && askCentral(), signal);
  if (me.user) askCentral();
}
