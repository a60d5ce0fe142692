// Draws the stage's result while members who share work make it. The result is the picture with the recipe that won. It comes in
// strips, which are some of its rows each.

import { $, isHash } from "./text.js";

const CANVAS_SIDE_MAX = 1600; // pixels

/** Hash and recipe of the picture on the canvas. Strips that arrive for another picture are ignored. */
let canvasPicture = "";
/** The strips that are drawn or being loaded, by their first rows. */
const requestedStrips = new Set();

export function drawResult(stage) {
  const [canvas, picture, result] = [$("stage-canvas"), $("stage-picture"), stage.made];
  const hasRows = !!result && result.rows.length > 0 && isHash(stage.hash) && !stage.is_turned;
  canvas.hidden = !hasRows;
  picture.hidden = hasRows;
  if (!hasRows) return;
  canvas.setAttribute("aria-label", picture.alt);
  const newPicture = `${stage.hash} ${stage.style}`;
  if (canvasPicture !== newPicture) {
    canvasPicture = newPicture;
    requestedStrips.clear();
    const scale = Math.min(1, CANVAS_SIDE_MAX / Math.max(result.width, result.height));
    canvas.width = Math.max(1, Math.round(result.width * scale));
    canvas.height = Math.max(1, Math.round(result.height * scale));
    drawOriginal(`large/${stage.hash}`);
  }
  for (const [firstRow, endRow] of result.rows) {
    const strip = { firstRow, endRow, source: `made/${stage.hash}/${firstRow}` };
    if (!requestedStrips.has(firstRow)) drawStrip(strip, result.height);
  }
}

/** Draws the original picture, pale, behind the strips that are there. So it shows where strips are still missing. */
function drawOriginal(source) {
  const canvas = $("stage-canvas");
  const pictureOfRequest = canvasPicture;
  const original = new Image();
  original.onload = () => {
    const isTurned = original.naturalWidth > original.naturalHeight !== canvas.width > canvas.height;
    if (canvasPicture !== pictureOfRequest || isTurned) return;
    const context = canvas.getContext("2d");
    context.globalCompositeOperation = "destination-over";
    context.globalAlpha = 0.4;
    context.drawImage(original, 0, 0, canvas.width, canvas.height);
    context.globalAlpha = 1;
    context.globalCompositeOperation = "source-over";
  };
  original.src = source;
}

/** Loads a strip and draws it at its place. `rowCount`: the height of the whole result. */
function drawStrip({ firstRow, endRow, source }, rowCount) {
  const canvas = $("stage-canvas");
  const pictureOfRequest = canvasPicture;
  requestedStrips.add(firstRow);
  const strip = new Image();
  strip.onload = () => {
    if (canvasPicture !== pictureOfRequest) return;
    const [top, bottom] = [firstRow, endRow].map((row) => Math.round((row * canvas.height) / rowCount));
    canvas.getContext("2d").drawImage(strip, 0, top, canvas.width, bottom - top);
  };
  // The strip is requested again when the stage is loaded the next time.
  strip.onerror = () => requestedStrips.delete(firstRow);
  strip.src = source;
}
