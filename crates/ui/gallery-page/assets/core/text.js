// Numbers, dates and users' texts as the page writes them.

import { isBuiltInLocale, isEnglish, locale, number, t } from "./language.js";

/** Control characters except tab and line feed, and characters that override the direction of a text. */
const UNSAFE = /[^\P{Cc}\t\n]|[\u202a-\u202e\u2066-\u2069]/gu;

/**
 * The text without characters that could disguise it.
 * @param {string} text
 */
export const clean = (text) => text.replace(UNSAFE, "");

/**
 * `1,200`.
 * @param {number} n
 */
export const grouped = (n) => number(n);

/**
 * `1.23 MB`.
 * @param {number} size In bytes.
 */
export function bytes(size) {
  const rounded = Number(size.toPrecision(3));
  const unit = rounded < 1000 ? 0 : Math.min(5, Math.floor(Math.log10(rounded) / 3));
  const amount = Number((rounded / 1000 ** unit).toPrecision(3));
  return `${isBuiltInLocale ? amount : number(amount)} ${["", "k", "M", "G", "T", "P"][unit]}${t("B|bytes")}`;
}

// English names are listed here because the browser's first `Intl.DateTimeFormat` delays the first pictures.
const MONTHS = "January February March April May June July August September October November December".split(" "); // untranslated
const WEEKDAYS = "Sun Mon Tue Wed Thu Fri Sat".split(" "); // untranslated

/**
 * A format that is made at its first use.
 * @param {Intl.DateTimeFormatOptions} options
 */
function dateFormat(options) {
  /** @type {Intl.DateTimeFormat | undefined} */
  let format;
  return (/** @type {string | number | Date} */ time) => {
    const moment = new Date(time);
    return Number.isNaN(moment.getTime()) ? "" : (format ??= new Intl.DateTimeFormat(locale, options)).format(moment);
  };
}

const dayFormat = dateFormat({ weekday: "short", day: "numeric", month: "long", year: "numeric", timeZone: "UTC" });
const monthFormat = dateFormat({ month: "long", year: "numeric", timeZone: "UTC" });
const nameFormats = { long: dateFormat({ month: "long", timeZone: "UTC" }), short: dateFormat({ month: "short", timeZone: "UTC" }) };

/** `3 July 2024`, in the browser's time zone. */
export const date = dateFormat({ dateStyle: "long" });

/** `3 July 2024 at 14:05`, in the browser's time zone. */
export const dateTime = dateFormat({ dateStyle: "long", timeStyle: "short" });

/**
 * `July` or `Jul`.
 * @param {number} n From 1 to 12.
 * @param {"long" | "short"} [length]
 */
export const monthName = (n, length = "long") =>
  isEnglish ? MONTHS[n - 1].slice(0, length === "short" ? 3 : undefined) : nameFormats[length](Date.UTC(2000, n - 1));

/**
 * `1960s`, `1965` or `1965-07`, if no more is known of a date. Such a date is stored as its first day, at one of three seconds.
 * @param {string | null | undefined} taken
 */
export function roughDateAsTyped(taken) {
  if (taken?.endsWith("0-01-01T04:44:41")) return `${taken.slice(0, 4)}s`;
  if (taken?.endsWith("-01-01T04:44:42")) return taken.slice(0, 4);
  return taken?.endsWith("-01T04:44:43") ? taken.slice(0, 7) : undefined;
}

/**
 * The same in the page's language.
 * @param {string | null | undefined} taken
 * @returns {string | undefined}
 */
export function roughDate(taken) {
  const typed = roughDateAsTyped(taken);
  return typed && month(typed);
}

/** `14:05`, or nothing if the date is rough. @param {string | null | undefined} taken */
export const timeOfDay = (taken) => (roughDate(taken) ? "" : (taken?.slice(11, 16) ?? ""));

/**
 * `Wed, 3 July 2024`. The day is the one in the text, whatever the browser's time zone is.
 * @param {string | null | undefined} taken Begins with `2024-07-03`.
 */
