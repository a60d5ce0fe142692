// Shows an account's recovery words, and counts them as kept when the user can tell two of them.

import { EXACT, mistake } from "../account/fields.js";
import { leaveWords, stopAsking } from "../account/reminder.js";
import { home } from "../core/api.js";
import { button, h, icon } from "../core/dom.js";
import { field, form } from "../core/forms.js";
import { t } from "../core/language.js";

/** @typedef {{user: string, recovery_words: string, central?: string | null}} Session */

/** Ends the reminders. If this fails, there is one more. */
export async function noteWordsKept() {
  stopAsking();
  await home.post("api/computer/words-kept", {}).catch(() => null);
}

/** @param {Session} session */
function howToRecover({ user, central }) {
  const isElsewhere = central && !/^(embedded$|127\.|localhost|\[::1\])/.test(central);
  return isElsewhere ? t("Keep your name {user} and the server {central} with them.", { user, central }) : t("Keep your name {user} with them.", { user });
}

/** @type {(session: Session, words: string[]) => void} */
function saveFile(session, words) {
  const text = `calotype · ${t("Recovery words")}\n\n${words.join(" ")}\n\n${howToRecover(session)}\n`;
  const href = URL.createObjectURL(new Blob([text], { type: "text/plain;charset=utf-8" }));
  h("a", { href, download: "calotype-recovery-words.txt" }).click();
}

/**
 * Resolves when the user has shown that they have kept the words.
 * @param {Session} session
 * @param {(title: string, ...content: import("../core/dom.js").Child[]) => void} showStep
 * @param {AbortSignal} signal
 * @param {() => Promise<unknown>} [noteKept] Tells the computer.
 */
export async function keepWords(session, showStep, signal, noteKept = noteWordsKept) {
  const words = session.recovery_words.split(" ");
  await new Promise((resolve) => {
    const showWords = () =>
      showStep(
        t("Your recovery words"),
        h("p", { class: "lead" }, t("If you lose your computer or your password, only your 24 recovery words bring your account back."), " ", t("Write them down, and keep them with your papers.")),
        h("ol", { class: "card words", lang: "en", translate: "no", "aria-label": t("Recovery words") }, words.map((word) => h("li", null, word))),
        h("p", { class: "words-note" }, icon("lock"), t("Show them to nobody: whoever has them can act as you."), " ", howToRecover(session)),
        h(
          "div",
          { class: "sheet-buttons" },
          button({ label: t("Later"), kind: "plain", onClick: leaveWords }),
          button({ label: t("Print"), icon: "print", onClick: () => print() }),
          button({ label: t("Save as a file"), icon: "download", onClick: () => saveFile(session, words) }),
          button({ label: t("I have kept them"), kind: "primary", onClick: askForTwo }),
        ),
      );

    const askForTwo = () => {
      const half = words.length / 2;
      const asked = [0, half].map((first) => first + Math.floor(Math.random() * half));
      const submit = async (/** @type {Record<string, string>} */ values) => {
        const wrong = asked.find((index) => values[index].trim().toLowerCase() !== words[index]);
        if (wrong !== undefined) throw mistake(t("That is not word {n}. Look at the words again.", { n: wrong + 1 }));
        resolve(undefined);
      };
      const fields = asked.map((index) => field(t("Word {n}", { n: index + 1 }), String(index), EXACT));
      showStep(
        t("Check your copy"),
        h("p", { class: "lead" }, t("Type two of the words from what you have kept.")),
        form({ fields, yes: t("Go on"), submit, signal, back: { label: t("Show the words"), onClick: showWords } }),
      );
    };
    showWords();
  });
  await noteKept();
}
