// Which part of the world is in sight. At zoom 0 the world is 256 pixels wide, and each further one doubles that. East and west it has no end.

const ZOOM_MAX = 14;
/** A map without streets says little from closer by, so it goes closer only when the user does. */
const FITTING_ZOOM_MAX = 8;
const FITTING_MARGIN = 64; // pixels
const GLIDE_MS = 280;

/** @typedef {{x: number, y: number, zoom: number}} Position Of the middle of the map. */

export class Camera {
  /** @type {Position} */
  at = { x: 0.5, y: 0.4, zoom: 0 };
  width = 1;
  height = 1;
  /** Where a glide ends. @type {Position | null} */
  #goal = null;
  #frame = 0;
  #onMove;

  /** @param {() => void} onMove */
  constructor(onMove) {
    this.#onMove = onMove;
  }

  /** The width of the world in pixels. */
  get scale() {
    return 256 * 2 ** this.at.zoom;
  }

  /** Where the camera is once it has come to rest. */
  get goal() {
    return this.#goal ?? this.at;
  }

  /** @param {number} width @param {number} height */
  resize(width, height) {
    [this.width, this.height] = [Math.max(1, width), Math.max(1, height)];
    this.#set(this.at);
  }

  /** Pixels from the top left corner. @param {{x: number, y: number}} point */
  onScreen({ x, y }) {
    const across = x - this.at.x;
    return [(across - Math.round(across)) * this.scale + this.width / 2, (y - this.at.y) * this.scale + this.height / 2];
  }

  /** Moves the map by pixels. @param {number} right @param {number} down */
  pan(right, down, glides = false) {
    const { x, y, zoom } = glides ? this.goal : this.at;
    const scale = 256 * 2 ** zoom;
    this.moveTo({ x: x - right / scale, y: y - down / scale, zoom }, glides);
  }

  /** @param {number} steps @param {number[]} [pixel] What lies there stays there. */
  zoomBy(steps, [left, top] = [this.width / 2, this.height / 2], glides = false) {
    const from = glides ? this.goal : this.at;
    const zoom = this.#allowedZoom(from.zoom + steps);
    const shift = (2 ** -from.zoom - 2 ** -zoom) / 256;
    this.moveTo({ x: from.x + (left - this.width / 2) * shift, y: from.y + (top - this.height / 2) * shift, zoom }, glides);
  }

  /** @param {import("./world.js").Box} box */
  fit({ left, top, right, bottom }, glides = false) {
    const room = (/** @type {number} */ pixels) => Math.max(pixels / 2, pixels - 2 * FITTING_MARGIN);
    const scale = Math.min(room(this.width) / (right - left), room(this.height) / (bottom - top));
    const x = (left + right) / 2;
    this.moveTo({ x: x - Math.round(x - this.at.x), y: (top + bottom) / 2, zoom: Math.min(FITTING_ZOOM_MAX, Math.log2(scale / 256)) }, glides);
  }

  /** @param {Position} wanted */
  moveTo(wanted, glides = false) {
    this.stop();
    if (!glides || matchMedia("(prefers-reduced-motion: reduce)").matches) return this.#set(wanted);
    const [from, to, start] = [this.at, (this.#goal = this.#allowed(wanted)), performance.now()];
    const step = () => {
      const time = Math.min(1, (performance.now() - start) / GLIDE_MS);
      const eased = 1 - (1 - time) ** 3;
      const zoom = from.zoom + (to.zoom - from.zoom) * eased;
      // The middle moves as the size of a pixel changes, so that the point at which the user zooms stands still.
      const share = Math.abs(to.zoom - from.zoom) < 0.01 ? eased : (2 ** -zoom - 2 ** -from.zoom) / (2 ** -to.zoom - 2 ** -from.zoom);
      if (time < 1) this.#frame = requestAnimationFrame(step);
      else this.#goal = null;
      this.#set({ x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share, zoom });
    };
    step();
  }

  stop() {
    cancelAnimationFrame(this.#frame);
    this.#goal = null;
  }

  /** No point of the world is in sight twice. @param {number} zoom */
  #allowedZoom(zoom) {
    return Math.max(Math.log2(Math.max(256, this.width) / 256), Math.min(ZOOM_MAX, zoom));
  }

  /** @param {Position} position */
  #allowed({ x, y, zoom }) {
    zoom = this.#allowedZoom(zoom);
    const half = Math.min(0.5, this.height / 2 / (256 * 2 ** zoom));
    return { x, y: Math.max(half, Math.min(1 - half, y)), zoom };
  }

  /** @param {Position} position */
  #set(position) {
    this.at = this.#allowed(position);
    this.#onMove();
  }
}