export function day(taken) {
  const rough = roughDate(taken);
  if (rough) return rough;

  const date = new Date(`${taken?.slice(0, 10)}T00:00:00Z`);
  if (Number.isNaN(date.getTime())) return t("No date");
  return isBuiltInLocale ? builtInDay(date) : dayFormat(date);
}

/**
 * `Wed, 3 July 2024`, or in America `Wed, July 3, 2024`.
 * @param {Date} date Its day in UTC counts.
 * @param {{hasWeekday?: boolean, hasYear?: boolean, length?: "long" | "short"}} [options] `length` is that of the month's name.
 */
export function builtInDay(date, { hasWeekday = true, hasYear = true, length = "long" } = {}) {
  const isAmerican = locale === "en-US";
  const name = monthName(date.getUTCMonth() + 1, length);

  let text = isAmerican ? `${name} ${date.getUTCDate()}` : `${date.getUTCDate()} ${name}`;
  if (hasYear) text += `${isAmerican ? "," : ""} ${date.getUTCFullYear()}`;
  return hasWeekday ? `${WEEKDAYS[date.getUTCDay()]}, ${text}` : text;
}

/**
 * `July 2024`, or the year or the decade if no more is known.
 * @param {string | null | undefined} taken Begins with `2024-07`, or is `1965` or `1960s`.
 */
export function month(taken) {
  const text = roughDateAsTyped(taken) ?? taken ?? "";
  if (/^\d{4}s$/.test(text)) return t("{decade}s", { decade: text.slice(0, 4) });
  if (/^\d{4}$/.test(text)) return text;

  const name = MONTHS[Number(text.slice(5, 7)) - 1];
  if (!name) return t("No date");
  return isEnglish ? `${name} ${text.slice(0, 4)}` : monthFormat(`${text.slice(0, 7)}-01`);
}

/** `2024`, or the decade if no more is known. @param {string} text As `2024-07`, `1965` or `1960s`. */
export const year = (text) => month(text.split("-")[0]);

/** @type {Intl.RelativeTimeFormat | undefined} */
let relative;

/**
 * `just now`, `5 minutes ago`; after a week the date.
 * @param {string | number | Date} time
 */
export function ago(time) {
  const minutes = Math.floor((Date.now() - new Date(time).getTime()) / 60_000);
  if (Number.isNaN(minutes)) return "";
  if (minutes < 1) return t("just now");
  relative ??= new Intl.RelativeTimeFormat(locale);
  if (minutes < 60) return relative.format(-minutes, "minute");
  if (minutes < 24 * 60) return relative.format(-Math.floor(minutes / 60), "hour");
  if (minutes < 7 * 24 * 60) return relative.format(-Math.floor(minutes / (24 * 60)), "day");
  return date(time);
}

/**
 * `0:07`, `1:02:03`.
 * @param {number} milliseconds
 */
export function duration(milliseconds) {
  const seconds = Math.round(milliseconds / 1000);
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  const padded = (/** @type {number} */ n) => String(n).padStart(2, "0");
  return `${hours ? `${hours}:${padded(minutes)}` : minutes}:${padded(seconds % 60)}`;
}

/**
 * `ann`, `ann and ben`, `ann, ben and cy`.
 * @param {string[]} words
 */
export const listed = (words) => (words.length < 2 ? words.join("") : new Intl.ListFormat(locale).format(words));

/**
 * A message of the node, which begins in lower case and has no full stop, as a sentence.
 * @param {string} text
 */
export function sentence(text) {
  if (!text) return text;

  // With a capital, `a.jpg` would be the name of another file.
  const beginsWithFileName = /^\S+\.[a-z]/i.test(text);
  const start = beginsWithFileName ? text[0] : text[0].toUpperCase();
  const end = /[.!?…。！？]$/.test(text) ? "" : ".";
  return start + text.slice(1) + end;
}

/** A text without accents and capitals, for a search. @param {string} text */
export const folded = (text) => text.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();
