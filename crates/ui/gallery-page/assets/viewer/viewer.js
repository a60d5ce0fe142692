// The viewer: one image of the timeline on the whole screen.

import { inAlbumOf } from "../all/albums.js";
import { ApiError, allAlbums } from "../core/api.js";
import { fill, h, icon, useStyle } from "../core/dom.js";
import { errorText, showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { isAbout, keepCurrent, onNews, onReconnect } from "../core/news.js";
import { rate, setHeart } from "../timeline/actions.js";
import { fading, makeBars } from "./bars.js";
import { compareSlider, useCompareStyle } from "./compare.js";
import { followGestures } from "./gestures.js";
import { isMember, pictureKey, shownTileOf, tileOf } from "./image.js";
import { followKeys } from "./keys.js";
import { imageActions, mayEdit, shortMenu } from "./menu.js";
import { hasRivalEdits } from "./overruled.js";
import { Panel } from "./panel.js";
import { togglePlay } from "./player.js";
import { share } from "./share.js";
import { Slideshow, chooseSpeed } from "./slideshow.js";
import { showInAlbum } from "./stack.js";
import { Strip } from "./strip.js";
import { Zoom } from "./zoom.js";

// Not awaited here: Safari lets a second `import()` return before a module's `await` is over (WebKit bug 242740).
const styles = Promise.all([useStyle(import.meta.url, "viewer.css"), useStyle(import.meta.url, "panel.css"), useCompareStyle()]);

/** What one press of a key does: pixels, a factor, seconds. */
const [PAN_STEP, ZOOM_STEP, WIND_STEP] = [120, 1.5, 10];
/** The details of an image are loaded once it has been in sight this long, in milliseconds. */
const DETAILS_DELAY_MS = 60;

/** @typedef {import("./image.js").Tile} Tile */
/** @typedef {import("./image.js").Details} Details */

/**
 * @typedef {object} Options
 * @property {import("./image.js").Api} api
 * @property {import("./image.js").Me} me
 * @property {import("../timeline/tiles.js").TileList} tiles
 * @property {string} hash of a tile, or of a file beneath it
 * @property {boolean} [asSlideshow] whether a slideshow starts at once
 * @property {boolean} [withComments] whether the details open at the comments
 * @property {(hash: string) => unknown} onShow the user has gone to another image
 * @property {(hash: string) => unknown} onClose the user has closed the viewer; gets the top of the stack that was in sight
 */

/**
 * @param {Options} options
 * @returns {{show(hash: string): unknown, close(): void}}
 */
export function openViewer(options) {
  const viewer = styles.then(() => new Viewer(options));
  return { show: (hash) => viewer.then((it) => it.show(hash)), close: () => viewer.then((it) => it.close()) };
}

class Viewer {
  #options;
  #life = new AbortController();
  /** Counts the moves, so that the late answer to an earlier one is dropped. */
  #moves = 0;
  /** Whether the last step led to the previous image. */
  #goesBack = false;
  #hash = "";
  /** The top of its stack. */
  #top = "";
  /** Its place in the timeline. If it has none, as after a removal, it stands half way between two. */
  #offset = -0.5;
  /** @type {Details | null} */
  #details = null;
  #detailLoads = 0;
  #hasConflict = false;
  /** The image that the user has asked to remove or move. When it goes, the next one takes its place. */
  #leaving = "";
  /** Who removed the image in sight, if the news told. */
  #remover = "";
  /** @type {HTMLElement | null} */
  #comparison = null;
  #wantsComparison = true;
  /** The photo whose original the user looks at, though the album shows a version. */
  #peeked = "";
  /** @type {Promise<unknown>} */
  #isReady = Promise.resolve();

  #strip;
  #zoom;
  #fading;
  #dialog;
  #words = h("div", { class: "viewer-words", role: "status" });
  #slideshow = new Slideshow(() => this.#goTo(this.#beside(1) % this.#options.tiles.total, () => this.#strip.fadeIn()));
  #panel = new Panel({ onClose: () => this.#showDetails(false), onOpen: (entry) => this.#visit(entry.hash, Boolean(entry.stack?.shows && entry.stack.part === "top")) });
  #bars = makeBars({
    close: () => this.#leave(),
    step: (steps) => this.#step(steps),
    share: () => this.#share(),
    edit: () => this.#edit(),
    toggleSlideshow: () => this.#runSlideshow(!this.#slideshow.isRunning),
    toggleFullScreen,
    toggleDetails: () => this.#showDetails(!this.#panel.isOpen),
    toggleCompare: () => this.#toggleCompare(),
    toggleOriginal: () => this.#toggleOriginal(),
    showInAlbum: () => this.#showInAlbum(),
    showComments: () => this.#writeComment(),
    showMenu: (anchor) => this.#showMenu(anchor),
    rate: (stars) => this.#rate(stars),
    setHeart: (isOn) => this.#setHeart(isOn),
    chooseSpeed: (anchor) => chooseSpeed(anchor, () => this.#slideshow.follow(this.#strip.current, this.#isReady)),
    playLive: (plays, isMuted) => this.#strip.current?.playLive(plays, isMuted),
  });

  /** @param {Options} options */
  constructor(options) {
    const { api, me, tiles, hash } = (this.#options = options);
    const { signal } = this.#life;
    this.#strip = new Strip(api, me);
    const surface = h("div", { class: "viewer-surface" }, this.#strip.element, this.#words);
    const stage = h("div", { class: "viewer-stage" }, surface, this.#bars.element);
    this.#dialog = h("dialog", { class: "viewer", "aria-label": t("Viewer"), tabindex: -1 }, stage, this.#panel.element);
    this.#zoom = new Zoom(surface, () => {
      this.#strip.current?.sharpen();
      this.#runSlideshow(false);
    });
    this.#fading = fading(this.#dialog, this.#bars.element, () => this.#slideshow.isRunning || this.#film?.paused === false);
    followGestures(surface, this.#zoom, this.#gestures());
    followKeys(this.#dialog, this.#keys(), signal);
    const sizes = new ResizeObserver(() => this.#zoom.pan(0, 0));
    sizes.observe(surface);
    signal.addEventListener("abort", () => sizes.disconnect());

    tiles.onChange(() => this.#locate(), signal);
    keepCurrent(() => this.#loadDetails(), (notice) => !notice.album || isAbout(notice, options), signal);
    onReconnect(() => (this.#strip.current ? this.#retry() : this.#locate()), signal);
    onNews(({ kind, hash, by }) => {
      if (kind === "image-removed" && hash === this.#hash) this.#remover = by;
      if (kind === "bytes-ready" && hash === this.#tile?.shows?.hash) this.#retry(true);
      if (kind === "peer-joined" || kind === "peer-left") this.#retry();
    }, signal);

    // A phone's back button closes a dialog without a key.
    this.#dialog.addEventListener("cancel", (event) => {
      if (!event.cancelable || !this.#panel.isOpen) return;
      event.preventDefault();
      this.#showDetails(false);
    });
    this.#dialog.addEventListener("close", () => this.#dialog.open || this.#leave());
    document.addEventListener("fullscreenchange", () => this.#stayOnTop(), { signal });
    document.body.append(this.#dialog);
    this.#dialog.showModal();
    this.#dialog.focus();
    this.#drawBars();
    this.show(hash)?.then(() => {
      if (signal.aborted) return;
      if (options.asSlideshow) this.#runSlideshow(true);
      if (options.withComments) this.#showComments();
    });
  }

  /** @param {string} hash */
  show(hash) {
    if (hash === this.#hash) return;
    this.#hash = hash;
    this.#moves += 1;
    return this.#locate();
  }

  close() {
    if (this.#life.signal.aborted) return;
    this.#life.abort();
    this.#moves += 1;
    this.#slideshow.stop();
    this.#fading.stop();
    this.#panel.turnTo(null);
    this.#strip.clear();
    if (document.fullscreenElement) toggleFullScreen();
    this.#dialog.close();
    this.#dialog.remove();
  }

  /** WebKit puts a page that fills the screen above its dialogs. */
  #stayOnTop() {
    if (!this.#dialog.open || !document.elementFromPoint(innerWidth / 2, innerHeight / 2)?.closest("main")) return;
    this.#dialog.close();
    this.#dialog.showModal();
    this.#dialog.focus();
  }

  #leave() {
    if (this.#life.signal.aborted) return;
    this.close();
    this.#options.onClose(this.#top || this.#hash);
  }

  get #tile() {
    return this.#strip.current?.tile ?? null;
  }

  get #film() {
    return this.#strip.current?.film ?? null;
  }

  /**
   * The offset of the next image, or for -1 of the previous one.
   * @param {number} steps
   */
  #beside(steps) {
    return steps > 0 ? Math.floor(this.#offset) + 1 : Math.ceil(this.#offset) - 1;
  }

  /** @param {number} steps */
  #has(steps) {
    return this.#beside(steps) >= 0 && this.#beside(steps) < this.#options.tiles.total;
  }

  /**
   * @param {number} steps
   * @param {() => unknown} [onShown]
   */
  #step(steps, onShown) {
    this.#goesBack = steps < 0;
    if (this.#has(steps)) this.#goTo(this.#beside(steps), onShown);
  }

  /**
   * @param {number} offset
   * @param {() => unknown} [onShown]
   */
  async #goTo(offset, onShown) {
    const move = ++this.#moves;
    const tile = await this.#options.tiles.get(offset).catch(showError);
    if (move !== this.#moves) return;
    if (!tile) return this.#strip.settle(0);
    this.#options = { ...this.#options, ...inAlbumOf(this.#options, tile) };
    [this.#hash, this.#top, this.#offset, this.#peeked] = [tile.hash, tile.hash, offset, ""];
    this.#present(tile);
    onShown?.();
    this.#options.onShow(tile.hash);
  }

  /**
   * Goes to a file of the stack.
   * @param {string} hash
   * @param {boolean} [peeks] whether to see the file itself, and not the version that is shown for it
   */
  async #visit(hash, peeks) {
    [this.#hash, this.#peeked] = [hash, peeks ? hash : ""];
    this.#moves += 1;
    await this.#locate();
    if (hash === this.#hash && !this.#life.signal.aborted) this.#options.onShow(hash);
  }

  /** Finds the image in the timeline, which may have changed, and shows what has become of it. */
  async #locate() {
    const { tiles } = this.#options;
    const [hash, move] = [this.#hash, this.#moves];
    try {
      const offset = await tiles.positionOf(hash, this.#offset);
      const top = offset === null ? undefined : await tiles.get(offset);
      const peeks = hash === this.#peeked;
      const isListed = top?.hash === hash && !peeks;
      const { api, me } = inAlbumOf(this.#options, top);
      const beneath = isListed ? null : await (top?.album_ids ? allAlbums : api).get(`api/image/${hash}`).catch(nullIfNotFound);
      // The user went on meanwhile, by the places of the list as it was.
      if (move !== this.#moves || hash !== this.#hash) return void (this.#life.signal.aborted || this.#locate());
      this.#offset = offset ?? Math.ceil(this.#offset) - 0.5;
      this.#options = { ...this.#options, api, me };
      this.#top = top?.hash ?? hash;
      const unlisted = beneath && (peeks ? tileOf : shownTileOf)(beneath.image);
      const tile = isListed ? top : unlisted && { ...unlisted, album_ids: (top ?? this.#tile)?.album_ids };
      if (tile) this.#update(tile);
      else this.#showGone();
    } catch (error) {
      if (move === this.#moves && hash !== this.#tile?.hash) this.#sayInstead("warning", t("The photo cannot be opened"), errorText(error));
    }
  }

  #showGone() {
    const { total } = this.#options.tiles;
    if (this.#leaving === this.#hash) return total ? this.#goTo(Math.min(this.#beside(1), total - 1)) : this.#leave();
    const text = this.#remover ? t("{who} removed it. It is in the trash.", { who: nameOf(this.#remover) }) : t("It was removed, or the address is wrong.");
    this.#sayInstead("trash", t("This photo is not in the album any more"), text);
  }

  /** @type {(iconName: string, title: string, text: string) => void} */
  #sayInstead(iconName, title, text) {
    this.#present(null);
    fill(this.#words, icon(iconName), h("h3", null, title), h("p", null, text));
    this.#fading.wake();
  }

  /**
   * Shows a tile; if it is in sight already, without disturbing the zoom, the film or what is being typed.
   * @param {Tile} tile
   */
  #update(tile) {
    const slide = this.#strip.current;
    // Among all photos, a copy gives the photo a further album, and a new box may give it another own album, with other words.
    if (slide?.tile.hash !== tile.hash || slide.tile.album_ids?.join() !== tile.album_ids?.join()) return this.#present(tile);
    if (slide.tile.turn !== tile.turn || slide.tile.taken !== tile.taken) this.#loadDetails().catch(() => {});
    if (pictureKey(slide.tile) !== pictureKey(tile)) return this.#showPicture(tile);
    const hasArrived = tile.local && !slide.tile.local;
    slide.tile = tile;
    if (hasArrived) this.#retry();
    this.#drawBars();
    this.#prepareNeighbours();
  }

  /** @param {boolean} [isOutdated] whether a better picture is there, also if the slide waits for none */
  #retry(isOutdated) {
    if (isOutdated && this.#strip.current) this.#strip.current.isWaiting = true;
    if (this.#strip.current?.isWaiting) this.#strip.current.enter(this.#bars.player);
  }

  /** @param {Tile | null} tile */
  #present(tile) {
    this.#details = null;
    this.#hasConflict = false;
    if (tile) this.#leaving = this.#remover = "";
    fill(this.#words);
    this.#showPicture(tile);
    if (this.#panel.isOpen) this.#showDetails(tile !== null);
    setTimeout(() => tile && tile.hash === this.#tile?.hash && this.#loadDetails().catch(() => {}), DETAILS_DELAY_MS);
  }

  /** @param {Tile | null} tile */
  #showPicture(tile) {
    this.#comparison?.remove();
    this.#comparison = null;
    const slide = this.#strip.show(tile);
    this.#zoom.attach(slide && tile?.kind !== "film" ? slide.frame : null, tile?.width ?? 0);
    this.#isReady = slide?.enter(this.#bars.player) ?? Promise.resolve();
    this.#slideshow.follow(slide, this.#isReady);
    this.#drawComparison();
    this.#drawBars();
    this.#prepareNeighbours();
  }

  async #prepareNeighbours() {
    const move = this.#moves;
    const [previous, next] = await Promise.all([-1, 1].map((steps) => this.#options.tiles.get(this.#beside(steps)).catch(() => undefined)));
    if (move !== this.#moves) return;
    const neighbours = this.#strip.setNeighbours(previous, next);
    // A HEIC keeps all processors busy, so the pictures are made one after the other: the one in sight, then the one that the next
    // step will probably show. One that must be downloaded first holds up no other.
    if (this.#tile?.local) await this.#isReady;
    if (this.#goesBack) neighbours.reverse();
    for (const slide of neighbours) {
      if (move !== this.#moves) return;
      const loading = slide.preload();
      if (slide.tile.local) await loading;
    }
  }

  async #loadDetails() {
    const [hash, load] = [this.#tile?.hash, ++this.#detailLoads];
    if (!hash || hash === this.#leaving) return;
    const details = await (this.#tile?.album_ids ? allAlbums : this.#options.api).get(`api/image/${hash}`).catch(nullIfNotFound);
    if (!details || load !== this.#detailLoads || hash !== this.#tile?.hash) return;
    // A picture's address says whether it is seen among all photos.
    this.#details = { ...details, source: details.source && Object.assign(details.source, { album_ids: this.#tile?.album_ids }) };
    this.#panel.show(this.#details);
    this.#drawComparison();
    this.#drawBars();

    const hasConflict = await hasRivalEdits(this.#options, details).catch(() => false);
    if (load !== this.#detailLoads || hash !== this.#tile?.hash) return;
    this.#hasConflict = hasConflict;
    this.#drawBars();
  }

  /**
   * @param {Tile} tile
   * @returns {import("./talk.js").Subject}
   */
  #subject({ hash, name, album_ids }) {
    const { api, me } = this.#options;
    // It may be renamed while it is in sight.
    const image = () => ({ hash, name: (name = this.#details?.image.hash === hash ? this.#details.image.name : name) });
    return { api, me, image, album_ids, reload: () => this.#loadDetails().catch(() => {}) };
  }

  #drawBars() {
    const [{ me }, tile] = [this.#options, this.#tile];
    this.#bars.draw({
      me,
      tile,
      details: this.#details,
      hasPrevious: this.#has(-1),
      hasNext: this.#has(1),
      hasConflict: this.#hasConflict,
      mayEdit: tile !== null && mayEdit(me, tile),
      showsDetails: this.#panel.isOpen,
      peeks: this.#peeked === this.#hash,
      compares: this.#comparison !== null,
      runsSlideshow: this.#slideshow.isRunning,
    });
  }

  #drawComparison() {
    const [{ api }, slide, source] = [this.#options, this.#strip.current, this.#details?.source];
    if (slide && source && this.#wantsComparison) {
      this.#comparison ??= slide.frame.appendChild(comparison(api, source, slide.tile));
    } else {
      this.#comparison?.remove();
      this.#comparison = null;
    }
  }

  #toggleOriginal() {
    const { me } = this.#options;
    if (me.guest && !me.may_download) return;
    return this.#visit(this.#hash, Boolean(this.#tile?.shows));
  }

  async #showInAlbum() {
    const [tile, top] = [this.#tile, this.#top];
    if (tile && (await showInAlbum(this.#subject(tile))) && this.#hash === tile.hash) this.#visit(top);
  }

  #toggleCompare() {
    this.#wantsComparison = !this.#comparison;
    this.#drawComparison();
    this.#drawBars();
  }

  /** @param {boolean} isOpen */
  #showDetails(isOpen) {
    const tile = isOpen ? this.#tile : null;
    if (this.#panel.element.contains(document.activeElement)) this.#dialog.focus();
    if (tile && !this.#panel.isOpen) this.#runSlideshow(false);
    this.#panel.element.hidden = !tile;
    this.#panel.turnTo(tile && this.#subject(tile));
    if (this.#details) this.#panel.show(this.#details);
    this.#drawBars();
  }

  #showComments() {
    if (!this.#panel.isOpen) this.#showDetails(true);
    this.#panel.scrollToComments();
  }

  #writeComment() {
    this.#showComments();
    this.#panel.focusComment();
  }

  /** @param {boolean} runs */
  #runSlideshow(runs) {
    if (runs === this.#slideshow.isRunning) return;
    if (runs) {
      this.#showDetails(false);
      this.#zoom.reset();
      this.#slideshow.start();
      this.#slideshow.follow(this.#strip.current, this.#isReady);
      this.#fading.fade();
    } else {
      this.#slideshow.stop();
      this.#fading.wake();
    }
    this.#drawBars();
  }

  /** @param {number | null} stars */
  async #rate(stars) {
    const [{ api, me }, tile] = [this.#options, this.#tile];
    if (!tile || !isMember(me, "viewer")) return;
    const { image, reload } = this.#subject(tile);
    if (await rate({ api, me, images: [{ ...tile, ...image() }] }, stars)) await reload();
  }

  /** @param {boolean} isOn */
  async #setHeart(isOn) {
    const [{ api, me }, tile] = [this.#options, this.#tile];
    if (!tile) return;

    const { image, reload } = this.#subject(tile);
    if (await setHeart({ api, me, images: [{ ...tile, ...image() }] }, isOn)) await reload();
  }

  #share() {
    this.#runSlideshow(false);
    if (this.#tile) share(this.#options, this.#tile);
  }

  async #edit() {
    const [{ api, me }, tile] = [this.#options, this.#tile];
    if (!tile || !mayEdit(me, tile)) return;
    this.#runSlideshow(false);
    const image = { ...tile, ...this.#subject(tile).image() };
    const isSaved = await import("../editor/editor.js").then(({ openEditor }) => openEditor({ api, me, image })).catch(showError);
    if (isSaved && !this.#life.signal.aborted) this.#visit(this.#top);
  }

  #actions() {
    const tile = this.#tile;
    return (tile ? imageActions(this.#subject(tile), tile, this.#details) : []).map((action) => ({
      ...action,
      onClick: async () => {
        this.#runSlideshow(false);
        const takesAway = action.id === "remove" || action.id === "move";
        if (takesAway) this.#leaving = this.#hash;
        const isDone = await action.onClick();
        if (takesAway && !isDone) this.#leaving = "";
      },
    }));
  }

  /** @param {Element} anchor */
  #showMenu(anchor) {
    const runs = this.#slideshow.isRunning;
    const isNarrow = matchMedia("(max-width: 699.98px)").matches;
    shortMenu(anchor, [
      isNarrow && { id: "slideshow", label: runs ? t("Stop the slideshow") : t("Slideshow"), icon: "slideshow", onClick: () => this.#runSlideshow(!runs) },
      isNarrow && document.fullscreenEnabled && { id: "full-screen", label: t("Full screen"), icon: "fullscreen", onClick: toggleFullScreen },
      ...this.#actions(),
    ]);
  }

  /** @returns {import("./gestures.js").Gestures} */
  #gestures() {
    return {
      onTap: (isMouse) => (isMouse ? this.#film && togglePlay(this.#film) : this.#fading.toggle()),
      onHold: (isHeld) => this.#strip.current?.playLive(isHeld),
      // At either end of the album the picture gives only a little.
      onDrag: (x, y) => this.#strip.drag(this.#has(-x) ? x : x / 4, y),
      onDrop: (direction) => {
        const steps = direction === "left" ? 1 : direction === "right" ? -1 : 0;
        if (steps && this.#has(steps)) return this.#step(steps, () => this.#strip.settle(steps));
        this.#strip.settle(0);
        if (direction === "up" && !this.#panel.isOpen) this.#showDetails(true);
        if (direction === "down") return this.#panel.isOpen ? this.#showDetails(false) : this.#leave();
      },
    };
  }

  #escape() {
    if (this.#slideshow.isRunning) this.#runSlideshow(false);
    else if (this.#zoom.isZoomed) this.#zoom.reset();
    else this.#leave();
  }

  #playOrPause() {
    if (this.#film) togglePlay(this.#film);
    else if (this.#tile?.live && !this.#slideshow.isRunning) this.#strip.current?.playLive(true);
    else this.#runSlideshow(!this.#slideshow.isRunning);
  }

  /** @returns {import("./keys.js").Keys} */
  #keys() {
    const zoom = this.#zoom;
    const sideways = (/** @type {number} */ steps) => () => (zoom.isZoomed ? zoom.pan(-steps * PAN_STEP, 0, true) : this.#step(steps));
    const wind = (/** @type {number} */ steps) => () => {
      if (this.#film) this.#film.currentTime += steps * WIND_STEP;
      this.#fading.wake();
    };
    const act = (/** @type {string} */ id) => () => this.#actions().find((action) => action.id === id)?.onClick();
    const larger = () => zoom.by(ZOOM_STEP, undefined, true);
    return {
      ...Object.fromEntries([0, 1, 2, 3, 4, 5].map((stars) => [stars, () => this.#rate(stars || null)])),
      Escape: () => this.#escape(),
      ArrowLeft: sideways(-1),
      ArrowRight: sideways(1),
      ArrowUp: () => zoom.pan(0, PAN_STEP, true),
      ArrowDown: () => zoom.pan(0, -PAN_STEP, true),
      "Shift+ArrowLeft": wind(-1),
      "Shift+ArrowRight": wind(1),
      Home: () => this.#goTo(0),
      End: () => this.#goTo(this.#options.tiles.total - 1),
      "+": larger,
      "=": larger,
      "-": () => zoom.by(1 / ZOOM_STEP, undefined, true),
      z: () => zoom.toggle(),
      " ": () => this.#playOrPause(),
      m: () => this.#film && (this.#film.muted = !this.#film.muted),
      s: () => this.#runSlideshow(!this.#slideshow.isRunning),
      "Shift+f": toggleFullScreen,
      i: () => this.#showDetails(!this.#panel.isOpen),
      c: () => this.#writeComment(),
      b: () => (this.#details?.source ? this.#toggleCompare() : this.#toggleOriginal()),
      f: () => this.#edit(),
      d: act("download"),
      Delete: act("remove"),
      Backspace: act("remove"),
    };
  }
}

/**
 * The slider between a version and its original, which keeps its boxes. Their small pictures stand in until the large ones are there.
 * @param {import("./image.js").Api} api
 * @param {import("./image.js").Entry} source
 * @param {Tile} version
 */
function comparison(api, source, version) {
  const slider = compareSlider(api.picture("large", source, { with_boxes: true }), api.picture("large", version));
  for (const picture of slider.querySelectorAll("img")) {
    picture.style.backgroundImage = `url("${api.picture("small", picture.matches(".compare-before") ? source : version)}")`;
  }
  return slider;
}

/** A dialog cannot fill the screen by itself, so the page beneath it does. */
function toggleFullScreen() {
  (document.fullscreenElement ? document.exitFullscreen() : document.documentElement.requestFullscreen?.())?.catch(() => {});
}

/** @param {unknown} error */
function nullIfNotFound(error) {
  if (error instanceof ApiError && error.code === "not_found") return null;
  throw error;
}
