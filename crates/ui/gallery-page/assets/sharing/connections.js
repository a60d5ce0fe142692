// The apps of phones that send their photos here, and the file managers that show the albums: connects one more, and ends one.

import { albumApi, home } from "../core/api.js";
import { closed, confirm, dialog } from "../core/dialogs.js";
import { button, fillList, h, icon, oneAtATime } from "../core/dom.js";
import { change, showError } from "../core/feedback.js";
import { copyButton, field, formDialog } from "../core/forms.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { ago, listed } from "../core/text.js";
import { nodeText } from "../core/wording.js";
import { makersOf, membersText } from "./audience.js";
import { qrCode, right } from "./parts.js";

/** @typedef {import("../../replies.js").ConnectionEntry} Connection */
/** @typedef {import("../../replies.js").NewConnection} NewConnection */

/**
 * All who may see what a connection sends to an album.
 * @param {{audience: import("./audience.js").Audience}} album
 * @param {Connection["further"]} further
 */
function onlookersText({ audience }, further) {
  const inviters = (further?.inviters ?? []).map((name) => nameOf(name));
  const links = audience.links.filter((link) => !link.is_tv);
  const others = [
    audience.others.length > 0 && membersText({ audience }),
    links.length > 0 && t("Whoever has a link from {who}", { who: makersOf(links) }),
    links.length < audience.links.length && t("TV"),
    inviters.length > 0 && t("Whoever has an invitation from {who}", { who: listed(inviters) }),
    further?.may_be_shared && t("Anybody whom another of your computers may have let in"),
  ];
  return others.filter(Boolean).join(" · ") || t("Only you");
}

/** @param {Connection} connection */
function rightsOf({ album, audience, further, may_see: maySee }) {
  const seenBy = album && audience && onlookersText({ audience }, further);
  const adds = seenBy ? t("Adds to {album}. Who sees it: {who}.", { album, who: seenBy }) : t("Its album is not here any more.");
  return [album && adds, maySee && t("Reads all albums.")].filter(Boolean).join(" ");
}

/** @param {[string, string | null | undefined][]} lines */
const secrets = (lines) => h("dl", { class: "account" }, lines.flatMap(([name, value]) => (value ? [h("dt", null, name), h("dd", { class: "secret-text" }, value)] : [])));

/**
 * The question before a phone adds to an album that others see.
 * @param {string | null | undefined} albumId
 */
async function confirmAudience(albumId) {
  const album = (await home.get("api/home")).albums.find(({ id }) => id === albumId);
  if (!album) return false;

  const { further } = await albumApi(album.id).run("feeders");
  const who = onlookersText(album, further);
  const text = [h("p", null, t("Others see all that the phone sends to {album}:", { album: album.name })), h("p", null, who)];
  return confirm({ title: t("Share future photos too?"), text, yes: t("Share anyway"), danger: true });
}

/** @param {NewConnection} made */
function showCode({ code, url, lasting_url: lasting, dav, user, password, fingerprint, connection }) {
  const element = dialog({
    title: t("Scan this in the Nextcloud app"),
    body: [
      h("div", { class: "qr-box" }, qrCode(code ?? ""), secrets([[t("Address"), lasting ?? url], [t("or"), lasting && url], [t("Name"), user], [t("Password"), password]])),
      h("p", null, rightsOf(connection)),
      connection.reach === "machine" && h("p", { class: "problem" }, t("No phone can reach it: this computer is in no network, or keeps out of it.")),
      h("p", null, t("Then switch on the app's auto upload."), " ", fingerprint && t("On an iPhone, first type the address and accept the certificate."), " ", t("The password is shown only now.")),
      h("details", { class: "muted" }, h("summary", null, t("Other apps, and the certificate")), secrets([["WebDAV", dav.replace(url, lasting ?? url)], ["SHA-256", fingerprint]])),
    ],
    buttons: [{ label: t("Done"), kind: "primary" }],
  });
  return closed(element);
}

async function connectPhone() {
  const { albums } = await home.get("api/home");
  const choices = albums.map(({ id, name }) => h("option", { value: id }, name));
  const made = await formDialog({
    title: t("Back up a phone"),
    fields: [
      h("p", { class: "muted" }, t("The free Nextcloud app sends each new photo here. Nothing changes on the phone.")),
      field(t("Name of the phone"), "label", { required: false, maxlength: 64 }),
      h("label", { class: "field" }, t("Its photos go to"), h("select", { name: "into" }, h("option", { value: "" }, t("A private album")), choices)),
      right("see", t("It may read all albums"), t("The app shows them as folders.")),
    ],
    yes: t("Show the code"),
    submit: ({ label, into, see }, options) => home.run("connect", { kind: "phone", label, into: into || null, see: Boolean(see) }, null, { ...options, confirmSharing: () => confirmAudience(into) }),
  });
  if (made) await showCode(made);
}

