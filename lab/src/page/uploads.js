// Sends the chosen pictures to their workload, one after the other. The service knows only the files that have arrived, so the page
// itself counts those that are still to come, and asks before it is left while any upload runs.

import { LostService, askForRefresh, sendRequest, showRefusal } from './common.js';

/**
 * What stops the uploads, for each workload that has some running.
 * @type {Map<string, AbortController>}
 */
const running = new Map();

/**
 * Has the browser ask before the page is left, until the upload has ended.
 * @template T
 * @param {Promise<T>} upload
 */
export function guardUpload(upload) {
  // Each upload has its own listener, so that the end of one leaves the others guarded.
  const askFirst = (/** @type {Event} */ event) => event.preventDefault();
  addEventListener('beforeunload', askFirst);
  return upload.finally(() => removeEventListener('beforeunload', askFirst));
}

/** The ids of the workloads to which this page is sending files. */
export const uploadingWorkloads = () => [...running.keys()];

/** @param {string} workloadId */
export const stopUploads = workloadId => running.get(workloadId)?.abort();

/** @param {string} workloadId */
const storageKey = workloadId => `files of workload ${workloadId}`;

/**
 * How many files this tab has chosen for a workload, without those that were refused. It is stored in the browser, so that the
 * workload does not look complete after a reload has cut the uploads off.
 * @param {string} workloadId
 */
export const expectedCount = workloadId => Number(sessionStorage.getItem(storageKey(workloadId)));

/**
 * Uploads the files of a new workload. If the service takes none of them, the workload is removed.
 * @param {string} workloadId
 * @param {File[]} files
 */
export async function uploadPictures(workloadId, files) {
  const stopper = new AbortController();
  running.set(workloadId, stopper);
  sessionStorage.setItem(storageKey(workloadId), String(files.length));
  askForRefresh();

  const takenCount = await guardUpload(sendAll(workloadId, files, stopper.signal));
  running.delete(workloadId);

  if (!takenCount && !stopper.signal.aborted) await sendRequest(`workloads/${workloadId}?forget=true`, { method: 'DELETE' });
  askForRefresh();
}

/**
 * Returns how many files the service has taken.
 * @param {string} workloadId
 * @param {File[]} files
 * @param {AbortSignal} signal
 */
async function sendAll(workloadId, files, signal) {
  let takenCount = 0;

  for (const file of files) {
    const form = new FormData();
    form.append('workload_id', workloadId);
    form.append('type', 'original');
    form.append('data', file);

    try {
      await sendRequest('images', { method: 'POST', body: form, signal });
      takenCount++;
    } catch (error) {
      if (signal.aborted) break;

      // Leaving the page also ends a request without an answer. Such a file stays in the count, as one that is missing.
      if (error instanceof LostService) {
        showRefusal(file.name, 'the service did not answer, or the file is too large');
      } else {
        showRefusal(file.name, error instanceof Error ? error.message : String(error));
        sessionStorage.setItem(storageKey(workloadId), String(expectedCount(workloadId) - 1));
      }
    }
  }
  return takenCount;
}
