// The timeline of an exported page: justified rows under the headings of months and days, or of chapters. Only what is near the window has elements.

/**
 * @typedef {object} ExportedImage
 * @property {string} id
 * @property {string} name
 * @property {string | null} taken as `2024-07-14T18:30:00`, by the camera's clock
 * @property {number} ratio its width divided by its height
 * @property {string} [caption]
 * @property {string} [small] a file in index_files/, as are `large` and `film.file`
 * @property {string} [large]
 * @property {{file: string | null, live: boolean, turn: number}} [film] `live`: the image is a photo that can move
 */
/** @typedef {{name: string, description: string | null, images: ExportedImage[], chapters?: ExportedChapter[]}} ExportedAlbum */
/** @typedef {{title: string | null, text: string | null, count: number}} ExportedChapter An album without these has its newest image first. */

// eslint-disable-next-line no-unused-vars -- viewer.js uses it; a page from a disk cannot import.
const exportedTimeline = (() => {
  /** @typedef {{image: ExportedImage, left: number, width: number, startsDay: boolean}} Cell */
  /** @typedef {{top: number, height: number, month: string, cells: Cell[], pictureHeight: number, chapter?: ExportedChapter}} Line A heading has no cells. */

  const { t, tn } = Reflect.get(window, "language");
  const MONTH_HEIGHT = 56;
  const DAY_HEIGHT = 30;
  /** @type {ExportedAlbum} */
  const album = Reflect.get(window, "album");
  const timeline = /** @type {HTMLElement} */ (document.getElementById("timeline"));
  const months = /** @type {HTMLSelectElement} */ (document.getElementById("months"));
  /** By the index of their first images. @type {Map<number, ExportedChapter>} */
  const chapters = new Map();
  album.chapters?.reduce((first, chapter) => (chapters.set(first, chapter), first + chapter.count), 0);
  const hasTitles = Boolean(album.chapters?.some(({ title }) => title));
  /** Up to so many photos, the book is there before anybody prints, so that the browser waits for its pictures. */
  const BOOK_READY_MAX = 5000;
  /** @type {Line[]} */
  let lines = [];
  /** @type {Map<Line, HTMLElement>} */
  const drawn = new Map();

  /**
   * @param {Intl.DateTimeFormatOptions} parts
   * @returns {(taken: string | null) => string}
   */
  function dateWriter(parts) {
    // A camera's time has no zone, so it is read and written in the same one.
    const format = new Intl.DateTimeFormat(undefined, { ...parts, timeZone: "UTC" });
    return (taken) => {
      // Only a decade, a year or a month is known.
      if (taken && taken.length < 7) return taken;
      if (taken?.length === 7) return monthText(`${taken}-01T00:00:00`);

      const time = Date.parse(`${taken}Z`);
      return Number.isNaN(time) ? t("No date") : format.format(time);
    };
  }
  /** @type {(taken: string | null) => string} */
  const monthText = dateWriter({ month: "long", year: "numeric" });
  const dayText = dateWriter({ weekday: "short", day: "numeric", month: "short" });
  const timeText = dateWriter({ dateStyle: "long", timeStyle: "short" });

  /**
   * @template {keyof HTMLElementTagNameMap} Tag
   * @param {Tag} tag
   * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
   * @param {Record<string, number>} pixels of its style
   * @returns {HTMLElementTagNameMap[Tag]}
   */
  function make(tag, properties, pixels = {}) {
    const element = Object.assign(document.createElement(tag), properties);
    for (const [name, value] of Object.entries(pixels)) element.style.setProperty(name, `${value}px`);
    return element;
  }

  /**
   * @param {number} width
   * @returns {Line[]}
   */
  function layOut(width) {
    const { images } = album;
    const [wanted, gap, dayGap] = width < 640 ? [86, 2, 8] : [220, 4, 18];
    const ratioOf = (/** @type {number} */ index) => Math.min(Math.max(images[index].ratio, 0.5), 3);
    /** @type {(index: number, characters: number) => boolean} whether its chapter, or the beginning of its date, is another than before */
    const differs = (index, characters) =>
      chapters.size > 0 ? chapters.has(index) : !index || images[index].taken?.slice(0, characters) !== images[index - 1].taken?.slice(0, characters);
    const gapBefore = (/** @type {number} */ index) => (differs(index, 10) ? dayGap : gap);
    /** @type {Line[]} */
    const laidOut = [];
    let [top, month] = [0, ""];
    for (let first = 0, end; first < images.length; first = end) {
      const chapter = chapters.get(first);
      if (chapter && hasTitles) {
        month = chapter.title ?? t("More photos");
        const line = { top, height: 0, month, cells: [], pictureHeight: 0, chapter };
        // Its text may take many lines.
        const heading = timeline.appendChild(drawLine(line));
        line.height = heading.offsetHeight;
        heading.remove();
        laidOut.push(line);
        top += line.height;
      } else if (!chapter && differs(first, 7)) {
        month = monthText(images[first].taken);
        laidOut.push({ top, height: MONTH_HEIGHT, month, cells: [], pictureHeight: 0 });
        top += MONTH_HEIGHT;
      }
      // A row takes the next image as long as that brings its height nearer to the wanted one.
      let [ratios, room] = [ratioOf(first), width];
      for (end = first + 1; end < images.length && !differs(end, 7); end++) {
        const heightWithIt = (room - gapBefore(end)) / (ratios + ratioOf(end));
        if (wanted / heightWithIt > room / ratios / wanted) break;
        ratios += ratioOf(end);
        room -= gapBefore(end);
      }
      const endsMonth = end === images.length || differs(end, 7);
      const pictureHeight = endsMonth && room / ratios > wanted * 1.3 ? wanted : room / ratios;
      const cells = [];
      for (let index = first, left = 0; index < end; index++) {
        if (index > first) left += gapBefore(index);
        const startsDay = chapters.size === 0 && Boolean(images[index].taken?.includes("T")) && differs(index, 10);
        cells.push({ image: images[index], left, width: ratioOf(index) * pictureHeight, startsDay });
        left += ratioOf(index) * pictureHeight;
      }
      const height = pictureHeight + (cells.some((cell) => cell.startsDay) ? DAY_HEIGHT : gap);
      laidOut.push({ top, height, month, cells, pictureHeight });
      top += height;
    }
    return laidOut;
  }

  /**
   * @param {Line} line
   * @returns {HTMLElement}
   */
  function drawLine({ top, height, month, cells, pictureHeight, chapter }) {
    if (chapter) {
      const heading = make("div", { className: "chapter" }, { top });
      heading.append(make("h2", { textContent: month, dir: "auto" }), make("p", { textContent: chapter.text ?? "", dir: "auto" }));
      return heading;
    }

    const element = make("div", {}, { top, height });
    if (!cells.length) element.append(make("h2", { textContent: month }));
    cells.forEach(({ image, left, width, startsDay }, index) => {
      if (startsDay) {
        const end = cells.slice(index + 1).find((cell) => cell.startsDay)?.left ?? timeline.clientWidth;
        element.append(make("h3", { textContent: dayText(image.taken) }, { left, width: end - left }));
      }
      const tile = make("a", { className: "tile", href: `#${image.id}` }, { left, width, height: pictureHeight });
      const kind = image.film && (image.film.live ? t("Live") : t("Video"));
      tile.setAttribute("aria-label", [image.caption ?? image.name, kind].filter(Boolean).join(", "));
      if (image.small) tile.append(make("img", { src: `index_files/${image.small}`, alt: "", decoding: "async" }));
      if (kind) tile.append(make("span", { textContent: kind }));
      element.append(tile);
    });
    return element;
  }

  /** @returns {Line | undefined} the line at the window's upper edge */
  const firstInSight = () => lines.find((line) => line.top + line.height > scrollY - timeline.offsetTop + 1);

  function draw() {
    const from = scrollY - timeline.offsetTop - innerHeight / 2;
    const near = lines.filter((line) => line.top + line.height > from && line.top < from + 2 * innerHeight);
    for (const [line, element] of drawn) {
      if (near.includes(line)) continue;
      element.remove();
      drawn.delete(line);
    }
    // The elements stand in the order of the lines, which is that of the Tab key.
    let following = null;
    for (const line of near.reverse()) {
      /** @type {HTMLElement} */
      const element = drawn.get(line) ?? timeline.insertBefore(drawLine(line), following);
      drawn.set(line, element);
      following = element;
    }
    months.value = firstInSight()?.month ?? "";
  }

  /**
   * @param {ExportedImage | undefined} image
   * @returns {Line | undefined}
   */
  const lineOf = (image) => lines.find((line) => line.cells.some((cell) => cell.image === image));

  let laidOutWidth = -1;
  function fitToWidth() {
    if (timeline.clientWidth !== laidOutWidth) {
      const kept = scrollY > timeline.offsetTop ? firstInSight()?.cells[0]?.image : undefined;
      laidOutWidth = timeline.clientWidth;
      lines = layOut(laidOutWidth);
      timeline.style.height = `${lines.reduce((sum, line) => sum + line.height, 0)}px`;
      const line = lineOf(kept);
      if (line) scrollTo(0, timeline.offsetTop + line.top);
    }
    draw();
  }

  /** @param {ExportedImage} image its tile is brought into sight, and gets the keys */
  function focus(image) {
    fitToWidth();
    const line = lineOf(image);
    if (!line) return;
    const top = timeline.offsetTop + line.top;
    if (top < scrollY || top + line.height > scrollY + innerHeight) scrollTo(0, top - (innerHeight - line.height) / 2);
    draw();
    /** @type {HTMLElement | null} */ (timeline.querySelector(`[href="#${image.id}"]`))?.focus({ preventScroll: true });
  }

  /** @returns {string} such as "31 photos and 2 films · 2019–2024" */
  function summary() {
    const films = album.images.filter((image) => image.film && !image.film.live).length;
    const photos = album.images.length - films;
    const counts = [photos && tn(photos, "{n} photo", "{n} photos"), films && tn(films, "{n} video", "{n} videos")].filter(Boolean);
    const text = counts.length > 1 ? t("{photos} and {films}", { photos: counts[0], films: counts[1] }) : counts[0];
    const years = [...new Set(album.images.flatMap((image) => image.taken?.split("-")[0] ?? []))].sort();
    const span = years.length > 1 ? `${years[0]}–${years.at(-1)}` : years[0];
    return [text || t("No photos yet"), span].filter(Boolean).join(" · ");
  }

  function addBook() {
    // A book begins with the oldest photo.
    const images = chapters.size > 0 ? album.images : [...album.images].reverse();
    const photos = images.map(({ large, small, ratio, caption }) => ({ source: large || small ? `index_files/${large ?? small}` : "data:,", ratio, caption }));
    document.body.append(Reflect.get(window, "bookElement")(album, album.chapters ?? [], photos, "lazy", t("More photos")));
  }

  if (album.images.length <= BOOK_READY_MAX) addBook();
  else addEventListener("beforeprint", addBook, { once: true });

  document.getElementById("description")?.replaceChildren(...(album.description ? [album.description] : []));
  document.getElementById("summary")?.replaceChildren(summary());
  fitToWidth();
  months.append(...lines.filter((line) => !line.cells.length).map((line) => new Option(line.month)));
  months.setAttribute("aria-label", hasTitles ? t("Chapters") : t("Go to a month"));
  months.hidden = months.length < 2;
  months.addEventListener("change", () => scrollTo(0, timeline.offsetTop + (lines.find((line) => line.month === months.value)?.top ?? 0)));
  addEventListener("scroll", draw, { passive: true });
  addEventListener("resize", fitToWidth);
  return { images: album.images, make, timeText, focus };
})();
