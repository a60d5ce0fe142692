// Says in passing what others do in the album that is shown.

import { toast } from "./feedback.js";
import { t, tn } from "./language.js";
import { nameOf } from "./names.js";
import { shownName } from "./edit_names.js";

/** @typedef {import("./types.js").Notice} Notice */

/** How long a computer has to stay before it is announced. Another member's single command connects only for a moment. */
const STAY_MIN_MS = 5000;

/**
 * The timers of the arrivals that are not announced yet, by user.
 * @type {Map<string, ReturnType<typeof setTimeout>>}
 */
const arrivals = new Map();

/** @type {Record<string, (notice: Notice) => string | false>} */
const TEXTS = {
  "image-added": ({ author, name, beneath }) => !beneath && t("{who} added {name}", { who: nameOf(author), name }),
  "image-removed": ({ by, name, beneath }) => !beneath && t("{who} removed {name}", { who: nameOf(by), name }),
  "more-changes": ({ by, count: n }) => tn(n, "{who} made {n} more change", "{who} made {n} more changes", { who: nameOf(by) }),
  "version-false": ({ name }) => t("{name} does not match its edits", { name }),
  rated: ({ by, name }) => t("{who} rated {name}", { who: nameOf(by), name }),
  noted({ by, name, field, key, value, taken_back: isTakenBack }) {
    if (isTakenBack) return false;
    if (field === "top" && key === "edited") return t("{who} edited {what}", { who: nameOf(by), what: name });
    if (field === "comment" && value === "♥") return t("{who} gave {what} a heart", { who: nameOf(by), what: name });
    return field === "comment" && t("{who} commented on {name}", { who: nameOf(by), name });
  },
  // The page has notes of its own about a change of owner.
  chat: ({ user, text, heir }) => !location.hash.endsWith("/activity") && !heir && `${nameOf(user)}: ${text}`,
  "member-added": ({ user }) => t("{who} is a member now", { who: nameOf(user) }),
  "member-removed": ({ user }) => t("{who} is no longer a member", { who: nameOf(user) }),
  "peer-joined": ({ user }) => t("{who} is here", { who: nameOf(user) }),
};

/**
 * @param {Notice} notice
 * @param {import("./types.js").Me} me
 */
export function tellNews(notice, me) {
  const isOverruled = notice.kind === "overruled" || (notice.kind === "held" && notice.user === me.user);
  if (isOverruled) return void toast(tn(notice.count, "{n} of your changes did not take effect. See which one under Activity.", "{n} of your changes did not take effect. See which ones under Activity."));

  // The user's own changes have their own toasts.
  if ((notice.by ?? notice.author ?? notice.user) === me.user) return;
  const text = TEXTS[notice.kind]?.({ ...notice, name: notice.name && shownName(notice.name) });

  if (notice.kind === "peer-joined" || notice.kind === "peer-left") {
    clearTimeout(arrivals.get(notice.user));
    if (text) arrivals.set(notice.user, setTimeout(() => toast(text, { kind: "news" }), STAY_MIN_MS));
  } else if (text) {
    toast(text, { kind: "news" });
  }
}
