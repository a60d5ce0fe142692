// The images of the album, or of its trash. They are loaded in pages, when they come into view.

import { isAtLeast, loadJson, loadMe, me } from "./api.js";
import { drawGrid } from "./grid.js";
import { showBanner, showConnectionLost, showPageEnded } from "./news.js";
import { $, cleanText, countText, makeBdi, makeElement } from "./text.js";
import { loadDetails, viewer } from "./viewer.js";

const PAGE_IMAGES = 60; // images in one request
const RETRY_DELAY = 3000; // ms until a lost connection is tried again
const MEMBERS_SHOWN_MAX = 8; // members who are shown by name

/**
 * What the page shows. `total`: number of images that the search finds. `inAlbum`: number of all, a stack as one. `album`: its name.
 * `isLoaded`: whether a first answer has come. `showsTrash`: whether the trash is shown instead of the album.
 */
export const state = { total: 0, inAlbum: 0, album: "", isLoaded: false, membersText: "", showsTrash: false };
/** The loaded pages by number, each `{images, stale}`. */
let pages = new Map();
/** Requests for pages that are not answered yet, by the page's number. */
let requests = new Map();
/** Number of the search. It grows when the search or the album may have changed. Answers to earlier requests are ignored. */
let searchNumber = 0;
/** Why the last search was refused. */
let refusal = "";
/** Timer that runs for a while after a failed request. Until it ends, no pages are requested. */
let retryTimer = 0;

