// The people of an album, and under each one's name their photos.

import { menu } from "../core/dialogs.js";
import { button, fill, h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { go } from "../core/router.js";
import { clean, listed } from "../core/text.js";
import { showTimeline } from "../timeline/timeline.js";
import { choosePeople, personActions, photoActions } from "./actions.js";
import { addressOfPeople } from "./address.js";
import { peopleStyle } from "./face.js";
import { showPeople } from "./list.js";

/** @typedef {import("../core/types.js").ViewContext} ViewContext */

/** The timeline of the photos with all of these people. @param {HTMLElement} root @param {ViewContext} context @param {string} person A name on each line. */
async function showPhotos(root, context, person) {
  const [{ api, me }, names] = [context, person.split("\n")];
  const mayChange = names.length === 1 && isAtLeast(me, "contributor");
  const options = { person, moreActions: mayChange ? photoActions(api, person) : undefined };
  const { head, choice, navigate } = await showTimeline(root, context, addressOfPeople(api, ...names), options);
  const openMenu = async () => {
    const { people } = await api.run("people", { hidden: true });
    const [entry, others] = [people.find(({ name }) => name === person), people.filter(({ name, hidden }) => !hidden && !names.includes(name))];
    const together = async () => go(addressOfPeople(api, ...names, ...(await choosePeople(api, t("Together with…"), others))));
    const follow = (/** @type {string | null} */ name) => go(name ? addressOfPeople(api, name) : addressOfPeople(api), { replace: true });
    menu(more, [
      { label: t("Choose photos"), icon: "select", onClick: () => choice?.begin() },
      others.length > 0 && { label: t("Together with…"), icon: "plus", onClick: together },
      ...(entry && mayChange ? personActions(api, entry, people, follow) : []),
    ]);
  };
  const more = button({ label: t("More"), icon: "more", iconOnly: true, kind: "plain", onClick: () => openMenu().catch(showError) });
  fill(head.title, listed(names.map(clean)));
  head.tools.append(more);
  return navigate;
}

/** @param {HTMLElement} root @param {ViewContext} context */
export async function show(root, context) {
  /** @type {{who?: string, leave: AbortController, ready: Promise<((parts: string[]) => unknown) | void>} | null} */
  let shown = null;
  const navigate = async (/** @type {string[]} */ [who, ...parts]) => {
    if (shown && shown.who === who) return (await shown.ready)?.(parts);
    shown?.leave.abort();
    const [leave, part] = [new AbortController(), h("div", { class: who ? "view" : "view scrolls" })];
    const inner = { ...context, parts, signal: leave.signal };
    fill(root, part);
    shown = { who, leave, ready: who ? showPhotos(part, inner, decodeURIComponent(who)) : showPeople(part, inner) };
    return shown.ready;
  };
  context.signal.addEventListener("abort", () => shown?.leave.abort());
  await peopleStyle();
  context.signal.throwIfAborted();
  await navigate(context.parts);
  return { navigate: (/** @type {string[]} */ parts) => navigate(parts).catch(showError) };
}
