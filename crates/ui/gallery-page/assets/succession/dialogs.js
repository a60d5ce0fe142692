// The three steps by which an album gets another owner: handing it over, continuing it, and going along.

import { passwordField } from "../account/fields.js";
import { albumApi, home } from "../core/api.js";
import { tell } from "../core/dialogs.js";
import { h, useStyle } from "../core/dom.js";
import { toast, withProgress } from "../core/feedback.js";
import { formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { refreshViews } from "../core/news.js";
import { date, listed } from "../core/text.js";
import { nodeText } from "../core/wording.js";
import { ROLES } from "../members/roles.js";
import { photoKeeper } from "./left_behind.js";
import { presenceText } from "./splits.js";

/** @typedef {{api: import("../core/api.js").Api, me: {album: string}}} Target */
/** @typedef {import("../core/types.js").Questions["follow-albums"]["albums"][number]} Offer */

/** @type {(name: string, label: string, checked: boolean) => HTMLElement} */
const checkbox = (name, label, checked) => h("label", { class: "succession-choice" }, h("input", { type: "checkbox", name, checked }), h("bdi", null, label));

/** @param {string[]} users */
const namesOf = (users) => listed(users.map(nameOf));

/** @type {(title: string, text: string) => void} */
const explain = (title, text) => void tell(title, h("p", null, text), t("OK"));

/** Its class keeps the dialog open when the page moves to the first successor. Closing it would stop the work on the other albums. */
const whatComesAlong = (text = t("Photos, stars, comments and chat all come along.")) => h("p", { class: "outlasts-view" }, text);

/** @param {string[]} failures */
function showFailures(failures) {
  for (const failure of failures) toast(nodeText(failure), { kind: "error" });
}

/**
 * What the page knows of this home, and the album's members besides the user.
 * @param {Target["api"]} api
 */
async function loadOthers(api) {
  const [known, { members }] = await Promise.all([home.get("api/home"), api.get("api/members"), useStyle(import.meta.url, "succession.css")]);
  return { known, others: members.filter(({ user, role }) => user !== known.user && role !== "none") };
}

/** @param {Target} target */
export async function handOver({ api, me }) {
  const title = t("Hand {album} over", { album: me.album });
  const { known, others } = await loadOthers(api);
  if (!known.local) return explain(title, t("This works only on the computer itself."));
  if (!others.length) return explain(title, t("Invite the new owner first."));

  // Nobody is chosen at first, so that a hasty Enter cannot give the album to the wrong person.
  const options = [h("option", { value: "" }), ...others.map(({ user }) => h("option", { value: user }, nameOf(user)))];
  const ownsSeveral = known.albums.filter(({ role, deleted }) => role === "owner" && !deleted).length > 1;
  const answer = await formDialog({
    title,
    fields: [
      h("p", null, t("Once the new owner accepts, this cannot be undone. You stay a member who can remove and invite.")),
      h("label", { class: "field" }, t("New owner"), h("select", { name: "user", required: true }, options)),
      passwordField(),
      ownsSeveral && checkbox("all", t("All my albums shared with this person"), false),
    ],
    yes: t("Hand over"),
    submit: ({ user, password, all }, options) => api.run("hand-over", { user, password, all_albums: Boolean(all) }, null, options),
  });
  if (!answer) return;

  refreshViews();
  toast(t("{who} has yet to accept {albums}.", { who: nameOf(answer.heir), albums: listed(answer.albums) }));
  if (answer.skipped.length) explain(title, t("Not handed over: {albums}", { albums: listed(answer.skipped) }));
}

/**
 * Takes hand-overs back, for which the owner names herself.
 * @param {string[]} albumIds
 */
export async function takeBack(albumIds) {
  const title = t("Stay the owner");
  const { user, local } = await home.get("api/home");
  if (!local) return explain(title, t("This works only on the computer itself."));

  await formDialog({
    title,
    fields: [h("p", null, t("Whoever has followed the new owner already stays there.")), passwordField()],
    yes: title,
    submit: async ({ password }, options) => {
      for (const id of albumIds) await albumApi(id).run("hand-over", { user, password }, null, options);
    },
  });
  refreshViews();
}

/** @param {Target} target */
export async function continueAlbum({ api, me }) {
  const title = t("Continue {album} as its owner", { album: me.album });
  const { known, others } = await loadOthers(api);
  const { user: owner = "", online = false } = others.find(({ role }) => role === "owner") ?? {};

  const successions = await home.get("api/successions");
  const { notes } = successions;
  const handedOver = notes.filter(({ kind }) => kind === "handed-over");
  const isHandedOver = handedOver.some(({ album_id }) => album_id === api.id);
  const allChoice = isHandedOver
    ? handedOver.length > 1 && checkbox("all", t("All albums handed over to me"), true)
    : known.albums.length > 1 && checkbox("all", t("All albums of {who}", { who: nameOf(owner) }), false);
  const presence = presenceText({ user: owner, online }, successions);
  const warnings = [
    online ? h("p", { class: "problem" }, presence, " ", t("Better ask them to hand the album over.")) : h("p", null, h("strong", null, presence)),
    h("p", null, t("Do this if the owner is gone. Each member is asked whether to go along.")),
    h("p", null, t("Until they do, you and they do not get each other’s new photos. You can go back under Members.")),
  ];

  const answer = await formDialog({
    title,
    fields: [
      isHandedOver ? h("p", null, t("The others’ computers follow automatically.")) : warnings,
      whatComesAlong(),
      h("fieldset", { class: "succession-members" }, h("legend", null, t("Members")), others.map(({ user }, position) => checkbox(`member-${position}`, nameOf(user), true))),
      allChoice,
    ],
    yes: t("Become the owner"),
    submit: (values, options) => {
      const without = others.filter((_, position) => !values[`member-${position}`]).map(({ user }) => user);
      const all = Boolean(values.all);
      return api.run("continue-album", { without, all_albums: all, all_handed_over: all && isHandedOver }, null, options);
    },
  });
  if (!answer) return;

  refreshViews();
  if (answer.albums.length) toast(t("You now own {albums}.", { albums: listed(answer.albums.map(({ album }) => album)) }));
  showFailures(answer.failed);
}

/** @param {string} albumId */
const keepField = (albumId) => `keep-${albumId}`;

/** @type {(offer: Offer, isChoice: boolean) => HTMLElement} */
function offerCard(offer, isChoice) {
  const formerOwner = nameOf(offer.former_owner);
  const heard = offer.owner_heard && t("{who} was last seen on {date}.", { who: formerOwner, date: date(offer.owner_heard) });
  return h(
    "section",
    { class: "succession-offer" },
    h("h3", null, isChoice ? checkbox(offer.album_id, offer.album, true) : h("bdi", null, offer.album)),
    h("p", null, t("{who} would own it instead of {former}.", { who: nameOf(offer.owner), former: formerOwner })),
    Boolean(offer.was_deleted) && h("p", { class: "problem" }, t("{who} has deleted it.", { who: formerOwner })),
    Boolean(offer.is_deleted) && h("p", { class: "problem" }, t("{who} has deleted it.", { who: nameOf(offer.owner) })),
    !offer.handed_over && !offer.goes_back && offer.owner !== offer.former_owner && h("p", null, t("{who} has not handed it over.", { who: formerOwner }), " ", heard),
    offer.left_out.length ? h("p", { class: "problem" }, t("Left out: {names}", { names: namesOf(offer.left_out) })) : h("p", null, t("Nobody is left out.")),
    Boolean(offer.lacks) && h("p", { class: "problem" }, t("Missing photos: {count}", { count: String(offer.lacks) })),
    offer.left_behind && checkbox(keepField(offer.album_id), tn(offer.left_behind.length, "Keep it in a new album of my own", "Keep them in a new album of my own"), true),
    offer.removes && h("p", { class: "problem" }, t("Photos you removed are removed there too: {names}", { names: offer.removes.join(", ") })),
    offer.new.length > 0 && h("p", { class: "problem" }, t("New members: {names}", { names: namesOf(offer.new) })),
    h("p", { class: "muted" }, t("Your role: {role}", { role: ROLES[offer.role]?.label ?? offer.role })),
  );
}

/**
 * Shows what it means to follow these successors, and asks.
 * @param {string[]} albumIds
 */
export async function goAlong(albumIds) {
  await useStyle(import.meta.url, "succession.css");
  const question = await withProgress(t("Working…"), (options) => home.run("follow-albums", { albums: albumIds }, null, options));
  showFailures(question.failed);
  if (!question.albums.length) return void refreshViews();

  const isChoice = question.albums.length > 1;
  const lacksPhotos = question.albums.some(({ lacks }) => lacks);
  const promise = lacksPhotos ? whatComesAlong(t("The missing photos stay in the old album. Everything else comes along.")) : whatComesAlong();

  const goesBack = question.albums.every((offer) => offer.goes_back);
  const added = lacksPhotos ? t("Everything else you added comes along.") : t("What you have added comes along.");
  const onlyLooks = question.albums.some((offer) => offer.role === "viewer" || offer.is_deleted);
  const backPromise = whatComesAlong(onlyLooks ? t("Your changes do not come along to a view-only album.") : added);

  const keepPhotos = photoKeeper();
  /** @type {string[]} */
  let keptIn = [];
  const answer = await formDialog({
    title: goesBack ? t("Go back") : t("Go along?"),
    fields: [question.albums.map((offer) => offerCard(offer, isChoice)), goesBack ? backPromise : promise],
    yes: goesBack ? t("Go back") : t("Go along"),
    submit: async (values, options) => {
      // The yes is only for the albums that were shown, whatever has been offered since.
      const albums = question.albums.map(({ album_id }) => album_id).filter((id) => !isChoice || values[id]);

      // Photos may come to be left behind while the question is open. They are kept unless the user has said no to that.
      const isKept = (/** @type {Offer} */ offer) => offer.goes_back && albums.includes(offer.album_id) && (!offer.left_behind || values[keepField(offer.album_id)]);
      keptIn = await keepPhotos(question.albums.filter(isKept).map(({ album_id }) => album_id), options);
      return albums.length ? home.run("follow-albums", { albums, consent: "all" }, null, options) : null;
    },
  });
  if (!answer) return;

  refreshViews();
  showFailures(answer.failed);
  if (!answer.albums.length) return;

  const albums = listed(answer.albums.map(({ album }) => album));
  const done = goesBack ? t("You are back in {albums}.", { albums }) : t("You have gone along with {albums}.", { albums });
  toast(keptIn.length ? `${done} ${t("The other photos are in {albums}.", { albums: listed(keptIn) })}` : done);
}
