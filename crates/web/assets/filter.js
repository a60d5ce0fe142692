// The dialog for filters. It shows what a recipe does to the chosen images, before anything is added or proposed.

import { loadJson } from "./api.js";
import { addVersions } from "./changes.js";
import { moveNotices } from "./news.js";
import { $, cleanText, imagesText, isHash, makeElement, pictureAddress } from "./text.js";

const SAMPLES_MAX = 3; // number of images that show the effect
const TRY_DELAY = 400; // ms after the last key until the recipe is tried

/**
 * What the open dialog is for. `images`: those to filter. `title` and `buttonLabel`: its texts. `takesMany`: the user may type
 * several recipes, separated by spaces. `onConfirm`: is called with the recipes.
 */
let dialog = { images: [], title: "", buttonLabel: "", takesMany: false, onConfirm: () => {} };
let areFiltersListed = false;
let tryTimer = 0;

/** Opens the dialog to add a filtered version of each image. */
export function openFilter(images) {
  if (!images.length) return;
  openDialog({
    images,
    title: `Filter ${imagesText(images)}`,
    buttonLabel: images.length === 1 ? "Add the version" : `Add ${images.length.toLocaleString("en")} versions`,
    takesMany: false,
    onConfirm: ([recipe]) => addVersions(images, recipe),
  });
}

/** Opens the dialog to propose recipes for an image on the stage. */
export function pickRecipes(image, onConfirm) {
  const [images, title] = [[image], `Propose for ${imagesText([image])}`];
  openDialog({ images, title, buttonLabel: "Let all vote", takesMany: true, onConfirm });
}

async function openDialog(newDialog) {
  dialog = newDialog;
  $("filter-title").textContent = dialog.title;
  $("confirm-filter-button").textContent = dialog.buttonLabel;
  $("recipe-input").placeholder = dialog.takesMany ? "sepia oil:4 grayscale+blur:2" : "sepia+vignette:40";
  $("recipe-input").value = "";
  $("filter-samples").replaceChildren(
    ...dialog.images.slice(0, SAMPLES_MAX).map((image) => {
      const picture = makeElement("img");
      picture.alt = cleanText(image.name);
      if (isHash(image.hash)) picture.src = pictureAddress("small", image);
      return picture;
    }),
  );
  showSamples();
  $("filter-dialog").showModal();
  moveNotices();
  // On a phone, focusing the field would open the keyboard, which covers the pictures.
  if (matchMedia("(hover: hover)").matches) $("recipe-input").focus();
  if (!areFiltersListed) await listFilters();
}

/** Lists all filters as buttons, each with an example that a click puts into the recipe. */
async function listFilters() {
  const { filters } = await loadJson("api/filters");
  areFiltersListed = true;
  $("filter-list").replaceChildren(
    ...filters.map((filter) => {
      const [item, button] = [makeElement("li"), makeElement("button", "", filter.example)];
      button.type = "button";
      button.append(makeElement("small", "", filter.description));
      button.onclick = () => insertExample(filter.example);
      item.append(button);
      return item;
    }),
  );
}

/** Adds an example to the typed recipe if that ends with "+", adds it as a recipe of its own, or replaces what was typed. */
function insertExample(example) {
  const typedText = $("recipe-input").value.trim();
  let textBefore = "";
  if (typedText.endsWith("+")) textBefore = typedText;
  else if (dialog.takesMany && typedText) textBefore = `${typedText} `;
  $("recipe-input").value = textBefore + example;
  showSamples();
}

function typedRecipes() {
  const text = $("recipe-input").value.trim();
  const recipes = dialog.takesMany ? text.split(/\s+/) : [text];
  return recipes.filter(Boolean);
}

/** Shows the effect of the last recipe, or says what is wrong with it. */
function showSamples() {
  const recipe = typedRecipes().at(-1) ?? "";
  $("confirm-filter-button").disabled = !recipe;
  $("recipe-error").textContent = "";
  [...$("filter-samples").children].forEach((picture, index) => {
    const { hash, turn = 0 } = dialog.images[index];
    picture.classList.toggle("loading", !!recipe);
    picture.onload = () => picture.classList.remove("loading");
    picture.onerror = () => {
      picture.classList.remove("loading");
      if (recipe && recipe === typedRecipes().at(-1)) explainFailure(picture, recipe);
    };
    picture.src = recipe ? `filtered/${hash}?${new URLSearchParams({ recipe, ...(turn && { turn }) })}` : pictureAddress("small", { hash, turn });
  });
}

/** Says why a sample could not be loaded. An `img` element does not tell, so its address is requested once more. */
async function explainFailure(picture, recipe) {
  try {
    await loadJson(picture.getAttribute("src"));
  } catch (error) {
    if (recipe !== typedRecipes().at(-1)) return;
    $("recipe-error").textContent = cleanText([error.message, error.hint].filter(Boolean).join("; "));
    $("confirm-filter-button").disabled = error.status === 400;
  }
}

$("recipe-input").oninput = () => {
  clearTimeout(tryTimer);
  tryTimer = setTimeout(showSamples, TRY_DELAY);
};
$("filter-form").onsubmit = () => dialog.onConfirm(typedRecipes());
$("cancel-filter-button").onclick = () => $("filter-dialog").close();
$("filter-dialog").addEventListener("close", moveNotices);
