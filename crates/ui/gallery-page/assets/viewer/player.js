// The controls of a film. The browser's own would take the swipes, and would be turned along with a turned film.

import { button, h, icon } from "../core/dom.js";
import { t } from "../core/language.js";
import { duration } from "../core/text.js";

/** Whether the user has turned the sound off; it stays so for the next film. */
let isMuted = false;

/** @param {HTMLVideoElement} video */
export function togglePlay(video) {
  // If the browser refuses, the film stays paused and shows its button.
  if (video.paused) video.play().catch(() => {});
  else video.pause();
}

/**
 * @param {HTMLButtonElement} element
 * @param {string} label
 * @param {string} iconName
 */
export function relabel(element, label, iconName) {
  if (element.ariaLabel === label) return;
  element.ariaLabel = element.title = label;
  element.replaceChildren(icon(iconName));
}

/** @param {HTMLVideoElement} video */
export function playerControls(video) {
  video.muted = isMuted;
  const play = button({ label: t("Play"), icon: "play", kind: "plain", iconOnly: true, onClick: () => togglePlay(video) });
  const sound = button({ label: t("Turn the sound off"), icon: "sound", kind: "plain", iconOnly: true, onClick: () => (video.muted = !video.muted) });
  const position = h("input", { type: "range", min: "0", step: "any", "aria-label": t("Position in the video") });
  const [time, length] = [h("span", { class: "viewer-time" }), h("span", { class: "viewer-time" })];

  function draw() {
    const total = Number.isFinite(video.duration) ? video.duration : 0;
    const now = video.currentTime;
    isMuted = video.muted;
    relabel(play, video.paused ? t("Play") : t("Pause"), video.paused ? "play" : "pause");
    relabel(sound, isMuted ? t("Turn the sound on") : t("Turn the sound off"), isMuted ? "muted" : "sound");
    [time.textContent, length.textContent] = [duration(now * 1000), duration(total * 1000)];
    position.max = String(total);
    position.value = String(now);
    position.setAttribute("aria-valuetext", t("{done} of {total}", { done: time.textContent, total: length.textContent }));
    position.style.setProperty("--played", `${(100 * now) / (total || 1)}%`);
    position.style.setProperty("--loaded", `${(100 * loadedUntil(video)) / (total || 1)}%`);
  }

  // After a click the arrow keys are meant for the next photo.
  position.addEventListener("pointerup", () => position.closest("dialog")?.focus());
  position.addEventListener("input", () => (video.currentTime = position.valueAsNumber));
  for (const name of ["play", "pause", "timeupdate", "seeking", "progress", "durationchange", "volumechange"]) {
    video.addEventListener(name, draw);
  }
  draw();
  return h("div", { class: "viewer-player" }, play, time, position, length, sound);
}

/**
 * Up to which second the film can go on without a download.
 * @param {HTMLVideoElement} video
 */
function loadedUntil({ buffered, currentTime }) {
  for (let index = 0; index < buffered.length; index++) {
    if (buffered.start(index) <= currentTime && currentTime <= buffered.end(index)) return buffered.end(index);
  }
  return currentTime;
}
