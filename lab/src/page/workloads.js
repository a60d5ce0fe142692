// The list of workloads: how far each is, its results, and the frames of a film while they are painted. The page asks for counts, and
// for files only when a count has changed.

import { askForRefresh, byId, loadJson, makeElement, requestButton, statusLine } from './common.js';
import { stopUploads, uploadingWorkloads } from './uploads.js';

/**
 * @typedef {object} Workload
 * @property {string} workload_id
 * @property {string} workload_name
 * @property {string} filter
 * @property {string} status
 * @property {number} images
 * @property {number} done
 * @property {number} failed
 * @property {number} missing
 * @property {number} refused
 * @property {number} frames
 * @property {number} frames_done
 * @property {string | null} waiting_for
 * @property {string | null} retrying_after
 *
 * @typedef {{file_id: string, name: string, result_id: string, result_name: string, error: string | null}} LabFile
 */

// Most results, and most failures, that are shown of a workload.
const SHOWN_MAX = 24;
// Most films of a workload whose frames are shown.
const FILMS_MAX = 4;
// How many workloads are listed at first, and how many more at each request for older ones.
const LISTED_STEP = 100;

/** @type {Map<string, Row>} */
const rows = new Map();
let listedMax = LISTED_STEP;

byId('older').addEventListener('click', () => {
  listedMax += LISTED_STEP;
  askForRefresh();
});

/** Shows the current state of all workloads. Returns whether any is being worked on. */
export async function refreshWorkloads() {
  // An upload may end while the list is on its way. The list then lacks that file, which must not be called lost.
  const uploadingBefore = uploadingWorkloads();
  /** @type {Workload[]} */
  const workloads = await loadJson(`workloads?ids=false&limit=${listedMax + 1}`);
  const older = workloads.splice(listedMax);
  byId('older').hidden = !older.length;
  const uploading = new Set([...uploadingBefore, ...uploadingWorkloads()]);
  for (const [id, row] of rows) {
    if (workloads.some(workload => workload.workload_id === id)) continue;
    row.item.remove();
    rows.delete(id);
  }
  const list = byId('workloads');
  await Promise.all(workloads.map((workload, index) => {
    const row = rows.get(workload.workload_id) ?? new Row();
    rows.set(workload.workload_id, row);
    // Moving a row would stop its film.
    if (list.children[index] !== row.item) list.insertBefore(row.item, list.children[index] ?? null);
    return row.show(workload, uploading.has(workload.workload_id));
  }));
  return uploading.size > 0 || workloads.some(isAtWork);
}

/** @param {Workload} workload */
const isAtWork = workload => workload.images > 0 && (workload.status === 'running' || workload.status === 'scheduling');

/**
 * Names the first of a workload's missing files, which begin with the refused ones.
 * @param {string} path
 * @param {number} count
 */
async function missingLines(path, count) {
  /** @type {{name: string, error: string | null}[]} */
  const files = await loadJson(`${path}/missing`);
  const lines = files.slice(0, Math.min(count, SHOWN_MAX)).map(file => `${file.name}: ${file.error ?? 'not uploaded'}`);
  if (count > SHOWN_MAX) lines.push(`and ${count - SHOWN_MAX} more`);
  return lines.map(textContent => makeElement('p', { className: 'bad', textContent }));
}

class Row {
  text = makeElement('p');
  actions = makeElement('span', { className: 'actions' });
  bar = makeElement('progress', { ariaLabel: 'Progress', max: 1 });
  films = makeElement('div');
  failures = makeElement('div', { className: 'failures' });
  missing = makeElement('div', { className: 'failures' });
  results = makeElement('div', { className: 'results' });
  more = makeElement('p');
  title = makeElement('h2');
  item = makeElement('li', {}, makeElement('div', { className: 'head' }, this.title, this.text, this.actions), this.bar, this.films, this.missing, this.failures, this.results, this.more);
  /**
   * What each part was last drawn from.
   * @type {Map<Element, string>}
   */
  drawnFrom = new Map();
  /**
   * The pictures that are shown, by their address.
   * @type {Map<string, HTMLElement>}
   */
  figures = new Map();

