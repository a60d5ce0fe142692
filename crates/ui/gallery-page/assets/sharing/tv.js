// Lets a television see an album, and shows one that does.

import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { change, toast } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { date } from "../core/text.js";
import { lifeField, linkRow } from "./parts.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").TvEntry} Tv */

/** @param {import("./share.js").Shared} shared */
export async function admitTv({ api, me: { album } }) {
  const { url, reach } = await api.run("invite-tv");

  const tv = await formDialog({
    title: t("Show {album} on a TV", { album }),
    fields: [
      h("p", null, t("Open this address in the TV's browser:")),
      h("div", { class: "qr-box" }, h("strong", { class: "tv-address" }, url)),
      reach === "machine" && h("p", { class: "problem" }, t("It works on this computer only, which is in no network or keeps out of it.")),
      field(t("The six digits that the TV shows"), "digits", { inputmode: "numeric", maxlength: 12 }),
      field(t("Name (optional)"), "label", { required: false, maxlength: 64 }),
      lifeField({ endless: false }),
      h("p", { class: "muted" }, t("The pictures go through your local network unencrypted.")),
    ],
    yes: t("Show on the TV"),
    submit: ({ digits, label, seconds }) => api.run("admit-tv", { digits, label, seconds: Number(seconds) }),
  });
  if (tv) toast(t("The TV shows {album}", { album }));
}

/** @type {(api: Api, tv: Tv, reload: () => unknown) => HTMLElement} */
export function tvRow(api, tv, reload) {
  const name = tv.label ?? t("TV at {address}", { address: tv.machine });

  const end = async () => {
    const label = t("End {name}", { name });
    if (!(await confirm({ title: label, text: t("The TV stops showing it now."), yes: label, danger: true }))) return;
    if (await change(api, api.post("api/guest-links/end", { id: tv.id }), t("Done"))) reload();
  };

  const facts = [tv.url, t("Until {time}", { time: date(tv.until) })];
  const notes = !tv.served && h("small", { class: "problem" }, t("The gallery is not at {address} now. If that stays so, pair it again.", { address: tv.url }));
  return linkRow({ icon: "slideshow", name, facts, notes, end });
}
