// What is known about an image: when, where and with what it was taken, its file, who added it, and where it is safe.

import { albumApi } from "../core/api.js";
import { ask } from "../core/dialogs.js";
import { button, h, icon } from "../core/dom.js";
import { shownName } from "../core/edit_names.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { ago, bytes, day, listed, timeOfDay } from "../core/text.js";
import { listAddress, placeName } from "../search/wanted.js";
import { holderName, loadHolders } from "./holders.js";
import { isMember, tileOf } from "./image.js";
import { redrawer, write } from "./talk.js";

/** @typedef {import("../core/dom.js").Child} Child */
/** @typedef {import("../../replies.js").ImageInfo} Camera */
/** @typedef {Camera["exposure"]} Exposure */

/** @type {(...parts: unknown[]) => string} */
const joined = (...parts) => parts.filter(Boolean).join(" · ");
/** @type {(number: number) => number} */
const tenths = (number) => Math.round(number * 10) / 10;

/** @type {Record<string, string>} */
const SOURCES = {
  sidecar: t("from a file beside it"),
  google: t("from Google Photos"),
  icloud: t("from iCloud"),
  name: t("from the file’s name"),
  change: t("the file’s last change"),
};

/** Nothing for what the file itself says. @param {Camera["taken_from"] | undefined} from */
const sourceText = (from) => from && (from.by ? t("set by {who}", { who: nameOf(from.by) }) : SOURCES[from.source]);

/** @param {Exposure} exposure */
function exposureText({ seconds, aperture, iso, focal_length: length }) {
  const time = seconds && (seconds < 0.3 ? `1/${Math.round(1 / seconds)} s` : `${tenths(seconds)} s`);
  return joined(time, aperture && `f/${tenths(aperture)}`, iso && `ISO ${iso}`, length && `${tenths(length)} mm`); // untranslated
}

/**
 * @param {string} iconName
 * @param {string} title
 * @param {unknown[]} lines those that are empty are left out
 * @param {Child} [action]
 */
function fact(iconName, title, lines, action) {
  const small = lines.filter(Boolean).map((line) => h("p", { class: "muted" }, String(line)));
  return h("li", { "data-fact": iconName }, icon(iconName), h("div", { class: "grows" }, h("p", null, h("bdi", null, title)), small), action);
}

/** @param {import("./image.js").Api} api @param {import("../search/wanted.js").Place} place @param {unknown} source */
function placeFact(api, place, source) {
  const [album, wanted] = [`#/album/${api.id}`, { place: placeName(place) }];
  const photos = h("a", { href: listAddress(album, wanted), title: t("All photos from here") }, h("bdi", null, place.town));
  const map = h("a", { class: "button plain", href: listAddress(`${album}/map`, wanted) }, t("Map"));
  return h("li", { "data-fact": "place" }, icon("place"), h("div", { class: "grows" }, h("p", null, photos), h("p", { class: "muted" }, joined(place.country, source))), map);
}

/**
 * @param {import("./holders.js").Holders} known
 * @param {import("./image.js").Me} me
 */
function safety({ local, copies: homes, computers, verdict, lost, holders, vaults, mayHaveMoreCopies }, me) {
  const copies = computers ?? homes;
  // Without a verdict, the copies are counted.
  const { places, safe } = verdict ?? { places: copies, safe: copies > 1 };
  const others = holders.map((holder) => holderName(holder, me) + (holder.online ? "" : ` (${ago(holder.confirmed)})`));
  const where = listed(local ? [t("This computer"), ...others] : others);
  if (lost && verdict?.further_copy) return fact("unsafe", t("On no computer"), [t("A backup, an export or a vault had a copy. Safety, under Settings, says how to get it back.")]);
  if (lost) return fact("unsafe", t("Lost"), [t("No member has the original")]);
  if (safe) {
    const title = places > copies ? tn(places, "Safe in {n} place", "Safe in {n} places") : tn(copies, "Safe on {n} computer", "Safe on {n} computers");
    return fact("safe", title, [where, !local && t("The original is not on this computer")]);
  }
  if (mayHaveMoreCopies) {
    const title = places ? t("Only one copy that counts") : t("No known copy that counts");
    return fact("unsafe", title, [where, t("Members who use another album instead may have copies, which are not counted.")]);
  }
  if (places > copies && vaults) return fact("unsafe", t("Only in the vault {name}", vaults[0]), [t("The original is not on this computer")]);
  if (local) return fact("unsafe", t("Only on this computer"), [t("No other computer has a copy yet")]);
  return fact("unsafe", copies ? t("Only on {where}", { where }) : t("No computer is known to have it"), [t("The original is not on this computer")]);
}

