// A guest's page: the timeline and the viewer of one album, without the navigation.

import { ApiError, albumApi, requests } from "../core/api.js";
import { button, fill, h, icon } from "../core/dom.js";
import { errorText } from "../core/feedback.js";
import { onReconnect } from "../core/news.js";
import { addressParts } from "../core/router.js";
import { clean } from "../core/text.js";
import { bannerSlot } from "../core/tray.js";
import { showTimeline } from "../timeline/timeline.js";

const LOOK_AGAIN = 30_000; // ms; a guest gets no news

const api = albumApi(null);
const main = /** @type {HTMLElement} */ (document.querySelector("main"));
let leave = new AbortController();

const hasEnded = (/** @type {unknown} */ error) => error instanceof ApiError && [401, 403, 404, 410].includes(error.status);

/** Takes the album off the screen, and says why. @param {unknown} error */
function showFailure(error) {
  leave.abort();
  leave = new AbortController();
  const state = hasEnded(error)
    ? [icon("lock"), h("h1", null, "This link has ended"), h("p", null, "Ask whoever sent it for a new one.")]
    : [icon("warning"), h("h1", null, "The album cannot be shown now"), h("p", null, errorText(error)), button({ label: "Try again", onClick: show })];
  fill(main, h("div", { class: "empty" }, state));
  // The page's own words say what the banner would.
  bannerSlot.hidden = true;
  if (!hasEnded(error)) onReconnect(show, leave.signal);
}

async function show() {
  leave.abort();
  const { signal } = (leave = new AbortController());
  const root = h("div", { class: "view" });
  fill(main, root);
  bannerSlot.hidden = false;
  try {
    const me = await api.get("api/me");
    document.title = clean(me.album);
    const { tiles, navigate } = await showTimeline(root, { api, me, parts: addressParts(), signal }, "#");
    addEventListener("hashchange", () => navigate(addressParts()), { signal });
    let isAsking = false;
    const lookAgain = async () => {
      if (isAsking || document.hidden || signal.aborted) return;
      isAsking = true;
      await tiles.reload().catch((error) => hasEnded(error) && showFailure(error));
      isAsking = false;
    };
    const timer = setInterval(lookAgain, LOOK_AGAIN);
    signal.addEventListener("abort", () => clearInterval(timer));
    requests.addEventListener("trouble", lookAgain, { signal });
    for (const type of ["visibilitychange", "photos-added"]) document.addEventListener(type, lookAgain, { signal });
  } catch (error) {
    if (!signal.aborted) showFailure(error);
  }
}

show();
