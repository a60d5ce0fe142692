// Share: asks who an album, or some chosen photos, are for.

import { inAlbumOf } from "../all/albums.js";
import { closed, dialog } from "../core/dialogs.js";
import { button, fill, h, oneAtATime, useStyle } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { isAtLeast } from "../core/rights.js";
import { openInvite } from "../members/invite.js";
import { cautionLines } from "../storage/guide.js";
import { answersSection } from "./answers.js";
import { getsNote } from "./audience.js";
import { linkLists, makeGuestLink } from "./guests.js";
import { shareWay } from "./parts.js";
import { publishAtOnce, publishWithOptions } from "./publish.js";
import { tvSection } from "./tv.js";
import { setUpWebSpace, showWebSpace } from "./web_space.js";

/**
 * What is shared.
 * @typedef {object} Shared
 * @property {import("../core/api.js").Api} api
 * @property {import("../core/types.js").Me} me
 * @property {import("../core/types.js").ImageId[]} [images] Without them it is the whole album.
 * @property {() => Promise<unknown>} [addToAlbum] Copies those images into an album that the user picks.
 * @property {() => unknown} [reload] Lists the album's links anew.
 * @typedef {(shared: Shared) => HTMLElement | Promise<HTMLElement>} Choice
 */

/** No news tells how far a published link is. */
const REFRESH_MS = 2000;

/** The choices for a whole album, in their order. @type {Choice[]} */
const FOR_ALBUM = [
  answersSection,
  memberSection,
  hereSection,
  farSection,
  tvSection,
];

/** A choice belongs here only if it shows no more than `images`. @type {Choice[]} */
const FOR_CHOSEN_PHOTOS = [otherAlbumSection, hereSection, farSection];

/** @param {Shared} shared */
function memberSection(shared) {
  const invite = isAtLeast(shared.me, "curator")
    ? button({ label: t("Invite"), icon: "invite", onClick: () => openInvite(shared).catch(showError) })
    : h("p", null, t("Ask the album’s owner to invite them."));

  return shareWay(t("A member"), t("They install calotype, and keep the whole album on their own computer."), invite);
}

/** @param {Shared} shared */
function otherAlbumSection({ addToAlbum }) {
  const text = t("Members always see a whole album. To give them only these photos, add them to an album of their own, and invite them there.");
  return shareWay(t("A member"), text, button({ label: t("Add to an album"), icon: "albums", onClick: () => addToAlbum?.().catch(showError) }));
}

/** @param {Shared} shared */
function hereSection(shared) {
  const make = button({ label: t("New link"), icon: "link", onClick: () => makeGuestLink(shared).then(shared.reload, showError) });
  return shareWay(t("Somebody here"), t("For a visit or a party, while this computer is on."), make);
}

/** @param {Shared} shared */
async function farSection(shared) {
  const { api, images } = shared;
  const content = h("div", { class: "share-way" });
  /** What only the test of a new web space tells. @type {import("../../replies.js").Caution[]} */
  let found = [];

  const act = oneAtATime((/** @type {() => Promise<unknown>} */ work) => work().catch(showError));

  /** Makes a button's handler. @param {() => Promise<unknown>} work */
  const once = (work) => async () => {
    await act(work);
    shared.reload?.();
    await load();
  };

  async function setUp() {
    const saved = await setUpWebSpace(api);
    if (saved) found = saved.cautions.filter(({ kind }) => kind === "keeps-versions");
    if (saved?.sending) await publishWithOptions(shared, { collects: true });
  }

  async function load() {
    const setUpButton = button({ label: t("Set up a web space"), icon: "cloud", onClick: once(setUp) });
    const space = await api.run("web-space", {}, images).catch(showError);
    if (!space?.url) return fill(content, setUpButton);

    const buttons = [
      button({ label: t("Publish"), icon: "cloud", kind: "primary", onClick: once(() => publishAtOnce(shared)) }),
      button({ label: t("With options…"), onClick: once(() => publishWithOptions(shared)) }),
    ];
    const label = t("Your web space: {host}", { host: new URL(space.url).host });
    const manage = h("button", { type: "button", class: "share-space", on: { click: once(async () => showWebSpace(api, await api.run("web-space"))) } }, label);
    fill(content, cautionLines([...space.cautions, ...found]), h("div", { class: "row" }, buttons), manage);
  }

  await load();
  return shareWay(t("Somebody far away"), t("The link opens anywhere, also while all computers are off."), content);
}

/** @param {Shared} album */
export async function openShare(album) {
  const links = linkLists(album);
  const shared = { ...album, reload: links.reload };

  const choices = Promise.all(FOR_ALBUM.map((choice) => choice(shared)));
  const [sections, gets] = await Promise.all([choices, getsNote(album.api), links.load(), useStyle(import.meta.url, "sharing.css")]);

  const timer = setInterval(() => document.hidden || links.load().catch(() => null), REFRESH_MS);
  await closed(dialog({ title: t("Who is {album} for?", { album: album.me.album }), body: [sections, gets, links.element] }));
  clearInterval(timer);
}

/**
 * @param {Pick<Shared, "api" | "me" | "addToAlbum"> & {images: import("../timeline/actions.js").Image[]}} chosen Among all photos they
 *   may be of several albums, but a link is always of one.
 */
export async function shareChosen(chosen) {
  const { images } = chosen;
  const shared = { ...chosen, ...inAlbumOf(chosen, images[0]) };
  const isOfOneAlbum = images.every((image) => chosen.api.of(image).id === shared.api.id);
  const mayLink = isOfOneAlbum && isAtLeast(shared.me, "contributor");

  const choices = mayLink ? FOR_CHOSEN_PHOTOS : [otherAlbumSection];
  const loading = Promise.all(choices.map((choice) => choice(shared)));
  const [sections, gets] = await Promise.all([loading, mayLink && getsNote(shared.api), useStyle(import.meta.url, "sharing.css")]);

  const note = mayLink
    ? t("A link shows only these photos, under the name {album}. You find it again under that album’s Share.", { album: shared.me.album })
    : t("A link shows photos of one album that you may add to. Add these to such an album first.");
  const title = tn(images.length, "Who is this photo for?", "Who are these {n} photos for?");
  await closed(dialog({ title, body: [h("p", null, note), sections, gets] }));
}
