// All that can keep a visitor from a published album, in words for a relative.

import { ApiError } from "../core/api.js";
import { t } from "../core/language.js";

const TEXTS = {
  cut: t("The end of the link is missing. Open it again from the message, or copy all of it."),
  key: t("This link does not fit the album. Ask whoever sent it to send it again."),
  password: t("That is not the password. Mind capital and small letters."),
  http: t("The album opens only at an address that begins with https. Tell whoever sent the link."),
  ended: t("Ask whoever sent it for a new one."),
  offline: t("The album cannot be reached. Without a network, only what you have seen before is shown."),
  missing: t("A part of the album is missing. Try again later, and tell whoever sent the link if it stays so."),
  changed: t("A part of the album was damaged or changed, so it is not shown. Tell whoever sent the link."),
  absent: t("This is not ready yet. Try again later."),
  unplayable: t("Save the video, or try another browser."),
};

export class Problem extends ApiError {
  /** @param {keyof typeof TEXTS} kind */
  constructor(kind) {
    super({ code: "published", message: TEXTS[kind] });
    this.kind = kind;
  }
}

/** @param {unknown} error */
export const kindOf = (error) => (error instanceof Problem ? error.kind : null);
