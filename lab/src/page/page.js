// The page of the job service. Texts from users and their files are always set as text, never as HTML.
'use strict';

const byId = id => document.getElementById(id);
// Longest side of the picture that is sent for a preview, in pixels.
const PREVIEW_SIDE = 640;
// Most results that are shown of a workload.
const RESULTS_SHOWN_MAX = 24;
// The pictures that wait for Start.
let chosenPictures = [];
// The number of the last preview, so that the answer to an older one is not shown.
let lastPreview = 0;

function makeElement(name, properties = {}, ...content) {
  const element = Object.assign(document.createElement(name), properties);
  element.append(...content);
  return element;
}

// Shows an error. An empty message hides the last one.
function showError(message) {
  byId('trouble').hidden = !message;
  byId('trouble').textContent = message || '';
}

byId('trouble').addEventListener('click', () => showError(''));

// Sends a request with the token. If the service refuses it, throws an error with the service's message.
async function sendRequest(path, options = {}) {
  const headers = { ...options.headers };
  const token = sessionStorage.getItem('token');
  if (token && !headers.Authorization) headers.Authorization = `Bearer ${token}`;
  const answer = await fetch(path, { ...options, headers }).catch(() => {
    throw new Error('The service does not answer. Is it running?');
  });
  if (answer.ok) return answer;
  const failure = await answer.json().catch(() => null);
  if (answer.status === 401 && path !== '/login') showLogin();
  const { message, hint } = failure?.error ?? { message: `the service answered with status ${answer.status}`, hint: '' };
  throw new Error(hint ? `${message} (${hint})` : message);
}

// Makes an event handler that shows the errors of `work`.
const eventHandler = work => async event => {
  event?.preventDefault();
  showError('');
  try {
    await work(event);
  } catch (error) {
    showError(error.message);
  }
};

// Shows the login form.
function showLogin() {
  sessionStorage.removeItem('token');
  byId('enter').hidden = false;
  document.querySelector('main').hidden = byId('leave').hidden = true;
  byId('workers').textContent = '';
}

byId('enter').addEventListener('submit', eventHandler(async () => {
  // btoa takes only bytes, so encode the text first: names need not be ASCII.
  const bytes = new TextEncoder().encode(`${byId('user').value}:${byId('password').value}`);
  const pair = btoa(String.fromCharCode(...bytes));
  const answer = await sendRequest('/login', { method: 'POST', headers: { Authorization: `Basic ${pair}` } });
  sessionStorage.setItem('token', (await answer.json()).token);
  byId('password').value = '';
  await showPage();
}));

byId('leave').addEventListener('click', eventHandler(async () => {
  await sendRequest('/logout', { method: 'DELETE' });
  showLogin();
}));

// Shows the page for users who are logged in.
async function showPage() {
  const filters = await (await sendRequest('/filters')).json();
  byId('filter').replaceChildren(...filters.map(filter => makeElement('option', { value: filter.example, textContent: filter.name, title: filter.description })));
  byId('filter').dataset.about = JSON.stringify(Object.fromEntries(filters.map(filter => [filter.example, filter])));
  byId('enter').hidden = true;
  document.querySelector('main').hidden = byId('leave').hidden = false;
  writeExample();
  await refresh();
}

// Writes the chosen filter's example into the recipe field.
function writeExample() {
  const filter = JSON.parse(byId('filter').dataset.about)[byId('filter').value];
  byId('recipe').value = filter.example;
  const choices = filter.choices ? ` (${filter.choices.join(', ')})` : '';
  byId('about').textContent = filter.parameters ? `${filter.description}: ${filter.name}:${filter.parameters}${choices}` : filter.description;
  showPreview();
}
byId('filter').addEventListener('change', writeExample);
byId('recipe').addEventListener('change', () => showPreview());

// Uploads the songs among the files at once. Pictures wait for Start.
function takeFiles(files) {
  [...files].filter(isSong).forEach(uploadSong);
  chosenPictures = [...files].filter(file => !isSong(file));
  // Without this the browser would report no change when the same song is chosen again.
  if (!chosenPictures.length) byId('files').value = '';
  byId('start').disabled = !chosenPictures.length;
  byId('start').textContent = chosenPictures.length > 1 ? `Start ${chosenPictures.length} pictures` : 'Start';
  showPreview();
}
byId('files').addEventListener('change', () => takeFiles(byId('files').files));
for (const name of ['dragover', 'dragleave', 'drop']) {
  byId('drop').addEventListener(name, event => {
    event.preventDefault();
    byId('drop').classList.toggle('over', name === 'dragover');
    if (name === 'drop') takeFiles(event.dataTransfer.files);
  });
}

// Tries the filter on a small copy of the first picture.
const showPreview = eventHandler(async () => {
  byId('look').hidden = !chosenPictures.length;
  if (!chosenPictures.length) return;
  const number = ++lastPreview;
  const picture = await createImageBitmap(chosenPictures[0]).catch(() => null);
  if (!picture) {
    byId('look').hidden = true;
    return;
  }
  const scale = Math.min(1, PREVIEW_SIDE / Math.max(picture.width, picture.height));
  const canvas = makeElement('canvas', { width: Math.max(1, picture.width * scale), height: Math.max(1, picture.height * scale) });
  canvas.getContext('2d').drawImage(picture, 0, 0, canvas.width, canvas.height);
  const small = await new Promise(done => canvas.toBlob(done, 'image/png'));
  showImage(byId('before'), small);
  byId('after').classList.add('old');
  byId('told').textContent = 'making a preview …';
  try {
    const answer = await sendRequest(`/preview?filter=${encodeURIComponent(byId('recipe').value)}`, { method: 'POST', body: small });
    if (number === lastPreview) showImage(byId('after'), await answer.blob());
  } finally {
    if (number === lastPreview) byId('told').textContent = 'after';
  }
});

