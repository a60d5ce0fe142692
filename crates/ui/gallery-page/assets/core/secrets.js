// Decides what the keeper of drafts may keep. In doubt, a field or a text counts as a secret.

/** Passwords are not among these, and a search is in the address. */
const KEPT_TYPES = ["text", "textarea", "url", "number", "date", "time"];
const SECRET_NAME = /pass|secret|key|token|code|words|digits|^pin$|^\d+$/i;
/** A field without a spelling check is for something exact, such as a key. Of those, only these are known to be no secrets. */
const PUBLIC_EXACT_NAMES = ["folder", "place", "url", "endpoint", "region", "host"];

const SECRET_TEXTS = [
  // A code, or a link of calotype's own.
  /\b\d+(-[a-z]+){3}\b|calotype:\S/i,
  // An address with a user or a password, even before its `@` is typed.
  /:\/\/[^\s/]*(@|:\d*[^\d\s/])|\S:\S+@\S/,
  // An address with a query or a fragment, that of a Nextcloud share, or one with a long token in its path.
  /:\/\/\S*([?#]|\/s\/|\/public\.php|\/\w{15})/,
];

/**
 * Whether a field's text is kept at all.
 * @param {HTMLInputElement | HTMLTextAreaElement} field
 */
export function isKeptField(field) {
  const purpose = field.getAttribute("autocomplete") ?? "";
  if (!KEPT_TYPES.includes(field.type) || field.readOnly || SECRET_NAME.test(field.name) || SECRET_NAME.test(purpose)) return false;

  const isExact = field.getAttribute("spellcheck") === "false";
  return !isExact || purpose === "username" || PUBLIC_EXACT_NAMES.includes(field.name);
}

/**
 * Whether a text must stay out of the browser's storage, in whatever field it was typed.
 * @param {string} text
 */
export const mayHoldSecret = (text) => SECRET_TEXTS.some((pattern) => pattern.test(text));
