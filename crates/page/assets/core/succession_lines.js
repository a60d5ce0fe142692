// A change of an album's owner leaves a line in its chat, so that older programs show it. That line is in English, and may name a command.

import { t } from "./language.js";
import { nameOf } from "./names.js";

// `Album::offer` and the handover beside it, in the crate `crdt`, write these two lines.
const TAKEOVER = /^This album goes on as .+@(\S*)\. To come along, type: \/enterAlbum [0-9a-f]{12}$/;
const HANDOVER = /^I hand this album over to (\S+)\.$/;

/**
 * What the page says in place of such a line.
 * @param {string} text A line of chat.
 * @returns {string | null} `null` for any other line.
 */
export function successionLine(text) {
  const takeover = TAKEOVER.exec(text);
  if (takeover) return t("This album goes on with {who} as its owner.", { who: nameOf(takeover[1]) });

  const handover = HANDOVER.exec(text);
  return handover && t("I hand this album over to {who}.", { who: nameOf(handover[1]) });
}
