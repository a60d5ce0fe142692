// The page's texts in the visitor's language. The English text is the key; `languages/start.js` has loaded the catalog.

/** @typedef {string | Partial<Record<Intl.LDMLPluralRule, string>>} Translation */

/** @type {{locale?: string, texts?: Record<string, Translation>}} */
const catalog = Reflect.get(globalThis, "calotypeCatalog") ?? {};

/** Whether the page is shown as it is written. */
export const isEnglish = !catalog.texts;

/** For `Intl`, as `de-AT`. */
export const locale = (!isEnglish && catalog.locale) || "en-GB";

/** @type {Intl.NumberFormat | undefined} */
let numbers;
/** @type {Intl.PluralRules | undefined} */
let plurals;

/**
 * `1,200`. English does without `Intl`, whose first use delays the first pictures.
 * @param {number} n
 */
export function number(n) {
  if (isEnglish && Number.isInteger(n)) return String(n).replace(/\B(?=(\d{3})+$)/g, ",");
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
