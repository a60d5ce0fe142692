// The choice of what comes behind a person: a colour, nothing, or a picture of the user's. It shows while the recipe has such a step.

import { byId, makeElement } from './common.js';

// The step in a recipe.
const STEP = /(?<=^|\+)\s*background:[^+]*/i;

/** @param {string} id */
const input = id => /** @type {HTMLInputElement} */ (byId(id));

/**
 * The step that stands for a file. A recipe cannot hold all characters, and a name without a dot may be that of a colour.
 * @param {File} file
 */
const stepFor = file => `background:${file.name.replace(/[^\p{L}\p{N}.-]/gu, '_')}${file.name.includes('.') ? '' : '.picture'}`;

/** @param {() => void} changed is called when a choice has changed the recipe */
export function offerBackgrounds(changed) {
  const choose = (/** @type {string} */ step) => {
    input('recipe').value = input('recipe').value.replace(STEP, step);
    changed();
  };
  byId('background-colour').addEventListener('change', () => choose(`background:${input('background-colour').value.slice(1)}`));
  byId('background-none').addEventListener('click', () => choose('background:none'));
  byId('background-file').addEventListener('change', () => {
    const file = input('background-file').files?.[0];
    choose(file ? stepFor(file) : 'background:none');
  });
}

/** @param {string} recipe */
export function markBackground(recipe) {
  byId('backgrounds').hidden = !STEP.test(recipe);
  if (!backgroundFile(recipe)) input('background-file').value = '';
}

/**
 * The chosen picture, if the recipe names it.
 * @param {string} recipe
 */
export function backgroundFile(recipe) {
  const file = input('background-file').files?.[0];
  return file && recipe.match(STEP)?.[0].trim() === stepFor(file) ? file : null;
}

/**
 * Has a preview made. The service makes none with a picture as background. So it cuts the person out, and the picture is put behind
 * here. That is right only for the last step, and the browser must know the format; else there is no preview.
 * @param {string} recipe
 * @param {(recipe: string) => Promise<Blob>} makePreview
 * @returns {Promise<Blob | null>}
 */
export async function previewWithBackground(recipe, makePreview) {
  const file = backgroundFile(recipe);
  if (!file) return makePreview(recipe);
  const behind = await createImageBitmap(file).catch(() => null);
  if (!behind || !recipe.trim().endsWith(stepFor(file))) return null;
  const person = await createImageBitmap(await makePreview(recipe.replace(STEP, 'background:none')));
  const { width, height } = person;
  const canvas = makeElement('canvas', { width, height });
  const pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  const scale = Math.max(width / behind.width, height / behind.height);
  pen.fillStyle = 'white';
  pen.fillRect(0, 0, width, height);
  pen.drawImage(behind, (width - scale * behind.width) / 2, (height - scale * behind.height) / 2, scale * behind.width, scale * behind.height);
  pen.drawImage(person, 0, 0);
  return new Promise(done => canvas.toBlob(done));
}
