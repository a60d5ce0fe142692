// What all scripts of the page need: elements, requests, notices and questions. Texts from users and their files are always set as
// text, never as HTML. All paths are relative to the page, since a proxy may serve it in a folder such as /lab/.

const LOST = 'The service does not answer. Is it running?';

/** Tells the page of `refresh`: something has changed at the service. */
export const pageEvents = new EventTarget();

/**
 * The account that the page shows, once it is known. It never changes: the page ends with its login, and with it all that it holds.
 * @type {string | null}
 */
let user = null;
const loginEnd = new AbortController();
/** Is aborted when the login ends. */
export const loginSignal = loginEnd.signal;
// The login is a cookie, which all tabs share. So they tell each other when it ends.
const otherTabs = new BroadcastChannel(location.pathname);
otherTabs.addEventListener('message', endPage);

/** Returns who is logged in, if anybody is. */
export async function findUser() {
  const answer = user ? { user } : await loadJson('user');
  user ??= answer.user;
  return user;
}

/** @returns {Record<string, string>} With this header the service takes the cookie for changes too, but only if it is this user's. */
export const loginHeaders = () => (user ? { 'Calotype-User': encodeURIComponent(user) } : {});

export async function logOut() {
  await sendRequest('logout', { method: 'DELETE' });
  otherTabs.postMessage('logged out');
  endPage();
}

function endPage() {
  if (loginSignal.aborted) return;
  loginEnd.abort();
  document.body.hidden = true;
  // After `reload`, Firefox would fill the fields in again, also with the chosen files.
  location.replace(location.pathname);
}

/** @param {string} id */
export const byId = id => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Partial<HTMLElementTagNameMap[Name]>} properties
 * @param {(Node | string)[]} content
 * @returns {HTMLElementTagNameMap[Name]}
 */
export function makeElement(name, properties = {}, ...content) {
  const element = Object.assign(document.createElement(name), properties);
  element.append(...content);
  return element;
}

/** The service could not be asked. `#lost` says so for as long as that lasts. */
export class LostService extends Error {}

/**
 * Shows an error. An empty message hides the last one.
 * @param {string} message
 */
export function showError(message) {
  byId('trouble').hidden = !message;
  byId('trouble').textContent = message;
}

/** @param {unknown} error */
export function reportError(error) {
  if (!(error instanceof LostService)) showError(error instanceof Error ? error.message : String(error));
}

/**
 * The text for a refusal.
 * @param {number} status
 * @param {{error?: {message: string, hint: string}} | null} body
 */
export function refusalText(status, body) {
  const { message, hint } = body?.error ?? { message: `the service answered with status ${status}`, hint: '' };
  return hint ? `${message} (${hint})` : message;
}

/**
 * Sends a request with the login. If the service refuses it, throws an error with the service's message.
 * @param {string} path
 * @param {Omit<RequestInit, 'headers'> & {headers?: Record<string, string>}} options
 */
export async function sendRequest(path, options = {}) {
  const headers = { ...options.headers, ...loginHeaders() };
  // After Back, a browser would take earlier answers from its cache without asking.
  const answer = await fetch(path, { ...options, headers, cache: 'no-store' }).catch(() => null);
  options.signal?.throwIfAborted();
  const failure = answer && !answer.ok ? await answer.json().catch(() => null) : null;
  // A proxy answers like this for a service that it cannot reach, and the service for a database.
  if (!answer || answer.status === 502 || answer.status === 504 || (answer.status === 503 && (!failure || !options.method))) {
    byId('lost').textContent = failure?.error ? refusalText(503, failure) : LOST;
    byId('lost').hidden = false;
    throw new LostService(LOST);
  }
  byId('lost').hidden = true;
  if (answer.ok) return answer;
  if (answer.status === 401 && user) endPage();
  throw new Error(refusalText(answer.status, failure));
}

/** @param {string} path */
export const loadJson = async path => (await sendRequest(path)).json();

/**
 * The line that says how far a song or a workload is, and what holds it up.
 * @param {{waiting_for: string | null, retrying_after: string | null}} work
 * @param {unknown[]} facts Those that are empty or false are left out.
 */
export function statusLine({ waiting_for: worker, retrying_after: error }, facts) {
  return [...facts, worker && `waiting for ${worker}`, error && `will try again: ${error}`].filter(Boolean).join(' · ');
}

/** Has the page show the current state. */
export const askForRefresh = () => pageEvents.dispatchEvent(new Event('refresh'));

/**
 * Makes an event handler that shows the errors of `work`.
 * @param {(event?: Event) => unknown} work
 */
export const eventHandler = work => async (/** @type {Event | undefined} */ event = undefined) => {
  event?.preventDefault();
  showError('');
  try {
    await work(event);
  } catch (error) {
    reportError(error);
  }
};

/**
 * A button that sends a request. With a question, it asks that first.
 * @param {string} text
 * @param {string} method
 * @param {string} path
 */
export function requestButton(text, method, path, question = '') {
  const button = makeElement('button', { textContent: text });
  button.addEventListener('click', eventHandler(async () => {
    if (question && !(await ask(question))) return;
    await sendRequest(path, { method });
    askForRefresh();
  }));
  return button;
}

/**
 * Asks a question; by default whether something is to be removed.
 * @param {string} question
 * @returns {Promise<boolean>}
 */
export function ask(question, yes = 'Remove', no = 'Keep it') {
  const dialog = /** @type {HTMLDialogElement} */ (byId('ask'));
  byId('question').textContent = question;
  byId('remove').textContent = yes;
  byId('keep').textContent = no;
  dialog.returnValue = '';
  byId('keep').onclick = () => dialog.close();
  byId('remove').onclick = () => dialog.close('remove');
  dialog.showModal();
  return new Promise(answer => dialog.addEventListener('close', () => answer(dialog.returnValue === 'remove'), { once: true }));
}
