// The viewer of an exported page. It shows the image whose id is in the address, so Back closes it and a link opens it.

/* global exportedTimeline */
(() => {
  /** Pixels that a finger has to move for a swipe. */
  const SWIPE = 50;
  const { images, make, timeText, focus } = exportedTimeline;
  const { t } = Reflect.get(window, "language");
  const part = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
  const viewer = /** @type {HTMLDialogElement} */ (part("viewer"));
  const picture = part("picture");
  const indexInAddress = () => images.findIndex((image) => `#${image.id}` === location.hash);
  /** The index of the image that is shown, or -1. */
  let shown = -1;
  /** Whether the timeline is the entry before this one in the browser's history. */
  let cameFromTimeline = false;

  /**
   * @param {ExportedImage} image
   * @returns {HTMLImageElement[]} the small picture, which is there at once, and above it the large one
   */
  function stills(image) {
    const files = [image.small, image.large].filter(Boolean);
    const alt = (/** @type {number} */ index) => (index === files.length - 1 ? (image.caption ?? image.name) : "");
    return files.map((file, index) => make("img", { src: `index_files/${file}`, alt: alt(index), draggable: false }));
  }

  /** @param {ExportedImage} image */
  function play({ film, name }) {
    if (!film?.file) return;
    const video = make("video", { src: `index_files/${film.file}`, controls: !film.live, playsInline: true, ariaLabel: name });
    video.style.rotate = `${film.turn}deg`;
    video.classList.toggle("sideways", film.turn % 180 === 90);
    if (film.live) {
      picture.querySelector("video")?.remove();
      picture.append(video);
      video.addEventListener("ended", () => video.remove());
    } else {
      picture.replaceChildren(video);
    }
    // A browser may refuse until somebody presses Play.
    video.play().catch(() => {});
  }

  function showAddress() {
    const before = images[shown];
    shown = indexInAddress();
    const image = images[shown];
    if (!image) {
      picture.replaceChildren();
      viewer.close();
      if (before) focus(before);
      return;
    }
    const { film, name } = image;
    picture.replaceChildren(...stills(image));
    if (!film?.live) play(image);
    part("taken").textContent = timeText(image.taken);
    part("place-in-album").textContent = `${t("{n} of {total}", { n: shown + 1, total: images.length })} · ${name}`;
    part("caption").textContent = [image.caption, film && !film.file && t("This video does not play here.")].filter(Boolean).join("\n");
    part("live").hidden = !film?.live;
    part("previous").ariaDisabled = String(shown === 0);
    part("next").ariaDisabled = String(shown === images.length - 1);
    const file = (film && !film.live && film.file) || image.large || image.small || "";
    part("save").setAttribute("href", `index_files/${file}`);
    part("save").setAttribute("download", name.replace(/(\.\w+)?$/, file.slice(-4)));
    if (!viewer.open) viewer.showModal();
    for (const neighbour of [images[shown + 1], images[shown - 1]]) if (neighbour) stills(neighbour);
  }

  /** @param {number} index */
  function go(index) {
    if (!images[index]) return;
    history.replaceState(null, "", `#${images[index].id}`);
    showAddress();
  }

  function close() {
    if (cameFromTimeline) return history.back();
    history.replaceState(null, "", location.href.split("#")[0]);
    showAddress();
  }

  addEventListener("hashchange", () => {
    cameFromTimeline = shown < 0;
    showAddress();
  });
  viewer.addEventListener("cancel", (event) => {
    event.preventDefault();
    if (event.cancelable) close();
  });
  // A browser may close a dialog without asking.
  viewer.addEventListener("close", () => !viewer.open && indexInAddress() >= 0 && close());
  const labels = { viewer: t("Viewer"), close: t("Close"), save: t("Save"), previous: t("Previous"), next: t("Next") };
  for (const [id, label] of Object.entries(labels)) part(id).setAttribute("aria-label", label);
  part("live").textContent = t("Live");
  part("close").addEventListener("click", close);
  part("previous").addEventListener("click", () => go(shown - 1));
  part("next").addEventListener("click", () => go(shown + 1));
  part("live").addEventListener("click", () => play(images[shown]));
  addEventListener("keydown", (event) => {
    const index = { ArrowLeft: shown - 1, ArrowRight: shown + 1, Home: 0, End: images.length - 1 }[event.key];
    if (shown < 0 || index === undefined || event.altKey || event.target instanceof HTMLVideoElement) return;
    event.preventDefault();
    go(index);
  });

  /** @type {PointerEvent | null} */
  let swipeStart = null;
  picture.addEventListener("pointerdown", (event) => (swipeStart = event.isPrimary ? event : null));
  picture.addEventListener("pointerup", (event) => {
    if (!swipeStart) return;
    const [right, down] = [event.clientX - swipeStart.clientX, event.clientY - swipeStart.clientY];
    swipeStart = null;
    if (Math.abs(right) > Math.max(SWIPE, Math.abs(down))) go(shown - Math.sign(right));
    else if (down > 2 * SWIPE) close();
  });
  // After a pinch one finger moves the picture.
  visualViewport?.addEventListener("resize", () => picture.classList.toggle("zoomed", (visualViewport?.scale ?? 1) > 1));

  // The timeline goes to the image that was shown last, which the browser would undo.
  history.scrollRestoration = "manual";
  showAddress();
})();
