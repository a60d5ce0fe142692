// The page of the job service: logging in, choosing files and a filter, and keeping the lists up to date.

import { backgroundFile, markBackground, offerBackgrounds } from './background.js';
import { ask, askForRefresh, byId, eventHandler, findUser, loadJson, logOut, makeElement, pageEvents, reportError, sendRequest, showError } from './common.js';
import { isSong, refreshSongs, uploadSong } from './music.js';
import { readSample, showPreview } from './preview.js';
import { listStyles, markStyle } from './styles.js';
import { uploadPictures } from './uploads.js';
import { showWorkers } from './workers.js';
import { refreshWorkloads } from './workloads.js';

// The pictures and films that wait for Start.
let chosenPictures = [];
// The first of them, if it can have a preview.
let sample = null;
// The size of the picture that was chosen last, as a query for `/filters`, whose examples then suit it.
let sizeQuery = '';
// The style that was last chosen by its picture.
let chosenStyle = null;
// What `/filters` has answered, and the algorithms that the workers offered then.
let filters = [];
let listedAlgorithms = null;

byId('trouble').addEventListener('click', () => showError(''));

byId('enter').addEventListener('submit', eventHandler(async () => {
  // btoa takes only bytes, so encode the text first: names need not be ASCII.
  const bytes = new TextEncoder().encode(`${byId('user').value}:${byId('password').value}`);
  const pair = btoa(String.fromCharCode(...bytes));
  const login = { method: 'POST', headers: { Authorization: `Basic ${pair}` } };
  let answer = await sendRequest('login?ask', login);
  if (answer.status === 204) {
    if (!(await ask(`There is no account ${byId('user').value}. Make it?`, 'Make it', 'Cancel'))) return;
    answer = await sendRequest('login', login);
  }
  const { warning = '' } = await answer.json();
  byId('password').value = '';
  if (!(await findUser())) throw new Error('the browser has not kept the login (allow cookies for this page)');
  Object.assign(byId('password-warning'), { textContent: warning, hidden: !warning });
  askForRefresh();
}));
byId('leave').addEventListener('click', eventHandler(logOut));

// Fills the list of filters. Workers that come and go change it.
async function listFilters() {
  const query = sizeQuery;
  const answer = await loadJson(`filters${query}`);
  if (query !== sizeQuery) return;

  const chosen = byId('filter').value;
  const isExample = !chosen || byId('recipe').value === exampleRecipe();
  filters = answer;
  byId('filter').replaceChildren(...filters.map(filter => makeElement('option', { value: filter.name, textContent: filter.name, title: filter.description })));
  if (filters.some(filter => filter.name === chosen)) byId('filter').value = chosen;
  listStyles(filters.find(filter => filter.name === 'style').choices, recipe => {
    byId('filter').value = 'style';
    chosenStyle = recipe;
    writeRecipe();
  });

  // An example follows the size of the picture. What the user has typed stays, and so does an algorithm whose worker has left.
  const isStillListed = !chosen || byId('filter').value === chosen;
  if (isExample && isStillListed && byId('recipe').value !== exampleRecipe()) writeRecipe();
  else markStyle(byId('recipe').value);
}

const chosenFilter = () => filters.find(filter => filter.name === byId('filter').value);

function exampleRecipe() {
  const { example } = chosenFilter();
  return chosenStyle ? example.replace(/\bstyle:\w+$/, chosenStyle) : example;
}

// Writes the chosen filter's example into the field for the recipe.
function writeRecipe() {
  const filter = chosenFilter();
  byId('recipe').value = exampleRecipe();
  // Only albums have images that a recipe can name.
  const parameters = filter.choices ? 'NAME' : filter.parameters;
  byId('about').textContent = parameters ? `${filter.description}: ${filter.name}:${parameters}` : filter.description;
  tryRecipe();
}

