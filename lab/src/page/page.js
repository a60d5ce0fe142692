// The page of the job service: logging in, choosing files and a filter, and keeping the lists up to date.

import { backgroundFile, markBackground, offerBackgrounds, previewWithBackground } from './background.js';
import { askForRefresh, byId, eventHandler, loadJson, makeElement, pageEvents, reportError, sendRequest, showError } from './common.js';
import { isSong, refreshSongs, uploadSong } from './music.js';
import { listStyles, markStyle } from './styles.js';
import { uploadPictures } from './uploads.js';
import { showWorkers } from './workers.js';
import { refreshWorkloads } from './workloads.js';

// Longest side of the picture that is sent for a preview, in pixels.
const PREVIEW_SIDE = 640;
// The pictures and films that wait for Start.
let chosenPictures = [];
// The number of the last preview, so that the answer to an older one is not shown.
let lastPreview = 0;
// What `/filters` has answered, and the algorithms that the workers offered then.
let filters = [];
let listedAlgorithms = null;

byId('trouble').addEventListener('click', () => showError(''));
pageEvents.addEventListener('logout', showLogin);

// Shows the login form.
function showLogin() {
  sessionStorage.removeItem('token');
  byId('enter').hidden = false;
  document.querySelector('main').hidden = byId('leave').hidden = true;
  byId('workers').textContent = '';
  byId('uploads').replaceChildren();
}

byId('enter').addEventListener('submit', eventHandler(async () => {
  // btoa takes only bytes, so encode the text first: names need not be ASCII.
  const bytes = new TextEncoder().encode(`${byId('user').value}:${byId('password').value}`);
  const pair = btoa(String.fromCharCode(...bytes));
  const answer = await sendRequest('login', { method: 'POST', headers: { Authorization: `Basic ${pair}` } });
  sessionStorage.setItem('token', (await answer.json()).token);
  byId('password').value = '';
  askForRefresh();
}));

byId('leave').addEventListener('click', eventHandler(async () => {
  await sendRequest('logout', { method: 'DELETE' });
  showLogin();
}));

// Fills the list of filters. Workers that come and go change it.
async function listFilters() {
  const chosen = byId('filter').value;
  filters = await loadJson('filters');
  byId('filter').replaceChildren(...filters.map(filter => makeElement('option', { value: filter.name, textContent: filter.name, title: filter.description })));
  if (filters.some(filter => filter.name === chosen)) byId('filter').value = chosen;
  listStyles(filters.find(filter => filter.name === 'style').choices, recipe => {
    byId('filter').value = 'style';
    writeRecipe(recipe);
  });
  if (chosen) markStyle(byId('recipe').value);
  else writeRecipe();
}

// Writes a recipe into its field: this one, or the chosen filter's example.
function writeRecipe(recipe) {
  const filter = filters.find(filter => filter.name === byId('filter').value);
  byId('recipe').value = recipe ?? filter.example;
  // Only albums have images that a recipe can name.
  const parameters = filter.choices ? 'NAME' : filter.parameters;
  byId('about').textContent = parameters ? `${filter.description}: ${filter.name}:${parameters}` : filter.description;
  tryRecipe();
}

function tryRecipe() {
  markStyle(byId('recipe').value);
  markBackground(byId('recipe').value);
  showPreview();
}
offerBackgrounds(tryRecipe);
byId('filter').addEventListener('change', () => writeRecipe());
byId('recipe').addEventListener('change', tryRecipe);

