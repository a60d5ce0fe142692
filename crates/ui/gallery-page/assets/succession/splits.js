// What the page knows of albums with a new owner: with whom the user no longer shares one, and whether an owner is gone.

import { home } from "../core/api.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { keepCurrent } from "../core/news.js";
import { ago, listed } from "../core/text.js";

/** @typedef {import("../../replies.js").SuccessionNotes} Successions */

const LOOK_AGAIN_MS = 5000;

/**
 * Calls `draw` with what there is to know, now and whenever that may have changed.
 * @type {(draw: (known: Successions) => unknown, signal: AbortSignal) => () => Promise<void>} Returns the function that loads it.
 */
export function followSuccessions(draw, signal) {
  let isSplit = false;

  async function load() {
    const known = await home.get("api/successions", {}, signal);
    isSplit = Boolean(known.splits?.some(({ apart }) => apart.length > 0));
    await draw(known);
  }

  // If this fails, the next news or the reconnection loads it.
  const tryToLoad = () => load().catch(() => {});
  tryToLoad();

  // An offer or a hand-over comes with a line of chat, and the user's own following with a warning.
  keepCurrent(load, ({ kind }) => /^(chat|warning|invited|member-|more-|peer-)/.test(kind), signal);

  // There is no news when another member goes along or back.
  const timer = setInterval(() => isSplit && !document.hidden && tryToLoad(), LOOK_AGAIN_MS);
  signal.addEventListener("abort", () => clearInterval(timer));
  return load;
}

/** @param {string[]} users */
export const apartText = (users) => t("You and {names} no longer get each other’s new photos.", { names: listed(users.map(nameOf)) });

/** @type {(owner: {user: string, online: boolean}, known: Successions) => string} */
export function presenceText({ user, online }, { owners_heard: heard = {} }) {
  const who = nameOf(user);
  if (online) return t("{who} is here now.", { who });
  if (!Object.hasOwn(heard, user)) return t("This computer does not know when {who} was last online.", { who });
  return t("{who} was last online: {when}.", { who, when: ago(heard[user]) });
}
