// The part of an album's Share that lets a television in, and lists and ends the TVs that see the album.

import { confirm } from "../core/dialogs.js";
import { button, fillList, h } from "../core/dom.js";
import { change, showError, toast } from "../core/feedback.js";
import { field, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { dateTime } from "../core/text.js";
import { lifeField, linkRow, shareWay } from "./parts.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("../../replies.js").TvEntry} Tv */

/** @type {(api: Api, album: string) => Promise<void>} */
async function admitTv(api, album) {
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
    if (!(await confirm({ title: label, text: t("The TV loses the album at once."), yes: label, danger: true }))) return;
    if (await change(api, api.post("api/guest-links/end", { id: tv.id }), t("Done"))) reload();
  };

  const facts = h("small", { class: "muted" }, tv.url, " · ", t("Until {time}", { time: dateTime(tv.until) }));
  const problem = !tv.served && h("p", { class: "problem" }, t("The gallery is not at {address} now. If that stays so, pair it again.", { address: tv.url }));
  const words = [h("p", null, h("strong", null, h("bdi", null, name))), facts, problem];
  return linkRow("slideshow", words, { label: t("End {name}", { name }), icon: "close", onClick: end });
}

/** @param {{api: Api, me: {album: string}}} album */
export function tvSection({ api, me }) {
  const list = h("ul", { class: "list", "aria-label": t("TV") });

  async function load() {
    const { tvs = [] } = await api.get("api/guest-links");
    fillList(list, tvs, (tv) => tvRow(api, tv, reload));
  }
  const reload = () => load().catch(showError);
  reload();

  const admit = button({ label: t("Show on a TV"), icon: "plus", onClick: () => admitTv(api, me.album).then(reload, showError) });
  return shareWay(t("TV"), t("For the sofa, in the TV's own browser, while this computer is on."), list, admit);
}
