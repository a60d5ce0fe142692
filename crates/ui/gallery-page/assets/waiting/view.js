// The photos that visitors have sent and that no link shows yet, at `#/album/ID/waiting`. A member lets the chosen ones out, or
// removes them. Each request names its photos, so one that arrives meanwhile goes on waiting.

import { button, emptyState, fill, h } from "../core/dom.js";
import { change, showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { go } from "../core/router.js";
import { showTimeline } from "../timeline/timeline.js";
import { WAITING_TAG, waitingText } from "./mark.js";
import { showSenders } from "./senders.js";

/** @type {(api: import("../core/api.js").Api) => import("../timeline/actions.js").MoreActions} */
const lettingOut = (api) => (images) => {
  const done = tn(images.length, "{n} photo was approved", "{n} photos were approved");
  const onClick = () => change(api, api.run("untag", { word: WAITING_TAG }, images), done);
  return [{ id: "let-out", label: t("Approve"), icon: "eye", onClick }];
};

/** @param {HTMLElement} root @param {import("../core/types.js").ViewContext} context */
export async function show(root, context) {
  const { api, me, signal } = context;
  const album = `#/album/${api.id}`;
  const options = { tag: WAITING_TAG, moreActions: isAtLeast(me, "contributor") ? lettingOut(api) : undefined };
  const { head, tiles, choice, navigate } = await showTimeline(root, context, `${album}/waiting`, options);

  const buttons = [
    button({ label: t("Choose all"), kind: "primary", onClick: () => choice?.all().catch(showError) }),
    button({ label: t("Choose photos"), onClick: () => choice?.begin() }),
  ];
  const advice = h("div", { class: "waiting-advice" }, h("p", { class: "muted" }, t("Visitors have sent these. No link shows them until you approve them.")), h("div", { class: "row" }, buttons));
  const nothing = emptyState({ icon: "check", title: t("No photo waits") }, button({ label: t("Done"), onClick: () => go(album) }));

  function showCount() {
    fill(head.title, tiles.total > 0 ? waitingText(tiles.total) : me.album);
    fill(head.notes, tiles.total > 0 ? advice : nothing);
  }
  showCount();
  tiles.onChange(showCount, signal);

  fill(head.tools, button({ label: t("Senders"), icon: "members", kind: "plain", onClick: () => showSenders(context).catch(showError) }));
  return { navigate };
}
