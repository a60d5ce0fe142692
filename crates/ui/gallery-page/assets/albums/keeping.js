// Photos that are in no other album leave Photos together with their album. So deleting or leaving it offers to keep them.

import { home } from "../core/api.js";
import { h } from "../core/dom.js";
import { withProgress } from "../core/feedback.js";
import { tickBox } from "../core/forms.js";
import { t, tn } from "../core/language.js";

/** A name that none of the user's albums has, so that the photos cannot get into one that is shared. @param {string} album */
async function freeName(album) {
  const { albums } = await home.get("api/home");
  const first = t("{album} (kept)", { album });

  let name = first;
  for (let number = 2; albums.some((other) => other.name === name); number++) name = `${first} ${number}`;
  return name;
}

/**
 * @param {import("../core/api.js").Api | null} api Null if the album is not on this computer.
 * @param {string} album Its name.
 * @returns {Promise<{offer: import("../core/dom.js").Child, keepIfTicked: () => Promise<{text: string}>}>} If `keepIfTicked` fails, the
 *   album has to stay.
 */
export async function offerToKeep(api, album) {
  const count = api ? (await api.run("only-here")).total : 0;
  const tick = tickBox(tn(count, "Keep it in a private album", "Keep them in a private album"));
  const warning = h("p", null, tn(count, "{n} photo is in no other album, and will leave Photos.", "{n} photos are in no other album, and will leave Photos."));

  async function keepIfTicked() {
    if (!api || !tick.input.checked) return { text: "" };

    const made = await home.run("create-album", { name: await freeName(album) });
    const fields = { only_here: true, to: made.album_id, comments: "own" };
    await withProgress(t("Working…"), (options) => api.run("copy-image", fields, null, options));

    return { text: tn(count, "Copied {n} photo to {album}", "Copied {n} photos to {album}", { album: made.album }) };
  }

  const aboutOthers = api && h("p", null, t("Photos that other albums have too stay in Photos, without this album's edits and comments."));
  return { offer: [aboutOthers, count > 0 && h("div", null, warning, tick.element)], keepIfTicked };
}
