// While the step `balance` is selected, a click on the large picture says which colour should be gray.

import { h } from "../core/dom.js";
import { showError, toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { clamp } from "./geometry.js";
import { filterOf } from "./names.js";
import { fetchFiltered } from "./pictures.js";
import { fitsAnyPhoto } from "./placing.js";

/** @import { Session } from "./workbench.js" */

/** The colour is the mean of a square of `SPOT` pixels a side, in a copy of `SIDE` pixels. That evens out the noise. */
const [SIDE, SPOT] = [512, 3];
/** A spot that is darker or lighter in all channels does not show the colour of the light. */
const [DARKEST, LIGHTEST] = [20, 250];

/**
 * @param {Session} session
 * @param {HTMLImageElement} picture
 */
export function listenForGray(session, picture) {
  const { draft, signal } = session;
  const isPicking = () => filterOf(draft.steps[draft.selected] ?? "") === "balance";
  draft.follow(() => picture.classList.toggle("picking", isPicking()));

  picture.addEventListener("click", async (event) => {
    const place = placeInPicture(picture, event);
    if (!isPicking() || !place) return;

    // The picture on the screen is balanced already. The step needs the colour that it gets itself.
    const { steps, selected } = draft;
    const before = steps.filter((step, index) => index < selected || !fitsAnyPhoto(step));
    const color = await colorAt(session, before, place).catch((error) => void (signal.aborted || showError(error)));
    if (!color || draft.steps !== steps) return;

    if (Math.max(...color) < DARKEST || Math.min(...color) > LIGHTEST) toast(t("This spot is too dark or too bright. Try another one."));
    else draft.replace(selected, `balance:${color.join(",")}`);
  });
}

/**
 * Where a click is, in fractions of a picture that is centred in its element. Null beside the picture.
 * @param {HTMLImageElement} picture
 * @param {MouseEvent} click
 */
function placeInPicture({ clientWidth, clientHeight, naturalWidth, naturalHeight }, { offsetX, offsetY }) {
  const scale = Math.min(clientWidth / naturalWidth, clientHeight / naturalHeight);
  const place = [0.5 + (offsetX - clientWidth / 2) / (naturalWidth * scale), 0.5 + (offsetY - clientHeight / 2) / (naturalHeight * scale)];
  return place.every((fraction) => fraction >= 0 && fraction <= 1) ? place : null;
}

/**
 * @param {Session} session
 * @param {string[]} steps
 * @param {number[]} place
 */
async function colorAt({ api, draft, signal }, steps, [x, y]) {
  const url = await fetchFiltered(api, draft.photo, { recipe: steps.join("+") || "rotate:0", side: SIDE, signal });
  const picture = h("img", { src: url });
  await picture.decode().finally(() => URL.revokeObjectURL(url));

  // Filters work on the numbers in the file, whatever its colour profile is.
  const bitmap = await createImageBitmap(picture, { colorSpaceConversion: "none" });
  const spot = Math.min(SPOT, bitmap.width, bitmap.height);
  /** @type {(fraction: number, side: number) => number} */
  const start = (fraction, side) => clamp(Math.round(fraction * side - spot / 2), 0, side - spot);

  const context = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));
  context.drawImage(bitmap, -start(x, bitmap.width), -start(y, bitmap.height));
  const { data } = context.getImageData(0, 0, spot, spot);
  const sums = [0, 1, 2].map((channel) => data.reduce((sum, sample, index) => (index % 4 === channel ? sum + sample : sum), 0));
  return sums.map((sum) => Math.round(sum / spot ** 2));
}
