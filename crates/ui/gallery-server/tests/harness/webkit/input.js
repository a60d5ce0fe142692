// Through the inspector Playwright can only make up events, with which Enter sends no form and Tab moves no focus. So its keys and
// its mouse are led to the X server, and come back as real ones.
import { execFile } from "node:child_process";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";

/** Input that the page never hears of, such as a click on a disabled button, counts as given after this time. */
const UNHEARD_MS = 10_000;

/** Runs in the page. `__pwWebViewInput` is Playwright's, whose version is pinned. */
function redirect() {
  const NAMES = { Enter: "Return", Backspace: "BackSpace", PageUp: "Prior", PageDown: "Next", Control: "Control_L", Shift: "Shift_L", Alt: "Alt_L" };
  const keyOf = ({ key }) => NAMES[key] ?? (key.length === 1 ? `U${key.charCodeAt(0).toString(16).padStart(4, "0")}` : key.replace("Arrow", ""));
  const give = (event, ...words) =>
    new Promise((done) => {
      addEventListener(event, () => done(), { capture: true, once: true });
      window.xdotool(words.map(String)).then(done);
    });
  const isModifier = ({ key }) => NAMES[key]?.endsWith("_L");
  const input = window.__pwWebViewInput;
  const makeUp = { key: input.keydown.bind(input), mouse: input.mouseEvent.bind(input) };
  let pointer;
  Object.assign(input, {
    keydown: (key) => (key.repeat ? makeUp.key(key) : give("keydown", isModifier(key) ? "keydown" : "key", keyOf(key))),
    keyup: (key) => isModifier(key) && give("keyup", "keyup", keyOf(key)),
    mouseMove({ x, y }) {
      const [before, now] = [pointer, [x, y].map((it) => Math.max(0, Math.round(it)))];
      pointer = String(now);
      return before !== pointer && give("pointermove", "mousemove", ...now);
    },
    mouseEvent(event) {
      const { type, button } = event;
      // Whether two real clicks are a double one would depend on the machine's load; window.py makes them never so.
      if (type === "dblclick") return makeUp.mouse(event);
      return type.startsWith("mouse") && give(type.replace("mouse", "pointer"), type, button + 1);
    },
  });
}

/**
 * After the button is up, Playwright asks the page where to make up a click. The real one may have sent a form by then, and the
 * question to a page that is gone would count as a failed click.
 * @param {import("@playwright/test").Page} page
 */
function makeUpNoClicks(page) {
  const mouse = page._connection.toImpl(page).delegate.rawMouse;
  const send = mouse._mouseEvent.bind(mouse);
  mouse._mouseEvent = async (progress, type, ...rest) => type === "click" || send(progress, type, ...rest);
}

/**
 * @param {import("@playwright/test").BrowserContext} context
 * @param {NodeJS.ProcessEnv} env that names its display
 */
export async function useRealInput(context, env) {
  let last = Promise.resolve();
  await context.exposeFunction("xdotool", (words) => {
    last = last.then(() => promisify(execFile)("xdotool", words, { env }));
    return last.then(() => setTimeout(UNHEARD_MS, null, { ref: false }));
  });
  await context.addInitScript(redirect);
  context.pages().forEach(makeUpNoClicks);
}
