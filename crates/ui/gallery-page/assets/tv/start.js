// Starts a TV's page: follows what the server says it may show, and passes the remote control's keys on.
/* global add, address, album, closeSlides, drawOverview, drawSlide, forgetAlbum, loadLanguage, onOverviewKey, onSlideKey */
/* global openSlides, overview, readAlbum, recall, remember, request, slides, t */

/** @typedef {{invited: boolean, moved_to?: string, digits: string | null, album: {id: string, name: string, mark: string} | null}} State */

var LOOK_MS = 2000;
/** After so many looks without an answer the pictures go. The port of the last TV closes when that is ended. */
var FAILURES_MAX = 3;

/**
 * By `keyCode`, as sets give their keys no common names. 461, 19 and those from 412 to 417 are LG's (webOS TV Developer, "Magic
 * Remote"). Open-source apps for Samsung's sets, such as Moonfin and TizenPortal, have 10009 and 10252 besides.
 * @type {Record<number, string>}
 */
var KEYS = {
  37: "left",
  38: "up",
  39: "right",
  40: "down",
  13: "ok",
  8: "back",
  27: "back",
  461: "back",
  10009: "back",
  415: "play",
  19: "pause",
  32: "toggle",
  179: "toggle",
  10252: "toggle",
  413: "stop",
  412: "rewind",
  417: "forward",
};

var noticeElement = add(document.body, "notice hidden"); // untranslated
var failures = 0;
/** The id under which this TV was let in, and the mark of the album that it has read. */
var seen = { id: "", mark: "" };
var isAlbumShown = false;
/** The position at which a slideshow stopped because the computer did not answer; -1 if none did. */
var interruptedAt = -1;

/** Beside an album a notice is a banner; otherwise it has the screen. @param {string} text @param {string} [digits] */
function showNotice(text, digits) {
  noticeElement.className = isAlbumShown ? "banner" : "notice";
  noticeElement.textContent = "";
  if (digits) add(noticeElement, "digits", digits.slice(0, 3) + " " + digits.slice(3));
  add(noticeElement, "text", text);
  if (digits && !isAlbumShown) add(noticeElement, "command", "calotype tv " + digits); // untranslated
}

/** Takes all of the album off the screen. */
function hideAlbum() {
  isAlbumShown = false;
  seen.mark = "";
  overview.element.className = "overview hidden";
  forgetAlbum();
  album.name = "";
  closeSlides();
}

function resumeSlideshow() {
  if (interruptedAt < 0) return;

  album.position = Math.max(0, Math.min(interruptedAt, album.total - 1));
  interruptedAt = -1;
  openSlides(true);
}

/** @param {NonNullable<State["album"]>} now @param {() => void} done */
function followAlbum(now, done) {
  if (now.id !== seen.id) {
    interruptedAt = -1;
    hideAlbum();
  }
  seen.id = now.id;
  album.name = now.name;

  /** @param {boolean} isRead */
  function draw(isRead) {
    if (isRead) {
      seen.mark = now.mark;
      isAlbumShown = true;
      overview.element.className = "overview";
      resumeSlideshow();
      drawOverview();
      drawSlide();
    }
    done();
  }

  if (now.mark === seen.mark) draw(true);
  else readAlbum(draw);
}

/** @param {State} state */
function followDigits(state) {
  if (state.digits) {
    var text = isAlbumShown ? t("Type these digits on your computer to show another album.") : t("Type these digits on your computer or phone, under Share.");
    showNotice(text, state.digits);
  } else if (isAlbumShown) {
    noticeElement.className = "hidden";
  } else {
    showNotice(state.invited || state.album ? t("Opening the album") : t("This TV has no album. On your computer, choose Share and then the TV."));
  }

  if (!state.invited || state.digits) return lookLater();
  request("POST", "/api/code", function (answer) {
    if (!answer) return lookLater();
    remember("secret", answer.secret);
    look();
  });
}

function lookLater() {
  setTimeout(look, LOOK_MS);
}

function look() {
  request("GET", address("state"), function (/** @type {State | null} */ state) {
    failures = state ? 0 : failures + 1;
    if (failures >= FAILURES_MAX) {
      if (slides.isRunning) interruptedAt = album.position;
      hideAlbum();
      showNotice(t("The computer is off, or shares no album with this TV. Retrying…"));
    }
    if (!state) return lookLater();

    // Another person of the household has typed the digits, and their home has an address of its own.
    if (state.moved_to) return location.replace(state.moved_to + "/#" + recall("secret"));

    if (state.album) return followAlbum(state.album, followDigits.bind(null, state));
    hideAlbum();
    followDigits(state);
  });
}

document.addEventListener("keydown", function (event) {
  var key = KEYS[event.keyCode];
  if (!key || !isAlbumShown || event.altKey || event.ctrlKey) return;

  if (slides.isOpen) onSlideKey(key);
  else if (!onOverviewKey(key)) return;
  event.preventDefault();
});

// A TV that was sent on from another home brings its secret along.
if (/^#[0-9a-f]{32,}$/.test(location.hash)) {
  remember("secret", location.hash.slice(1));
  location.replace("#");
}

loadLanguage(look);
