// The files in the trash that no album has any more, and that were kept because they may be the last copies.

import { chooseAlbum } from "../albums/choose.js";
import { albumApi, home } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { fillList, h, icon } from "../core/dom.js";
import { change, showError, toast, withProgress } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { bytes, listed } from "../core/text.js";
import { rowButton } from "./albums.js";

/** @typedef {import("../../replies.js").SetAsideSummary} Folder */

/**
 * Where a folder's files come from, which its name tells (docs/troubleshooting/set-aside.md).
 * @type {(folder: Folder) => {title: string, album: string}}
 */
function originOf({ name }) {
  const [, album = name, ending] = /^(.+)-(trash|purged|answers)$/.exec(name) ?? [];
  if (ending === "trash") return { album, title: t("From the trash of {album}", { album }) };
  if (ending === "purged") return { album, title: t("Deleted permanently in {album}", { album }) };
  if (ending === "answers") return { album, title: t("Sent by visitors of {album}", { album }) };
  if (name.endsWith(" without a name")) return { album: t("Found files"), title: t("Found files") }; // untranslated
  return { album, title: t("From {album}", { album }) };
}

/** @param {Folder} folder */
const namesText = ({ first_files: names, count }) => listed(count > names.length ? [...names, tn(count - names.length, "{n} more", "{n} more")] : names);

/** @param {Folder} folder */
const keptForText = ({ kept_for: users }) => users.length > 0 && t("Kept for {who}, who may have no copy.", { who: listed(users.map(nameOf)) });

/**
 * No album is chosen at first, not even the one that the files come from: they may have left it on purpose.
 * @param {Folder} folder
 */
async function restore(folder) {
  const note = t("All members of the album that you choose will see these files. A new album is yours alone.");
  const album = await chooseAlbum(null, t("Restore to which album?"), note, originOf(folder).album);
  if (!album) return;

  const work = withProgress(t("Working…"), (options) => home.run("restore-set-aside", { folder: folder.name, to: album.id }, null, options));
  const doneText = (/** @type {{done: number, already: string[]}} */ { done, already }) =>
    tn(done + already.length, "Restored {n} photo to {album}", "Restored {n} photos to {album}", { album: album.name });
  await change(albumApi(album.id), work, doneText);
}

/** @param {Folder} folder */
async function remove(folder) {
  const isSpare = folder.in_albums === folder.count;
  const text = [
    h("p", null, namesText(folder)),
    isSpare ? h("p", null, t("An album has them again. These are only copies.")) : h("p", { class: "problem" }, t("They may be the last copies. Nothing can bring them back.")),
    h("p", { class: "problem" }, keptForText(folder)),
  ];
  const title = tn(folder.count, "Delete {n} file permanently?", "Delete {n} files permanently?");
  if (!(await confirm({ title, text, yes: t("Delete permanently"), danger: true }))) return;

  // The whole folder is deleted, and more may have been set aside while the question was open.
  const { folders } = await home.run("set-aside");
  if (!folders.some((now) => JSON.stringify(now) === JSON.stringify(folder))) {
    return toast(t("These files have changed meanwhile, so nothing was deleted."), { kind: "error" });
  }

  const { deleted } = await home.run("delete-set-aside", { folder: folder.name });
  toast(tn(deleted.length, "Deleted {n} file permanently", "Deleted {n} files permanently"));
}

/** @type {(reload: () => unknown, signal: AbortSignal) => {element: HTMLElement, load: (mayDelete: boolean) => Promise<void>}} */
export function setAsideFiles(reload, signal) {
  const list = h("ul", { class: "card list trash-rows" });
  const why = h("p", { class: "muted" }, t("These files have left their albums. This computer keeps them, because they may be the last copies."));
  const element = h("section", { class: "column", hidden: true }, h("div", null, h("h2", null, t("Set aside")), why), list);

  /** @param {{folder: Folder, mayDelete: boolean}} item */
  function row({ folder, mayDelete }) {
    const { title } = originOf(folder);
    const isSpare = folder.in_albums === folder.count;
    const facts = [tn(folder.count, "{n} file", "{n} files"), bytes(folder.bytes), namesText(folder)].join(" · ");
    const remark = [isSpare && t("An album has them again. These are only copies."), keptForText(folder)].filter(Boolean).join(" ");

    /** @param {(folder: Folder) => Promise<unknown>} action */
    const thenReload = (action) => () => action(folder).catch(showError).then(reload);
    return h(
      "li",
      null,
      h("span", { class: "cover" }, icon("file")),
      h("div", { class: "grows" }, h("p", null, h("strong", null, title)), h("small", { class: "muted" }, facts), remark && h("small", null, remark)),
      h(
        "div",
        { class: "row" },
        rowButton({ label: t("Restore"), icon: "restore", onClick: thenReload(restore) }, title),
        mayDelete && rowButton({ label: t("Delete permanently"), kind: "plain", onClick: thenReload(remove) }, title),
      ),
    );
  }

  /** @param {boolean} mayDelete */
  async function load(mayDelete) {
    // A phone that is away from home, or paired for a limited time, is not told of these files.
    const { folders } = await home.run("set-aside", {}, null, { signal }).catch((error) => {
      if (error.code !== "denied") showError(error);
      return { folders: [] };
    });
    fillList(list, folders.map((folder) => ({ folder, mayDelete })), row);
    element.hidden = !folders.length;
  }

  return { element, load };
}
