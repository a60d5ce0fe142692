// The map itself: a painted world, and on it a mark for each cluster of photos. The node makes the clusters for the part in sight.

import { button, h } from "../core/dom.js";
import { t, tn } from "../core/language.js";
import { thumbnail } from "../core/thumbnail.js";
import { Camera } from "./camera.js";
import { followInput } from "./input.js";
import { markTitle } from "./names.js";
import { paint } from "./paint.js";

/**
 * @typedef {object} Cluster
 * @property {number} x
 * @property {number} y
 * @property {number} count
 * @property {{hash: string, turn: number}} cover
 * @property {string | null} town Set if its photos are of one place.
 * @property {import("../../replies.js").PlaceNames} places
 * @typedef {object} Options
 * @property {import("../core/types.js").Api} api
 * @property {import("./world.js").World} world
 * @property {(cluster: {hash: string, level: number}) => void} onChoose
 * @property {() => void} showAll
 * @property {AbortSignal} signal
 */

const REST_MS = 120; // after the last move, until the marks are asked for
const BEYOND = 120; // pixels around the map for which marks are loaded too

/** `37`, `1.2k`. @param {number} n */
const shortCount = (n) => (n < 1000 ? `${n}` : `${Number((n / 1000).toFixed(n < 10_000 ? 1 : 0))}k`);

export class PhotoMap {
  #canvas = h("canvas");
  surface = h("div", { class: "map-surface", tabindex: 0, role: "group", "aria-label": t("Map. The arrows move it, plus and minus zoom.") }, this.#canvas);
  element = h("div", { class: "map" }, this.surface);
  camera = new Camera(() => this.#moved());
  /** By the hash of the cover. @type {Map<string, {cluster: Cluster, element: HTMLElement}>} */
  #marks = new Map();
  /** @type {import("./paint.js").Town[]} */
  #towns = [];
  /** The photos whose marks stand out. @type {Set<string>} */
  #chosen = new Set();
  #level = 0;
  #frame = 0;
  #timer = 0;
  #loads = 0;
  #options;

  /** @param {Options} options */
  constructor(options) {
    const { showAll, signal } = (this.#options = options);
    const zoom = (/** @type {number} */ steps) => () => this.camera.zoomBy(steps, undefined, true);
    const controls = [
      { label: t("Zoom in"), icon: "plus", onClick: zoom(1) },
      { label: t("Zoom out"), icon: "minus", onClick: zoom(-1) },
      { label: t("Show all photos"), icon: "fullscreen", onClick: showAll },
    ];
    this.element.append(
      h("div", { class: "map-controls" }, controls.map((control) => button({ ...control, kind: "plain", iconOnly: true }))),
      h("small", { class: "map-credit" }, "Natural Earth · GeoNames (CC BY 4.0) · © OpenStreetMap"), // untranslated
    );
    followInput(this.surface, this.camera, showAll);
    const observer = new ResizeObserver(() => {
      this.measure();
      // A canvas that is only stretched would show for one frame.
      this.#draw();
    });
    observer.observe(this.surface);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.#draw(), { signal });
    signal.addEventListener("abort", () => {
      observer.disconnect();
      this.camera.stop();
      clearTimeout(this.#timer);
    });
  }

  measure() {
    this.camera.resize(this.surface.clientWidth, this.surface.clientHeight);
  }

  /** @param {string[]} files */
  choose(files) {
    this.#chosen = new Set(files);
    this.#draw();
  }

  /** Asks for the marks and towns of the part in sight. */
  async load() {
    const [{ api, signal }, { at, scale, width, height }, number] = [this.#options, this.camera, ++this.#loads];
    // Rounded down, marks lie at least as far apart as the node means them to.
    const level = Math.floor(at.zoom + 0.01);
    const [across, down] = [width, height].map((side) => (side / 2 + BEYOND) / scale);
    const window = { left: at.x - across, top: at.y - down, right: at.x + across, bottom: at.y + down };
    /** @type {{clusters: Cluster[], towns: import("./paint.js").Town[]}} */
    const { clusters, towns } = await api.run("map-window", { level, window }, null, { signal });
    if (number !== this.#loads) return;
    const before = this.#marks;
    [this.#marks, this.#towns, this.#level] = [new Map(), towns, level];
    for (const cluster of clusters) {
      const { hash, turn } = cluster.cover;
      const click = () => this.#options.onChoose({ hash, level: this.#level });
      const element = before.get(`${hash} ${turn}`)?.element ?? h("button", { type: "button", class: "map-mark", on: { click } }, thumbnail(api, cluster.cover));
      element.ariaLabel = element.title = `${markTitle(cluster.places)}: ${tn(cluster.count, "{n} photo", "{n} photos")}`;
      element.dataset.count = cluster.count > 1 ? shortCount(cluster.count) : "";
      this.#marks.set(`${hash} ${turn}`, { cluster, element });
      if (!element.isConnected) this.surface.append(element);
    }
    for (const [key, { element }] of before) {
      if (this.#marks.has(key)) continue;
      if (element === document.activeElement) this.surface.focus();
      element.remove();
    }
    this.#draw();
    if (!this.#timer) this.surface.ariaBusy = "false";
  }

  #moved() {
    this.#frame ||= requestAnimationFrame(() => this.#draw());
    this.surface.ariaBusy = "true";
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#timer = 0;
      // The marks stay as they are. The page says it if the node is gone, and loads them when it is back.
      this.load().catch(() => {});
    }, REST_MS);
  }

  #draw() {
    cancelAnimationFrame(this.#frame);
    this.#frame = 0;
    const { camera } = this;
    const marks = [...this.#marks.values()];
    paint(this.#canvas, camera, { world: this.#options.world, towns: this.#towns, clusters: marks.map((mark) => mark.cluster) });
    for (const { cluster, element } of marks) {
      const [x, y] = camera.onScreen(cluster);
      const isInSight = x > 0 && x < camera.width && y > 0 && y < camera.height;
      element.style.translate = `${Math.round(x)}px ${Math.round(y)}px`;
      element.tabIndex = isInSight ? 0 : -1;
      element.ariaPressed = String(this.#chosen.has(cluster.cover.hash));
    }
  }
}
