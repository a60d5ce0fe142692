// Shows one image large, with its details.

import { imageAt, loadPageOfImage, state } from "./album.js";
import { isAtLeast, loadJson, mayRemove } from "./api.js";
import { download, rate, remove } from "./changes.js";
import { openFilter } from "./filter.js";
import { focusTile, missingText } from "./grid.js";
import { moveNotices } from "./news.js";
import { openStage } from "./stage.js";
import { addStars } from "./stars.js";
import { $, cleanText, countText, dateText, isHash, makeBdi, makeElement, pictureAddress, shownSize, sizeText, verifiedMark } from "./text.js";

const WORDS_MAX = 2000; // characters of a caption or a comment
const PART_NAMES = { top: "the photo", raw: "RAW", film: "film of the Live Photo", version: "version" };

export const viewer = {
  isOpen: false,
  /** The position in the list from which Next and Previous go on. The image shown may be a source or version of the one there. */
  index: 0,
  image: null,

  /** Shows the image at this index of the grid. */
  async show(index) {
    if (index < 0 || index >= state.total) return;
    await loadPageOfImage(index);
    const image = imageAt(index);
    if (!image) return;
    this.index = index;
    this.showImage(image);
  },

  showImage(image) {
    if (!this.isOpen) {
      this.isOpen = true;
      // So that the browser's back button closes the viewer.
      history.pushState({ viewer: true }, "");
      document.body.classList.add("no-scroll");
      $("viewer").showModal();
      moveNotices();
      $("viewer-main").focus();
    }
    if (this.image?.hash !== image.hash) {
      $("viewer").scrollTop = 0;
      $("details").scrollTop = 0;
    }
    this.image = image;
    this.showPicture(image);
    showDetails({ image, source: undefined, versions: [], others: [], ratings: [] });
    $("previous-button").disabled = this.index === 0;
    $("next-button").disabled = this.index === state.total - 1;
    loadDetails();
  },

  /** Shows the small picture at once and replaces it by the large one when that is loaded. */
  showPicture(image) {
    hideComparison();
    const picture = $("viewer-picture");
    picture.removeAttribute("src");
    picture.alt = `${cleanText(image.name)} by ${cleanText(image.author)}`;
    $("missing-text").hidden = true;
    if (!isHash(image.hash)) return;
    picture.onerror = () => {
      picture.removeAttribute("src");
      $("missing-text").textContent = missingText(image);
      $("missing-text").hidden = false;
    };
    picture.onload = () => ($("missing-text").hidden = true);
    picture.src = pictureAddress("small", image);
    const [largePicture, turn] = [new Image(), image.turn];
    largePicture.onload = () => {
      // The user may have gone on to another image meanwhile.
      if (this.image?.hash === image.hash && this.image.turn === turn) picture.src = largePicture.src;
    };
    largePicture.src = pictureAddress("large", image);
  },

  /** Removes the image and shows the one that followed it. */
  async remove() {
    const image = this.image;
    image.isRemoved = true; // so its details are not loaded any more
    image.isRemoved = await remove([image]);
    if (!image.isRemoved) return;
    await loadPageOfImage(this.index);
    const nextIndex = Math.min(this.index, state.total - 1);
    if (imageAt(nextIndex) && this.isOpen) this.show(nextIndex);
    else this.close();
  },

  close() {
    // Going back causes the event `popstate`, which hides the viewer.
    if (history.state?.viewer) history.back();
    else this.hide();
  },

  hide() {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.image = null;
    $("viewer").close();
    moveNotices();
    document.body.classList.remove("no-scroll");
    focusTile(this.index);
  },
};

function hideComparison() {
  $("comparison").hidden = true;
  $("source-picture").hidden = true;
  $("source-picture").removeAttribute("src");
}

/** Shows the source over the version, from the left up to the position of the slider, if both have the same proportions. */
function compareWithSource(source, version) {
  hideComparison();
  const [[sourceWidth, sourceHeight], [width, height]] = [source, version].map(shownSize);
  const hasSameProportions = sourceWidth * height === sourceHeight * width;
  if (!hasSameProportions) return;
  $("comparison").hidden = false;
  $("source-picture").hidden = false;
  if (!isHash(source.hash)) return;
  $("source-picture").onerror = hideComparison;
  $("source-picture").src = pictureAddress("large", source);
  $("source-picture").alt = `${cleanText(source.name)}, the source`;
  moveSlider(50);
}

