// The views over all albums: All photos, Favourites and the map.

import { allAlbums, home } from "../core/api.js";
import { button } from "../core/dom.js";
import { t } from "../core/language.js";
import { keepCurrent, onNews } from "../core/news.js";
import { tellNews } from "../core/news_toasts.js";
import { go } from "../core/router.js";
import { showTimeline } from "../timeline/timeline.js";

/** @import { Home, Me, ViewContext } from "../core/types.js" */

/** @param {HTMLElement} root @param {Omit<ViewContext, "me"> & {me: Home}} context */
export async function show(root, { me: { account, user, word, largest, albums }, name, parts, signal }) {
  if (!account) return go("#/welcome", { replace: true });
  const favourites = name === "favourites";
  /** @type {Me} */
  const me = { album: favourites ? t("Favourites") : t("All photos"), user, word, largest, role: user ? "viewer" : "none", cards: albums };
  document.title = `${me.album} · calotype`;
  // In place, since the viewer has copies of `me`.
  const loadAlbums = async () => albums.splice(0, Infinity, ...(await home.get("api/home", {}, signal)).albums);
  keepCurrent(loadAlbums, ({ kind }) => /^(album|role|member|image|more)-/.test(kind) || kind === "warning", signal);
  onNews((notice) => /^(image-|more-|noted|chat)/.test(notice.kind) && tellNews(notice, me), signal);

  const context = { api: allAlbums, me, parts, signal };
  if (name === "map") return (await import("../map/view.js")).show(root, context);
  const { head, choice, settled, navigate } = await showTimeline(root, context, `#/${name}`, { favourites });
  head.tools.append(button({ label: t("Choose photos"), icon: "select", iconOnly: true, kind: "plain", onClick: () => choice?.begin() }));
  settled.then(async () => head.notes.append((await import("../succession/notes.js")).successionNotes({ isAbovePhotos: true, signal }))).catch(() => {});
  return { navigate };
}
