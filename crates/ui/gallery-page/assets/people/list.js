// All people of an album, those in most photos first.

import { menu } from "../core/dialogs.js";
import { button, emptyState, fill, fillList, h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { isAbout, keepCurrent } from "../core/news.js";
import { isAtLeast } from "../core/rights.js";
import { clean, folded } from "../core/text.js";
import { facesSection } from "../faces/section.js";
import { personActions } from "./actions.js";
import { addressOfPeople } from "./address.js";
import { faceOf } from "./face.js";

const PAGE = 60; // people who are shown at first

/** @param {HTMLElement} root @param {import("../core/types.js").ViewContext} context */
export async function showPeople(root, context) {
  const { api, me, signal } = context;
  /** @type {import("./actions.js").Person[]} */
  let people = [];
  let shownMax = PAGE;
  const grid = h("ul", { class: "people-grid", "aria-label": t("People") });
  const search = h("input", { type: "search", "aria-label": t("Search by name"), placeholder: t("Search by name"), dir: "auto", on: { input: draw } });
  const withHidden = h("input", { type: "checkbox", on: { change: draw } });
  const hiddenSwitch = h("label", { class: "row" }, withHidden, t("Show hidden people"));
  const text = t("Open a photo's details to say who is in it. Names from other photo programs come along with the files.");
  const none = emptyState({ icon: "person", title: t("Nobody is named yet"), text });
  const showMore = () => {
    shownMax += PAGE;
    draw();
  };
  const more = button({ label: t("Show more"), onClick: showMore });

  /** @param {import("./actions.js").Person} person */
  function card(person) {
    const name = clean(person.name);
    const count = h("small", { class: "muted" }, tn(person.images, "{n} photo", "{n} photos"));
    const link = h("a", { href: addressOfPeople(api, person.name), title: name }, faceOf(api, person.face), h("bdi", null, name), count);
    const onClick = () => menu(opener, personActions(api, person, people, () => load().catch(showError)));
    /** @type {HTMLElement} */
    const opener = button({ label: t("More for {name}", { name }), icon: "more", iconOnly: true, kind: "plain", onClick });
    return h("li", { class: person.hidden ? "is-hidden" : null }, link, isAtLeast(me, "contributor") && opener);
  }

  function draw() {
    const typed = folded(search.value.trim());
    const wanted = people.filter(({ name, merged, hidden }) => (withHidden.checked || !hidden) && folded([name, ...merged].join("\n")).includes(typed));
    fillList(grid, wanted.slice(0, shownMax), card);
    more.hidden = wanted.length <= shownMax;
    hiddenSwitch.hidden = !people.some(({ hidden }) => hidden);
    search.hidden = grid.hidden = !people.length;
    none.hidden = people.length > 0;
  }

  async function load() {
    ({ people } = await api.run("people", { hidden: true }));
    draw();
  }

  await load();
  signal.throwIfAborted();
  const head = h("header", { class: "page-head" }, h("div", null, h("h1", null, t("People"))), h("div", { class: "row" }, hiddenSwitch, search));
  fill(root, h("div", { class: "page people" }, head, none, grid, more, facesSection(context)));
  keepCurrent(load, (notice) => isAbout(notice, context) && /^(noted|image)/.test(notice.kind), signal);
}
