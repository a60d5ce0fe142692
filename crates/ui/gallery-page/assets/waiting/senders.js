// Lists the visitors who have answered an album's links, and removes all that one of them has sent.

import { closed, confirm, dialog } from "../core/dialogs.js";
import { button, fillList, h } from "../core/dom.js";
import { change, showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";

/** @typedef {Pick<import("../core/types.js").ViewContext, "api" | "me">} Album */

/** @type {(album: Album, sender: import("../../replies.js").AnswerSender, reload: () => Promise<void>) => HTMLElement} */
function senderRow({ api, me }, { id, name, images, comments }, reload) {
  const facts = [images > 0 && tn(images, "{n} photo", "{n} photos"), comments > 0 && tn(comments, "{n} comment or heart", "{n} comments and hearts")].filter(Boolean).join(" · ");

  async function remove() {
    const isSure = await confirm({ title: t("Remove all that {name} has sent?", { name }), text: facts, yes: t("Remove"), danger: true });
    if (isSure) await change(api, api.run("answers", { remove: id }), t("Done"));
    await reload();
  }

  const words = [h("p", null, h("strong", null, h("bdi", null, name))), h("small", { class: "muted" }, facts)];
  const removal = { label: t("Remove all that {name} has sent", { name }), icon: "trash", onClick: () => remove().catch(showError) };
  return h("li", null, h("div", { class: "grows" }, words), isAtLeast(me, "contributor") && button({ ...removal, iconOnly: true, kind: "plain" }));
}

/** @param {Album} album */
export async function showSenders(album) {
  const list = h("ul", { class: "list" });

  async function load() {
    const { senders } = await album.api.run("answers");
    fillList(list, senders, (sender) => senderRow(album, sender, load));
  }

  await load();
  await closed(dialog({ title: t("Senders"), body: list }));
}
