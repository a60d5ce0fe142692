// One photo or film on the whole screen, and the slideshow.
/* global add, address, album, dateText, drawOverview, fit, loadPhotos, photoAt, pictureAddress, request, t */
/* exported slides, openSlides, onSlideKey */

var SLIDE_MS = 6000;
/** After so long a slideshow gives up a picture that does not come, or a film that does not go on. */
var STUCK_MS = 30000;
var HINT_MS = 4000;
var FILM_LOOK_MS = 1000;
/** The server gives a copy up a minute after it was last asked for. */
var FILM_REMIND_MS = 20000;
var WIND_SECONDS = 10;

var slides = {
  isOpen: false,
  isRunning: false,
  element: add(document.body, "slides hidden"), // untranslated
  /** The address of the picture that is shown, or on its way. */
  shown: "",
  /** Counts the slides, so that an answer for an earlier one is dropped. */
  number: 0,
  /** Whether a picture or a message is on the screen, so that its time can run. */
  isStill: false,
  /** Whether the user has paused the film. A set may also pause it by itself. */
  isPaused: false,
  /** @type {HTMLVideoElement | null} */
  video: null,
  /** The next picture, which is loaded early. @type {HTMLImageElement | null} */
  next: null,
  /** Whether the server is reminded of a film that it is converting. */
  isReminding: false,
  timer: 0,
  hintTimer: 0,
};

var slideBox = add(slides.element, "slide");
var slideMessage = add(slides.element, "message");
var slideWords = add(slides.element, "words");
var slideCaption = add(slideWords, "caption");
var slideFacts = add(slideWords, "facts");
var slideHint = add(slides.element, "hint hidden"); // untranslated

/** @param {boolean} isRunning */
function openSlides(isRunning) {
  if (!album.total) return;

  // Many sets do not pass Back on as a key, and go back in the history.
  if (history.pushState && history.state !== "slides") history.pushState("slides", "");

  slides.isOpen = true;
  slides.isRunning = isRunning;
  slides.element.className = "slides";
  drawSlide();
  showHint();
}

function closeSlides() {
  leaveSlide();
  slides.isOpen = false;
  slides.isRunning = false;
  slides.shown = "";
  slides.next = null;
  slides.element.className = "slides hidden";
  slideBox.textContent = "";
  slideCaption.textContent = "";
  drawOverview();
}

function leaveSlide() {
  slides.number += 1;
  slides.isStill = false;
  slides.isPaused = false;
  slideMessage.textContent = "";
  clearTimeout(slides.timer);

  // A TV has one decoder for films, and frees it only when the source is taken away.
  if (slides.video) {
    slides.video.removeAttribute("src");
    slides.video.load();
    slides.video = null;
  }
}

/** Shows the photo at the album's position. If that is shown already, only its words are renewed. */
function drawSlide() {
  if (!slides.isOpen) return;
  if (!album.total) return closeSlides();

  var photo = photoAt(album.position);
  if (!photo) return loadPhotos(album.position, drawSlide);

  // The first photo of a chapter has its title and its text.
  var begun = album.months.filter(function (entry) {
    return entry.first === album.position;
  })[0];
  slideCaption.textContent = [begun && begun.title, begun && begun.text, photo.caption].filter(Boolean).join(" · ");
  slideFacts.textContent = (photo.taken ? dateText(photo.taken) + " · " : "") + (album.position + 1) + " / " + album.total;

  var source = pictureAddress("large", photo);
  if (source === slides.shown) return;
  leaveSlide();
  slides.shown = source;
  startSlideTime();

  if (photo.film) {
    slideBox.textContent = "";
    prepareFilm(address("film/" + photo.hash));
  } else {
    showPicture(source);
  }
}

/** Makes a callback that does nothing once another slide is shown. @param {(...given: any[]) => void} callback */
function forThisSlide(callback) {
  var number = slides.number;
  return function () {
    if (number === slides.number) callback.apply(null, Array.prototype.slice.call(arguments));
  };
}

/** @param {string} source */
function showPicture(source) {
  var early = slides.next;
  var isLoaded = early && early.getAttribute("src") === source && early.complete && early.naturalWidth;
  var image = early && isLoaded ? early : new Image();

  function show() {
    image.alt = "";
    fit(image, slideBox, "contain");
    slideBox.textContent = "";
    slideBox.appendChild(image);

    slides.isStill = true;
    startSlideTime();
    loadNextPicture();
  }

  if (isLoaded) return show();
  image.onload = forThisSlide(show);
  image.onerror = forThisSlide(function () {
    showProblem(t("This cannot be shown now"));
    setTimeout(forThisSlide(tryPictureAgain), SLIDE_MS);
  });
  image.src = source;
}

/** A slideshow goes on to the next one instead. */
function tryPictureAgain() {
  if (slides.isRunning) return;

  slides.shown = "";
  drawSlide();
}

