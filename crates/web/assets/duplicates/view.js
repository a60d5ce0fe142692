// The photos that are in the album more than once. Nothing is removed unless the user says which copy stays.

import { confirm } from "../core/dialogs.js";
import { button, emptyState, fill, fillList, h, useStyle } from "../core/dom.js";
import { change, showError, toast } from "../core/feedback.js";
import { recall, remember } from "../core/memory.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { isAtLeast } from "../core/rights.js";
import { bytes, count, listed } from "../core/text.js";
import { runReading } from "../search/indexing.js";
import { listOfFiles } from "../search/listings.js";
import { PhotoAddress } from "../timeline/photo_address.js";
import { TileList } from "../timeline/tiles.js";
import { groupCard, spareBytes } from "./group.js";

/** @typedef {import("../viewer/image.js").Entry} Entry */

const GROUPS_STEP = 50;

/** A group that gets a further copy is another group. @param {Entry[]} copies */
const keyOf = (copies) => copies.map(({ hash }) => hash.slice(0, 8)).sort().join("");

/** @param {{groups: {name: string, removed: unknown[]}[], left: string[]}} answer */
function keptText({ groups, left }) {
  const removed = groups.reduce((sum, group) => sum + group.removed.length, 0);
  const done = removed && `Kept ${groups.length === 1 ? groups[0].name : count(groups.length, "photo")}, and moved ${count(removed, "copy", "copies")} to the trash`;
  const stay = left.length && `Only its owner or a curator can remove ${left.length > 2 ? count(left.length, "copy", "copies") : listed(left)}`;
  return [done, stay].filter(Boolean).join(" · ");
}

/** @param {HTMLElement} root @param {import("../core/types.js").ViewContext} context */
export async function show(root, context) {
  const { api, me, parts, signal } = context;
  const mayChange = isAtLeast(me, "contributor");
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
  const address = new PhotoAddress({ api, me, tiles, base: `#/album/${api.id}/duplicates`, onClose, signal });

  /** @param {Entry[][]} chosen In each the copy that stays comes first. */
  async function keepFirst(chosen) {
    // Only names tell two entries of one file apart.
    const named = chosen.map((copies) => copies.map(({ hash, name }) => (copies.filter((other) => other.hash === hash).length > 1 ? name : hash)));
    const done = await change(api, api.run("keep-best", { groups: named }), keptText);
    // Comparing a large album anew takes seconds.
    if (done && !done.left.length) {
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
    const text = `${count(others, "copy goes", "copies go")} to the trash, with any RAW, film and versions. The words and your stars go to the photos that stay; other members' stars become comments.`;
    if (await confirm({ title: `Keep the best of ${count(chosen.length, "group")}?`, text, yes: "Keep the best" })) await keepFirst(chosen);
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
      toast("This browser does not suggest these again", { action: { label: "Undo", onClick: () => changeWanted(() => wanted.delete(keyOf(copies))) } });
    },
    linkOf: (hash) => address.of(hash),
    open: (hash) => address.open(hash),
  };
  const showMore = () => {
    limit += GROUPS_STEP;
    load().catch(showError);
  };
  const summary = h("p", { class: "muted", role: "status" }, "Comparing the photos…");
  const all = button({ label: "Keep the best of each", onClick: keepAllBest });
  const list = h("ul", { class: "duplicate-groups", "aria-label": "Duplicates" });
  const none = h("div");
  const more = button({ label: "Show more", onClick: showMore });
  const again = button({ label: "Show the groups that you kept", kind: "plain", onClick: () => changeWanted(() => wanted.clear()) });

  function draw() {
    const [visible, { total, compared }] = [shown(), answer];
    const isWhole = groups.length >= total;
    const spare = visible.reduce((sum, copies) => sum + spareBytes(copies), 0);
    const found = `${count(total - groups.length + visible.length, "photo is", "photos are")} here more than once.`;
    const facts = [
      visible.length && found,
      spare && isWhole && `The other copies take ${bytes(spare)}.`,
      visible.length && (mayChange ? "The copy that you keep gets the stars and words of all." : "Only contributors and curators can remove copies."),
      compared.waiting && `${count(compared.waiting, "photo is", "photos are")} not here yet, and not compared.`,
      compared.undecided && `${count(compared.undecided, "pair looks", "pairs look")} alike, but both photos stay: an original cannot be read here, one is an edit, or each has what the other lacks.`,
    ];
    fill(summary, facts.filter(Boolean).join(" "));
    fillList(list, visible, (copies) => groupCard(api, copies, actions));
    const text = `${count(compared.images, "photo was", "photos were")} compared. Copies that are smaller, saved again or turned would be listed here.`;
    fill(none, !visible.length && isWhole && emptyState({ icon: "check", title: "No duplicates", text }));
    [all.hidden, more.hidden, again.hidden] = [!mayChange || visible.length < 2, isWhole, visible.length === groups.length];
    return tiles.reload();
  }

  async function load() {
    const number = ++loads;
    const loaded = await runReading(api, "duplicates", { limit: limit + wanted.size }, signal);
    if (number !== loads) return;
    answer = loaded;
    groups = loaded.groups.map((/** @type {string[]} */ names) => loaded.images.splice(0, names.length));
    await draw();
  }

  await useStyle(import.meta.url, "duplicates.css");
  all.hidden = more.hidden = again.hidden = true;
  root.classList.add("scrolls");
  const head = h("header", { class: "page-head" }, h("div", null, h("h1", null, "Duplicates"), summary), all);
  root.append(h("div", { class: "page duplicates" }, head, none, list, h("div", { class: "row" }, more, again)));
  await load();
  keepCurrent(load, (notice) => isAbout(notice, context) && !/^(chat|peer-|stage-)/.test(notice.kind), signal);
  address.navigate(parts);
  return { navigate: (/** @type {string[]} */ parts) => address.navigate(parts) };
}
