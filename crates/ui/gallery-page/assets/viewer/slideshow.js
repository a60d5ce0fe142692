// Goes from one image to the next by itself, and keeps the screen awake meanwhile.

import { menu } from "../core/dialogs.js";
import { tn } from "../core/language.js";
import { recall, remember } from "../core/memory.js";

/** For how many seconds a photo can be shown, once it is sharp. A video is shown to its end. */
const SECONDS = [2, 4, 8, 15];
const USUAL_SECONDS = 4;
const MEMORY_KEY = "slideshow-seconds";

let chosenSeconds = SECONDS.find((seconds) => String(seconds) === recall(MEMORY_KEY)) ?? USUAL_SECONDS;

/** @param {Element} anchor @param {() => unknown} onChosen */
export function chooseSpeed(anchor, onChosen) {
  const entries = SECONDS.map((seconds) => ({
    label: tn(seconds, "{n} second for each photo", "{n} seconds for each photo"),
    icon: seconds === chosenSeconds ? "check" : "clock",
    onClick: () => {
      chosenSeconds = seconds;
      remember(MEMORY_KEY, String(seconds));
      onChosen();
    },
  }));
  menu(anchor, entries);
}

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
    const pause = () => new Promise((resolve) => setTimeout(resolve, chosenSeconds * 1000));
    // What is slow to come must not hold up the show.
    await Promise.race([isReady, pause()]);
    const film = slide?.film;
    if (film && !film.paused) await new Promise((resolve) => ["ended", "error"].map((name) => film.addEventListener(name, resolve, { signal })));
    else await pause();
    if (!signal.aborted) this.#advance();
  }
}
