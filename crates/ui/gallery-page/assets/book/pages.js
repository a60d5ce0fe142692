// Lays an album out as a book, which `pages.css` breaks into pages. An exported page has this file too, so it imports nothing.

/** @typedef {{source: string, ratio: number, caption?: string | null}} BookPhoto `ratio` is its width divided by its height. */
/** @typedef {{title: string | null, text: string | null, count: number}} BookChapter */

/** @type {(tag: string, className: string, ...children: (Node | string | null | undefined)[]) => HTMLElement} */
function bookPart(tag, className, ...children) {
  const element = Object.assign(document.createElement(tag), { className });
  element.append(...children.flatMap((child) => child || []));
  if (typeof children[0] === "string") element.dir = "auto";
  return element;
}

/** @param {BookPhoto} photo @param {"lazy" | "eager"} loading */
function bookFigure({ source, ratio, caption }, loading) {
  const picture = Object.assign(new Image(), { loading, alt: "", src: source });
  const figure = bookPart("figure", "", picture, caption && bookPart("figcaption", "", caption));
  figure.style.setProperty("--ratio", String(ratio));
  return figure;
}

/** A row is one photo, or two upright ones that follow each other. @param {BookPhoto[]} photos */
function bookRows(photos) {
  /** @type {BookPhoto[][]} */
  const rows = [];
  for (const photo of photos) {
    const last = rows[rows.length - 1];
    if (last?.length === 1 && last[0].ratio < 1 && photo.ratio < 1) last.push(photo);
    else rows.push([photo]);
  }
  return rows;
}

/**
 * @param {{name: string, description?: string | null}} album
 * @param {BookChapter[]} chapters They take the photos one after the other. Without any, the book is one run of photos.
 * @param {BookPhoto[]} photos
 * @param {"lazy" | "eager"} loading
 * @param {string} lastTitle It stands above the photos that are in no chapter, if there are chapters.
 */
export function bookElement({ name, description }, chapters, photos, loading, lastTitle) {
  const cover = bookPart("header", "book-cover", bookPart("h1", "", name), description && bookPart("p", "", description));
  const book = bookPart("article", "book", cover);

  let end = 0;
  for (const { title, text, count } of chapters.length > 0 ? chapters : [{ title: null, text: null, count: photos.length }]) {
    const heading = title ?? (chapters.length > 1 ? lastTitle : null);
    const section = bookPart("section", "", heading && bookPart("h2", "", heading), text && bookPart("p", "", text));
    for (const row of bookRows(photos.slice(end, (end += count)))) {
      section.append(bookPart("div", "book-row", ...row.map((photo) => bookFigure(photo, loading))));
    }
    book.append(section);
  }
  return book;
}
