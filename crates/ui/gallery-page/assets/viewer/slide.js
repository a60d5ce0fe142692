// One image in the viewer: its small picture at once, then the large one or the film, or words that say why there is none.

import { undecidedText } from "../core/api.js";
import { button, fill, h, icon } from "../core/dom.js";
import { errorText } from "../core/feedback.js";
import { t } from "../core/language.js";
import { sources } from "../core/sources.js";
import { NotHere, loadFilm } from "./film_source.js";
import { originText } from "./holders.js";
import { pictureUrl } from "./image.js";
import { playerControls, togglePlay } from "./player.js";

/** Long side of a preview, of a large picture, and of the one for zooming, in pixels. The node gives long pictures more. */
const PREVIEW_SIDE = 512;
const LARGE_SIDE = 2048;
const ZOOM_SIDE = 4096;
/** The types that the node can show larger than their previews only if its ffmpeg decodes them. Many browsers decode them too. */
const TYPES_FOR_FFMPEG = ["image/avif", "image/jxl"];
/** Milliseconds after which a picture that is not here is asked for again. No news tells of a preview's arrival. */
const RETRY_MS = 4000;

export class Slide {
  #api;
  #me;
  /** The picture that is in sight, and the sharper ones that are on their way. */
  #picture;
  /** @type {Set<HTMLImageElement>} */
  #loading = new Set();
  /** @type {Promise<boolean>} */
  #hasSmall;
  /** @type {Promise<boolean> | null} */
  #hasLarge = null;
  /** Infinite if the original is in sight. */
  #sideShown = 0;
  #attempts = 0;
  /** Whether the words say that the file cannot be shown. They stay while it is tried again. */
  #isBlank = false;
  #words = h("div", { class: "viewer-words", role: "status" });
  /** Aborts when the slide is no longer the one in sight. */
  #visit = new AbortController();
  /** @type {HTMLVideoElement | null} */
  #liveFilm = null;
  #isLiveWanted = false;
  /** @type {HTMLVideoElement | null} */
  film = null;
  /** Whether something that was not here is waited for. */
  isWaiting = false;

