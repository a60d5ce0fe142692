// A TV's remote control. Its arrows need no help; each of its other buttons is given to the viewer as a key that the viewer knows.

/**
 * The buttons by their names, and by the `keyCode` that Samsung's and LG's browsers send in place of a name.
 * @type {{buttons: (string | number)[], key: string, shiftKey?: boolean}[]}
 */
const MEANINGS = [
  { buttons: ["Enter", "MediaPlayPause", "MediaPlay", "MediaPause", 10252, 415, 19], key: " " },
  { buttons: ["GoBack", "BrowserBack", "MediaStop", 10009, 461, 413], key: "Escape" },
  { buttons: ["MediaRewind", 412], key: "ArrowLeft", shiftKey: true },
  { buttons: ["MediaFastForward", 417], key: "ArrowRight", shiftKey: true },
  { buttons: ["MediaTrackPrevious"], key: "ArrowLeft" },
  { buttons: ["MediaTrackNext"], key: "ArrowRight" },
  { buttons: ["Info", 457], key: "i" }, // untranslated
];

/** @param {KeyboardEvent} event */
function onKey(event) {
  const viewer = document.querySelector("dialog.viewer");
  const meaning = MEANINGS.find(({ buttons }) => buttons.includes(event.key) || buttons.includes(event.keyCode));
  // OK on a control presses that control.
  if (!viewer || !meaning || (event.key === "Enter" && event.target !== viewer)) return;
  event.preventDefault();
  // WebKit closes a dialog even for a made-up Escape, unless that is cancelled.
  viewer.dispatchEvent(new KeyboardEvent("keydown", { key: meaning.key, shiftKey: meaning.shiftKey, repeat: event.repeat, cancelable: true }));
}

/** @param {AbortSignal} signal */
export const followRemote = (signal) => addEventListener("keydown", onKey, { signal });
