// The page of a published album: a guest's page that reads sealed files from a web space, with the key after the link's `#`.

import "../guest/old_browsers.js";
import { button, fill, h } from "../core/dom.js";
import { errorText, showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { recall } from "../core/memory.js";
import { sources } from "../core/sources.js";
import { clean } from "../core/text.js";
import { GuestPage } from "../guest/page.js";
import { tool } from "../guest/tools.js";
import { Edition } from "./edition.js";
import { filmSource, startWorker } from "./films.js";
import { describeForHomeScreen } from "./home_screen.js";
import { keepPage } from "./kept.js";
import { Keys } from "./keys.js";
import { pictureSources } from "./pictures.js";
import { Problem, kindOf } from "./problems.js";
import { PublishedApi } from "./routes.js";
import { Space } from "./space.js";

/** What follows the key does no harm: a full stop that was copied along, or what an app has appended. */
const keyInAddress = () => location.hash.match(/^#([0-9a-f]{32})/i)?.[1];

const page = new GuestPage();
const linkKey = keyInAddress();

/** @param {string} complaint About the last attempt. */
function askPassword(complaint) {
  const input = h("input", { type: "password", required: true, autocomplete: "current-password" });
  const open = button({ label: t("Open the album"), kind: "primary", submits: true });
  const submit = (/** @type {Event} */ event) => {
    event.preventDefault();
    open.replaceWith(h("progress", { "aria-label": t("Open the album") }));
    input.disabled = true;
    show(input.value);
  };
  const fields = [h("label", { class: "field" }, t("Password"), input), h("p", { class: "problem", role: "alert" }, complaint)];
  const words = { icon: "lock", title: t("This album has a password"), text: t("Whoever sent you the link knows it.") };
  page.say(words, h("form", { class: "column", on: { submit } }, fields, open));
}

/** Whether this browser has answered the link. answers/outbox.js writes this key. */
const hasAnswered = () => Boolean(recall(`answers.${new URL(".", location.href).pathname}`));

/** @param {Keys} keys */
const loadAnswers = async (keys) => (await import("../answers/main.js").catch(() => null))?.start(keys);

/** @param {string} text @param {Keys} keys */
async function showEnd(text, keys) {
  const receipts = h("div");
  page.say({ icon: "lock", title: t("This link has ended"), text }, receipts);
  if (hasAnswered()) fill(receipts, (await loadAnswers(keys))?.afterEnd(page));
}

/** @param {unknown} error @param {Keys} keys */
function showFailure(error, keys) {
  const [kind, text] = [kindOf(error), errorText(error)];
  if (kind === "ended") return showEnd(text, keys);
  if (kind === "cut" || kind === "key" || kind === "http") return page.say({ icon: "link", title: t("This link does not work"), text });
  const again = () => location.reload();
  page.say({ icon: "warning", title: t("The album cannot be shown now"), text }, button({ label: t("Try again"), onClick: again }));
  addEventListener("online", again);
}

/** The newest edition, with its first photos loaded. @param {Space} space */
async function firstEdition(space) {
  const load = async () => {
    const edition = new Edition(space, await space.root());
    await edition.range(0, 1);
    return edition;
  };
  // An update may come between the root and its first part.
  return load().catch((error) => (kindOf(error) === "missing" ? load() : Promise.reject(error)));
}

/** @param {PublishedApi} api @param {Space} space */
function saveAllButton(api, space) {
  const save = async () => {
    const { saveAll } = await import("./save_all.js");
    await saveAll(api.edition, space);
  };

  return tool({ label: t("Save all"), icon: "download", onClick: () => save().catch(showError) });
}

async function prepareForOffline() {
  if (!(await startWorker())) return;

  keepPage();
  // Only what the page has loaded is kept, and the search is otherwise loaded at its first use.
  await import("../search/search.js");
}

/** @param {Keys} keys */
async function showAlbum(keys) {
  const space = new Space(keys);
  const api = new PublishedApi(await firstEdition(space));
  const answers = api.edition.root.answers || hasAnswered() ? await loadAnswers(keys) : null;
  answers?.extend(api);
  Object.assign(sources, pictureSources(api, space), { film: filmSource(api, space) });
  const shown = page.showAlbum(api, `#${linkKey}`);
  const note = h("p", { class: "album-standing", role: "status" });

  async function showHead() {
    const [{ head }, { album, description }] = [await shown, api.edition.root];
    document.title = clean(album);
    fill(head.title, album);
    fill(head.about, description);
    fill(note, space.rootProblem?.message);
  }

  async function update() {
    const root = await space.root();
    if (root !== api.edition.root) {
      api.edition = new Edition(space, root);
      await (await shown).tiles.reload().catch(showError);
    }
    await showHead();
  }

  /** @type {Promise<void> | null} */
  let updating = null;
  const look = () => (updating ??= update().catch((error) => showFailure(error, keys)).finally(() => (updating = null)));
  const { signal } = page;
  space.onProblem = async (problem, { isList, isNew }) => {
    const { edition } = api;
    // What an update has deleted is not missed.
    if (isNew) await look();
    // Where a list is missing the screen is blank, so that is said for as long as it is tried.
    if (edition === api.edition && !signal.aborted && (isNew || isList)) showError(problem);
  };
  page.keepLooking(look);
  const { head, settled } = await shown;
  head.notes.append(note);
  head.tools.prepend(saveAllButton(api, space));
  answers?.show(head, page);
  await showHead();
  describeForHomeScreen(api.edition.root.album, String(linkKey));
  settled.then(prepareForOffline).catch(() => {});
}

async function show(password = "") {
  const keys = new Keys(linkKey ?? "", password);
  try {
    if (!isSecureContext || location.protocol === "file:") throw new Problem("http");
    if (!linkKey) throw new Problem("cut");
    await showAlbum(keys);
  } catch (error) {
    if (kindOf(error) === "password") askPassword(password && errorText(error));
    else showFailure(error, keys);
  }
}

// A browser does not load the page anew when the whole link is pasted over a cut one.
addEventListener("hashchange", () => keyInAddress() === linkKey || location.reload());
document.querySelector(".unless-started")?.remove();
show();
