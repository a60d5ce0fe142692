// The photos that are more than once in an album, or in all of them. Nothing is removed unless the user says which copy stays.

import { allAlbums } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { button, emptyState, fill, fillList, h, useStyle } from "../core/dom.js";
import { change, showError, toast } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { recall, remember } from "../core/memory.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { isAtLeast } from "../core/rights.js";
import { bytes, listed } from "../core/text.js";
import { runReading } from "../search/indexing.js";
import { listOfFiles } from "../search/listings.js";
import { PhotoAddress } from "../timeline/photo_address.js";
import { TileList } from "../timeline/tiles.js";
import { groupCard, spareBytes } from "./group.js";
import { askAboutAlbums, keepInAlbum, keepInAllAlbums } from "./keeping.js";

/** @typedef {import("../viewer/image.js").Entry} Entry */

const GROUPS_STEP = 50;

/** A group that gets a further copy is another group. @param {Entry[]} copies */
const keyOf = (copies) => copies.map(({ hash }) => hash.slice(0, 8)).sort().join("");

/** @param {import("./keeping.js").Kept} answer */
function keptText({ groups, left, edited = [], with_more: withMore = [], may_join_links: mayJoinLinks }) {
  const removed = groups.reduce((sum, group) => sum + group.removed.length, 0);
  const keptCount = new Set(groups.map(({ name }) => name)).size;
  const kept = keptCount === 1 ? groups[0].name : tn(keptCount, "{n} photo", "{n} photos");
  const done = removed && tn(removed, "Kept {kept}, and moved {n} copy to the trash", "Kept {kept}, and moved {n} copies to the trash", { kept });
  const stay = left.length && t("You may not remove {names}", { names: left.length > 2 ? tn(left.length, "{n} copy", "{n} copies") : listed(left) });
  const stayEdited = edited.length && t("Edited, so not removed: {names}", { names: listed(edited) });
  const published = mayJoinLinks && t("Published links may now show the copy that stays");
  const wordsGone = withMore.length && t("A caption, or the comments or stars of others, went to the trash with {names}", { names: listed(withMore) });
  return [done, stay, stayEdited, wordsGone, published].filter(Boolean).join(" · ");
}

/**
 * Outside an album a view gets the home in the place of `me`.
 * @param {import("../core/types.js").ViewContext} context @returns {import("../core/types.js").ViewContext}
 */
function inAllAlbums(context) {
  const { user, word, albums } = /** @type {import("../core/types.js").Home} */ (/** @type {unknown} */ (context.me));
  return { ...context, api: allAlbums, me: { album: t("All photos"), user, word, cards: albums } };
}

