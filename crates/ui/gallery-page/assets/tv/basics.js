// What all parts of a TV's page use: texts, elements and requests. The scripts of this folder are ES5 and share one scope.
/* exported t, tn, loadLanguage, dateText, add, fit, remember, recall, request, address */

var LANGUAGES = ["en", "de", "es", "fr", "pt", "zh"];
var REQUEST_WAIT_MS = 15000;

/** The script of a language fills this in. @type {{locale: string, texts: Record<string, any>}} */
var calotypeCatalog = { locale: "en-GB", texts: {} };

/** What this browser was told to remember. It also holds where the browser stores nothing. @type {Record<string, string>} */
var remembered = {};

/** @param {string} text @param {Record<string, unknown>} [values] */
function filled(text, values) {
  return text.replace(/\{(\w+)\}/g, function (_, name) {
    return String(values && values[name]);
  });
}

/** @param {string} english @param {Record<string, unknown>} [values] */
function t(english, values) {
  return filled(calotypeCatalog.texts[english] || english, values);
}

/** @param {number} n @param {string} one @param {string} many */
function tn(n, one, many) {
  var forms = calotypeCatalog.texts[many] || { one: one, other: many };
  var text = typeof forms === "string" ? forms : (n === 1 && forms.one) || forms.other;
  return filled(text, { n: n });
}

/** @param {() => void} done Is also called if the catalog cannot be loaded. */
function loadLanguage(done) {
  var language = (navigator.language || "en").slice(0, 2).toLowerCase();
  if (LANGUAGES.indexOf(language) < 1) return done();

  var script = document.createElement("script");
  script.src = "/languages/" + language + ".js";
  script.onload = done;
  script.onerror = done;
  document.head.appendChild(script);

  calotypeCatalog.locale = language;
  document.documentElement.lang = language;
}

/** @param {string} date A month as `2024-07`, or a time that begins as `2024-07-14`. */
function dateText(date) {
  // Only a year or a decade is known.
  if (date.length < 7) return date;

  var day = date.slice(8, 10);
  // Browsers without `Intl` would ignore the options, and write a month as its first day.
  if (!window.Intl) return date.slice(0, 10);

  var noon = new Date(Number(date.slice(0, 4)), Number(date.slice(5, 7)) - 1, Number(day) || 1, 12);
  return noon.toLocaleDateString(calotypeCatalog.locale, { year: "numeric", month: "long", day: day ? "numeric" : undefined });
}

/** Appends a new element. @param {HTMLElement} parent @param {string} className @param {string} [text] */
function add(parent, className, text) {
  var element = document.createElement("div");
  element.className = className;
  element.textContent = text || "";
  return parent.appendChild(element);
}

/**
 * Sizes a picture for its box, as `object-fit` does in newer browsers.
 * @param {HTMLImageElement} image @param {HTMLElement} box @param {"cover" | "contain"} how
 */
function fit(image, box, how) {
  var isWider = image.naturalWidth * box.offsetHeight > image.naturalHeight * box.offsetWidth;
  image.className = isWider === (how === "contain") ? "full-width" : "full-height";
}

/** @param {string} key @param {string} value */
function remember(key, value) {
  remembered[key] = value;
  try {
    localStorage.setItem(key, value);
  } catch (error) {
    console.warn(error);
  }
}

/** @param {string} key */
function recall(key) {
  try {
    return remembered[key] || localStorage.getItem(key) || "";
  } catch (error) {
    console.warn(error);
    return "";
  }
}

/** The address of a route of this TV's album. @param {string} route */
function address(route) {
  return "/album/" + (recall("secret") || "none") + "/" + route;
}

/**
 * @param {"GET" | "HEAD" | "POST"} method
 * @param {string} url
 * @param {(answer: any, status: number) => void} done The answer is null after a failure, and the status 0 if nobody answered.
 */
function request(method, url, done) {
  var call = new XMLHttpRequest();
  call.open(method, url);
  call.timeout = REQUEST_WAIT_MS;
  if (method === "POST") call.setRequestHeader("calotype-tv", recall("secret") || "none");

  call.onreadystatechange = function () {
    if (call.readyState !== 4) return;
    var hasAnswer = call.status === 200 && call.responseText;
    done(hasAnswer ? JSON.parse(call.responseText) : null, call.status);
  };
  call.send();
}
