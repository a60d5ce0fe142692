// The album as a row of photos, which is read a page at a time. A *position* counts in the order that the TV shows.
/* global address, recall, request */
/* exported album, photoAt, loadPhotos, pictureAddress, readAlbum, forgetAlbum */

/** @typedef {{hash: string, turn: number, film: boolean, taken: string | null, caption: string | null}} Photo */
/** @typedef {{month: string, count: number}} MonthCount */

/** As `PAGE_PHOTOS` of the server. */
var PAGE_SIZE = 100;

var album = {
  name: "",
  total: 0,
  /** How many photos have a date. The others are at the end in both orders. */
  dated: 0,
  isOldestFirst: false,
  /** Whether it has its own order. `months` then has its chapters. */
  isArranged: false,
  /** The position of the photo that has the focus, or fills the screen. */
  position: 0,
  /** In the order shown, each with the position of its first photo. @type {{month: string, first: number, title?: string | null, text?: string | null}[]} */
  months: [],
  /** @type {Record<number, Photo[]>} */
  pages: {},
  /** Those who wait for a page that is on its way. @type {Record<number, (() => void)[]>} */
  waiting: {},
};

/** Turns a position into the server's offset, which counts from the newest, and an offset into a position. @param {number} number */
function mirrored(number) {
  return album.isOldestFirst && number < album.dated ? album.dated - 1 - number : number;
}

/** @param {number} position */
function pageNumberOf(position) {
  return Math.floor(mirrored(position) / PAGE_SIZE);
}

/** @param {number} position @returns {Photo | undefined} Nothing while its page is not here. */
function photoAt(position) {
  var page = album.pages[pageNumberOf(position)];
  return page && page[mirrored(position) % PAGE_SIZE];
}

/** Reads the page that has this position, unless that is here. @param {number} position @param {() => void} done */
function loadPhotos(position, done) {
  var number = pageNumberOf(position);
  var pages = album.pages;
  var waiting = album.waiting;
  if (pages[number]) return;

  if (waiting[number]) {
    if (waiting[number].indexOf(done) < 0) waiting[number].push(done);
    return;
  }
  waiting[number] = [done];

  request("GET", address("photos?offset=" + number * PAGE_SIZE), function (answer) {
    var callbacks = waiting[number];
    delete waiting[number];
    // After a failure the next look at the album's state draws the screen again, and so asks again.
    if (!answer) return;

    pages[number] = answer.photos;
    callbacks.forEach(function (callback) {
      callback();
    });
  });
}

/** An address has one file and one turn, and so always gives the same picture. @param {"small" | "large"} size @param {Photo} photo */
function pictureAddress(size, photo) {
  return address(size + "/" + photo.hash + "?turn=" + photo.turn);
}

/** @param {MonthCount[]} counts The newest first. */
function setMonths(counts) {
  var undated = counts.filter(function (entry) {
    return entry.month === "none";
  });
  var dated = counts.slice(0, counts.length - undated.length);

  album.isOldestFirst = recall("order") === "oldest";
  if (album.isOldestFirst) dated.reverse();

  album.total = 0;
  album.months = dated.concat(undated).map(function (entry) {
    album.total += entry.count;
    return { month: entry.month, first: album.total - entry.count };
  });
  album.dated = album.total - (undated.length ? undated[0].count : 0);
  album.pages = {};
  album.waiting = {};
}

/** @param {{title: string | null, text: string | null, count: number}[]} chapters None unless the album has its own order. */
function setChapters(chapters) {
  album.isArranged = chapters.length > 0;
  if (!album.isArranged) return;

  var end = 0;
  album.isOldestFirst = false;
  album.months = chapters.map(function (chapter) {
    end += chapter.count;
    return { month: "", first: end - chapter.count, title: chapter.title, text: chapter.text };
  });
}

function forgetAlbum() {
  setMonths([]);
  album.position = 0;
}

/** Reads the album anew. The position follows its photo. @param {(hasWorked: boolean) => void} done */
function readAlbum(done) {
  request("GET", address("months"), function (answer) {
    if (!answer) return done(false);
    var position = album.position;
    var photo = photoAt(position);

    /** @param {{offset: number} | null} found */
    function finish(found) {
      // Keys that were pressed meanwhile still count.
      var steps = album.position - position;
      setMonths(answer.months);
      setChapters(answer.chapters);

      if (found) album.position = mirrored(found.offset) + steps;
      album.position = Math.max(0, Math.min(album.position, album.total - 1));
      done(true);
    }

    if (photo) request("GET", address("position/" + photo.hash), finish);
    else finish(null);
  });
}
