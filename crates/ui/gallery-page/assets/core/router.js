// The page's address (the part after `#`), and its entries in the browser's history. No other module may change the history.
//
// Each thing that Back should close, such as a dialog, is a *layer*. It has an entry of its own, above the entry of the address.
// When a layer closes in another way, the page goes back by itself, so that no dead entry stays. A browser does that only after a
// while, and a new entry in that time would get lost. So all changes wait their turn in `settle`.

/**
 * @typedef {object} Entry What an entry's state says about layers.
 * @property {number} [group] The same for the entry of an address and for those of its layers.
 * @property {number} depth How many entries it is above that of the address.
 */

/** After this time, the page stops waiting for a browser that does not go back. */
const TRAVEL_MAX_MS = 5000;

/** @returns {Entry} */
const currentEntry = () => ({ group: history.state?.group, depth: history.state?.depth ?? 0 });

/** The open layers, the uppermost last. @type {{close: () => unknown}[]} */
const layers = [];
/** Changes of the address that wait until the browser is at the entry of the address. @type {(() => void)[]} */
const steps = [];
let entry = currentEntry();
/** The address of the current group. The viewer changes it under an open panel, and the entries below then have an older one. */
let groupAddress = location.href;
/** The address of which the listeners of `hashchange` have heard last. */
let announcedAddress = location.href;
/** Set while the browser goes back at the page's wish. @type {ReturnType<typeof setTimeout> | null} */
let travelTimer = null;
/** The entry to which the page has last asked to go back from a layer. @type {Entry | null} */
let destination = null;

/** The parts of the address, as `["album", ID, "trash"]`. */
export const addressParts = () => location.hash.split("/").slice(1).filter(Boolean);

/** @param {number} count */
function travelBack(count) {
  destination = count <= entry.depth ? { group: entry.group, depth: entry.depth - count } : null;
  travelTimer = setTimeout(() => {
    travelTimer = null;
    entry = { depth: 0 };
    settle();
  }, TRAVEL_MAX_MS);
  history.go(-count);
}

function pushLayerEntry() {
  const group = entry.group ?? Math.random();
  if (entry.depth === 0) history.replaceState({ ...history.state, group }, "");

  entry = { group, depth: entry.depth + 1 };
  history.pushState({ ...history.state, ...entry }, "");
}

/** Carries out the waiting steps, and then gives each open layer one entry. */
function settle() {
  while (travelTimer === null) {
    const wantedDepth = steps.length > 0 ? 0 : layers.length;

    if (entry.depth > wantedDepth) travelBack(entry.depth - wantedDepth);
    else if (steps.length > 0) steps.shift()?.();
    else if (entry.depth < wantedDepth) pushLayerEntry();
    else return;
  }
}

/** @type {(hash: string, replace: boolean) => void} */
function setAddress(hash, replace) {
  if (hash === location.hash) return;

  if (!replace) entry = { depth: 0 };
  history[replace ? "replaceState" : "pushState"](entry, "", hash);
  groupAddress = location.href;

  // Later, so that the caller is not called back before it has finished.
  queueMicrotask(() => dispatchEvent(new HashChangeEvent("hashchange")));
}

/**
 * Goes to an address such as `#/albums`. Listeners of `hashchange` hear of it, also if it replaces the one in the history. If a layer
 * is open or has just closed, `location` changes only a moment later.
 * @param {string} hash
 * @param {{replace?: boolean}} [options]
 */
export function go(hash, { replace = false } = {}) {
  const isIdle = travelTimer === null;
  if (isIdle && (replace || hash === location.hash)) return setAddress(hash, true);

  // The open layers belong to the address that is left.
  if (!replace) layers.length = 0;
  steps.push(() => setAddress(hash, replace));
  settle();
}

/** Goes back to the address before this one, whatever layers are open. */
export function goBack() {
  layers.length = 0;
  steps.push(() => travelBack(1));
  settle();
}

/**
 * Lets Back close something, while it is the uppermost thing that is open.
 * @param {() => unknown} close
 * @returns {(isOpen: boolean) => void} Call this whenever the thing opens or closes. Saying the same twice does no harm.
 */
export function closedByBack(close) {
  const layer = { close };

  return (isOpen) => {
    if (isOpen === layers.includes(layer)) return;
    if (isOpen) layers.push(layer);
    else layers.splice(layers.indexOf(layer), 1);

    // Later, so that a dialog which a menu opens can take over the menu's entry.
    queueMicrotask(settle);
  };
}

addEventListener("popstate", () => {
  const before = entry;
  entry = currentEntry();

  const wasTravelling = travelTimer !== null;
  const hasArrived = destination !== null && entry.group === destination.group && entry.depth === destination.depth;
  const isByUser = !wasTravelling || (destination !== null && !hasArrived);
  if (travelTimer !== null) clearTimeout(travelTimer);
  travelTimer = null;

  // If the user has entered another address meanwhile, the browser may still arrive at the destination, and must then go on.
  if (hasArrived || !wasTravelling) destination = null;
  if (hasArrived && entry.group !== before.group) {
    const { hash } = new URL(groupAddress);
    groupAddress = location.href;
    steps.unshift(() => setAddress(hash, false));
    return settle();
  }

  const isSameGroup = entry.group !== undefined && entry.group === before.group;

  if (!isSameGroup) groupAddress = location.href;
  else if (location.href !== groupAddress) history.replaceState(history.state, "", groupAddress);

  if (isByUser && isSameGroup) for (const layer of layers.splice(entry.depth).reverse()) layer.close();
  else if (isByUser) layers.length = 0;
  settle();
});

// The browser also reports an older address that was corrected above. Views must not hear of that.
addEventListener("hashchange", (event) => {
  if (event.isTrusted && location.href === announcedAddress) event.stopImmediatePropagation();
  announcedAddress = location.href;
}, { capture: true });

// If the browser followed a link by itself, it would leave the entries of the layers behind.
addEventListener("click", (event) => {
  const hasModifier = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
  const link = event.target instanceof Element && event.target.closest("a[href^='#']");
  if (!link || hasModifier || event.defaultPrevented || (entry.depth === 0 && travelTimer === null)) return;

  event.preventDefault();
  go(link.getAttribute("href") ?? "");
});

// A reload closes all layers, but their entries are still there.
queueMicrotask(settle);
