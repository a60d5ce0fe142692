// The details of the image in sight: beside it, or below it on a phone.

import { albumSection, conversations } from "../all/section.js";
import { button, fill, h } from "../core/dom.js";
import { locale, t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { avatar } from "../core/people.js";
import { closedByBack } from "../core/router.js";
import { guestTalkSection } from "../sharing/guest_talk.js";
import { peopleSection } from "../people/section.js";
import { factSection } from "./facts.js";
import { overruledSection } from "./overruled.js";
import { stackSection } from "./stack.js";
import { starRow } from "./stars.js";
import { captionSection, redrawer, tagSection } from "./talk.js";

/** Pixels that the head of the sheet must be dragged down to close it. */
const CLOSE_DISTANCE = 40;

/** @returns {import("./talk.js").Section} */
function ratingSection() {
  const element = h("section", { hidden: true });
  const redraw = redrawer(element);
  return {
    element,
    show({ image: { rating }, ratings = [] }) {
      element.hidden = !ratings.length;
      const line = (/** @type {{user: string, stars: number}} */ { user, stars }) =>
        h("li", null, avatar(user), h("bdi", { class: "grows" }, nameOf(user)), starRow(stars));
      const stars = rating?.mean?.toLocaleString(locale, { minimumFractionDigits: 1, maximumFractionDigits: 1 });
      redraw(ratings, () => [
        h("h3", null, t("Stars"), h("span", null, tn(ratings.length, "{stars} from {n} member", "{stars} from {n} members", { stars }))),
        h("ul", { class: "viewer-ratings" }, ratings.map(line)),
      ]);
    },
  };
}

export class Panel {
  #body = h("div", { class: "viewer-panel-body" });
  #onOpen;
  #setOpen;
  /** @type {import("./talk.js").Section[]} */
  #sections = [];
  /** @type {HTMLElement | null} */
  #commentField = null;
  #visit = new AbortController();
  /** Whether the next details that come shall be scrolled to the end of the first conversation. */
  #wantsComments = false;
  #hasDetails = false;

  /** @param {{onClose: () => unknown, onOpen: (entry: import("./image.js").Entry) => unknown}} listeners */
  constructor({ onClose, onOpen }) {
    this.#onOpen = onOpen;
    this.#setOpen = closedByBack(onClose);
    const close = button({ label: t("Close the details"), icon: "close", kind: "plain", iconOnly: true, onClick: onClose });
    const head = h("div", { class: "viewer-panel-head" }, h("h2", null, t("Details")), close);
    let startY = 0;
    head.addEventListener("pointerdown", ({ clientY }) => (startY = clientY));
    head.addEventListener("pointerup", ({ clientY, pointerType }) => pointerType === "touch" && clientY - startY > CLOSE_DISTANCE && onClose());
    this.element = h("aside", { class: "viewer-panel", "aria-label": t("Details"), hidden: true }, head, this.#body);
  }

  get isOpen() {
    return !this.element.hidden;
  }

  /**
   * Begins the details of another image, or with null ends them. A caption that was typed is saved.
   * @param {import("./talk.js").Subject | null} subject
   */
  turnTo(subject) {
    this.#setOpen(subject !== null);
    this.#visit.abort();
    this.#visit = new AbortController();
    this.#sections = [];
    this.#wantsComments = this.#hasDetails = false;
    if (subject) {
      const { signal } = this.#visit;
      const caption = captionSection(subject);
      const comments = subject.me.may_comment ? guestTalkSection(subject, signal) : conversations(subject);
      signal.addEventListener("abort", caption.save);
      this.#commentField = comments.field;
      const overruled = overruledSection(subject);
      const facts = factSection(subject, signal, overruled.showWork);
      // But for a conflict, the comments come before all that is loaded later, which would push them off a phone's screen.
      this.#sections = [overruled, caption, comments, peopleSection(subject), tagSection(subject), facts, albumSection(subject), stackSection(subject, this.#onOpen), ratingSection()];
    }
    fill(this.#body, this.#sections.map((section) => section.element));
    this.#body.scrollTop = 0;
  }

  /** @param {import("./image.js").Details} details */
  show(details) {
    for (const section of this.#sections) section.show(details);
    this.#hasDetails = true;
    if (this.#wantsComments) this.scrollToComments();
  }

  /** Brings the newest comment into sight, with the field beneath it. */
  scrollToComments() {
    this.#wantsComments = !this.#hasDetails;
    this.#commentField?.scrollIntoView({ block: "nearest" });
  }

  focusComment() {
    this.#commentField?.focus();
  }
}
