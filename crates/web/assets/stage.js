// The stage: one picture for all members who are here. They propose recipes for it and vote on them.

import { isAtLeast, loadJson, me, requestChange } from "./api.js";
import { showError } from "./changes.js";
import { pickRecipes } from "./filter.js";
import { showNotice } from "./news.js";
import { drawResult } from "./stage_canvas.js";
import { $, cleanText, countText, isHash, makeBdi, makeElement } from "./text.js";

const CLOCK_INTERVAL = 250; // ms between two updates of the clock
const VOTE_TIME = 30000; // ms for which members can vote

/** The state of the stage as `api/stage` tells it. `image` is null while no picture is on the stage. */
let stage = null;
/** The image whose file came while it was on the stage. Until then its small picture stood there, which does not play. */
let arrivedHash = "";
/** By how many ms this device's clock is behind that of the gallery's machine, which sets the deadlines. */
let clockDelay = 0;
let isLoading = false;
/** Whether news arrived while the stage was being loaded, so that it must be loaded once more. */
let mustLoadAgain = false;

/** Loads the state of the stage and shows it. */
export async function loadStage() {
  if (isLoading) {
    mustLoadAgain = true;
    return;
  }
  isLoading = true;
  try {
    do {
      mustLoadAgain = false;
      const newStage = await loadJson("api/stage");
      clockDelay = new Date(newStage.now) - Date.now();
      showStage(newStage);
    } while (mustLoadAgain);
  } catch {
    // The next news loads the stage again.
  }
  isLoading = false;
}

/** The text for each kind of event: who did it (or nobody), and what. */
const EVENT_TEXTS = {
  "stage-opened": (event) => [event.user, `put ${event.name} on the stage`],
  "stage-asked": (event) => [event.user, "asks for the right to propose"],
  "stage-turn": (event) => (event.user ? [event.user, "may propose"] : ["", "nobody has the right to propose"]),
  "stage-proposed": (event) => [event.user, `proposes ${event.recipes.join(", ")}`],
  "stage-voted": (event) => [event.user, `votes for ${event.recipe}`],
  "stage-decided": (event) => [
    "",
    event.winner ? `${event.winner} won with ${countText(event.votes, "vote")}` : "the vote ended, and nobody had voted",
  ],
  "stage-kept": (event) => [event.user, `kept the result as ${event.name}`],
  "stage-closed": (event) => (event.user ? [event.user, "closed the stage"] : ["", "the stage closed by itself"]),
  "stage-coordinator": (event) => [event.user, "counts the votes now"],
  "stage-dropped": () => ["", "what happened while this device was cut off does not count"],
};

function showStage(newStage) {
  const wasEmpty = stage && !stage.image;
  stage = newStage;
  $("stage").hidden = !stage.image;
  if (!stage.image) return;
  showPicture();
  showProposals();
  showTurn();
  showEvents();
  if (wasEmpty) showNotice(`${cleanText(stage.image, 60)} is on the stage`);
  updateClock();
}

/** Shows the image with this hash anew if it is on the stage: its file is here now. */
export function showArrived(hash) {
  if (!stage?.image || stage.hash !== hash) return;
  arrivedHash = hash;
  showPicture();
}

/** Shows the picture on the stage, with the recipe that won last. */
function showPicture() {
  const { image, hash, style: recipe } = stage;
  $("stage-image-name").textContent = cleanText(image);
  // With another address the browser asks for the picture again.
  const original = hash === arrivedHash ? `large/${hash}?arrived` : `large/${hash}`;
  const source = recipe ? `filtered/${hash}?${new URLSearchParams({ recipe, moves: true })}` : original;
  if (isHash(hash) && $("stage-picture").getAttribute("src") !== source) $("stage-picture").src = source;
  $("stage-picture").alt = recipe ? `${cleanText(image)}, ${cleanText(recipe)}` : cleanText(image);
  $("stage-recipe").textContent = recipe ? cleanText(recipe) : "as it is";
  drawResult(stage);
}

