// The part of Share that lists who sees an album now: its members, its links and its TVs, whichever computer keeps them.

import { fill, fillList, h, icon } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { keepCurrent } from "../core/news.js";
import { membersText } from "./audience.js";
import { guestRow } from "./guests.js";
import { elsewhereRow, linksOf, publishedRow } from "./link_rows.js";
import { tvRow } from "./tv.js";

/** No news tells how far a published link is. */
const REFRESH_MS = 2000;

/**
 * It keeps itself current until `stop` is called.
 * @param {import("./share.js").Shared} album
 * @param {string} heading
 */
export async function onlookersSection({ api, me }, heading) {
  const people = h("a", { href: `#/album/${api.id}/members` });
  const labels = [t("Published links"), t("Guest links"), t("TV"), t("Links of other computers")];
  const [ofPublished, ofGuests, ofTvs, ofOthers] = labels.map((label) => h("ul", { class: "list", "aria-label": label }));
  const reload = () => loadLinks().catch(showError);

  async function loadPeople() {
    const { members } = await api.get("api/members");
    const others = members.map(({ user }) => user).filter((user) => user !== me.user);
    fill(people, icon("members"), h("strong", null, membersText({ audience: { others } })));
  }

  async function loadLinks() {
    const [published, guests] = await Promise.all([api.run("published"), api.get("api/guest-links")]);
    fillList(ofPublished, linksOf(published), (link) => publishedRow(api, link, reload));
    fillList(ofGuests, guests.links, (link) => guestRow(api, link, reload));
    fillList(ofTvs, guests.tvs ?? [], (tv) => tvRow(api, tv, reload));
    fillList(ofOthers, published.elsewhere, (link) => elsewhereRow({ api, me }, link, reload));
  }

  await Promise.all([loadPeople(), loadLinks()]);
  const open = new AbortController();
  keepCurrent(loadPeople, ({ kind }) => kind.startsWith("member-"), open.signal);
  const timer = setInterval(() => document.hidden || loadLinks().catch(() => null), REFRESH_MS);
  open.signal.addEventListener("abort", () => clearInterval(timer));

  const element = h("section", { class: "onlookers" }, h("h3", null, heading), people, ofPublished, ofGuests, ofTvs, ofOthers);
  return { element, reload, stop: () => open.abort() };
}
