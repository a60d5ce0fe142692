// How far the picture in the viewer is enlarged, and which part of it is in sight.

/** Every picture can be enlarged this much; a large one until each of its pixels takes two of the screen. */
const SCALE_MAX = 4;
/** Where a double click zooms to. */
const SCALE_CLOSE = 2.5;

/** @typedef {{x: number, y: number}} Point in the window's coordinates */

export class Zoom {
  #surface;
  #onZoom;
  /** @type {HTMLElement | null} */
  #frame = null;
  #pixelsWide = 0;
  #scale = 1;
  /** From the middle of the surface to the middle of the frame, in pixels. */
  #shift = { x: 0, y: 0 };

  /**
   * @param {HTMLElement} surface what the frame lies in the middle of
   * @param {() => void} onZoom is called when the picture is no longer shown whole
   */
  constructor(surface, onZoom) {
    this.#surface = surface;
    this.#onZoom = onZoom;
  }

  get isZoomed() {
    return this.#scale > 1;
  }

  /**
   * @param {HTMLElement | null} frame null if what is shown cannot be enlarged
   * @param {number} pixelsWide
   */
  attach(frame, pixelsWide) {
    this.reset(false);
    this.#frame = frame;
    this.#pixelsWide = pixelsWide;
  }

  reset(glides = true) {
    this.#scale = 1;
    this.#draw(glides);
  }

  /** @param {Point} [point] */
  toggle(point) {
    if (this.isZoomed) this.reset();
    else this.by(SCALE_CLOSE, point, true);
  }

  /**
   * @param {number} factor
   * @param {Point} [point] what lies there stays there; the middle if left out
   */
  by(factor, point, glides = false) {
    if (!this.#frame?.offsetWidth) return;
    const [wasZoomed, box] = [this.isZoomed, this.#surface.getBoundingClientRect()];
    const x = point ? point.x - box.left - box.width / 2 : 0;
    const y = point ? point.y - box.top - box.height / 2 : 0;
    const scaleMax = Math.max(SCALE_MAX, (2 * this.#pixelsWide) / devicePixelRatio / this.#frame.offsetWidth);
    const wanted = Math.min(scaleMax, this.#scale * factor);
    // Rounding errors must not leave a picture that looks whole and counts as zoomed.
    const scale = wanted < 1.001 ? 1 : wanted;
    const growth = scale / this.#scale;
    this.#shift = { x: x - (x - this.#shift.x) * growth, y: y - (y - this.#shift.y) * growth };
    this.#scale = scale;
    this.#draw(glides);
    if (this.isZoomed && !wasZoomed) this.#onZoom();
  }

  /**
   * @param {number} x
   * @param {number} y
   */
  pan(x, y, glides = false) {
    this.#shift = { x: this.#shift.x + x, y: this.#shift.y + y };
    this.#draw(glides);
  }

  /** @param {boolean} glides */
  #draw(glides) {
    const [frame, surface] = [this.#frame, this.#surface];
    surface.classList.toggle("zoomed", this.isZoomed);
    if (!frame) return;
    this.#shift = {
      x: within(this.#shift.x, frame.offsetWidth * this.#scale - surface.clientWidth),
      y: within(this.#shift.y, frame.offsetHeight * this.#scale - surface.clientHeight),
    };
    frame.classList.toggle("glides", glides);
    frame.style.transform = this.isZoomed ? `translate(${this.#shift.x}px, ${this.#shift.y}px) scale(${this.#scale})` : "";
  }
}

/**
 * Limits a shift so that no edge of the picture comes away from the edge of the surface.
 * @param {number} shift
 * @param {number} overhang by how much the picture is larger than the surface
 */
function within(shift, overhang) {
  const most = Math.max(0, overhang / 2);
  return Math.min(most, Math.max(-most, shift));
}
