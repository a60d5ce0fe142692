// The recipe that is being worked on. All parts of the editor change it here, and follow its changes.

import { countGeometrySteps, photoAfter, readGeometry, resultSize, splitGeometry, writeGeometry } from "./geometry.js";
import { isBox, isGeometry } from "./placing.js";
import { withSizeForStyle } from "./style_size.js";

/** @import { Geometry } from "./geometry.js" */

/** The limits of a recipe, as in the crate `filters`. Boxes do not count towards the other two. */
export const BOXES_MAX = 64;
export const RECIPE_BYTES_MAX = 256;
export const STEPS_MAX = 16;

/** The gesture of a recipe that is typed. Its steps are taken as they are. */
export const TYPING = "typing";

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

  /** The steps `hide` with which the recipe begins. */
  get boxes() {
    const firstOther = this.#steps.findIndex((step) => !isBox(step));
    return firstOther < 0 ? this.#steps : this.#steps.slice(0, firstOther);
  }

  /** The steps whose result the crop tool works on. */
  get base() {
    return splitGeometry(this.#steps).base;
  }

  get photoAfterBase() {
    return photoAfter(this.photo, this.base);
  }

  /** All steps before the look, also the boxes. */
  get geometrySteps() {
    return this.#steps.slice(0, countGeometrySteps(this.#steps));
  }

  get geometry() {
    return readGeometry(this.photoAfterBase, this.#steps);
  }

  /** The long side in pixels of what the filters get, after the crop. */
  get side() {
    const { width, height } = resultSize(this.photo, this.#steps);
    return Math.max(width, height);
  }

  /** The long side in pixels of what a further filter gets. */
  get lastSide() {
    const sides = this.#steps.flatMap((step) => /^resize:(\d+)$/.exec(step)?.[1] ?? []);
    return Number(sides.at(-1) ?? this.side);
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
    if (gesture !== TYPING) {
      const { width, height } = resultSize(this.photo, steps);
      const fitted = withSizeForStyle(this.#steps, steps, Math.max(width, height));

      // The selected step moves if one before it has come or gone.
      const firstMoved = steps.findIndex((step, index) => step !== fitted[index]);
      if (firstMoved >= 0 && firstMoved <= selected) selected += fitted.length - steps.length;
      steps = fitted;
    }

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
    this.replaceGeometry([...this.base.filter(isGeometry), ...writeGeometry(this.photoAfterBase, geometry)], gesture);
  }

  /**
   * Replaces all that turns, mirrors and cuts before the look. Boxes count the pixels of the file, and so stay on what they hide.
   * @param {string[]} geometry
   * @param {string} [gesture]
   */
  replaceGeometry(geometry, gesture) {
    const before = this.geometrySteps.length;
    const steps = [...this.boxes, ...geometry, ...this.#steps.slice(before)];
    this.set(steps, this.#selected < before ? steps.length - 1 : this.#selected + steps.length - this.#steps.length, gesture);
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
