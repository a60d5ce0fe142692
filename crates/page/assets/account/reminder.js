// Asks at each visit for the recovery words, until the user has shown that they have kept them.

import { home } from "../core/api.js";
import { button, h } from "../core/dom.js";
import { t } from "../core/language.js";
import { addressParts, go } from "../core/router.js";
import { progressSlot } from "../core/tray.js";

/** The first photos go first. */
const DELAY_MS = 1500;

const isAtWords = () => addressParts()[0] === "welcome";

async function remind() {
  const known = await home.get("api/home").catch(() => null);
  if (!known?.asks_for_words || document.querySelector(".welcome :is(form, .words, progress)")) return;
  const showWords = button({ label: t("Show the words"), kind: "plain", onClick: () => go("#/welcome/words") });
  const later = button({ label: t("Close"), icon: "close", iconOnly: true, kind: "plain", onClick: () => element.remove() });
  /** @type {HTMLElement} */
  const element = h("section", { class: "toast", "aria-label": t("Your recovery words") }, h("p", null, t("Have you written down your recovery words?")), showWords, later);
  progressSlot.append(element);
  addEventListener("hashchange", () => isAtWords() && element.remove());
}

export const remindOfWords = () => setTimeout(remind, DELAY_MS);