/** Shows whose turn it is to propose, and the buttons that the user may press now. */
function showTurn() {
  const { performer, queue, result } = stage;
  const isVoting = !!stage.round?.deadline;
  const isOwnTurn = performer === me.user;
  const mayPropose = isOwnTurn || (!performer && !isVoting);
  $("ask-turn-button").hidden = isOwnTurn || queue.includes(me.user) || !isAtLeast("viewer");
  $("propose-button").hidden = !mayPropose || !isAtLeast("viewer");
  $("keep-button").hidden = isVoting || !stage.style || !!result || !isAtLeast("contributor");
  const queueText = queue.length ? `, then ${queue.map((user) => cleanText(user, 24)).join(", ")}` : "";
  const performerText = performer ? `${cleanText(performer, 24)} may propose` : "Whoever asks may propose";
  const turnText = (isOwnTurn ? "You may propose" : performerText) + queueText;
  $("stage-turn").textContent = result ? `Kept as ${cleanText(result, 60)}` : isVoting ? "" : turnText;
}

function showEvents() {
  const shownEvents = stage.events.filter((event) => EVENT_TEXTS[event.kind]);
  const lines = shownEvents.map((event) => {
    const [user, text] = EVENT_TEXTS[event.kind](event);
    const line = makeElement("li");
    if (user) line.append(makeBdi(cleanText(user, 24)), " ");
    line.append(cleanText(text, 200));
    return line;
  });
  // If the list is scrolled to its end, it stays there.
  const list = $("stage-events");
  const isAtEnd = list.scrollTop + list.clientHeight >= list.scrollHeight - 4;
  list.replaceChildren(...lines);
  if (isAtEnd) list.scrollTop = list.scrollHeight;
}

/** Shows the proposed recipes. Those that were shown before keep their element, and so the focus. */
function showProposals() {
  const { round } = stage;
  const recipes = round?.proposed ?? [];
  const oldItems = new Map([...$("proposals").children].map((item) => [item.recipe, item]));
  const items = recipes.map((recipe) => {
    const item = oldItems.get(recipe) ?? makeProposal(recipe, stage.hash);
    const votes = round.ballots[recipe] ?? 0;
    const isOwnVote = round.mine === recipe;
    const hasWon = round.winner === recipe;
    const note = hasWon ? "won" : isOwnVote ? "yours" : "";
    item.votes.textContent = [countText(votes, "vote"), note].filter(Boolean).join(" · ");
    item.button.setAttribute("aria-pressed", isOwnVote);
    item.button.disabled = !round.deadline || !isAtLeast("viewer");
    item.classList.toggle("won", hasWon);
    return item;
  });
  const isSameList = items.length === oldItems.size && items.every((item, index) => $("proposals").children[index] === item);
  if (!isSameList) $("proposals").replaceChildren(...items);
}

/** A button that votes for a recipe, with the picture that the recipe makes. */
function makeProposal(recipe, hash) {
  const [item, button, picture] = [makeElement("li"), makeElement("button", "proposal"), makeElement("img")];
  picture.alt = "";
  if (isHash(hash)) picture.src = `filtered/${hash}?${new URLSearchParams({ recipe })}`;
  item.votes = makeElement("small");
  item.recipe = recipe;
  item.button = button;
  button.append(picture, makeElement("span", "", cleanText(recipe, 80)), item.votes);
  button.onclick = () => changeStage({ vote: { recipe } });
  item.append(button);
  return item;
}

let clockTimer = 0;
/** Shows how long members can still vote. */
function updateClock() {
  clearTimeout(clockTimer);
  const deadline = stage?.round?.deadline;
  $("vote-clock").hidden = !deadline;
  if (!deadline) return;
  const seconds = Math.max(0, Math.ceil((new Date(deadline) - Date.now() - clockDelay) / 1000));
  const timeText = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
  $("vote-clock").textContent = seconds ? `Vote: ${timeText} left` : "Counting…";
  clockTimer = setTimeout(updateClock, CLOCK_INTERVAL);
}

/** Asks for a change of the stage. `act` is one of the acts of the command `stage`, as JSON. */
async function changeStage(act) {
  try {
    showStage(await requestChange({ do: "stage", act }));
  } catch (error) {
    showError(error, "Not done");
  }
}

export function openStage(image) {
  if (image.media?.startsWith("video/")) showNotice("Making a clip of the video…");
  changeStage({ open: { name: image.name } });
}

$("ask-turn-button").onclick = () => changeStage("ask");
$("propose-button").onclick = () => {
  const image = { name: stage.image, hash: stage.hash };
  pickRecipes(image, (recipes) => changeStage({ propose: { recipes, vote_ms: VOTE_TIME } }));
};
$("keep-button").onclick = () => changeStage({ keep: { new_name: null } });
$("close-stage-button").onclick = () => changeStage("close");
