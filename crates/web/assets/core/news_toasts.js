// Says in passing what others do in the album that is shown.

import { toast } from "./feedback.js";
import { markUnread } from "./navigation.js";
import { count } from "./text.js";

/** @typedef {import("./types.js").Notice} Notice */

/** @type {Record<string, (notice: Notice) => string | false>} */
const TEXTS = {
  "image-added": ({ author, name }) => `${author} added ${name}`,
  "image-removed": ({ by, name }) => `${by} removed ${name}`,
  "more-changes": ({ by, count: n }) => `${by} made ${count(n, "more change")}`,
  "version-false": ({ name }) => `${name} is not what its recipe gives`,
  rated: ({ by, name }) => `${by} rated ${name}`,
  noted: ({ by, name, field, taken_back }) => field === "comment" && !taken_back && `${by} commented on ${name}`,
  chat: ({ user, text }) => !location.hash.endsWith("/activity") && `${user}: ${text}`,
  "member-added": ({ user }) => `${user} is a member now`,
  "member-removed": ({ user }) => `${user} is no member any more`,
  "peer-joined": ({ user }) => `${user} is here`,
};

/**
 * @param {Notice} notice
 * @param {import("./types.js").Me} me
 */
export function tellNews(notice, me) {
  // The user's own changes have their own toasts.
  if ((notice.by ?? notice.author ?? notice.user) === me.user) return;
  if (notice.kind === "chat") markUnread();
  const text = TEXTS[notice.kind]?.(notice);
  if (text) toast(text, { kind: "news" });
}