const connectFolder = oneAtATime(async () => {
  const { dav } = await home.run("connect", { kind: "folder" });
  const element = dialog({
    title: t("Open this in a file manager"),
    body: [
      h("div", { class: "qr-box" }, h("p", { class: "secret-text" }, dav), copyButton(t("Copy the address"), dav)),
      h("p", null, t("It has all albums by year and month, read-only, on the computer where calotype runs. The address is shown only now.")),
      h("p", { class: "muted" }, t("In Finder: Go, Connect to Server. GNOME wants it to begin with “dav:”, and KDE with “webdav:”.")),
    ],
    buttons: [{ label: t("Done"), kind: "primary" }],
  });
  await closed(element);
});

/** @type {(connection: Connection, reload: () => unknown) => HTMLElement} */
function row(connection, reload) {
  const { id, kind, label, last_seen: seen, last_file: lastFile, is_ended: isEnded, received, waiting, kept, refused } = connection;
  const name = label ?? `${kind === "phone" ? t("Phone") : t("Folder")} ${id}`;
  const onClick = async () => {
    if (!(await confirm({ title: t("Disconnect {name}?", { name }), text: t("No photo is deleted, here or there."), yes: t("Disconnect"), danger: true }))) return;
    await change(home, home.run("connections", { end: id }), t("{name} is disconnected", { name }));
    reload();
  };
  const renew = async () => {
    const text = t("The old password stops working. The phone keeps its list of files, so nothing is sent again.");
    if (!(await confirm({ title: t("New password for {name}", { name }), text, yes: t("Show the code") }))) return;
    await showCode(await home.run("connect", { kind, renew: id }));
  };
  const agree = () => home.run("connections", { agree: id }, null, { confirmSharing: () => confirmAudience(connection.album_id) });
  const facts = [
    seen ? t("Last seen {when}", { when: ago(seen) }) : t("Not seen yet"),
    lastFile && t("Last file {when}", { when: ago(lastFile) }),
    received && tn(received, "{n} file received", "{n} files received"),
    waiting && t("{n} still to be added", { n: waiting }),
  ];
  const warnings = [...connection.warnings, ...(connection.served || isEnded ? [] : [t("Nothing answers at {address} now.", { address: connection.url })])];
  const leftOut = [...refused.map(({ path, why }) => `${path}: ${why}`), ...(kept ? [tn(kept, "{n} file kept in {folder}", "{n} files kept in {folder}", { folder: connection.kept_in })] : [])];
  return h(
    "li",
    { class: "paired connection" },
    icon(kind === "phone" ? "camera" : "albums"),
    h(
      "div",
      { class: "grows" },
      h("p", null, h("strong", null, h("bdi", null, name))),
      h("small", null, isEnded ? t("Ended.") : rightsOf(connection)),
      h("small", { class: "muted" }, facts.filter(Boolean).join(" · ")),
      warnings.map((warning) => h("small", { class: "problem" }, nodeText(warning))),
      connection.is_held && h("p", null, button({ label: t("Share anyway"), onClick: () => agree().catch(showError).then(reload) })),
      leftOut.length > 0 && h("details", null, h("summary", null, t("Files that are not in the album")), leftOut.map((line) => h("small", { class: "muted" }, line))),
    ),
    kind === "phone" && !isEnded && button({ label: t("New password for {name}", { name }), icon: "key", iconOnly: true, kind: "plain", onClick: () => renew().catch(showError).then(reload) }),
    button({ label: t("Disconnect {name}", { name }), icon: "close", iconOnly: true, kind: "plain", onClick }),
  );
}

/** The part of the page, which is hidden until `load` has filled it. */
export function connectionsSection() {
  const list = h("ul", { class: "card list sharing-list", "aria-label": t("Connections") });
  const reload = () => load().catch(showError);
  const element = h(
    "section",
    { class: "connections column", hidden: true },
    h("h2", null, t("Phone backup and folders")),
    h("p", { class: "muted" }, t("A phone sends its photos automatically, and a file manager shows your albums.")),
    list,
    h(
      "div",
      { class: "connect-buttons" },
      button({ label: t("Back up a phone"), icon: "camera", onClick: () => connectPhone().catch(showError).then(reload) }),
      button({ label: t("Connect a folder"), icon: "albums", onClick: () => connectFolder().catch(showError).then(reload) }),
    ),
  );

  async function load() {
    const { connections } = await home.run("connections");
    fillList(list, connections, (connection) => row(connection, reload));
    list.hidden = !connections.length;
    element.hidden = false;
  }

  return { element, load };
}
