// The preview. The service filters the real picture, and only the browser makes the result smaller. A recipe counts pixels, so on
// a smaller copy it would blur more than it does in the result, and hide another place.

import { previewWithBackground } from './background.js';
import { byId, reportError, sendRequest } from './common.js';

/**
 * A picture that the user has chosen. `shown` is the same picture in a format that the browser knows.
 * @typedef {{file: File, shown: Blob, width: number, height: number}} Sample
 */

/** @typedef {{sample: Sample, recipe: string}} Wish What a preview is to show. */

/** @type {Wish | null} The last one. */
let wanted = null;
/** The previews that were asked for are made one after the other. This is the end of the last one. */
let queue = Promise.resolve();

/** @type {(file: File, recipe: string) => Promise<Blob>} */
const filterAtService = async (file, recipe) =>
  (await sendRequest(`preview?filter=${encodeURIComponent(recipe)}`, { method: 'POST', body: file, headers: { 'Content-Type': 'application/octet-stream' } })).blob();

/**
 * Reads a file for previews. Returns null for a film, and for a file that cannot be read.
 * @param {File} file
 * @returns {Promise<Sample | null>}
 */
export async function readSample(file) {
  /** @param {Blob} shown */
  const measure = async shown => {
    const bitmap = await createImageBitmap(shown);
    const { width, height } = bitmap;
    bitmap.close();
    return { file, shown, width, height };
  };

  const sample = await measure(file).catch(() => null);
  if (sample || !/\.(hei[cf]|tiff?)$/i.test(file.name)) return sample;

  // Most browsers cannot read these formats, so the service converts the picture.
  return filterAtService(file, 'rotate:0').then(measure).catch(() => null);
}

/**
 * Shows a picture beside its result. Without a picture there is no preview.
 * @param {Sample | null} sample
 * @param {string} recipe
 */
export function showPreview(sample, recipe) {
  const wish = sample && { sample, recipe };
  wanted = wish;
  byId('look').hidden = !wish;
  if (!wish) return;

  showImage('before', wish.sample.shown);
  byId('after').classList.add('old');
  byId('told').textContent = 'making a preview …';

  // A photo keeps a worker busy for seconds. Whoever steps through the list must not start that work for every filter on the way.
  queue = queue.then(() => (wanted === wish ? makePreview(wish) : undefined));
}

/** @param {Wish} wish */
async function makePreview(wish) {
  try {
    const result = await previewWithBackground(wish.recipe, recipe => filterAtService(wish.sample.file, recipe));
    if (wanted !== wish) return;

    if (result) showImage('after', result);
    byId('look').hidden = !result;
    byId('told').textContent = 'after';
  } catch (error) {
    if (wanted !== wish) return;

    // The picture of an earlier recipe must not pass for this one's.
    byId('look').hidden = true;
    reportError(error);
  }
}

/**
 * @param {string} id
 * @param {Blob} blob
 */
function showImage(id, blob) {
  const image = /** @type {HTMLImageElement} */ (byId(id));
  URL.revokeObjectURL(image.src);
  image.src = URL.createObjectURL(blob);
  image.classList.remove('old');
}
