// An album as its members see it: the timeline, and in its head the description, the members and the stage.

import { chooseFromPhotos } from "../all/adding.js";
import { home } from "../core/api.js";
import { button, fill, h, icon } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { isEnglish, t, tn } from "../core/language.js";
import { keepCurrent } from "../core/news.js";
import { avatar } from "../core/people.js";
import { isAtLeast } from "../core/rights.js";
import { nodeText } from "../core/wording.js";
import { linksText } from "../sharing/audience.js";
import { waitingMark } from "../waiting/mark.js";
import { listMenu } from "./list_actions.js";
import { showTimeline } from "./timeline.js";

const PEOPLE_MAX = 4; // members who are shown by their discs

/** @param {import("../core/types.js").Notice} notice */
const changesHead = ({ kind, field }) => /^(member|peer|album|role)-/.test(kind) || field === "description" || field === "published";

/** @param {HTMLElement} root @param {import("../core/types.js").ViewContext} context */
export async function show(root, context) {
  const { api, me, signal } = context;
  const base = `#/album/${api.id}`;
  const findAlbum = async () => {
    /** @type {import("../core/types.js").Home} */
    const { albums } = await home.get("api/home", {}, signal);
    return albums.find((album) => album.id === api.id);
  };
  const mayArrange = isAtLeast(me, "contributor");
  const loadArranging = () => import("../chapters/arranging.js");
  /** @type {import("./actions.js").MoreActions} */
  const moreActions = (images) => {
    const onClick = async () => (await loadArranging()).openMoveMenu(api, timeline, /** @type {import("../core/types.js").Tile[]} */ (images));
    return mayArrange && timeline.tiles.isArranged ? [{ id: "arrange", label: t("Move…"), icon: "sort", onClick }] : [];
  };

  /** @type {[import("../chapters/arranging.js").Timeline, import("../core/types.js").Album | undefined]} */
  const [timeline, album] = await Promise.all([showTimeline(root, context, base, { moreActions, otherWayToAdd: chooseFromPhotos(context) }), findAlbum()]);
  const { head, tiles, settled, navigate } = timeline;

  const standing = h("p", { class: "album-standing" });
  const share = () => import("../sharing/share.js").then(({ openShare }) => openShare({ api, me })).catch(showError);
  const publicMark = h("button", { type: "button", class: "chip public-mark", hidden: true, on: { click: share } });

  /** @type {import("../albums/actions.js").Target} */
  let target = { api, me };

  /** @param {import("../core/types.js").Album | undefined} album */
  function showAlbum(album) {
    if (!album) return;
    // In a deleted album nobody's role counts, but its owner may restore it.
    target = album.deleted ? { api, me: { album: album.name, role: album.role }, deleted: true } : { api, me };
    fill(head.title, album.name);
    fill(head.about, album.description);
    const members = [...album.members].sort((a, b) => Number(b.online) - Number(a.online));
    const label = tn(members.length, "{n} member, {here} here now", "{n} members, {here} here now", { here: members.filter((member) => member.online).length });
    const discs = members.slice(0, PEOPLE_MAX).map(({ name, online }) => avatar(name, { online }));
    const others = members.length > PEOPLE_MAX && h("span", null, `+${members.length - PEOPLE_MAX}`);
    fill(head.people, h("a", { href: `${base}/members`, "aria-label": label }, discs, others));
    const asViewer = isAtLeast(me, "viewer") ? t("You may see, rate and chat here.") : t("You can only look at this album.");
    const limits = isAtLeast(me, "contributor") ? "" : isEnglish && me.why ? nodeText(me.why) : asViewer;
    const links = album.links ?? [];
    publicMark.hidden = links.length === 0;
    fill(publicMark, icon("link"), linksText(links, me.user));
    fill(standing, album.deleted ? t("This album was deleted.") : limits);
  }
  showAlbum(album);
  keepCurrent(() => findAlbum().then(showAlbum), changesHead, signal);

  const sharing = isAtLeast(me, "contributor") ? [{ label: t("Share"), icon: "link", onClick: share }] : [];
  const wide = h("div", { class: "album-sharing" }, sharing.map((action) => button({ ...action, kind: "plain" })));

  const howToArrange = matchMedia("(hover: none)").matches ? t("Hold a photo to choose it, and hold it again to drag.") : t("Drag photos to their places.");
  const done = button({ label: t("Done"), kind: "primary", onClick: endArranging });
  const arrangingBar = h("div", { class: "arranging-bar", role: "status" }, h("p", { class: "grows" }, howToArrange), done);
  async function beginArranging() {
    if (!tiles.isArranged) await timeline.listIn("album");
    root.querySelector(".timeline-body")?.before(arrangingBar);
  }
  async function endArranging() {
    arrangingBar.remove();
    // An album that nobody has arranged after all is listed by date again.
    if (tiles.order === "album") await timeline.listIn(null);
  }
  const openChapters = () => import("../chapters/dialogs.js").then((dialogs) => dialogs.openChapters(context)).catch(showError);
  const arranging = () => [{ label: t("Arrange"), icon: "sort", onClick: beginArranging }, { label: t("Chapters"), icon: "caption", onClick: openChapters }];

  const loadAlbumEntries = async () => {
    const { albumActions } = await import("../albums/actions.js");
    return [isAtLeast(me, "contributor") && chooseFromPhotos(context), ...(mayArrange && tiles.total > 0 ? arranging() : []), ...(wide.offsetWidth ? [] : sharing), ...albumActions(target)];
  };
  head.tools.firstElementChild?.after(wide);
  head.tools.append(listMenu(context, timeline, loadAlbumEntries));

  head.notes.append(publicMark, standing);
  if (isAtLeast(me, "contributor")) settled.then(() => publicMark.before(waitingMark(context, tiles)));
  if (mayArrange) settled.then(async () => head.notes.prepend((await import("../waiting/phones.js")).heldFilesMark(context))).catch(() => {});
  settled.then(async () => head.notes.append((await import("../stage/banner.js")).stageBanner({ api, me, signal }))).catch(() => {});
  settled.then(async () => head.notes.append((await import("../succession/notes.js")).successionNotes({ albumId: api.id, isAbovePhotos: true, signal }))).catch(() => {});
  if (mayArrange) settled.then(loadArranging).then(({ listenToArranging }) => listenToArranging(api, timeline, signal)).catch(() => {});
  return { navigate };
}
