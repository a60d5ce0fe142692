// How a guest keeps photos: the originals if the link gives them, or else the picture or film as it is shown.

import { progress, showError, toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { sources } from "../core/sources.js";
import { fileNameOf, withEndingOf } from "./file_name.js";

/** @import { Action, Targets } from "../timeline/actions.js" */

const DOWNLOAD_PAUSE = 400; // ms; browsers drop downloads that begin in a burst
const BLOB_LIFE = 60_000; // ms; Safari asks the user before it reads the blob
/** @type {Record<string, string | undefined>} */
const ENDINGS = { "image/jpeg": "jpg", "image/png": "png", "image/gif": "gif", "image/webp": "webp", "video/mp4": "mp4" };

/** @type {(address: string, name?: string) => void} */
const download = (address, name = "") => Object.assign(document.createElement("a"), { href: address, download: name }).click();

/** @param {Blob} blob @param {string} shownName The original's, which may be of another type. */
function saveBlob(blob, shownName) {
  const name = fileNameOf(shownName);
  const [address, ending] = [URL.createObjectURL(blob), ENDINGS[blob.type]];
  download(address, ending ? `${name.replace(/\.\w+$/, "")}.${ending}` : name);
  setTimeout(() => URL.revokeObjectURL(address), BLOB_LIFE);
}

/** A guest gets no archives. @param {Targets} targets @param {import("../core/sources.js").BlobOptions} options */
async function saveOriginals({ api, me, images }, { signal, onProgress }) {
  for (const [index, { hash, name }] of images.map((image) => image.shows ?? image).entries()) {
    if (index) await new Promise((resolve) => setTimeout(resolve, DOWNLOAD_PAUSE));
    signal?.throwIfAborted();
    const report = (/** @type {number} */ share) => onProgress?.({ done: index + share, total: images.length });
    const address = api.url(`original/${hash}`);
    if (me.published) {
      const { image } = await api.get(`api/image/${hash}`);
      const blob = await sources.blob(address, { signal, onProgress: ({ done, total }) => report(done / total) });
      saveBlob(blob, withEndingOf(image.media, fileNameOf(name)));
    } else {
      download(`${address}?finished`);
    }
    report(1);
  }
}

/** @param {Targets} targets @param {import("../core/sources.js").BlobOptions} options */
async function saveAsShown({ api, images: [image] }, options) {
  const blob = await sources.blob(image.kind === "film" ? api.url(`film/${image.hash}`) : api.picture("large", image), options);
  // While the node makes its copy of a film, it answers with how far that is.
  if (ENDINGS[blob.type]) saveBlob(blob, image.name);
  else toast(t("This is not ready yet. Try again later."));
}

/** @param {Targets} targets @returns {Action[]} */
export function guestActions(targets) {
  const { me, images } = targets;
  const label = me.may_download ? t("Download") : images[0].kind === "film" ? t("Save the video") : t("Save the picture");
  const save = me.may_download ? saveOriginals : saveAsShown;
  const onClick = () => {
    const stop = new AbortController();
    const { set, end } = progress(t("Downloading…"), () => stop.abort());
    return save(targets, { signal: stop.signal, onProgress: ({ done, total }) => set(done, total) }).catch(showError).finally(end);
  };
  return [{ id: "download", label, icon: "download", onClick }];
}
