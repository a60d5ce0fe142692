// Goes from one image to the next by itself, and keeps the screen awake meanwhile.

/** For how long a photo is shown, once it is sharp. A film is shown to its end. */
const PHOTO_MS = 4000;

export class Slideshow {
  #advance;
  /** Aborts when the image in sight is no longer waited on. */
  #turn = new AbortController();
  /** @type {Promise<WakeLockSentinel | null> | undefined} */
  #wakeLock;
  isRunning = false;

  /** @param {() => unknown} advance */
  constructor(advance) {
    this.#advance = advance;
  }

  start() {
    this.isRunning = true;
    this.#wakeLock = navigator.wakeLock?.request("screen").catch(() => null);
  }

  stop() {
    this.isRunning = false;
    this.#turn.abort();
    this.#wakeLock?.then((lock) => lock?.release());
  }

  /**
   * Advances when this slide has had its time.
   * @param {import("./slide.js").Slide | null} slide
   * @param {Promise<unknown>} isReady
   */
  async follow(slide, isReady) {
    this.#turn.abort();
    if (!this.isRunning) return;
    const { signal } = (this.#turn = new AbortController());
    const pause = () => new Promise((resolve) => setTimeout(resolve, PHOTO_MS));
    // What is slow to come must not hold up the show.
    await Promise.race([isReady, pause()]);
    const film = slide?.film;
    if (film && !film.paused) await new Promise((resolve) => ["ended", "error"].map((name) => film.addEventListener(name, resolve, { signal })));
    else await pause();
    if (!signal.aborted) this.#advance();
  }
}
