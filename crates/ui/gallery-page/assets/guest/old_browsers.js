// Adds what the page needs and old browsers lack. The oldest that it is made for is Chromium 87, the engine of LG's televisions of
// 2022. A page imports this before anything else. scripts/publish/old_browser.py opens a published album in that engine.

import { useStyle } from "../core/dom.js";

/**
 * Gives an object a method, unless the browser has it.
 * @param {object} owner
 * @param {string} name
 * @param {Function} method
 */
function supply(owner, name, method) {
  if (!(name in owner)) Object.defineProperty(owner, name, { value: method, writable: true, configurable: true });
}

/** Before Chromium 98 a signal does not know why it was aborted. */
function supplyAbortReasons() {
  const { abort } = AbortController.prototype;

  AbortController.prototype.abort = function (/** @type {unknown} */ reason = new DOMException("", "AbortError")) {
    if (!this.signal.aborted) Object.defineProperty(this.signal, "reason", { value: reason });
    abort.call(this);
  };
}

/** Whether `addEventListener` reads the option `signal`, which it does from Chromium 90 on. */
function listenersTakeSignals() {
  let wasRead = false;
  const options = {
    get signal() {
      wasRead = true;
      return undefined;
    },
  };

  new EventTarget().addEventListener("probe", () => {}, options);
  return wasRead;
}

/** Without this, the keys of every viewer that was closed would go on working. */
function supplyListenerSignals() {
  const { addEventListener } = EventTarget.prototype;

  /** @param {string} type @param {EventListenerOrEventListenerObject | null} listener @param {AddEventListenerOptions | boolean} [options] */
  EventTarget.prototype.addEventListener = function (type, listener, options) {
    // A plain call of `addEventListener` has no `this`.
    const target = this ?? window;
    const signal = typeof options === "object" ? options?.signal : undefined;
    if (signal?.aborted) return;

    addEventListener.call(target, type, listener, options);
    if (signal) addEventListener.call(signal, "abort", () => target.removeEventListener(type, listener, options));
  };
}

/** @this {unknown[]} @param {number} index */
function at(index) {
  return this[index < 0 ? this.length + index : index];
}

/** @this {AbortSignal} */
function throwIfAborted() {
  if (this.aborted) throw this.reason;
}

/** @param {object} object @param {string} key */
function hasOwn(object, key) {
  return Object.prototype.hasOwnProperty.call(object, key);
}

supply(Array.prototype, "at", at);
supply(AbortSignal.prototype, "throwIfAborted", throwIfAborted);
supply(Object, "hasOwn", hasOwn);

if (!("reason" in AbortSignal.prototype)) supplyAbortReasons();
if (!listenersTakeSignals()) supplyListenerSignals();
if (!CSS.supports("container-type", "size")) useStyle(import.meta.url, "old_browsers.css");