function tryRecipe() {
  markStyle(byId('recipe').value);
  markBackground(byId('recipe').value);
  updatePreview();
}
offerBackgrounds(tryRecipe);
byId('filter').addEventListener('change', () => writeRecipe());
byId('recipe').addEventListener('change', tryRecipe);

const isSameFile = (one, other) => one.name === other.name && one.size === other.size && one.lastModified === other.lastModified;

// Uploads the songs among the files at once. Pictures and films wait for Start, with those that were chosen before.
async function takeFiles(fileList) {
  const files = [...fileList];
  // Without this the browser would report no change when the same file is chosen again.
  byId('files').value = '';

  const pictures = [];
  for (const file of files) {
    if (await isSong(file)) uploadSong(file);
    else pictures.push(file);
  }
  const added = pictures.filter(file => !chosenPictures.some(chosen => isSameFile(chosen, file)));
  await choosePictures([...chosenPictures, ...added]);
}

async function choosePictures(pictures) {
  chosenPictures = pictures;
  byId('clear').hidden = !pictures.length;
  byId('start').textContent = chosenPictures.length > 1 ? `Start ${chosenPictures.length} files` : 'Start';

  // Start waits until the example suits the picture.
  byId('start').disabled = true;
  sample = null;
  updatePreview();
  if (!pictures.length) return;

  const first = await readSample(pictures[0]);
  if (pictures !== chosenPictures) return;
  sizeQuery = first ? `?width=${first.width}&height=${first.height}` : '';
  await listFilters().catch(reportError);
  if (pictures !== chosenPictures) return;

  sample = first;
  byId('start').disabled = false;
  updatePreview();
}
byId('clear').addEventListener('click', () => choosePictures([]));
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

// Tries the filter on the first picture. An algorithm is not tried, since it may keep a worker busy for minutes.
function updatePreview() {
  const recipe = byId('recipe').value;
  showError('');
  byId('no-preview').hidden = !isAlgorithm(recipe);
  showPreview(isAlgorithm(recipe) ? null : sample, recipe);
}

byId('start').addEventListener('click', eventHandler(async () => {
  const files = chosenPictures;
  const order = new FormData();
  order.append('filter', byId('recipe').value);
  order.append('workload_name', files.length > 1 ? `${files.length} files` : files[0].name);
  order.append('files', JSON.stringify(files.map(file => file.name)));
  const background = backgroundFile(byId('recipe').value);
  if (background) order.append('background', background);
  // The files stay chosen if the recipe is refused.
  byId('start').disabled = true;
  const answer = await sendRequest('workloads', { method: 'POST', body: order }).finally(() => (byId('start').disabled = false));
  const { workload_id: id } = await answer.json();
  choosePictures(chosenPictures.filter(file => !files.includes(file)));
  await uploadPictures(id, files);
}));

// Shows the current state. Returns whether any work is going on.
async function refresh() {
  const user = await findUser();
  byId('enter').hidden = Boolean(user);
  if (!user) return false;

  const { workers } = await loadJson('status?ids=false');
  const algorithms = String([...new Set(workers.flatMap(worker => worker.algorithms))].sort());
  if (algorithms !== listedAlgorithms) await listFilters();
  listedAlgorithms = algorithms;
  byId('user-name').textContent = user;
  document.querySelector('main').hidden = byId('account').hidden = false;
  showWorkers(workers);
  return (await Promise.all([refreshWorkloads(), refreshSongs()])).includes(true);
}

// Refreshes the page for ever, one time after the other: often while any work is going on, and at once when that is asked for.
async function keepRefreshing() {
  for (;;) {
    let endPause;
    const pause = new Promise(end => (endPause = end));
    pageEvents.addEventListener('refresh', endPause);
    const isBusy = !document.hidden && await refresh().catch(reportError);
    setTimeout(endPause, isBusy || !byId('lost').hidden ? 500 : 3000);
    await pause;
    pageEvents.removeEventListener('refresh', endPause);
  }
}

document.addEventListener('visibilitychange', askForRefresh);
keepRefreshing();
