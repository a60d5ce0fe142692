// Shows a new account's recovery words, and lets the user go on only when they can tell two of them.

import { ApiError } from "../core/api.js";
import { button, h, icon } from "../core/dom.js";
import { field, form } from "../core/forms.js";

/** @typedef {{user: string, recovery_words: string, central?: string}} Session */

/** @param {Session} session */
function howToRecover({ user, central }) {
  const isElsewhere = central && !/^(embedded$|127\.|localhost|\[::1\])/.test(central);
  return `To get the account back, run “calotype recover” with the name ${user}${isElsewhere ? ` and the server ${central}` : ""}.`;
}

/** @type {(session: Session, words: string[]) => void} */
function saveFile(session, words) {
  const text = `Recovery words of ${session.user} for calotype\n\n${words.join(" ")}\n\n${howToRecover(session)}\n`;
  const href = URL.createObjectURL(new Blob([text], { type: "text/plain;charset=utf-8" }));
  h("a", { href, download: "calotype-recovery-words.txt" }).click();
}

/**
 * Resolves when the user has shown that they have kept the words.
 * @param {Session} session
 * @param {(title: string, ...content: import("../core/dom.js").Child[]) => void} showStep
 * @param {AbortSignal} signal
 */
export async function keepWords(session, showStep, signal) {
  const words = session.recovery_words.split(" ");
  const warn = (/** @type {Event} */ event) => event.preventDefault();
  addEventListener("beforeunload", warn, { signal });
  await new Promise((resolve) => {
    const showWords = () =>
      showStep(
        "Your recovery words",
        h("p", { class: "lead" }, "If you lose your machines, only these 24 words bring your account back. Write them down, and keep them with your papers."),
        h("ol", { class: "card words", "aria-label": "Recovery words" }, words.map((word) => h("li", null, word))),
        h("p", { class: "words-note" }, icon("lock"), `Show them to nobody: whoever has them can act as you. ${howToRecover(session)}`),
        h(
          "div",
          { class: "sheet-buttons" },
          button({ label: "Print", icon: "print", onClick: () => print() }),
          button({ label: "Save as a file", icon: "download", onClick: () => saveFile(session, words) }),
          button({ label: "I have kept them", kind: "primary", onClick: askForTwo }),
        ),
      );

    const askForTwo = () => {
      const half = words.length / 2;
      const asked = [0, half].map((first) => first + Math.floor(Math.random() * half));
      const submit = async (/** @type {Record<string, string>} */ values) => {
        const wrong = asked.find((index) => values[index].trim().toLowerCase() !== words[index]);
        if (wrong !== undefined) throw new ApiError({ code: "usage", message: `that is not word ${wrong + 1}`, hint: "look at the words again" });
        resolve(undefined);
      };
      const fields = asked.map((index) => field(`Word ${index + 1}`, String(index), { autocapitalize: "none", spellcheck: false }));
      showStep(
        "Check your copy",
        h("p", { class: "lead" }, "Type two of the words from what you have kept."),
        form({ fields, yes: "Go on", submit, signal, back: { label: "Show the words", onClick: showWords } }),
      );
    };
    showWords();
  });
  removeEventListener("beforeunload", warn);
}
