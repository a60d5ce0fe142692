// Says who will see what is typed about a photo in Photos. It goes to each of the photo's albums in which the user may write.

import { h } from "../core/dom.js";
import { t } from "../core/language.js";
import { listed } from "../core/text.js";
import { linksText, membersText } from "../sharing/audience.js";

/**
 * @param {Pick<import("../core/types.js").Me, "cards" | "user">} me
 * @param {string[]} albumIds
 */
export function audienceNote({ cards = [], user }, albumIds) {
  const albums = cards.filter(({ id }) => albumIds.includes(id)).map((card) => {
    const { links } = card.audience;
    const readers = [membersText(card), links.length > 0 && linksText(links, user)].filter(Boolean);
    return `${card.name} (${readers.join(" · ")})`;
  });

  return h("p", { class: "muted photo-audience" }, t("This goes into {albums}.", { albums: listed(albums) }));
}