// Uploads the songs among the files at once. Pictures and films wait for Start.
async function takeFiles(files) {
  const pictures = [];
  for (const file of [...files]) {
    if (await isSong(file)) uploadSong(file);
    else pictures.push(file);
  }
  chosenPictures = pictures;
  // Without this the browser would report no change when the same song is chosen again.
  if (!chosenPictures.length) byId('files').value = '';
  byId('start').disabled = !chosenPictures.length;
  byId('start').textContent = chosenPictures.length > 1 ? `Start ${chosenPictures.length} files` : 'Start';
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

// Whether a recipe names an algorithm. A filter comes before an algorithm of the same name, in the list as at the service.
function isAlgorithm(recipe) {
  const name = recipe.split(':')[0].trim().toLowerCase();
  return name === 'algorithm' || Boolean(filters.find(filter => filter.name === name)?.algorithm);
}

// Tries the filter on a small copy of the first picture. An algorithm is not tried, since it may keep a worker busy for minutes.
const showPreview = eventHandler(async () => {
  const hasPreview = !isAlgorithm(byId('recipe').value);
  byId('no-preview').hidden = hasPreview;
  byId('look').hidden = !chosenPictures.length || !hasPreview;
  const number = ++lastPreview;
  if (byId('look').hidden) return;
  const picture = await createImageBitmap(chosenPictures[0]).catch(() => null);
  if (number !== lastPreview) return;
  if (!picture) {
    byId('look').hidden = true;
    return;
  }
  const scale = Math.min(1, PREVIEW_SIDE / Math.max(picture.width, picture.height));
  const canvas = makeElement('canvas', { width: Math.max(1, picture.width * scale), height: Math.max(1, picture.height * scale) });
  canvas.getContext('2d').drawImage(picture, 0, 0, canvas.width, canvas.height);
  const small = await new Promise(done => canvas.toBlob(done, 'image/png'));
  // The recipe may name an algorithm by now.
  if (number !== lastPreview) return;
  showImage(byId('before'), small);
  byId('after').classList.add('old');
  byId('told').textContent = 'making a preview …';
  try {
    const makePreview = async recipe => (await sendRequest(`preview?filter=${encodeURIComponent(recipe)}`, { method: 'POST', body: small })).blob();
    const preview = await previewWithBackground(byId('recipe').value, makePreview);
    if (number !== lastPreview) return;
    if (preview) showImage(byId('after'), preview);
    else byId('look').hidden = true;
  } catch (error) {
    if (number === lastPreview) throw error;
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
  const order = new FormData();
  order.append('filter', byId('recipe').value);
  order.append('workload_name', files.length > 1 ? `${files.length} files` : files[0].name);
  const background = backgroundFile(byId('recipe').value);
  if (background) order.append('background', background);
  // The files stay chosen if the recipe is refused.
  byId('start').disabled = true;
  const answer = await sendRequest('workloads', { method: 'POST', body: order }).finally(() => (byId('start').disabled = false));
  const { workload_id: id } = await answer.json();
  takeFiles([]);
  await uploadPictures(id, files);
}));

// Shows the current state. Returns whether any work is going on.
async function refresh() {
  const { workers } = await loadJson('status?ids=false');
  const algorithms = String([...new Set(workers.flatMap(worker => worker.algorithms))].sort());
  if (algorithms !== listedAlgorithms) await listFilters();
  listedAlgorithms = algorithms;
  if (!sessionStorage.getItem('token')) return false;
  byId('enter').hidden = true;
  document.querySelector('main').hidden = byId('leave').hidden = false;
  showWorkers(workers);
  return (await Promise.all([refreshWorkloads(), refreshSongs()])).includes(true);
}

// Refreshes the page for ever, one time after the other: often while any work is going on, and at once when that is asked for.
async function keepRefreshing() {
  for (;;) {
    let endPause;
    const pause = new Promise(end => (endPause = end));
    pageEvents.addEventListener('refresh', endPause);
    let isBusy = false;
    if (!document.hidden && sessionStorage.getItem('token')) isBusy = await refresh().catch(reportError);
    else if (!byId('lost').hidden) await sendRequest('healthz').catch(reportError);
    setTimeout(endPause, isBusy || !byId('lost').hidden ? 500 : 3000);
    await pause;
    pageEvents.removeEventListener('refresh', endPause);
  }
}

document.addEventListener('visibilitychange', askForRefresh);
if (!sessionStorage.getItem('token')) showLogin();
keepRefreshing();
