// Helpers for texts and elements. Texts from other members are only ever set as text, never as HTML, and without control
// characters.

/** The element with this id. */
export const $ = (id) => document.getElementById(id);

/** Characters that are invisible or change the direction of the text. The terminal leaves out the same ones. */
const INVISIBLE =
  /[\p{Cc}\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufe00-\ufe0e\ufeff\ufff9-\ufffb\u{e0000}-\u{e0fff}]/gu;

/** The text without invisible characters. A text of more than `lengthMax` characters is cut and ends with "…". */
export function cleanText(text, lengthMax = 500) {
  const visible = String(text ?? "").replace(/[\n\r\t]/g, " ").replace(INVISIBLE, "");
  return visible.length > lengthMax ? [...visible].slice(0, lengthMax).join("") + "…" : visible;
}

export function makeElement(tag, className, text) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  if (text !== undefined) element.textContent = cleanText(text);
  return element;
}

/** An element for a text that may run from right to left. It does not change the direction of the text around it. */
export const makeBdi = (text) => makeElement("bdi", "", text);
export const isHash = (text) => /^[0-9a-f]{64}$/.test(text ?? "");
/** `1 image`, or `3 images`. */
export const countText = (n, word) => `${n.toLocaleString("en")} ${word}${n === 1 ? "" : "s"}`;

/** `sunset.jpg`, or `3 pictures`. */
export const imagesText = (images) => (images.length === 1 ? cleanText(images[0].name, 60) : countText(images.length, "picture"));

/** A number of bytes with a fitting unit, such as `1.23 MB`. */
export function sizeText(bytes) {
  if (bytes < 1000) return `${bytes} B`;
  const unit = Math.min(3, Math.floor(Math.log10(bytes) / 3));
  return `${(bytes / 1000 ** unit).toPrecision(3)} ${["", "kB", "MB", "GB"][unit]}`;
}

export function dateText(text) {
  const date = new Date(text);
  return isNaN(date) ? cleanText(text, 30) : date.toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" });
}

/** The address of an image's picture; `size` is `small` or `large`. It changes with the turn, so that the browser asks again. */
export const pictureAddress = (size, image) => `${size}/${image.hash}${image.turn ? `?turn=${image.turn}` : ""}`;

/** Width and height of an image as it is shown. */
export const shownSize = ({ width, height, turn }) => (turn % 180 ? [height, width] : [width, height]);

/** For the top of a stack, what lies beneath it: `+ RAW, 2 versions`. Else an empty text. */
export function stackText({ stack }) {
  if (stack?.part !== "top") return "";
  const counted = (count, word) => (count === 1 ? word : count && countText(count, word));
  const parts = [counted(stack.raws, "RAW"), counted(stack.films, "film"), stack.versions && countText(stack.versions, "version")];
  return `+ ${parts.filter(Boolean).join(", ")}`;
}

/** Shows whether the image was verified: `✓`, `✗ false`, or nothing if nobody has checked it. */
export function verifiedMark(image) {
  if (image.recipe?.startsWith("algorithm:")) return " (not verifiable)";
  return { true: " ✓", false: " ✗ false" }[image.verified] ?? "";
}
