// An album as the visitors of a link see it, at `#/album/ID/visitor/LINK`. The node lists the photos as it does for the web space,
// and the published page's own routes show them. `all` stands for a link to the whole album.

import { button, fill, h, icon, useStyle } from "../core/dom.js";
import { errorText } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { go } from "../core/router.js";
import { showTimeline } from "../timeline/timeline.js";
import { VisitorApi } from "./routes.js";

const REASONS = {
  "original-removed": t("Its original was removed."),
  "edit-removed": t("Its edit was removed. Choose in the photo's details what is shown."),
  "beneath-edit": t("It may show what an edit leaves out. If edits conflict, choose one in the photo's details."),
  "hidden-elsewhere": t("Another album hides a part of it."),
  waiting: t("A visitor has sent it, and it waits to be approved."),
};

/** @type {(albumId: string | null, withheld: import("../../replies.js").WithheldPhoto[]) => HTMLElement} */
function withheldList(albumId, withheld) {
  const rows = withheld.map(({ name, hash, why }) => h("li", null, h("a", { href: `#/album/${albumId}/photo/${hash}`, dir: "auto" }, name), " ", REASONS[why]));
  const summary = tn(withheld.length, "{n} photo is withheld", "{n} photos are withheld");
  return h("details", null, h("summary", null, summary), h("ul", null, rows));
}

/** @param {HTMLElement} root @param {import("../core/types.js").ViewContext} context */
export async function show(root, { api, me, parts, signal }) {
  const [link = "all", ...rest] = parts;
  const load = () => api.run("view-link", { id: link === "all" ? null : link }, null, { signal });
  const [first] = await Promise.all([load(), useStyle(import.meta.url, "visitor.css")]);

  const visitorApi = new VisitorApi(api, first);
  const context = { api: visitorApi, me: await visitorApi.get("api/me"), parts: rest, signal };
  const { head, tiles, navigate } = await showTimeline(root, context, `#/album/${api.id}/visitor/${link}`);

  const remarks = h("div", { class: "grows" });
  const back = button({ label: t("Done"), onClick: () => go(`#/album/${api.id}`) });
  head.notes.append(h("div", { class: "visitor-note" }, icon("eye"), remarks, back));

  /** @param {import("../../replies.js").VisitorView} view */
  function showRemarks({ description, originals, withheld, problem }) {
    fill(head.about, description);
    fill(
      remarks,
      h("p", null, h("strong", null, link === "all" ? t("This is what a link to the whole album shows.") : t("This is what visitors see."))),
      h("p", null, originals ? t("Originals, which may tell where they were taken") : t("They get no originals, places, tags, comments or members.")),
      problem && h("p", { class: "problem" }, errorText(problem)),
      withheld.length > 0 && withheldList(api.id, withheld),
    );
  }
  showRemarks(first);

  async function refresh() {
    const view = await load();
    visitorApi.show(view);
    showRemarks(view);
    await tiles.reload();
  }
  keepCurrent(refresh, (notice) => isAbout(notice, { api, me }) && !/^(chat|stage-)/.test(notice.kind), signal);

  return { navigate: (/** @type {string[]} */ [next, ...others]) => (next === link ? navigate(others) : location.reload()) };
}
