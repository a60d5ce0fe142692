// Chooses the visitor's language, and runs its catalog before the page's scripts, which its own tag names in `data-module` or
// `data-scripts`. It is no module, because a page that is opened from a file can load neither modules nor JSON.
{
  const LANGUAGES = ["en", "de", "es", "fr", "pt", "zh"];

  const { src, dataset } = /** @type {HTMLScriptElement} */ (document.currentScript);
  /** Scripts that are not `async` load side by side and run in order, also after one has failed. @param {object} props */
  const run = (props) => document.head.append(Object.assign(document.createElement("script"), { async: false }, props));

  // Some systems give tags that `Intl` refuses, such as `de-DE@euro`.
  const wishes = [...navigator.languages, navigator.language].map((tag) => /^([a-z]+)(-[a-z]{2}\b|-\d{3}\b)?/.exec(tag.toLowerCase()) ?? []);
  const [locale, language] = wishes.find(([, language]) => LANGUAGES.includes(language)) ?? ["en", "en"];
  if (language === "en") {
    // English also stands in for the languages that the page lacks, so the region is that of the browser's first language.
    const firstLanguage = wishes[0][1];
    const region = wishes.find((wish) => wish[1] === firstLanguage && wish[2])?.[2];
    const usualRegion = firstLanguage === "en" ? "-us" : "-gb";
    Object.assign(globalThis, { calotypeCatalog: { locale: `en${(region ?? usualRegion).toUpperCase()}` } });
  } else {
    Object.assign(globalThis, { calotypeCatalog: { locale } });
    run({ src: new URL(`${language}.js${new URL(src).search}`, src), onload: () => (document.documentElement.lang = language) });
  }
  if (dataset.module) run({ type: "module", src: dataset.module });
  for (const script of dataset.scripts?.split(" ") ?? []) run({ src: script });
}
