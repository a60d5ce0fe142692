// The bar that takes the place of the album's title while photos are chosen.

import { menu } from "../core/dialogs.js";
import { button, fill, h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { number, t, tn, tParts } from "../core/language.js";
import { actionsFor, mayRate, rate } from "./actions.js";

/** The actions that have a button of their own on a phone, and on a wider screen. The others are in a menu. */
const ON_PHONE = ["download", "copy", "remove"];
const ON_DESKTOP = ["download", "link", "tag", "date", "turn", "filter", "copy", "remove"];
/** A list that was opened for one purpose has only these buttons, on any screen. Each row begins with that purpose. */
const FOR_ONE_PURPOSE = [["let-out", "remove"], ["add-here"]];
/** After these the chosen photos are gone or show other pictures, or the next choice is likely to be for another album. */
const ENDS_CHOICE = ["remove", "move", "copy", "filter", "original", "chapter", "let-out", "not-person", "other-person"];
/** In a longer menu than this, those that change the photos are one tap further. */
const UNFOLDED_MAX = 6;
const CHANGES = ["person", "tag", "date", "place", "turn", "turn-left", "filter", "original"];

export class ChoiceBar {
  #text = h("p", { class: "grows", role: "status" });
  #actions = h("div", { class: "row" });
  element = h("div", { class: "album-bar choice-bar", role: "toolbar", "aria-label": t("Chosen photos"), hidden: true });
  #album;
  #choice;

  /** @param {Omit<import("./actions.js").Targets, "images">} album @param {import("./choice.js").Choice} choice */
  constructor(album, choice) {
    this.#album = album;
    this.#choice = choice;
    const end = button({ label: t("End the choice"), icon: "close", iconOnly: true, kind: "plain", onClick: () => choice.end() });
    this.element.append(end, this.#text, this.#actions);
  }

  /** Does an action, if the user's role allows it. @param {string[]} ids The first that is offered counts. @param {import("./actions.js").Image[]} images */
  async run(ids, images) {
    const offered = actionsFor({ ...this.#album, images });
    const [action] = ids.flatMap((id) => offered.filter((action) => action.id === id));
    if ((await action?.onClick().catch(showError)) && ENDS_CHOICE.includes(action.id)) this.#choice.end();
  }

  /** @param {number | null} stars @param {import("./actions.js").Image[]} images */
  rate(stars, images) {
    if (mayRate({ ...this.#album, images })) rate({ ...this.#album, images }, stars);
  }

  update() {
    const { images, isActive } = this.#choice;
    this.element.hidden = !isActive;

    // A phone shows only the number.
    const count = tParts("{count} chosen", { count: h("b", null, number(images.length)) }).map((part) => (part instanceof Node ? part : h("span", null, part)));
    fill(this.#text, images.length ? count : t("Choose photos"));

    const isPhone = matchMedia("(max-width: 699.98px)").matches;
    const actions = actionsFor({ ...this.#album, images }).map((action) => ({ ...action, onClick: () => this.run([action.id], images) }));
    const purpose = FOR_ONE_PURPOSE.find(([first]) => actions.some(({ id }) => id === first));
    const own = purpose ?? (isPhone ? ON_PHONE : ON_DESKTOP);
    const others = actions.filter(({ id }) => !own.includes(id));
    const changes = others.length > UNFOLDED_MAX ? others.filter(({ id }) => CHANGES.includes(id)) : [];
    const folded = changes.length > 0 && { label: t("Change…"), icon: "pencil", onClick: () => menu(this.#actions, changes) };
    const stars = [5, 4, 3, 2, 1, null].map((stars) => ({
      label: stars ? tn(stars, "{n} star", "{n} stars") : t("No stars"),
      icon: stars ? "star" : "close",
      onClick: () => this.rate(stars, images),
    }));
    /** @type {(label: string, icon: string, items: Parameters<typeof menu>[1]) => HTMLElement} */
    const opener = (label, icon, items) => {
      const element = button({ label, icon, iconOnly: true, kind: "plain", onClick: () => menu(element, items) });
      return element;
    };
    /** @type {(id: string) => {iconOnly: boolean, kind: "primary" | "plain"}} */
    const lookOf = (id) => (id === (purpose?.[0] ?? "copy") ? { iconOnly: isPhone && !purpose, kind: "primary" } : { iconOnly: true, kind: "plain" });
    const focused = this.#actions.contains(document.activeElement) ? document.activeElement?.textContent : null;
    fill(
      this.#actions,
      button({ label: t("All"), kind: "plain", onClick: () => this.#choice.all().catch(showError) }),
      !purpose && mayRate({ ...this.#album, images }) && opener(t("Give stars"), "star", stars),
      actions.filter(({ id }) => own.includes(id)).map((action) => button({ ...action, ...lookOf(action.id) })),
      others.length > 0 && !(purpose && isPhone) && opener(t("More for the chosen photos"), "more", [folded, ...others.filter((action) => !changes.includes(action))]),
    );
    if (focused) this.#actions.querySelector("button")?.focus();
  }
}
