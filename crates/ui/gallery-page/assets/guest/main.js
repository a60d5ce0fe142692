// The page behind a guest link.

import { knownFailure } from "../core/known_failures.js";
import { recogniseFailuresBy } from "../core/wording.js";
import "./old_browsers.js";
import { ApiError, albumApi, requests } from "../core/api.js";
import { button } from "../core/dom.js";
import { errorText } from "../core/feedback.js";
import { t } from "../core/language.js";
import { onReconnect } from "../core/news.js";
import { GuestPage } from "./page.js";

const page = new GuestPage();

const hasEnded = (/** @type {unknown} */ error) => error instanceof ApiError && [401, 403, 404, 410].includes(error.status);

/** @param {unknown} error */
function showFailure(error) {
  if (error instanceof Error && error.name === "AbortError") return;
  if (hasEnded(error)) return page.say({ icon: "lock", title: t("This link has ended"), text: t("Ask whoever sent it for a new one.") });
  page.say({ icon: "warning", title: t("The album cannot be shown now"), text: errorText(error) }, button({ label: t("Try again"), onClick: show }));
  onReconnect(show, page.signal);
}

async function show() {
  try {
    const { tiles } = await page.showAlbum(albumApi(null), "#");
    const reload = () => tiles.reload().catch((error) => hasEnded(error) && showFailure(error));
    const lookNow = page.keepLooking(reload);
    requests.addEventListener("trouble", lookNow, { signal: page.signal });
    document.addEventListener("photos-added", reload, { signal: page.signal });
  } catch (error) {
    showFailure(error);
  }
}

recogniseFailuresBy(knownFailure);
show();