/** @param {HTMLElement} root @param {import("../core/types.js").ViewContext} given */
export async function show(root, given) {
  const context = given.api.id ? given : inAllAlbums(given);
  const { api, me, parts, signal } = context;
  const mayChange = api.isAll || isAtLeast(me, "contributor");
  /** The groups of which the user wants all, such as a burst. Only this browser knows them. */
  const wanted = new Set(recall(`all-kept.${api.id}`)?.split(" ").filter(Boolean));
  /** @type {Entry[][]} */
  let groups = [];
  /** @type {{total: number, compared: Pick<import("../../replies.js").Compared, "images" | "waiting" | "undecided">}} */
  let answer = { total: 0, compared: { images: 0, waiting: 0, undecided: 0 } };
  let [limit, loads] = [GROUPS_STEP, 0];
  const shown = () => groups.filter((copies) => !wanted.has(keyOf(copies)));

  const tiles = new TileList(api);
  tiles.want({ source: { narrows: true, list: async () => listOfFiles(api, { files: [...new Set(shown().flat().map(({ hash }) => hash))], months: null }) } });
  const onClose = (/** @type {string} */ hash) => /** @type {HTMLElement | null} */ (list.querySelector(`a[href$="${hash}"]`))?.focus();
  const address = new PhotoAddress({ api, me, tiles, base: api.isAll ? "#/duplicates" : `#/album/${api.id}/duplicates`, onClose, signal });

  /** @param {Entry[][]} chosen In each the copy that stays comes first. */
  async function keepFirst(chosen) {
    if (api.isAll && !(await askAboutAlbums(me, chosen))) return;

    const done = await change(api, api.isAll ? keepInAllAlbums(me, chosen) : keepInAlbum(api, chosen), keptText);
    // Comparing a large album anew takes seconds.
    if (done && !done.left.length && !done.edited?.length) {
      const [keys, { length }] = [new Set(chosen.map(keyOf)), groups];
      groups = groups.filter((copies) => !keys.has(keyOf(copies)));
      answer.total -= length - groups.length;
      draw();
    }
    await load().catch(showError);
  }

  async function keepAllBest() {
    const chosen = shown();
    const others = chosen.reduce((sum, copies) => sum + copies.length - 1, 0);
    const going = tn(others, "{n} copy goes to the trash, with any RAW, video and versions.", "{n} copies go to the trash, with any RAW, video and versions.");
    const text = `${going} ${t("The copy that you keep gets the tags, the names and your stars.")}`;
    const title = tn(chosen.length, "Keep the best of {n} group?", "Keep the best of {n} groups?");
    if (await confirm({ title, text, yes: t("Keep the best") })) await keepFirst(chosen);
  }

  /** @param {() => unknown} edit */
  function changeWanted(edit) {
    edit();
    remember(`all-kept.${api.id}`, [...wanted].join(" "));
    draw();
  }

  /** @type {import("./group.js").Actions} */
  const actions = {
    keepFirst: mayChange ? (copies) => keepFirst([copies]) : null,
    keepAll(copies) {
      changeWanted(() => wanted.add(keyOf(copies)));
      toast(t("This browser does not suggest these again"), { action: { label: t("Undo"), onClick: () => changeWanted(() => wanted.delete(keyOf(copies))) } });
    },
    linkOf: (hash) => address.of(hash),
    open: (hash) => address.open(hash),
  };
  const showMore = () => {
    limit += GROUPS_STEP;
    load().catch(showError);
  };
  const summary = h("p", { class: "muted", role: "status" }, t("Comparing the photos…"));
  const all = button({ label: t("Keep the best of each"), onClick: keepAllBest });
  const list = h("ul", { class: "duplicate-groups", "aria-label": t("Duplicates") });
  const none = h("div");
  const more = button({ label: t("Show more"), onClick: showMore });
  const again = button({ label: t("Show the groups that you kept"), kind: "plain", onClick: () => changeWanted(() => wanted.clear()) });

  function draw() {
    const [visible, { total, compared }] = [shown(), answer];
    const isWhole = groups.length >= total;
    const spare = visible.reduce((sum, copies) => sum + spareBytes(copies), 0);
    const found = tn(total - groups.length + visible.length, "{n} photo is here more than once.", "{n} photos are here more than once.");
    const facts = [
      visible.length && found,
      spare && isWhole && t("The other copies take {size}.", { size: bytes(spare) }),
      visible.length && (mayChange ? t("The copy that you keep gets the tags, the names and your stars.") : t("You may not remove copies here.")),
      compared.waiting && tn(compared.waiting, "{n} photo is not here yet, and not compared.", "{n} photos are not here yet, and not compared."),
      compared.undecided && tn(compared.undecided, "{n} pair looks alike, but both photos stay.", "{n} pairs look alike, but both photos stay."),
    ];
    fill(summary, facts.filter(Boolean).join(" "));
    fillList(list, visible, (copies) => groupCard(api, copies, actions));
    const seen = tn(compared.images, "{n} photo was compared.", "{n} photos were compared.");
    const text = `${seen} ${t("Copies that are smaller, saved again or turned would be listed here.")}`;
    fill(none, !visible.length && isWhole && emptyState({ icon: "check", title: t("No duplicates"), text }));
    [all.hidden, more.hidden, again.hidden] = [!mayChange || visible.length < 2, isWhole, visible.length === groups.length];
    return tiles.reload();
  }

  async function load() {
    const number = ++loads;
    const loaded = await runReading(api, "duplicates", { limit: limit + wanted.size }, signal);
    if (number !== loads) return;
    answer = loaded;
    const copies = loaded.images.map((image) => ({ ...image, album_ids: image.albums?.map(({ id }) => id) }));
    groups = loaded.groups.map((/** @type {string[]} */ names) => copies.splice(0, names.length));
    await draw();
  }

  await useStyle(import.meta.url, "duplicates.css");
  all.hidden = more.hidden = again.hidden = true;
  root.classList.add("scrolls");
  const head = h("header", { class: "page-head" }, h("div", null, h("h1", null, t("Duplicates")), summary), all);
  root.append(h("div", { class: "page duplicates" }, head, none, list, h("div", { class: "row" }, more, again)));
  await load();
  keepCurrent(load, (notice) => (api.isAll || isAbout(notice, context)) && !/^(chat|peer-|stage-)/.test(notice.kind), signal);
  address.navigate(parts);
  return { navigate: (/** @type {string[]} */ parts) => address.navigate(parts) };
}
