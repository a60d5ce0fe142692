// Opens the device's own chooser. Safari does that only within the tap, so this cannot wait until the rest has loaded.

import { h } from "../core/dom.js";

const PHOTO_ENDINGS = "jpg jpeg png gif webp bmp tif tiff heic heif hif avif jxl dng cr2 cr3 crw nef nrw arw raf orf rw2 pef srw mrw x3f psd jp2"; // untranslated
export const FILM_ENDINGS = "mp4 m4v mov 3gp avi mkv webm mts m2ts mpg mpeg vob mod tod wmv flv dv mxf ogv"; // untranslated
export const ENDINGS = `${PHOTO_ENDINGS} ${FILM_ENDINGS}`.split(" ");

/** The endings add what a system does not know as a photo, such as RAW files. */
const ACCEPTED = ["image/*", "video/*", ...ENDINGS.map((ending) => `.${ending}`)].join();

/** @returns {Promise<FileList | null>} It stays pending if the user cancels. */
export function chooseFiles() {
  // With `accept`, Android takes the place out of photos (ExifReader issue 378), and iOS converts them (WebKit pull request 25443).
  const accept = navigator.maxTouchPoints > 0 ? null : ACCEPTED;
  const input = h("input", { type: "file", class: "upload-input", multiple: true, accept, hidden: true });
  // Safari forgets the choice of an input that is not in the page.
  document.querySelector(".upload-input")?.remove();
  document.body.append(input);
  input.click();
  return new Promise((resolve) => input.addEventListener("change", () => resolve(input.files)));
}
