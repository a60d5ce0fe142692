// The changes of chosen photos that begin with a form: a person, a tag, the date, the place, a filter.

import { changePhotos, withAlbums } from "../all/albums.js";
import { audienceNote } from "../all/audience.js";
import { change, showError, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { asShown, isStill, named } from "./actions.js";

/** @import { Targets } from "./actions.js" */

/**
 * Among all photos a form says into which albums its words go, since their members will read them. They go into no others.
 * @param {Targets} targets @param {"name-person" | "tag" | "set-date" | "set-place"} command
 */
async function whereWordsGo(targets, command) {
  if (!targets.images[0].album_ids) return { note: false };

  // A trial of `set-date` has to say what it would do with the dates.
  const plan = await changePhotos(targets, command, { dry_run: true, ...(command === "set-date" && { clear: true }) });
  const albums = plan.albums.filter((album) => !album.is_read_only).map(({ id }) => id);
  return { note: audienceNote(targets.me, albums), albums };
}

/** @param {Targets} targets */
export async function namePerson(targets) {
  const [{ askPerson }, { note, albums }] = await Promise.all([import("../people/ask.js"), whereWordsGo(targets, "name-person")]);
  const name = await askPerson(targets.api.of(targets.images[0]), t("Name a person"), "", note);

  return name && change(targets.api, changePhotos(targets, "name-person", { person: name, albums }), t("Named {name}", { name }));
}

/** @param {Targets} targets */
export async function tag(targets) {
  const [{ askTag }, { note, albums }] = await Promise.all([import("./questions.js"), whereWordsGo(targets, "tag")]);
  const { api, images } = targets;

  const submit = async (/** @type {string} */ word, /** @type {boolean} */ removes) => ({ ...(await changePhotos(targets, removes ? "untag" : "tag", { word, albums })), word, removes });
  const answer = await askTag(api.of(images[0]), named(images), note, submit);
  return answer && change(api, answer, ({ done, first_name: name, word, removes }) => {
    if (removes) return done ? t("Took the tag “{word}” off", { word }) : t("None of these has the tag “{word}”", { word });
    return done ? tn(done, "Tagged {name} with “{word}”", "Tagged {n} photos with “{word}”", { name, word }) : t("Nothing was changed.");
  });
}

/** @param {Targets} targets */
export async function setDate(targets) {
  const [{ askDate }, { note, albums }] = await Promise.all([import("./questions.js"), whereWordsGo(targets, "set-date")]);
  const { api, images } = targets;

  const answer = await askDate(named(images), images[0].taken ?? null, note, (fields) => changePhotos(targets, "set-date", { ...fields, albums }));
  return answer && change(api, answer, ({ done, first_name: name, undated = [] }) => {
    if (undated.length) return withAlbums(tn(undated.length, "{n} photo has no exact date, and stays as it is", "{n} photos have no exact date, and stay as they are"), answer);
    return done ? withAlbums(tn(done, "Changed the date of {name}", "Changed the date of {n} photos", { name }), answer) : t("Nothing was changed.");
  });
}

/** @param {Targets} targets */
export async function setPlace(targets) {
  const [{ askPlace }, { note, albums }] = await Promise.all([import("./questions.js"), whereWordsGo(targets, "set-place")]);

  const answer = await askPlace(named(targets.images), note, async (fields) => ({ ...(await changePhotos(targets, "set-place", { ...fields, albums })), to: fields.to }));
  return answer && change(targets.api, answer, ({ done, first_name: name, places, to }) => {
    if (!done) return t("Nothing was changed.");
    if (!to) return t("The place is as in the file again");
    return withAlbums(tn(done, "Set the place of {name}: {place}", "Set the place of {n} photos: {place}", { name, place: places?.[0] ?? to }), answer);
  });
}

/** @param {Targets} targets */
export async function filter({ api, images: chosen }) {
  const [{ chooseRecipe }, { offerRecipe }] = await Promise.all([import("../editor/choose.js"), import("../all/edits.js")]);
  const images = chosen.filter(isStill);

  const yes = tn(images.length, "Edit the photo", "Edit {n} photos");
  const recipe = await chooseRecipe({ api: api.of(images[0]), image: asShown(images[0]), title: `${t("Apply a filter")} · ${named(images)}`, yes });
  if (!recipe) return;

  const answer = await withProgress(t("Working…"), (options) => changePhotos({ api, images }, "filter", { recipe, on_shown: true }, options)).catch(showError);
  if (!answer) return;

  const { done, already = [], unchanged = [] } = answer;
  const madeCount = Math.max(0, done - already.length - unchanged.length);
  const parts = [
    madeCount && tn(madeCount, "Edited {n} photo", "Edited {n} photos"),
    already.length && tn(already.length, "{n} photo had this edit already", "{n} photos had this edit already"),
    unchanged.length && tn(unchanged.length, "{n} photo needs no change", "{n} photos need no change"),
  ];
  return change(api, answer, parts.filter(Boolean).join(" · ") || tn(images.length, "Edited {n} photo", "Edited {n} photos"), await offerRecipe({ api, images }, recipe).catch(() => null));
}
