// The tool that turns, mirrors, straightens and crops. The browser draws all that by itself, so it follows the hand at once.

import { home } from "../core/api.js";
import { button, h } from "../core/dom.js";
import { t } from "../core/language.js";
import { cornerArea } from "./corners.js";
import { cropHandles, withRatio } from "./crop_frame.js";
import { clamp, innerSize, mirrored, resultSize, turned, writeGeometry } from "./geometry.js";
import { toolPicture } from "./pictures.js";
import { slider } from "./slider.js";

const [FREE, ORIGINAL, SQUARE] = [t("Free|proportions"), t("Original"), t("Square")];
const RATIOS = [FREE, ORIGINAL, SQUARE, "4:3", "3:2", "16:9", "3:4", "2:3", "9:16"];
/** Degrees by which a photo can be straightened. */
const TILT_MAX = 30;
/** Most horizons are off by little, so the slider stops at each tenth up to 5°, each half up to 10°, and then at whole degrees. */
const TILTS = Array.from({ length: 20 * TILT_MAX + 1 }, (_, index) => (index - 10 * TILT_MAX) / 10).filter(
  (tilt) => Math.abs(tilt) <= 5 || Number.isInteger(Math.abs(tilt) <= 10 ? 2 * tilt : tilt),
);

/**
 * Says who gets what a crop cuts off. A published link gives only the edit, and so does a guest link once the edit has a box.
 * Whether a guest link allows originals is known only to the computer that made it.
 * @param {import("./workbench.js").Session} session
 */
function originalNote({ api, draft }) {
  const guests = h("span");
  draft.follow(() => (guests.hidden = draft.boxes.length > 0));

  async function nameGuests() {
    const known = await home.get("api/home").catch(() => null);
    const links = known?.albums.find(({ id }) => id === api.id)?.links ?? [];
    const hasNoGuests = known && !links.some((link) => link.is_guest_link && !link.is_tv);
    if (!hasNoGuests) guests.append(" ", t("So can guests whose link allows originals."));
  }
  nameGuests();
  return h("p", { class: "muted" }, t("Members of the album can still see the original."), guests);
}

/**
 * @param {import("./workbench.js").Session} session
 * @returns {{area: HTMLElement, controls: HTMLElement}} The photo with the frame, and the buttons for the panel.
 */
export function cropTool(session) {
  const { draft } = session;
  // The draft has the frame in whole pixels. This keeps it exact, so that it does not creep.
  let geometry = draft.geometry;
  let ratioName = FREE;

  /** @type {(changed: import("./geometry.js").Geometry, gesture?: string) => void} */
  const set = (changed, gesture) => {
    showCorners(false);
    draft.setGeometry((geometry = changed), gesture);
  };
  const ratio = () => {
    if (ratioName === FREE) return null;
    const { width, height } = innerSize(draft.photoAfterBase, geometry);
    const [across, down] = { [ORIGINAL]: [width, height], [SQUARE]: [1, 1] }[ratioName] ?? ratioName.split(":").map(Number);
    return across / down / (width / height);
  };
  /** @param {number} quarters */
  const turn = (quarters) => {
    ratioName = ratioName.split(":").reverse().join(":");
    set(turned(geometry, quarters));
  };
  /** @param {string} name */
  const chooseRatio = (name) => {
    ratioName = name;
    const fixed = ratio();
    set(fixed ? { ...geometry, frame: withRatio(geometry.frame, fixed) } : geometry);
  };

  const picture = toolPicture(session, () => draft.base);
  const shade = h("div", { class: "crop-shade" });
  const bounds = h("div", { class: "crop-bounds" }, h("div", { class: "crop-clip" }, picture, shade));
  const handles = cropHandles({
    bounds,
    frame: () => geometry.frame,
    ratio,
    onChange: (frame, gesture) => set({ ...geometry, frame }, gesture),
  });
  bounds.append(h("div", { class: "crop-frame" }, handles));

  const ratioButtons = RATIOS.map((name) => h("button", { type: "button", class: "chip", on: { click: () => chooseRatio(name) } }, name));
  const tiltSlider = slider({ label: t("Straighten"), stops: TILTS, unit: "°", onInput: (tilt) => set({ ...geometry, tilt }, "tilt") });
  /** @type {(label: string, icon: string, degrees: number) => HTMLElement} */
  const nudge = (label, icon, degrees) => {
    const onClick = () => set({ ...geometry, tilt: clamp(Number((geometry.tilt + degrees).toFixed(1)), -TILT_MAX, TILT_MAX) }, "tilt");
    return button({ label, icon, iconOnly: true, onClick });
  };
  const size = h("span", { role: "status" });
  const hint = h("span", { id: "crop-keys" });

  const corners = cornerArea(session);
  const cornersButton = button({ label: t("Perspective"), icon: "perspective", onClick: () => showCorners(!bounds.hidden) });
  /** @param {boolean} isOn */
  const showCorners = (isOn) => {
    corners.hidden = !isOn;
    bounds.hidden = isOn;
    cornersButton.setAttribute("aria-pressed", String(isOn));
    hint.textContent = isOn ? t("Drag the four corners onto those of the print.") : t("Drag the frame and its corners, or move them with the arrow keys.");
  };
  showCorners(false);

  const controls = h(
    "div",
    { class: "crop-controls" },
    h(
      "div",
      { class: "crop-turns" },
      button({ label: t("Turn left"), icon: "turn-left", onClick: () => turn(-1) }),
      button({ label: t("Turn right"), icon: "turn", onClick: () => turn(1) }),
      button({ label: t("Mirror"), icon: "mirror", onClick: () => set(mirrored(geometry)) }),
      cornersButton,
    ),
    h("div", { class: "crop-ratios", role: "group", "aria-label": t("Proportions") }, ratioButtons),
    h("div", { class: "crop-tilt" }, nudge(t("A little to the left"), "minus", -0.1), tiltSlider.element, nudge(t("A little to the right"), "plus", 0.1)),
    h("p", { class: "muted" }, size, hint),
    originalNote(session),
  );

  draft.follow(() => {
    const photo = draft.photoAfterBase;
    const written = [...draft.base, ...writeGeometry(photo, geometry)];
    // Typing and undoing change the geometry from outside.
    if (written.join("+") !== draft.geometrySteps.join("+")) [geometry, ratioName] = [draft.geometry, FREE];
    const { isMirrored, quarters, tilt, frame } = geometry;
    const [inner, result] = [innerSize(photo, geometry), resultSize(draft.photo, draft.steps)];
    for (const [name, value] of Object.entries({ ...frame, ratio: inner.width / inner.height })) {
      bounds.style.setProperty(`--${name}`, String(value));
    }
    picture.style.width = `${(100 * photo.width) / inner.width}%`;
    picture.style.transform = `translate(-50%, -50%) rotate(${quarters * 90 + tilt}deg) scaleX(${isMirrored ? -1 : 1})`;
    ratioButtons.forEach((element, index) => element.setAttribute("aria-pressed", String(RATIOS[index] === ratioName)));
    tiltSlider.show(tilt);
    size.textContent = t("{size} pixels", { size: `${result.width} × ${result.height}` });
  });
  return { area: h("div", { class: "crop-area" }, bounds, corners), controls };
}
