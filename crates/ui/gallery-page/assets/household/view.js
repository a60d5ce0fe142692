// The first page on the phone of a person in a household: it offers to back the phone up, and shows their recovery words.

import { home } from "../core/api.js";
import { button, fill, h, icon, useStyle } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { copyButton } from "../core/forms.js";
import { t } from "../core/language.js";
import { remember } from "../core/memory.js";
import { nameOf } from "../core/names.js";
import { go } from "../core/router.js";
import { keepWords } from "../welcome/words.js";

/**
 * Makes a connection for this phone's app.
 * @param {string} label
 */
async function connect(label) {
  // A password is shown only once, so each visit here makes a new one. Those that no app has used would pile up.
  const { connections } = await home.run("connections");
  for (const { id } of connections.filter((other) => other.label === label && !other.last_seen && !other.is_ended && !other.received)) {
    await home.run("connections", { end: id });
  }

  const made = await home.run("connect", { kind: "phone", label });

  // If this browser came by the computer's address, the phone may not find its name.
  const isByName = location.hostname.endsWith(".local");
  const address = (isByName && made.lasting_url) || made.url;
  return { ...made, address, code: made.code?.replace(made.lasting_url ?? address, address) };
}

/** @type {(title: string, text: string, iconName: string, click: () => Promise<unknown>) => HTMLElement} */
const choice = (title, text, iconName, click) =>
  h("button", { type: "button", class: "card way", on: { click: () => click().catch(showError) } }, icon(iconName), h("strong", null, title), h("span", { class: "muted" }, text));

/** @type {(root: HTMLElement, context: {me: import("../core/types.js").Home, signal: AbortSignal}) => Promise<void>} */
export async function show(root, { me, signal }) {
  if (!me.user || !me.person?.may_set_up) return go("#/albums", { replace: true });
  const { user, person } = me;

  await Promise.all(["../welcome/welcome.css", "../sharing/sharing.css"].map((sheet) => useStyle(import.meta.url, sheet)));
  const panel = h("div", { class: "welcome" });
  root.classList.add("scrolls", "welcome-view");
  root.append(panel);

  /** @type {(title: string, ...content: import("../core/dom.js").Child[]) => void} */
  function showStep(title, ...content) {
    const heading = h("h1", { tabindex: -1 }, title);
    fill(panel, h("img", { src: "icon.svg", alt: "", width: 56, height: 56 }), heading, content);
    (panel.querySelector("input") ?? heading).focus();
  }

  function leave() {
    remember("phone-is-set-up", "yes");
    go("#/", { replace: true });
  }

  function showChoices() {
    showStep(
      t("Welcome, {name}", { name: nameOf(user) }),
      h("p", { class: "lead" }, t("The computer’s administrator can see all photos on it.")),
      h(
        "div",
        { class: "ways ways-back" },
        choice(t("Back up this phone"), t("Its photos go to your private album. No other phone sees them."), "camera", showBackup),
        person.offers_words && choice(t("Your recovery words"), t("Shown only until you have kept them."), "key", showWords),
      ),
      h("p", { class: "muted" }, t("Bookmark this page, or add it to your home screen. The code works only once.")),
      button({ label: t("Go to my photos"), onClick: leave }),
    );
  }

  async function showBackup() {
    const { code, address, user: appUser, password, fingerprint } = await connect(user);
    const lines = [[t("Address"), address], [t("Name"), appUser], [t("Password"), password]];

    showStep(
      t("Back up this phone"),
      h("p", { class: "lead" }, t("Install the free Nextcloud app, then open it from here."), " ", t("Then switch on the app's auto upload.")),
      h("a", { class: "button primary", href: code }, t("Open the Nextcloud app")),
      h(
        "div",
        { class: "qr-box" },
        h("p", null, t("If it does not open, type these in the app:")),
        h("dl", { class: "account" }, lines.map(([name, value]) => [h("dt", null, name), h("dd", { class: "secret-text" }, value)])),
        copyButton(t("Copy the password"), password ?? ""),
      ),
      h("p", { class: "muted" }, fingerprint && t("On an iPhone, first type the address and accept the certificate."), " ", t("The password is shown only now.")),
      button({ label: t("Done"), onClick: showChoices }),
    );
  }

  async function showWords() {
    const words = await home.post("api/person/words", {});
    await keepWords(words, showStep, signal, () => home.post("api/person/words-kept", {}).then(() => (person.offers_words = false), showError));
    showChoices();
  }

  showChoices();
}
