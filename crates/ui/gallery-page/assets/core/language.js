// The page's texts in the visitor's language. The English text is the key; `languages/start.js` has loaded the catalog.

/** @typedef {string | Partial<Record<Intl.LDMLPluralRule, string>>} Translation */

/** @type {{locale?: string, texts?: Record<string, Translation>}} */
const catalog = Reflect.get(globalThis, "calotypeCatalog") ?? {};

/** Whether the page is shown as it is written. */
export const isEnglish = !catalog.texts;

/** The page knows the dates and numbers of these by itself, because the first use of `Intl` delays the first pictures. */
const BUILT_IN_LOCALES = ["en-GB", "en-US"];

function chooseLocale() {
  const wished = catalog.locale ?? "en-GB";
  if (!isEnglish || BUILT_IN_LOCALES.includes(wished)) return wished;

  // For a region whose English it does not know, `Intl` would write American dates, but most of the world puts the day first.
  // This also applies if the catalog of another language could not be loaded.
  const isKnown = new Intl.DateTimeFormat(wished).resolvedOptions().locale.startsWith("en-");
  return isKnown ? wished : "en-GB";
}

/** For `Intl`: the page's language with the browser's region, as `de-AT` or `en-US`. */
export const locale = chooseLocale();

/** Whether dates and numbers are written without `Intl`. */
export const isBuiltInLocale = BUILT_IN_LOCALES.includes(locale);

/** @type {Intl.NumberFormat | undefined} */
let numbers;
/** @type {Intl.PluralRules | undefined} */
let plurals;

/**
 * `1,200`.
 * @param {number} n
 */
export function number(n) {
  if (isBuiltInLocale && Number.isInteger(n)) return String(n).replace(/\B(?=(\d{3})+$)/g, ",");
  return (numbers ??= new Intl.NumberFormat(locale)).format(n);
}

/**
 * A value is never searched for placeholders, so a name with braces stays as it is.
 * @param {string} text
 * @param {Record<string, any>} values
 */
const filled = (text, values) =>
  text.split(/\{(\w+)\}/).map((part, index) => {
    const value = index % 2 ? values[part] : part;
    return typeof value === "number" ? number(value) : value;
  });

/**
 * As `t`, for values that are elements: the parts of the text, as children for `h`.
 * @param {string} english
 * @param {Record<string, unknown>} values
 */
export function tParts(english, values) {
  const translation = catalog.texts?.[english];
  return filled(typeof translation === "string" ? translation : english.split("|")[0], values);
}

/**
 * A text, with each `{name}` in it replaced by its value. What follows a `|` tells two meanings apart, and is not shown.
 * @param {string} english
 * @param {Record<string, unknown>} [values]
 */
export const t = (english, values = {}) => tParts(english, values).join("");

/**
 * A text that depends on the count `{n}`. Its key is `many`.
 * @param {number} n
 * @param {string} one
 * @param {string} many
 * @param {Record<string, unknown>} [values]
 */
export function tn(n, one, many, values = {}) {
  const forms = catalog.texts?.[many];
  const translation = typeof forms === "object" ? (forms[(plurals ??= new Intl.PluralRules(locale)).select(n)] ?? forms.other) : forms;
  return filled(translation ?? (n === 1 ? one : many), { ...values, n }).join("");
}
