// The name under which a guest or a visitor saves a photo.

/**
 * An album tells photos of one name apart by digits behind it. In a file's name they go before the ending: `a~56ef31.jpg`.
 * @param {string} shownName
 */
export const fileNameOf = (shownName) => shownName.replace(/(\.\w+)(~[0-9a-f]+)$/, "$2$1");

/** The endings of the formats that edited and turned photos have. @type {Record<string, string[]>} */
const ENDINGS_OF_EDITS = { "image/jpeg": ["jpg", "jpeg"], "image/png": ["png"], "image/webp": ["webp"] };

/** An edit has the name of its photo, but may have another format. @param {string | null | undefined} media @param {string} name */
export function withEndingOf(media, name) {
  const endings = media?.startsWith("image/") && ENDINGS_OF_EDITS[media];
  if (!endings || endings.some((ending) => name.toLowerCase().endsWith(`.${ending}`))) return name;
  return `${name.replace(/\.\w+$/, "")}.${endings[0]}`;
}
