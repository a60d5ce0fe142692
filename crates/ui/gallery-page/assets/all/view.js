// The views over all albums: All photos, Favourites and the map.

import { allAlbums, home } from "../core/api.js";
import { t } from "../core/language.js";
import { keepCurrent, onNews } from "../core/news.js";
import { tellNews } from "../core/news_toasts.js";
import { go } from "../core/router.js";
import { listMenu } from "../timeline/list_actions.js";
import { showTimeline } from "../timeline/timeline.js";
import { takeWish } from "./adding.js";

/** @import { Home, Me, ViewContext } from "../core/types.js" */

/** @param {HTMLElement} root @param {Omit<ViewContext, "me"> & {me: Home}} context */
export async function show(root, { me: { account, user, word, albums }, name, parts, signal }) {
  if (!account) return go("#/welcome", { replace: true });
  const favourites = name === "favourites";
  /** @type {Me} */
  const me = { album: favourites ? t("Favourites") : t("All photos"), user, word, cards: albums };
  document.title = `${me.album} · calotype`;
  // In place, since the viewer has copies of `me`.
  const loadAlbums = async () => albums.splice(0, Infinity, ...(await home.get("api/home", {}, signal)).albums);
  keepCurrent(loadAlbums, ({ kind }) => /^(album|role|member|image|more)-/.test(kind) || kind === "warning", signal);
  onNews((notice) => /^(image-|more-|noted|chat)/.test(notice.kind) && tellNews(notice, me), signal);

  const context = { api: allAlbums, me, parts, signal };
  if (name === "map") return (await import("../map/view.js")).show(root, context);

  const wish = takeWish(context);
  const timeline = await showTimeline(root, context, `#/${name}`, { favourites, moreActions: wish?.moreActions });
  const { head, choice, settled, navigate } = timeline;
  const duplicates = { label: t("Duplicates"), icon: "copy", onClick: () => go("#/duplicates") };
  head.tools.append(listMenu(context, timeline, async () => (favourites ? [] : [duplicates])));
  if (wish) {
    head.notes.append(wish.note);
    choice?.begin();
  }

  settled.then(async () => head.notes.append((await import("../succession/notes.js")).successionNotes({ isAbovePhotos: true, signal }))).catch(() => {});
  return { navigate };
}