function moveSlider(percent) {
  $("comparison-slider").value = percent;
  $("source-picture").style.setProperty("--at", `${percent}%`);
}

/** Loads the details of the image that is shown. */
export async function loadDetails() {
  const image = viewer.image;
  if (image.isRemoved) return;
  try {
    const reply = await loadJson(`api/image/${image.hash}`);
    if (viewer.image !== image) return;
    // The answer is about the image's bytes. An album may have the same bytes under several names, so keep the one that was opened.
    if (reply.names && !reply.names.includes(image.name)) image.name = reply.image.name; // it was renamed
    reply.image = { ...reply.image, name: image.name, author: image.author, restored_by: image.restored_by, added: image.added };
    if (image.turn !== reply.image.turn) {
      image.turn = reply.image.turn;
      viewer.showPicture(image);
    }
    showDetails(reply);
  } catch (error) {
    if (error.status === 404 && viewer.image === image) $("image-author").textContent = "not in the album any more";
  }
}

/**
 * Shows the details of the image in the viewer. `source`: the image that it was made of, null if that is not in the album any more,
 * or undefined if it is not known yet.
 */
function showDetails({ image, source, versions, others, ratings, is_date_mended: isDateMended }) {
  $("image-name").textContent = cleanText(image.name);
  const restoredText = image.restored_by ? `; restored by ${cleanText(image.restored_by)}, who can remove it, as curators can` : "";
  $("image-author").textContent = `by ${cleanText(image.author)}, ${dateText(image.added)}${restoredText}`;
  showWords(image);
  showStack(image, others);
  $("recipe-section").hidden = !image.recipe;
  if (image.recipe) {
    const steps = cleanText(image.recipe).split("+");
    $("recipe-steps").replaceChildren(...steps.map((step) => makeElement("li", "", step)));
    showVerification(image.verified);
    if (image.recipe.startsWith("algorithm:")) $("verification").textContent = "not verifiable – a program at a job service made it";
    $("source-link").replaceChildren();
    if (source) $("source-link").append(imageButton(source, `made of ${source.name}`));
    if (source === null) $("source-link").append(makeElement("p", "", "its source is not in the album any more"));
    if (source && $("comparison").hidden) compareWithSource(source, image);
  }
  showRatings(image.rating, ratings);
  $("image-stars").hidden = !isAtLeast("viewer");
  $("filter-button").hidden = !isAtLeast("contributor");
  $("stage-button").hidden = !isAtLeast("viewer");
  $("remove-button").hidden = !mayRemove(image);
  $("versions-section").hidden = !versions.length;
  $("versions").replaceChildren(
    ...versions.map((version) => {
      const item = makeElement("li");
      item.append(imageButton(version, version.name, cleanText(version.recipe) + verifiedMark(version)));
      return item;
    }),
  );
  showFileFacts(image, isDateMended);
}

/** Shows the caption, the tags and the comments. */
function showWords({ caption, tags, comments }) {
  $("image-caption").replaceChildren(...textLines(caption));
  $("image-tags").replaceChildren(...(tags ?? []).map((tag) => makeElement("li", "", tag)));
  $("comments-section").hidden = !comments?.length;
  const items = (comments ?? []).map(({ user, at, text }) => {
    const [item, head] = [makeElement("li"), makeElement("small")];
    head.append(makeBdi(user), `, ${dateText(at)}`);
    item.append(head, ...textLines(text));
    return item;
  });
  $("comments").replaceChildren(...items);
}

/** A paragraph for each line of a member's text. */
function textLines(text) {
  return (text ? text.split("\n") : []).map((line) => Object.assign(makeElement("p"), { dir: "auto", textContent: cleanText(line, WORDS_MAX) }));
}