function loadNextPicture() {
  var photo = photoAt((album.position + 1) % album.total);
  if (!photo || photo.film) return;

  slides.next = new Image();
  slides.next.src = pictureAddress("large", photo);
}

/** A slideshow goes on after it. @param {string} text */
function showProblem(text) {
  leaveSlide();
  slideBox.textContent = "";
  slideMessage.textContent = text;
  slides.isStill = true;
  startSlideTime();
}

/** The server answers with 202 while it makes the copy for playing. @param {string} source */
function prepareFilm(source) {
  var askAgain = forThisSlide(function () {
    prepareFilm(source);
  });

  var onAnswer = forThisSlide(function (_, status) {
    if (status === 200) return playFilm(source);
    if (status !== 202) return showProblem(t("This video does not play here."));

    slideMessage.textContent = t("Converting the video for this browser…");
    setTimeout(askAgain, FILM_LOOK_MS);
    if (!slides.isReminding) remindOfFilm(source);
  });
  request("HEAD", source, onAnswer);
}

/** A slideshow does not wait for a long film. Its copy is still made, so that it plays in a later round. @param {string} source */
function remindOfFilm(source) {
  slides.isReminding = true;

  setTimeout(function () {
    request("HEAD", source, function (_, status) {
      slides.isReminding = false;
      if (status === 202 && slides.isOpen) remindOfFilm(source);
    });
  }, FILM_REMIND_MS);
}

/** @param {string} source */
function playFilm(source) {
  var video = document.createElement("video");
  slides.video = video;
  slideMessage.textContent = "";
  slideBox.appendChild(video);

  var onEnded = forThisSlide(function () {
    if (slides.isRunning) step(1);
  });
  var onError = forThisSlide(function () {
    showProblem(t("This video does not play here."));
  });
  video.addEventListener("timeupdate", forThisSlide(startSlideTime));
  video.addEventListener("ended", onEnded);
  video.addEventListener("error", onError);
  video.src = source;
  resume(video);
}

/** A browser that refuses to start a film with sound may still start it without. @param {HTMLVideoElement} video */
function resume(video) {
  video.muted = false;
  var started = video.play();
  if (!started) return;

  started.then(null, function (error) {
    if (error.name !== "NotAllowedError") return;
    video.muted = true;
    video.play().then(null, showHint);
  });
}

function startSlideTime() {
  clearTimeout(slides.timer);
  if (!slides.isRunning || slides.isPaused) return;

  slides.timer = setTimeout(step.bind(null, 1), slides.isStill ? SLIDE_MS : STUCK_MS);
}

/** After the last photo comes the first. @param {number} direction */
function step(direction) {
  leaveSlide();
  slides.shown = "";
  album.position = (album.position + direction + album.total) % album.total;
  drawSlide();
}

function showHint() {
  var action = slides.isRunning ? t("Stop the slideshow") : t("Start a slideshow");
  if (slides.video) action = slides.video.paused ? t("Play") : t("Pause");

  slideHint.textContent = t("OK: {action}", { action: action });
  slideHint.className = "hint";

  clearTimeout(slides.hintTimer);
  slides.hintTimer = setTimeout(function () {
    slideHint.className = "hint hidden";
  }, HINT_MS);
}

/** Starts or stops the film, or else the slideshow. @param {boolean} [shallRun] Without it, whichever is not so now. */
function setRunning(shallRun) {
  var video = slides.video;
  if (!video) {
    slides.isRunning = shallRun === undefined ? !slides.isRunning : shallRun;
    return startSlideTime();
  }

  slides.isPaused = shallRun === undefined ? !video.paused : !shallRun;
  if (slides.isPaused) video.pause();
  else resume(video);
  startSlideTime();
}

/** @param {number} direction */
function wind(direction) {
  var video = slides.video;
  if (video && video.duration) video.currentTime = Math.max(0, Math.min(video.currentTime + direction * WIND_SECONDS, video.duration));
}

/** @param {string} key */
function onSlideKey(key) {
  if (key === "back" || key === "stop") return closeSlides();

  if (key === "left") step(-1);
  if (key === "right") step(1);
  if (key === "ok" || key === "toggle") setRunning();
  if (key === "play" || key === "pause") setRunning(key === "play");
  if (key === "up" || key === "forward") wind(1);
  if (key === "down" || key === "rewind") wind(-1);
  showHint();
}

// With a pointer, the screen's thirds are the keys left, OK and right.
slides.element.addEventListener("click", function (event) {
  var third = Math.floor((3 * event.clientX) / slides.element.offsetWidth);
  onSlideKey(["left", "ok", "right"][third]);
});

window.addEventListener("popstate", function () {
  if (slides.isOpen) closeSlides();
});
