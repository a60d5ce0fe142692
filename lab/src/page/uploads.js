// Sends the chosen pictures to their workload, one after the other, and asks before the page is left while any upload runs.

import { LostService, askForRefresh, loginSignal, sendRequest, showError } from './common.js';

/**
 * What stops the uploads, for each workload that has some running.
 * @type {Map<string, AbortController>}
 */
const running = new Map();

/**
 * Has the browser ask before the page is left, until the upload or the login has ended.
 * @template T
 * @param {Promise<T>} upload
 */
export function guardUpload(upload) {
  // Each upload has its own listener, so that the end of one leaves the others guarded.
  const askFirst = (/** @type {Event} */ event) => event.preventDefault();
  addEventListener('beforeunload', askFirst, { signal: loginSignal });
  return upload.finally(() => removeEventListener('beforeunload', askFirst));
}

/** The ids of the workloads to which this page is sending files. */
export const uploadingWorkloads = () => [...running.keys()];

/** @param {string} workloadId */
export const stopUploads = workloadId => running.get(workloadId)?.abort();

/**
 * Uploads the files with whose names a workload was created. The service records what becomes of each.
 * @param {string} workloadId
 * @param {File[]} files
 */
export async function uploadPictures(workloadId, files) {
  const stopper = new AbortController();
  running.set(workloadId, stopper);
  askForRefresh();

  for (const [number, file] of files.entries()) {
    if (stopper.signal.aborted || loginSignal.aborted) break;

    const form = new FormData();
    form.append('data', file);
    const upload = sendRequest(`workloads/${workloadId}/missing/${number}`, { method: 'POST', body: form, signal: stopper.signal });
    await guardUpload(upload).catch(error => {
      // The service does not learn of all errors, such as the refusal of a proxy.
      if (!stopper.signal.aborted && !(error instanceof LostService)) showError(`${file.name}: ${error.message}`);
    });
  }
  running.delete(workloadId);
  askForRefresh();
}