  /**
   * @param {import("./image.js").Api} api
   * @param {import("./image.js").Me} me
   * @param {import("./image.js").Tile} tile
   */
  constructor(api, me, tile) {
    this.#api = api;
    this.#me = me;
    this.tile = tile;
    this.#picture = h("img", { class: "viewer-picture", alt: tile.caption || tile.name });
    this.frame = h("div", { class: "viewer-frame", on: { dragstart: (/** @type {Event} */ event) => event.preventDefault() } }, this.#picture);
    this.frame.classList.toggle("keepable", Boolean(me.guest) && tile.kind !== "film" && !tile.live);
    this.element = h("div", { class: "viewer-slide", "data-hash": tile.hash }, this.frame, this.#words);
    if (tile.width && tile.height) this.#setSize(tile.width, tile.height);
    this.#hasSmall = this.#loadSmall();
    this.#visit.abort();
  }

  /** Loads and decodes the large picture. That of a film or a clip waits until it is in sight. */
  async preload() {
    if (this.tile.kind === "film" || this.tile.kind === "clip") return;
    const wasLocal = this.tile.local;
    const hasLarge = await (this.#hasLarge ??= this.#loadLarge(LARGE_SIDE));
    if (this.#visit.signal.aborted && !(hasLarge && wasLocal)) this.isWaiting = true;
  }

  /**
   * Begins to show or play. Resolves when there is nothing more to wait for.
   * @param {HTMLElement} controls where a film puts its controls
   */
  async enter(controls) {
    this.leave();
    this.#visit = new AbortController();
    const { signal } = this.#visit;
    if (this.isWaiting) {
      // The browser would answer the same address with the picture that it has.
      this.#attempts += 1;
      this.#hasLarge = null;
      this.#hasSmall = this.#hasSmall.then((has) => has || this.#loadSmall());
    }
    this.isWaiting = !this.tile.local;
    if (this.tile.local && !this.#isBlank) this.#say([]);
    await (this.tile.kind === "film" ? this.#play(controls, signal) : this.#showPicture(signal));
    if (signal.aborted || !this.isWaiting || (await this.#hasSmall)) return;
    const timer = setTimeout(() => signal.aborted || this.enter(controls), RETRY_MS);
    signal.addEventListener("abort", () => clearTimeout(timer));
  }

  leave() {
    this.#visit.abort();
    this.element.classList.remove("busy");
  }

  /** Ends all downloads. */
  dispose() {
    this.leave();
    for (const picture of [this.#picture, ...this.#loading]) sources.drop(picture);
    this.element.remove();
  }

  /** Loads more pixels, if the image has them. */
  sharpen() {
    const { width, height, kind } = this.tile;
    const isWanted = kind === "photo" && Math.max(width ?? 0, height ?? 0) > LARGE_SIDE;
    if (isWanted && this.#sideShown < ZOOM_SIDE) this.#loadLarge(ZOOM_SIDE);
  }

  /**
   * Plays or stops the film of a Live Photo.
   * @param {boolean} plays
   */
  async playLive(plays, isMuted = false) {
    this.#isLiveWanted = plays;
    if (plays && !this.#liveFilm && this.tile.live) await this.#loadLive(this.tile.live, this.#visit.signal);
    const video = this.#liveFilm;
    if (!video?.videoWidth) return;
    if (!this.#isLiveWanted) return video.pause();
    [video.currentTime, video.muted] = [0, isMuted];
    video.play().catch(() => {});
  }

  /**
   * @param {string} hash
   * @param {AbortSignal} signal
   */
  async #loadLive(hash, signal) {
    const video = (this.#liveFilm = this.#addVideo("viewer-live-film", signal));
    signal.addEventListener("abort", () => {
      this.#liveFilm = null;
      this.#say([]);
    });
    video.addEventListener("playing", () => video.classList.add("shown"));
    video.addEventListener("pause", () => video.classList.remove("shown"));
    try {
      await loadFilm(video, this.#api, hash, { onCopying: () => this.#say([t("Preparing the Live Photo…")], true), signal });
      this.#say([]);
    } catch (error) {
      if (signal.aborted) return;
      video.remove();
      this.#liveFilm = null;
      const why = error instanceof NotHere ? t("Not downloaded yet") : errorText(error);
      this.#say([`${t("The video of this Live Photo cannot be played.")} ${why}`], true);
    }
  }

  /**
   * @param {number} width
   * @param {number} height
   */
  #setSize(width, height) {
    this.frame.style.setProperty("--ratio", String(width / height));
    this.frame.style.setProperty("--width", `${width}px`);
  }

  /** @returns {Record<string, number>} */
  get #retry() {
    return this.#attempts ? { again: this.#attempts } : {};
  }

  async #loadSmall() {
    const picture = this.#picture;
    await sources.show(picture, pictureUrl(this.#api, "small", this.tile, this.#retry));
    picture.hidden = !(await isDecoded(picture));
    if (!picture.hidden && !this.tile.width) this.frame.style.setProperty("--ratio", String(picture.naturalWidth / picture.naturalHeight));
    return !picture.hidden;
  }

  /** @param {number} side */
  async #loadLarge(side) {
    const picture = h("img", { class: "viewer-picture", alt: this.#picture.alt, "data-side": String(side) });
    this.#loading.add(picture);
    await sources.show(picture, pictureUrl(this.#api, "large", this.tile, { ...this.#retry, ...(side > LARGE_SIDE && { side }) }));
    const isGood = await isDecoded(picture);
    this.#loading.delete(picture);
    if (isGood && side >= this.#sideShown) {
      this.#picture.replaceWith(picture);
      [this.#picture, this.#sideShown] = [picture, side];
    }
    return isGood;
  }

  /**
   * Whether the photo is an AVIF or a JPEG XL of which the node has sent no more than a preview.
   * @param {boolean} hasLarge
   * @param {AbortSignal} signal
   */
  async #lacksFfmpeg(hasLarge, signal) {
    const { kind, local, width, height } = this.tile;
    const shownSide = hasLarge ? Math.max(this.#picture.naturalWidth, this.#picture.naturalHeight) : 0;
    const isReduced = shownSide <= PREVIEW_SIDE && shownSide < Math.max(width ?? 0, height ?? 0);
    if (kind !== "photo" || !local || !isReduced || this.#me.published || this.#sideShown === Infinity) return false;

    const { hash } = this.tile.shows ?? this.tile;
    const details = await this.#api.get(`api/image/${hash}`, {}, signal).catch(() => null);
    return TYPES_FOR_FFMPEG.includes(details?.image.media ?? "");
  }

  /** Lets a member's browser decode the file itself. A guest never gets it this way, since it may tell a place. */
  async #loadOriginal() {
    if (this.#me.guest) return false;

    const { hash, turn } = this.tile.shows ?? this.tile;
    const picture = h("img", { class: "viewer-picture", alt: this.#picture.alt });
    picture.classList.toggle("sideways", turn % 180 !== 0);
    picture.style.rotate = `${turn}deg`;

    this.#loading.add(picture);
    await sources.show(picture, this.#api.url(`original/${hash}`));
    const isGood = await isDecoded(picture);
    this.#loading.delete(picture);

    if (isGood) {
      this.#picture.replaceWith(picture);
      [this.#picture, this.#sideShown] = [picture, Infinity];
    }
    return isGood;
  }

  /**
   * A clip lies over its small picture, so that it plays while its later frames are still being made.
   * @param {AbortSignal} signal
   */
  #loadClip(signal) {
    const clip = h("img", { class: "viewer-clip", alt: "" });
    this.frame.append(clip);
    const remove = () => {
      sources.drop(clip);
      clip.remove();
    };
    clip.addEventListener("error", remove);
    signal.addEventListener("abort", remove);
    return sources.show(clip, pictureUrl(this.#api, "large", this.tile, this.#retry)).then(() => isDecoded(clip));
  }

  /** @param {AbortSignal} signal */
  async #showPicture(signal) {
    if (this.tile.shows?.undecided) return this.#say([icon("file"), h("h3", null, this.tile.name), h("p", null, undecidedText())]);

    const hasLarge = this.tile.kind === "clip" ? this.#loadClip(signal) : (this.#hasLarge ??= this.#loadLarge(LARGE_SIDE));
    if (!this.tile.local) await this.#sayNotHere(await this.#hasSmall, signal);
    let isLoaded = (await hasLarge) || this.#sideShown === Infinity;
    if (await this.#lacksFfmpeg(isLoaded, signal)) {
      if (await this.#loadOriginal()) isLoaded = true;
      else if (isLoaded && !signal.aborted) this.#say([t("A preview: this type of file cannot be shown any larger here.")], true);
    }
    // Asking for the large picture fetches the original, and a guest's page gets no news of that.
    if (isLoaded && !signal.aborted && Math.max(this.#picture.naturalWidth, this.#picture.naturalHeight) > PREVIEW_SIDE) this.#say([]);
    if (signal.aborted) return;
    // The node may have been away; its return makes the viewer enter the slide again.
    if (!isLoaded) this.isWaiting = true;
    const isBlank = !isLoaded && this.tile.local && !(await this.#hasSmall);
    if (signal.aborted || isBlank === this.#isBlank) return;
    this.#say(isBlank ? [icon("file"), h("h3", null, t("This file cannot be shown")), h("p", null, this.tile.name), this.#downloadLink()] : []);
    this.#isBlank = isBlank;
  }

  /**
   * @param {HTMLElement} controls
   * @param {AbortSignal} signal
   */
  async #play(controls, signal) {
    const video = this.#addVideo("viewer-film", signal);
    /** @param {boolean} isBusy */
    const showBusy = (isBusy) => signal.aborted || this.element.classList.toggle("busy", isBusy);
    /** @param {number | null} share */
    const onCopying = (share) => {
      showBusy(false);
      const title = t("Converting the video for this browser…");
      if (!this.#words.querySelector("progress")) this.#say([h("h3", null, title), h("progress", { "aria-label": title })]);
      if (share !== null) this.#words.querySelector("progress")?.setAttribute("value", String(share));
    };
    showBusy(true);
    try {
      await loadFilm(video, this.#api, this.tile.hash, { onCopying, signal });
    } catch (error) {
      if (signal.aborted) return;
      showBusy(false);
      video.remove();
      this.isWaiting = error instanceof NotHere || error instanceof TypeError;
      if (this.isWaiting) return this.#sayNotHere(false, signal);
      return this.#say([h("h3", null, t("This browser cannot play the video")), h("p", null, errorText(error)), this.#downloadLink()]);
    }
    this.#say([]);
    showBusy(false);
    [this.film, this.isWaiting] = [video, false];
    const sides = [video.videoWidth, video.videoHeight];
    if (this.tile.turn % 180) sides.reverse();
    this.frame.style.setProperty("--ratio", String(sides[0] / sides[1]));
    this.frame.style.removeProperty("--width");
    controls.replaceChildren(playerControls(video));
    signal.addEventListener("abort", () => {
      this.film = null;
      controls.replaceChildren();
    });
    for (const name of ["waiting", "seeking"]) video.addEventListener(name, () => showBusy(true));
    for (const name of ["playing", "seeked", "canplay"]) video.addEventListener(name, () => showBusy(false));
    video.addEventListener("error", () => {
      showBusy(false);
      this.isWaiting = true;
      const again = button({ label: t("Try again"), onClick: () => this.enter(controls) });
      this.#say([h("h3", null, t("The video broke off")), again, this.#downloadLink()]);
    });
    video.classList.add("shown");
    togglePlay(video);
  }

  /**
   * @param {string} className
   * @param {AbortSignal} signal
   */
  #addVideo(className, signal) {
    const video = h("video", { class: className, playsinline: "", "aria-label": this.tile.name });
    video.classList.toggle("sideways", this.tile.turn % 180 !== 0);
    video.style.rotate = `${this.tile.turn}deg`;
    // guest/old_browsers.css turns the film by this, where the browser has no `rotate`.
    video.style.setProperty("--turn", `${this.tile.turn}deg`);
    this.frame.append(video);
    signal.addEventListener("abort", () => video.remove());
    return video;
  }

  /**
   * @param {boolean} hasPreview
   * @param {AbortSignal} signal
   */
  async #sayNotHere(hasPreview, signal) {
    const origin = await originText(this.#api, this.#me, this.tile, signal);
    if (signal.aborted) return;
    // The tile of a photo that no member has counts a copy if a backup or an export has it.
    const missing = this.tile.copies ? t("On no computer") : t("Lost");
    const state = this.tile.lost ? missing : t("Not downloaded yet");
    const preview = this.tile.lost ? t("A preview: the original is on no computer.") : t("A preview: the original is not downloaded yet.");
    if (hasPreview) this.#say([`${preview} ${origin}`], true);
    else this.#say([icon("cloud"), h("h3", null, state), h("p", null, origin)]);
  }

  #downloadLink() {
    if (this.#me.published || (this.#me.guest && !this.#me.may_download)) return "";
    return h("a", { class: "button primary", href: this.#api.url(`original/${this.tile.hash}`), download: "" }, t("Download it"));
  }

  /**
   * @param {(Node | string)[]} words
   * @param {boolean} isAside whether the picture stays the main thing
   */
  #say(words, isAside = false) {
    this.#isBlank = false;
    this.#words.classList.toggle("aside", isAside);
    fill(this.#words, words);
  }
}

/** @param {HTMLImageElement} picture */
function isDecoded(picture) {
  // `decode` also fails for a good picture, when the browser has no room for its pixels just now.
  return picture.decode().then(
    () => true,
    () => picture.complete && picture.naturalWidth > 0,
  );
}