/** @param {import("./talk.js").Subject} subject */
export async function rename(subject) {
  const { name } = subject.image();
  for (let value = /** @type {string | null} */ (name); ; ) {
    value = await ask({ title: t("Rename"), label: t("Name"), value });
    if (!value || value === name || (await write(subject, "rename-image", { new_name: value }, t("Renamed")))) return;
  }
}

/**
 * @param {import("./talk.js").Subject} subject
 * @param {AbortSignal} signal
 * @param {(list: import("../../replies.js").OverruledWork[]) => void} onOverruled
 * @returns {import("./talk.js").Section}
 */
export function factSection(subject, signal, onOverruled) {
  const { api, me } = subject;
  const list = h("ul", { class: "viewer-facts" });
  const redraw = redrawer(list);
  /** @type {Camera | null} */
  let camera = null;
  /** What the album says whose place counts. @type {Camera | null} */
  let placed = null;
  /** @type {import("./holders.js").Holders | null} */
  let holders = null;
  /** @type {import("./image.js").Details} */
  let details;

  const albumOfPlace = () => (details.elsewhere?.place_album_id ? albumApi(details.elsewhere.place_album_id) : api);

  function rows() {
    const { image, is_date_mended: isMended } = details;
    const isDateFromElsewhere = details.elsewhere?.is_date;
    const dateSource = camera && !isDateFromElsewhere ? sourceText(camera.taken_from) : (isMended || isDateFromElsewhere) && t("set by a member");
    const { width, height } = tileOf(image);
    const pixels = width && height && `${width} × ${height}`;
    const file = joined(pixels, image.size && bytes(image.size), image.media?.split("/")[1]?.toUpperCase());
    const exposure = camera && exposureText(camera.exposure);
    const renameButton = button({ label: t("Rename"), icon: "pencil", kind: "plain", iconOnly: true, onClick: () => rename(subject) });
    const turned = image.turn && t("Turned by {degrees}°", { degrees: image.turn });
    const restored = image.restored_by && t("Restored by {who}", { who: nameOf(image.restored_by) });
    return [
      fact("calendar", day(image.taken), [joined(timeOfDay(image.taken), dateSource)]),
      placed?.place && placeFact(albumOfPlace(), placed.place, sourceText(placed.place_from)),
      camera && (camera.camera || camera.lens || exposure) && fact("camera", camera.camera ?? t("Camera"), [camera.lens, exposure]),
      fact("photo", shownName(image.name), [file, turned, image.damaged && t("The file is damaged")], isMember(me, "contributor") && renameButton),
      image.author && fact("invite", t("Added by {who}", { who: details.guest ?? nameOf(image.author) }), [image.added && ago(image.added), restored]),
      holders && safety(holders, me),
      ...(holders?.vaults ?? []).map(({ name, checked }) => fact("lock", t("Stored in {name}", { name }), [checked ? t("Checked {when}", { when: ago(checked) }) : t("Not checked yet")])),
    ];
  }

  const draw = () => redraw([details, camera, placed, holders?.local, holders?.lost, holders?.verdict, holders?.vaults, holders?.holders.map((it) => [it.user, it.label, it.online]), me.role], rows);

  async function loadMore() {
    const { image } = details;
    const info = api.run("info", {}, [image], { signal });
    const place = albumOfPlace() === api ? info : albumOfPlace().run("info", {}, [image], { signal });
    [camera, placed, holders] = await Promise.all([info, place, loadHolders(api, image, signal)]);
    onOverruled((await info).overruled ?? []);
    draw();
  }

  const checksum = h("details", { class: "viewer-checksum muted" }, h("summary", null, t("Fingerprint")), subject.image().hash);
  return {
    element: h("section", null, list, !me.guest && checksum),
    show(newDetails) {
      details = newDetails;
      draw();
      // After a failure these two rows stay as they are, until the next news.
      if (!me.guest) loadMore().catch(() => {});
    },
  };
}
