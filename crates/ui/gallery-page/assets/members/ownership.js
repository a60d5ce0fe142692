// The part of Members that is about the album's owner: taking the album over, and going back after that.

import { button, fillList, h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { apartText, presenceText } from "../succession/splits.js";

/** @typedef {import("../core/types.js").Album} Album */
/** @typedef {{title: string, lines: string[], wayBack?: string | null}} Card */

const dialogs = () => import("../succession/dialogs.js");

/** @type {(card: Card, label: string | null, run: () => Promise<unknown>) => HTMLElement} */
function cardOf({ title, lines }, label, run) {
  const words = h("div", { class: "grows" }, h("h2", null, title), lines.map((line) => h("p", { class: "muted" }, line)));
  return h("section", { class: "card ownership" }, words, label && button({ label, onClick: () => run().catch(showError) }));
}

/** @param {import("../core/types.js").ViewContext} context */
export function ownership({ api, me }) {
  const splitSlot = h("div", { hidden: true });
  const takeOverSlot = h("div", { hidden: true });

  /** @param {import("../../replies.js").AlbumSplit | undefined} split */
  function drawSplit(split) {
    const wayBack = split?.was_taken_over ? split.way_back : null;
    /** @type {Card[]} */
    const cards = [];

    if (split && (split.apart.length > 0 || wayBack)) {
      const shared = split.apart.length ? t("Not all members use this album") : t("This album was taken over");
      const lines = [split.apart.length > 0 && apartText(split.apart), wayBack && t("You can go back to the album of the former owner.")];
      cards.push({ title: split.together ? shared : t("Only you use this album"), lines: lines.filter((line) => typeof line === "string"), wayBack });
    }
    fillList(splitSlot, cards, (card) => cardOf(card, wayBack && t("Go back"), async () => (await dialogs()).goAlong([wayBack ?? ""])));
    splitSlot.hidden = !cards.length;
  }

  /** @type {(album: Album | undefined, known: import("../succession/splits.js").Successions) => void} */
  function drawTakeOver(album, known) {
    const owner = album?.members.find(({ role }) => role === "owner");
    /** @type {Card[]} */
    const cards = [];

    if (album && owner && isAtLeast(album, "viewer") && album.role !== "owner") {
      const lines = [presenceText({ user: owner.name, online: owner.online }, known), t("If the owner is permanently gone, a member can take the album over.")];
      cards.push({ title: t("The owner"), lines });
    }
    fillList(takeOverSlot, cards, (card) => cardOf(card, t("Become the owner"), async () => (await dialogs()).continueAlbum({ api, me })));
    takeOverSlot.hidden = !cards.length;
  }

  return { splitSlot, takeOverSlot, drawSplit, drawTakeOver };
}