  /**
   * @param {Workload} workload
   * @param {boolean} isUploading whether this page is sending files for it
   */
  async show(workload, isUploading) {
    const { done, failed, images, missing, refused, frames, frames_done: framesDone, status } = workload;
    const path = `workloads/${workload.workload_id}`;
    if (status === 'cancelled') stopUploads(workload.workload_id);

    const total = images + missing;
    const isBusy = isUploading || isAtWork(workload);
    const hasDownload = done > 0 && !isUploading;

    this.title.textContent = workload.workload_name;
    this.text.textContent = statusLine(workload, [
      workload.filter,
      total ? `${done} of ${total} done${failed ? `, ${failed} failed` : ''}` : 'no files yet',
      refused && `${refused} refused`,
      missing > refused && `${missing - refused} ${isUploading ? 'still uploading' : 'not uploaded'}`,
      frames && `${framesDone} of ${frames} frames`,
      status === 'cancelled' && 'cancelled',
    ]);
    this.bar.hidden = !isBusy;
    this.bar.value = (done + failed + refused + framesDone / (frames || 1)) / (total || 1);
    this.more.textContent = done > SHOWN_MAX ? `and ${done - SHOWN_MAX} more, which “Download all” has too` : '';
    /** @type {(state: string, count: number, limit: number) => Promise<LabFile[]>} */
    const files = async (state, count, limit) => (count ? loadJson(`${path}/files?status=${state}&limit=${limit}`) : []);
    const canRetry = failed > 0 || (status === 'cancelled' && done < images);

    await this.draw(this.actions, [hasDownload, canRetry, isBusy], async () => [
      ...(hasDownload ? [makeElement('a', { href: `${path}/zip`, textContent: 'Download all', download: 'calotype.zip' })] : []),
      ...(canRetry ? [requestButton('Try again', 'POST', `${path}/retry`)] : []),
      isBusy
        ? requestButton('Cancel', 'DELETE', path)
        : requestButton('Remove', 'DELETE', `${path}?forget=true`, `Remove “${workload.workload_name}” with its files and results?`),
    ]);
    await this.draw(this.results, [Math.min(done, SHOWN_MAX)], async () => (await files('done', done, SHOWN_MAX)).map(file => this.result(file)));
    await this.draw(this.failures, [Math.min(failed, SHOWN_MAX), isAtWork(workload)], async () =>
      (await files('failed', failed, SHOWN_MAX)).map(file => makeElement('p', { className: 'bad', textContent: `${file.name}: ${file.error}` })));
    // Files that this page is about to send are not named as missing.
    const namedCount = isUploading ? refused : missing;
    await this.draw(this.missing, [namedCount, refused], async () => (namedCount ? missingLines(path, namedCount) : []));
    await this.draw(this.films, [framesDone], async () => Promise.all((await files('running', framesDone, FILMS_MAX)).map(file => this.strip(file))));
    for (const [address, figure] of this.figures) if (!this.item.contains(figure)) this.figures.delete(address);
  }

  /**
   * Fills a part, unless it was drawn from the same values before. Elements that are in it already stay untouched.
   * @param {HTMLElement} part
   * @param {unknown[]} values
   * @param {() => Promise<HTMLElement[]>} content
   */
  async draw(part, values, content) {
    if (this.drawnFrom.get(part) === String(values)) return;
    const elements = await content();
    for (const old of [...part.children]) if (!elements.some(element => element === old)) old.remove();
    elements.forEach((element, index) => part.children[index] === element || part.insertBefore(element, part.children[index] ?? null));
    this.drawnFrom.set(part, String(values));
  }

  /**
   * @param {string} address
   * @param {() => HTMLElement} make
   */
  figure(address, make) {
    const figure = this.figures.get(address) ?? make();
    this.figures.set(address, figure);
    return figure;
  }

  /** @param {LabFile} file */
  result({ result_id: id, result_name: name, error }) {
    const src = `images/${id}`;
    const link = makeElement('a', { href: src, download: name, title: `Download ${name}` });
    const note = error ? ` (${error})` : '';
    return this.figure(src, () => {
      if (name.endsWith('.mp4')) {
        link.append(name);
        return makeElement('figure', { className: 'film' }, makeElement('video', { src, controls: true, preload: 'metadata' }), makeElement('figcaption', {}, link, note));
      }
      link.append(makeElement('img', { src, alt: name, loading: 'lazy' }));
      return makeElement('figure', {}, link, makeElement('figcaption', {}, name, note));
    });
  }

  /**
   * The last painted frames of a film.
   * @param {LabFile} file
   */
  async strip(file) {
    const path = `files/${file.file_id}/frames`;
    /** @type {{last: number[]}} */
    const { last } = await loadJson(path);
    const frames = last.map(number => this.figure(`${path}/${number}`, () => {
      const label = `${file.name}, frame ${number + 1}`;
      return makeElement('figure', {}, makeElement('img', { src: `${path}/${number}`, alt: label }), makeElement('figcaption', {}, label));
    }));
    return makeElement('div', { className: 'frames' }, ...frames);
  }
}