function showImage(image, blob) {
  URL.revokeObjectURL(image.src);
  image.src = URL.createObjectURL(blob);
  image.classList.remove('old');
}

byId('start').addEventListener('click', eventHandler(async () => {
  const files = chosenPictures;
  takeFiles([]);
  byId('files').value = '';
  const order = { filter: byId('recipe').value, workload_name: files.length > 1 ? `${files.length} pictures` : files[0].name };
  const workload = await (await sendRequest('/workloads', { method: 'POST', body: JSON.stringify(order) })).json();
  const refused = [];
  for (const file of files) {
    const form = new FormData();
    form.append('workload_id', workload.workload_id);
    form.append('type', 'original');
    form.append('data', file);
    await sendRequest('/images', { method: 'POST', body: form }).catch(error => refused.push(`${file.name}: ${error.message}`));
  }
  if (refused.length) showError(refused.join('\n'));
  await refresh();
}));

const percent = (count, total) => (total ? Math.round(100 * count / total) : 0);

// Shows the current state. Returns whether any work is going on.
async function refresh() {
  const [workloads, status] = await Promise.all(['/workloads', '/status'].map(async path => (await sendRequest(path)).json()));
  const jobs = status.workers.reduce((sum, worker) => sum + worker.running_jobs.length, 0);
  byId('workers').textContent = status.workers.length
    ? `${status.workers.length === 1 ? '1 worker' : `${status.workers.length} workers`}, ${jobs === 1 ? '1 job' : `${jobs} jobs`} running`
    : 'no worker has connected yet';
  const list = byId('workloads');
  const oldItems = new Map([...list.children].map(item => [item.dataset.id, item]));
  const items = workloads.map(workload => {
    const item = oldItems.get(workload.workload_id) ?? makeElement('li');
    const state = JSON.stringify(workload);
    // What has not changed is not drawn again.
    if (item.dataset.state !== state) drawWorkload(item, workload);
    item.dataset.state = state;
    item.dataset.id = workload.workload_id;
    return item;
  });
  if (items.some((item, index) => list.children[index] !== item) || items.length !== list.children.length) list.replaceChildren(...items);
  const hasSongWork = await refreshSongs();
  return hasSongWork || workloads.some(workload => workload.status === 'running' || workload.status === 'scheduling');
}

// Draws a workload into its list item.
function drawWorkload(item, workload) {
  const doneCount = workload.filtered_images.length;
  const isEnded = workload.status === 'completed' || workload.status === 'cancelled';
  const text = `${workload.filter} · ${doneCount} of ${workload.images} done${workload.failed ? `, ${workload.failed} failed` : ''}${workload.status === 'cancelled' ? ' · cancelled' : ''}`;
  const head = makeElement('div', { className: 'head' }, makeElement('h2', { textContent: workload.workload_name }), makeElement('p', { textContent: text }));
  if (doneCount) head.append(makeElement('a', { href: `/workloads/${workload.workload_id}/zip`, textContent: 'Download all', download: 'calotype.zip' }));
  const endButton = makeElement('button', { textContent: isEnded ? 'Remove' : 'Cancel' });
  endButton.addEventListener('click', eventHandler(async () => {
    await sendRequest(`/workloads/${workload.workload_id}${isEnded ? '?forget=true' : ''}`, { method: 'DELETE' });
    await refresh();
  }));
  head.append(endButton);
  const parts = [head];
  if (!isEnded) parts.push(makeElement('progress', { max: 100, value: percent(doneCount + workload.failed, workload.images) }));
  const results = makeElement('div', { className: 'results' });
  parts.push(results);
  item.replaceChildren(...parts);
  if (doneCount || workload.failed) showResults(results, workload).catch(error => showError(error.message));
}

// Shows the results of a workload.
async function showResults(results, workload) {
  const files = await (await sendRequest(`/workloads/${workload.workload_id}/files`)).json();
  const ended = files.filter(file => file.result_id || file.status === 'failed');
  results.replaceChildren(...ended.slice(0, RESULTS_SHOWN_MAX).map(file => {
    if (!file.result_id) return makeElement('p', { className: 'bad', textContent: `${file.name}: ${file.error}` });
    const path = `/images/${file.result_id}`;
    const link = makeElement('a', { href: path, download: file.result_name, title: `Download ${file.result_name}` });
    link.append(makeElement('img', { src: path, alt: file.result_name, loading: 'lazy' }));
    const caption = file.error ? `${file.result_name} (${file.error})` : file.result_name;
    return makeElement('figure', {}, link, makeElement('figcaption', { textContent: caption }));
  }));
  if (ended.length > RESULTS_SHOWN_MAX) results.append(makeElement('p', { textContent: `and ${ended.length - RESULTS_SHOWN_MAX} more, which “Download all” has too` }));
}

// Refreshes the page for ever: often while any work is going on.
async function keepRefreshing() {
  let isBusy = false;
  if (sessionStorage.getItem('token') && !document.hidden) isBusy = await refresh().catch(error => showError(error.message));
  setTimeout(keepRefreshing, isBusy ? 500 : 3000);
}

if (sessionStorage.getItem('token')) eventHandler(showPage)();
else showLogin();
keepRefreshing();
