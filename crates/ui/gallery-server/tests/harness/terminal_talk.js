// Watches what the page says in toasts and errors. It must never name a command or a flag.
import { execFileSync } from "node:child_process";

import { expect } from "@playwright/test";

import { PROGRAM, environment } from "./members.js";

const MARK = "the page says: ";

/** @type {string[] | undefined} */
let commands;

/** The commands that the program's help lists. */
function programCommands() {
  commands ??= execFileSync(PROGRAM, ["help", "all"], { encoding: "utf8", env: environment() }).match(/(?<=^ {2})[a-z][a-z-]+(?= {2})/gm) ?? [];
  return commands;
}

/** @param {string} text */
function namesCommandOrFlag(text) {
  const inShell = programCommands().join("|");
  const atPrompt = inShell.replaceAll("-", "");
  return new RegExp(`\\bcalotype (${inShell})(?![\\w-])|(?<![\\w/:.…*-])(/(${atPrompt})(?![\\w/-]|\\.\\w)|--[a-z])`, "i").test(text);
}

/** Runs in the page. Reports each new text of a toast or an error on the console, which all three engines pass on. @param {string} mark */
function reportMessages(mark) {
  const reported = new Set();
  const report = () => {
    for (const { textContent: text } of document.querySelectorAll(".toast p, .problem, [role=alert]")) {
      if (text && !reported.has(text)) console.info(mark + text);
      reported.add(text);
    }
  };
  new MutationObserver(report).observe(document, { subtree: true, childList: true, characterData: true });
}

export class TerminalTalk {
  /** @type {string[]} */
  #said = [];
  /** @type {string[]} */
  #usersTexts = [];

  /** @param {import("@playwright/test").BrowserContext} context */
  async watch(context) {
    context.on("console", (message) => message.text().startsWith(MARK) && this.#said.push(message.text().slice(MARK.length)));
    await context.addInitScript(reportMessages, MARK);
  }

  /** @param {...string} texts names and captions that this test types, and that look like commands */
  allow(...texts) {
    this.#usersTexts.push(...texts);
  }

  check() {
    const withoutUsersTexts = (/** @type {string} */ said) => this.#usersTexts.reduce((rest, text) => rest.replaceAll(text, "…"), said);
    const offences = this.#said.filter((said) => namesCommandOrFlag(withoutUsersTexts(said)));
    expect(offences, "toasts and errors that name a command or a flag").toEqual([]);
  }
}
