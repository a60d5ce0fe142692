// The layer above everything else, which holds toasts, progress and the banner.

import { h } from "./dom.js";

export const bannerSlot = h("div", { class: "tray-top", role: "status" });
export const progressSlot = h("div", { class: "tray-slot" });
export const toastSlot = h("div", { class: "tray-slot", role: "status" });
const tray = h("div", { class: "tray", popover: "manual" }, bannerSlot, progressSlot, toastSlot);

/** Moves the tray into the topmost modal dialog: while that is open, nothing outside it can be clicked or heard. */
export function raiseTray() {
  const parent = [...document.querySelectorAll("dialog[open]:not(.menu)")].at(-1) ?? document.body;
  if (tray.parentNode === parent) return;
  parent.append(tray);
  tray.showPopover?.();
}

new MutationObserver(raiseTray).observe(document.body, { subtree: true, attributeFilter: ["open"] });
new MutationObserver(raiseTray).observe(document.body, { childList: true });
raiseTray();
