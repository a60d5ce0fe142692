// How the page shows a person.

import { h } from "./dom.js";
import { t } from "./language.js";
import { nameOf } from "./names.js";

/** Steps of this many degrees keep the colours of different initials far apart. */
const GOLDEN_ANGLE = 137.5;
/** What the demo calls its three computers (peer/src/doors/demo/peer.rs). It is the only such name that is not the user's own. */
const DEMO_LABEL = "folder on this computer"; // untranslated

/**
 * A disc with the person's initial, in a colour that follows from their account, and a dot while they are here.
 * @param {string} user
 * @param {{online?: boolean}} [options]
 */
export function avatar(user, { online = false } = {}) {
  const [name, letters] = [nameOf(user), [...user]];
  const label = online ? t("{name}, here now", { name }) : name;
  const initial = [...name][0]?.toUpperCase() ?? "?";
  const element = h("span", { class: `avatar${online ? " online" : ""}`, role: "img", "aria-label": label, title: label, "data-initial": initial });
  element.style.setProperty("--hue", String(Math.round(letters.reduce((sum, letter, at) => sum + (letter.codePointAt(0) ?? 0) * (at ? 7 : GOLDEN_ANGLE), 0)) % 360));
  return element;
}

/**
 * A machine as people name it: `alice’s laptop`.
 * @param {string} user
 * @param {string | null} label
 */
export function machineName(user, label) {
  const who = nameOf(user);
  if (label === DEMO_LABEL) return t("{who}’s folder on this computer", { who });
  return label ? t("{who}’s {computer}", { who, computer: label }) : t("{who}’s computer", { who });
}

/** One of the user's own computers, by the name that it has. @param {string} label */
export const ownMachineName = (label) => (label === DEMO_LABEL ? t("folder on this computer") : label);
