// Asks for the recovery words once the user has a photo, and at each later visit, until they have shown that they have kept them.

import { home } from "../core/api.js";
import { button, h, icon } from "../core/dom.js";
import { t } from "../core/language.js";
import { keepCurrent } from "../core/news.js";
import { addressParts, go } from "../core/router.js";

/** @typedef {import("../welcome/words.js").Session} Session */

/** The first photos go first. */
const DELAY_MS = 1500;
/** For so long after an account was made, the page shows its words without asking for the password. */
const FRESH_MS = 30 * 60_000;

/** The words of a new account. They are only in this page's memory; the node has them sealed by the password. @type {Session | null} */
let freshSession = null;
let freshUntil = 0;
/** Where the user was before they went to the words. */
let addressBefore = "#/account";
/** A person in a household has no password, and gets the words on their first page. */
let isPersonAsked = false;
/** Aborts when there is nothing more to ask at this visit. */
const asking = new AbortController();

const isAtWords = () => ["welcome", "phone"].includes(addressParts()[0]);

const reminder = h(
  "section",
  { class: "words-reminder", "aria-label": t("Your recovery words") },
  icon("key"),
  h("p", { class: "grows" }, t("Have you written down your recovery words?")),
  button({ label: t("Show the words"), kind: "primary", onClick: goToWords }),
  button({ label: t("Close"), icon: "close", iconOnly: true, kind: "plain", onClick: stopAsking }),
);

/** @param {Session} session Of an account that was made just now. */
export function holdFreshWords(session) {
  freshSession = session;
  freshUntil = Date.now() + FRESH_MS;
}

/** The words of an account that this page has made a short time ago, unless they were confirmed. */
export function freshWords() {
  if (Date.now() > freshUntil) freshSession = null;
  return freshSession;
}

export function goToWords() {
  addressBefore = location.hash;
  go(isPersonAsked ? "#/phone" : "#/welcome/words");
}

export const leaveWords = () => go(addressBefore, { replace: true });

/** Ends the reminder for this visit. */
export function stopAsking() {
  freshSession = null;
  asking.abort();
  reminder.remove();
}

async function remindIfDue() {
  if (reminder.isConnected) return;
  const known = await home.get("api/home").catch(() => null);
  if (!known?.user || asking.signal.aborted) return;

  // The node asks only browsers on its own computer, but a paired phone can make the account too.
  isPersonAsked = Boolean(known.person?.offers_words);
  if (!known.asks_for_words && !isPersonAsked && !freshWords()) return stopAsking();

  const hasPhoto = known.albums.some((album) => album.count > 0);
  if (hasPhoto && !isAtWords()) document.body.prepend(reminder);
}

export function remindOfWords() {
  const { signal } = asking;
  const remindSoon = () => setTimeout(remindIfDue, DELAY_MS);
  const followAddress = () => {
    if (isAtWords()) reminder.remove();
    else remindSoon();
  };

  remindSoon();
  addEventListener("hashchange", followAddress, { signal });
  document.addEventListener("photos-added", remindSoon, { signal });
  keepCurrent(async () => void remindSoon(), ({ kind }) => /^(image|more)-/.test(kind), signal);
}