/** Offers the files of its stack that are neither its source nor its versions. */
function showStack(image, others) {
  $("download-stack-button").hidden = image.stack?.part !== "top";
  $("stack-section").hidden = !others.length;
  const items = others.map((other) => {
    const item = makeElement("li");
    item.append(imageButton(other, other.name, `${PART_NAMES[other.stack?.part] ?? ""}, ${sizeText(other.size)}`));
    return item;
  });
  $("stack-files").replaceChildren(...items);
}

/** Shows whether the recipe gives this version: true, false, or null if nobody has checked it. */
function showVerification(isVerified) {
  const texts = { true: "verified ✓ – the same pixels come out again", false: "verified: false – other pixels come out" };
  $("verification").textContent = texts[isVerified] ?? "not verified yet";
  $("verification").className = { true: "good", false: "bad" }[isVerified] ?? "";
}

/** Shows the mean rating and the rating of each member. */
function showRatings(rating, memberRatings) {
  viewer.image.rating = rating;
  stars.show(rating.mine);
  const { mean, count, mine } = rating;
  $("mean-rating").textContent = mean === null ? "nobody rated it" : `★ ${mean.toFixed(2)} `;
  const ownText = mine === null ? "" : `, yours ${mine}`;
  if (mean !== null) $("mean-rating").append(makeElement("small", "", countText(count, "rating") + ownText));
  $("ratings").replaceChildren(
    ...memberRatings.map((memberRating) => {
      const [line, starsElement] = [makeElement("li"), makeElement("span", "", "★".repeat(memberRating.stars) || "0")];
      starsElement.setAttribute("aria-label", countText(memberRating.stars, "star"));
      line.append(makeBdi(memberRating.user), starsElement);
      return line;
    }),
  );
}

/** A button that opens another image, with a text and a smaller one below it. */
function imageButton(image, text, smallText) {
  const [button, picture, label] = [makeElement("button", "image-link"), makeElement("img"), makeElement("span")];
  picture.alt = "";
  if (isHash(image.hash)) picture.src = pictureAddress("small", image);
  label.append(makeBdi(text));
  if (smallText) label.append(makeElement("small", "", smallText));
  button.append(picture, label);
  button.onclick = () => viewer.showImage(image);
  return button;
}

function showFileFacts(image, isDateMended) {
  const facts = [
    ["size", image.width && shownSize(image).join(" × ")],
    ["turned", image.turn && `${image.turn}°; the file is as it was added`],
    ["file", `${sizeText(image.size)}${image.media ? `, ${cleanText(image.media).replace("image/", "")}` : ""}`],
    ["taken", image.taken && cleanText(image.taken, 30).replace("T", " ") + (isDateMended ? " (mended)" : "")],
    ["added", dateText(image.added)],
    ["bytes", image.local ? "here" : image.state === "fetching" ? "on their way" : "with another member"],
    ["damaged", image.damaged && "yes"],
    ["BLAKE3", image.hash],
  ];
  const elements = facts
    .filter(([, value]) => value)
    .flatMap(([name, value]) => [makeElement("dt", "", name), makeElement("dd", name === "BLAKE3" ? "hash" : "", value)]);
  $("image-facts").replaceChildren(...elements);
}

const stars = addStars($("image-stars"), (newRating) => rate([viewer.image], newRating).then(loadDetails));
$("download-button").onclick = () => download([viewer.image], false);
$("download-stack-button").onclick = () => download([viewer.image]);
$("filter-button").onclick = () => openFilter([viewer.image]);
$("remove-button").onclick = () => viewer.remove();
$("stage-button").onclick = () => {
  const image = viewer.image;
  viewer.close();
  openStage(image);
};
$("previous-button").onclick = () => viewer.show(viewer.index - 1);
$("next-button").onclick = () => viewer.show(viewer.index + 1);
$("close-viewer-button").onclick = () => viewer.close();
$("comparison-slider").oninput = () => moveSlider($("comparison-slider").value);
$("viewer").addEventListener("cancel", (event) => {
  event.preventDefault();
  viewer.close();
});
// The browser may close the dialog by itself.
$("viewer").addEventListener("close", () => viewer.isOpen && viewer.close());
addEventListener("popstate", () => viewer.hide());