function searchParameters() {
  const parameters = new URLSearchParams({ limit: PAGE_IMAGES, stacks: true });
  const text = $("search-text").value.trim();
  // The server compares the pattern with whole names. A word without wildcards should match any part of a name.
  if (text) parameters.set("name", /[*?[]/.test(text) ? text : `*${text}*`);
  const sort = $("sort-order").value;
  if (sort === "newest") parameters.set("reverse", "true");
  else if (sort) parameters.set("sort", sort);
  return parameters;
}

export const imageAt = (index) => pages.get(Math.floor(index / PAGE_IMAGES))?.images[index % PAGE_IMAGES];

/** Loads a page of the trash, in the form that images of the album have. */
async function requestTrashPage(offset) {
  const reply = await loadJson(`api/trash?offset=${offset}`);
  const noRating = { mean: null, mine: null };
  const images = reply.images.map((image) => ({ ...image, rating: noRating, state: image.local ? "ready" : "missing" }));
  return { ...reply, images, in_album: state.inAlbum };
}

function requestAlbumPage(offset) {
  const parameters = searchParameters();
  parameters.set("offset", offset);
  return loadJson(`api/images?${parameters}`);
}

/** Requests a page, unless it is loaded or already requested. */
export function loadPage(number) {
  const page = pages.get(number);
  if (retryTimer || (page && !page.stale) || requests.has(number)) return requests.get(number);
  const searchOfRequest = searchNumber;
  const request = (state.showsTrash ? requestTrashPage : requestAlbumPage)(number * PAGE_IMAGES)
    .then((reply) => {
      if (searchOfRequest !== searchNumber) return;
      pages.set(number, { images: reply.images, stale: false });
      Object.assign(state, { total: reply.total, inAlbum: reply.stacked ?? reply.in_album, album: reply.album, isLoaded: true });
      showBanner("");
      refusal = "";
    })
    .catch((error) => searchOfRequest === searchNumber && showFailure(error))
    .finally(() => {
      if (searchOfRequest !== searchNumber) return;
      requests.delete(number);
      drawGrid();
    });
  requests.set(number, request);
  return request;
}

/** Loads the page with the image at this index. */
export const loadPageOfImage = (index) => loadPage(Math.floor(index / PAGE_IMAGES));

/** The images from index `first` to `last`. Ends earlier if one cannot be loaded. */
export async function loadImages(first, last) {
  const images = [];
  for (let index = first; index <= last; index++) {
    if (!imageAt(index)) await loadPageOfImage(index);
    const image = imageAt(index);
    if (!image) break;
    images.push(image);
  }
  return images;
}

/** Loads everything shown again, because it may have changed. The old content stays until the answers arrive. */
export function reload() {
  searchNumber += 1;
  requests = new Map();
  for (const page of pages.values()) page.stale = true;
  drawGrid();
  if (!state.isLoaded || state.total === 0) loadPage(0);
  loadMembers();
  if (viewer.isOpen) loadDetails();
}

/** Searches for what the search form says, and forgets all loaded pages. */
export function search() {
  pages = new Map();
  searchNumber += 1;
  requests = new Map();
  scrollTo(0, 0);
  loadPage(0);
}

/** Shows the user's own change at once. The next `reload` loads what the node has. */
export function changeShownImages(images, change) {
  const hashes = new Set(images.map((image) => image.hash));
  for (const page of pages.values()) {
    page.images = page.images.map((image) => (hashes.has(image.hash) ? change(image) : image));
  }
  drawGrid();
}

/** Shows why a request for images failed, and starts to try again if that may help. */
export function showFailure(error) {
  if (error.status === 400) {
    state.total = 0;
    state.isLoaded = true;
    refusal = error.message;
    return;
  }
  retryTimer ||= setTimeout(() => {
    retryTimer = 0;
    loadPage(0);
    drawGrid();
  }, RETRY_DELAY);
  if (error.status === 403) showPageEnded();
  else if (error.status === 0) showConnectionLost();
  else showBanner(`The node of this home does not answer: ${error.message}`);
}

export async function loadMembers() {
  try {
    const [{ members }] = await Promise.all([loadJson("api/members"), loadMe()]);
    const [online, offline] = [members.filter((member) => member.online), members.filter((member) => !member.online)];
    const shownMembers = [...online, ...offline].slice(0, MEMBERS_SHOWN_MAX);
    const items = shownMembers.map((member) => {
      const item = makeElement("li", member.online ? "online" : "");
      const name = cleanText(member.user) + (member.user === me.user ? " (you)" : "");
      item.append(makeBdi(name));
      item.title = `${name}, ${cleanText(member.role)}, ${member.online ? "online" : "offline"}`;
      return item;
    });
    const hiddenCount = members.length - shownMembers.length;
    if (hiddenCount) items.push(makeElement("li", "", `and ${hiddenCount} more`));
    $("members").replaceChildren(...items);
    state.membersText = `${countText(members.length, "member")}, ${online.length} online`;
    drawGrid();
  } catch {
    // The next reload tries again.
  }
}

/** Shows the header: the album's name, how many images and members it has, and what the user may do. */
export function showAlbumHeader() {
  if (!state.isLoaded) return;
  $("album-name").firstChild.textContent = cleanText(state.album);
  document.title = `${cleanText(state.album, 60)} – calotype`;
  const foundText = state.total === state.inAlbum ? "" : `${state.total.toLocaleString("en")} of `;
  const albumText = foundText + countText(state.inAlbum, "image");
  const imagesText = state.showsTrash ? `${countText(state.total, "image")} in the trash` : albumText;
  $("album-summary").textContent = [imagesText, state.membersText].filter(Boolean).join(" · ");
  // Only users who cannot add images see what they may do.
  $("role-text").hidden = !me.may || isAtLeast("contributor");
  $("role-text").textContent = me.why ? cleanText(me.why) : `You ${cleanText(me.may)} here.`;
  $("add-button").hidden = !isAtLeast("contributor") || state.showsTrash;
}

/** What to say if there is no image to show, or an empty text if there are some. */
export function emptyText() {
  if (!state.isLoaded || state.total !== 0 || requests.size) return "";
  if (refusal) return `This cannot be searched for\n${cleanText(refusal)}`;
  if (state.showsTrash) return "The trash is empty\nWhat is removed can be brought back here";
  if (state.inAlbum) return `Nothing is called that\n${countText(state.inAlbum, "image")} in the album`;
  return isAtLeast("contributor") ? "No images yet\nDrop photos here, or choose them with “Add photos”" : "No images yet";
}
