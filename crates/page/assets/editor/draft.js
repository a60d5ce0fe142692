// The recipe that is being worked on. All parts of the editor change it here, and follow its changes.

import { countGeometrySteps, readGeometry, resultSize, writeGeometry } from "./geometry.js";

/** @import { Geometry } from "./geometry.js" */

/** Most steps in a recipe, as in the crate `filters`. */
export const STEPS_MAX = 16;

export class Draft {
  /** @type {string[]} */
  #steps = [];
  #selected = -1;
  /** @type {string[][]} */
  #history = [];
  #gesture = "";
  /** @type {(() => void)[]} */
  #listeners = [];

  /**
   * @param {import("./photo.js").Photo} photo
   * @param {string[]} steps
   */
  constructor(photo, steps) {
    this.photo = photo;
    this.#show(steps, steps.length - 1);
  }

  get steps() {
    return this.#steps;
  }

  get recipe() {
    return this.#steps.join("+");
  }

  /** The index of the step whose sliders are shown. While it is -1, a filter that is chosen replaces none. */
  get selected() {
    return this.#selected;
  }

  get canUndo() {
    return this.#history.length > 0;
  }

  get geometrySteps() {
    return this.#steps.slice(0, countGeometrySteps(this.#steps));
  }

  get geometry() {
    return readGeometry(this.photo, this.#steps);
  }

  /** The long side in pixels of what the filters get, after the crop. */
  get side() {
    const { width, height } = resultSize(this.photo, this.geometry);
    return Math.max(width, height);
  }

  /** @param {() => void} listener Is called now, and after each change. */
  follow(listener) {
    this.#listeners.push(listener);
    listener();
  }

  /**
   * @param {string[]} steps
   * @param {number} selected
   * @param {string} gesture Changes in a row by the same gesture, such as a slider's, are undone as one.
   */
  set(steps, selected = steps.length - 1, gesture = "") {
    if (steps.join("+") !== this.recipe) {
      if (!gesture || gesture !== this.#gesture) this.#history.push(this.#steps);
      this.#gesture = gesture;
    }
    this.#show(steps, selected);
  }

  /**
   * @param {number} index
   * @param {string} step
   * @param {string} [gesture]
   */
  replace(index, step, gesture) {
    const steps = [...this.#steps];
    steps[index] = step;
    this.set(steps, index, gesture);
  }

  /**
   * @param {Geometry} geometry
   * @param {string} [gesture]
   */
  setGeometry(geometry, gesture) {
    const [written, before] = [writeGeometry(this.photo, geometry), this.geometrySteps.length];
    const steps = [...written, ...this.#steps.slice(before)];
    this.set(steps, this.#selected < before ? steps.length - 1 : this.#selected - before + written.length, gesture);
  }

  /** @param {number} index */
  select(index) {
    this.#show(this.#steps, index);
  }

  undo() {
    const steps = this.#history.pop();
    this.#gesture = "";
    if (steps) this.#show(steps, steps.length - 1);
  }

  /**
   * @param {string[]} steps
   * @param {number} selected
   */
  #show(steps, selected) {
    [this.#steps, this.#selected] = [steps, selected];
    for (const listener of this.#listeners) listener();
  }
}
