// The workers on the page: their count in the header, and the table that it opens.

import { byId, makeElement } from './common.js';

/**
 * What `/status` says about a worker.
 * @typedef {object} LabWorker
 * @property {string} name
 * @property {string[]} tags
 * @property {string[]} algorithms
 * @property {string[]} running_jobs
 * @property {number} jobs_max
 * @property {number} jobs_done
 * @property {number} jobs_failed
 * @property {number} failures_in_a_row
 * @property {number} cores
 * @property {number} cpu
 * @property {number} memory_bytes
 * @property {number} memory_used_bytes
 * @property {{name: string, busy: number}[]} gpus
 */

byId('workers').addEventListener('click', () => {
  const list = byId('worker-list');
  list.hidden = !list.hidden;
  byId('workers').setAttribute('aria-expanded', String(!list.hidden));
});

/** @param {LabWorker[]} workers */
export function showWorkers(workers) {
  byId('workers').textContent = summarize(workers);
  byId('worker-rows').replaceChildren(...workers.map(makeRow));
}

/** @param {LabWorker[]} workers */
function summarize(workers) {
  if (!workers.length) return 'no worker has connected yet';

  const jobs = workers.reduce((sum, worker) => sum + worker.running_jobs.length, 0);
  const failing = workers.filter(isFailing).length;
  const warning = failing ? ` (${failing} failing)` : '';
  return `${counted(workers.length, 'worker')}${warning}, ${counted(jobs, 'job')} running`;
}

/** @param {LabWorker} worker */
function makeRow(worker) {
  // Only a worker on Linux knows its load. The others report no memory.
  const knowsLoad = worker.memory_bytes > 0;
  const cores = counted(worker.cores, 'core');

  const texts = [
    `${worker.running_jobs.length} of ${worker.jobs_max}`,
    String(worker.jobs_done),
    isFailing(worker) ? `${worker.jobs_failed} (${worker.failures_in_a_row} in a row)` : String(worker.jobs_failed),
    knowsLoad ? `${worker.cpu} % of ${cores}` : cores,
    knowsLoad ? `${gigabytes(worker.memory_used_bytes)} of ${gigabytes(worker.memory_bytes)} GB` : '',
    worker.gpus.map(gpu => `${gpu.name}, ${gpu.busy} %`).join('\n'),
    worker.tags.join('\n'),
    worker.algorithms.join('\n'),
  ];

  const name = makeElement('th', { scope: 'row', textContent: worker.name });
  const cells = texts.map(text => makeElement('td', { textContent: text || '–' }));
  return makeElement('tr', { className: isFailing(worker) ? 'bad' : '' }, name, ...cells);
}

/** @param {LabWorker} worker */
const isFailing = worker => worker.failures_in_a_row > 1;

/** @param {number} bytes */
const gigabytes = bytes => (bytes / 1e9).toFixed(1);

/**
 * @param {number} count
 * @param {string} noun
 */
const counted = (count, noun) => (count === 1 ? `1 ${noun}` : `${count} ${noun}s`);
