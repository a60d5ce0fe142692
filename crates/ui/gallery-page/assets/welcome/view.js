// The first page of a home: start an album, join one, bring an account here, or log in. `#/welcome/words` shows the recovery words.

import { accountName, newPassword, newPasswordFields, passwordField, run } from "../account/fields.js";
import { changePassword } from "../account/password.js";
import { freshWords, holdFreshWords, leaveWords } from "../account/reminder.js";
import { codeField, nameField } from "../albums/actions.js";
import { home } from "../core/api.js";
import { button, fill, h, icon, useStyle } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { field, form } from "../core/forms.js";
import { t } from "../core/language.js";
import { isNameToShow, nameOf } from "../core/names.js";
import { go } from "../core/router.js";
import { WAYS_BACK } from "./returning.js";
import { keepWords } from "./words.js";

/** @import { Commands } from "../core/types.js" */
/** @typedef {import("../core/api.js").PostOptions} PostOptions */

/**
 * One way to a first album.
 * @typedef {object} Way
 * @property {string} title
 * @property {string} text
 * @property {string} icon
 * @property {string} yes
 * @property {(value: string) => HTMLElement | HTMLElement[]} field What it asks for the album's name or the code.
 * @property {(values: Record<string, string>, account: object, options: PostOptions) => Promise<Commands["register"]>} makeAccount
 * @property {(values: Record<string, string>, options: PostOptions) => Promise<Commands["create-album" | "join"]>} enter
 */

/** @type {Way[]} */
const WAYS = [
  {
    title: t("Start an album"),
    text: t("Add your photos, then invite family and friends."),
    icon: "plus",
    yes: t("Start"),
    field: nameField,
    makeAccount: (_values, account, options) => run("register", account, options),
    enter: ({ name }, options) => home.run("create-album", { name }, null, options),
  },
  {
    title: t("Join with a code"),
    text: t("Somebody has told you a number and three words, or sent a link."),
    icon: "key",
    yes: t("Join"),
    field: codeField,
    makeAccount: ({ code, vault }, account, options) => home.run("begin", { code, vault, account }, null, options),
    enter: ({ code, vault }, options) => home.run("join", { code, vault }, null, options),
  },
];

/** It says what is wrong with a name before the form is sent. */
function yourNameField() {
  /** @param {{target: HTMLInputElement}} event */
  const input = ({ target }) => {
    const isGood = isNameToShow(target.value) || /^[^\s@~:,/\\]{0,64}$/.test(target.value.trim());
    target.setCustomValidity(isGood ? "" : t("A name is short, and has only letters, digits, spaces and . , - ' &"));
  };
  return field(t("Your name"), "user", { autocomplete: "username", spellcheck: false, on: { input } });
}

/** The password is asked for twice: after a slip in it, the recovery words could never be shown again. */
const accountFields = () => [yourNameField(), newPasswordFields(t("Password"))];

/** @type {(way: {title: string, text: string, icon: string}, click: () => unknown) => HTMLElement} */
const choice = (way, click) =>
  h("button", { type: "button", class: "card way", on: { click } }, icon(way.icon), h("strong", null, way.title), h("span", { class: "muted" }, way.text));

/** @type {(root: HTMLElement, context: {me: import("../core/types.js").Home, parts: string[], signal: AbortSignal}) => Promise<void>} */
export async function show(root, { me, parts, signal }) {
  await useStyle(import.meta.url, "welcome.css");
  let { user } = me;
  const panel = h("div", { class: "welcome" });
  root.classList.add("scrolls", "welcome-view");
  root.append(panel);
  // The steps share these fields, so that the passwords stay too, which are no drafts.
  const ownFields = accountFields();
  let step = new AbortController();
  signal.addEventListener("abort", () => step.abort());

  /** @type {(title: string, ...content: import("../core/dom.js").Child[]) => void} */
  function showStep(title, ...content) {
    const heading = h("h1", { tabindex: -1 }, title);
    fill(panel, h("img", { src: "icon.svg", alt: "", width: 56, height: 56 }), heading, content);
    (panel.querySelector("input") ?? heading).focus();
  }

  function endStep() {
    step.abort();
    step = new AbortController();
  }

  function showWays() {
    if (!user) return showStart();

    endStep();
    showStep(
      t("Welcome, {name}", { name: nameOf(user) }),
      h("p", { class: "lead" }, t("Shared photo albums that live on your own computers.")),
      h("div", { class: "ways" }, WAYS.map((way) => choice(way, () => showForm(way, "")))),
    );
  }

  function showWaysBack() {
    endStep();
    const ways = WAYS_BACK.map((way) => choice(way, () => showWayBack(way)));
    showStep(t("I have an account"), h("div", { class: "ways ways-back" }, ways), button({ label: t("Back"), onClick: showWays }));
  }

  /** @param {import("./returning.js").WayBack} way */
  function showWayBack(way) {
    /** @type {typeof way.submit} */
    const submit = (values, options) => way.submit(values, options).then(() => go("#/albums", { replace: true }));
    const back = { label: t("Back"), onClick: showWaysBack };
    showStep(way.title, h("p", { class: "lead" }, way.text), form({ fields: way.fields(), yes: t("Go on"), submit, signal: step.signal, back }));
  }

  function showWords() {
    const showAndCheck = (/** @type {import("./words.js").Session} */ session) => keepWords(session, showStep, signal).then(leaveWords);
    const fresh = freshWords();
    if (fresh) return void showAndCheck(fresh);

    const submit = async (/** @type {Record<string, string>} */ values) => showAndCheck(await run("recovery-words", values));
    showStep(t("Your recovery words"), form({ fields: passwordField(), yes: t("Show the words"), submit, signal, back: { label: t("Cancel"), onClick: leaveWords } }));
  }

  /**
   * Makes the account, and then enters the album. The recovery words wait until there is a photo.
   * @type {(way: Way, values: Record<string, string>, options: PostOptions) => Promise<void>}
   */
  async function begin(way, values, options) {
    const account = { user: accountName(values.user), password: newPassword(values) };
    const session = await way.makeAccount(values, account, options).catch((failure) => {
      // The account may have been made before something else failed.
      if (!failure.reply?.recovery_words) throw failure;
      return /** @type {Commands["register"]} */ (failure.reply);
    });
    user = session.user ?? account.user;

    const { recovery_words } = session;
    if (recovery_words) holdFreshWords({ ...session, recovery_words, user });
    if (account.user !== values.user.trim()) await run("set-name", { name: values.user }).catch(showError);

    showStep(t("Opening the album"), h("progress", { "aria-label": t("Opening the album") }));
    await way.enter(values, { signal }).then(openAlbum, (error) => showForm(way, values.name ?? values.code, error));
  }

  /** The first page of a new home asks only for the account. The first album is named after the user. */
  function showStart() {
    endStep();
    const [start, join] = WAYS;
    /** @type {import("../core/forms.js").FormOptions["submit"]} */
    const submit = (values, options) => begin(start, { ...values, name: t("Photos of {name}", { name: values.user.trim() }) }, options);
    const other = { label: join.title, onClick: () => showForm(join, "") };

    showStep(
      t("Welcome to calotype"),
      h("p", { class: "lead" }, t("Shared photo albums that live on your own computers."), " ", t("Members see your name. You need no e-mail address.")),
      form({ fields: ownFields, yes: start.yes, submit, signal: step.signal, back: other }),
      me.local && button({ label: t("I have an account"), kind: "plain", onClick: showWaysBack }),
    );
  }

  /** @type {(way: Way, value: string, error?: unknown) => void} */
  function showForm(way, value, error) {
    /** @type {import("../core/forms.js").FormOptions["submit"]} */
    const submit = (values, options) => (user ? way.enter(values, options).then(openAlbum) : begin(way, values, options));
    const fields = [way.field(value), !user && ownFields];
    showStep(
      way.title,
      !user && h("p", { class: "lead" }, t("Members see your name. You need no e-mail address.")),
      form({ fields, yes: way.yes, submit, error, signal: step.signal, back: { label: t("Back"), onClick: showWays } }),
    );
  }

  /** @param {string} account */
  function showLogin(account) {
    const submit = async (/** @type {Record<string, string>} */ { password }) => {
      await run("login", { user: account, password });
      go("#/", { replace: true });
    };
    const fields = [
      h("input", { hidden: true, autocomplete: "username", value: account }),
      passwordField(),
    ];
    showStep(
      t("Welcome back, {name}", { name: nameOf(account) }),
      h("p", { class: "lead" }, t("Log in to add photos and to hear from the others.")),
      form({ fields, yes: t("Log in"), submit, signal, back: { label: t("Only look"), onClick: () => go("#/albums") } }),
      me.local && button({ label: t("I forgot my password"), kind: "plain", onClick: () => changePassword({ isForgotten: true }) }),
    );
    /** @type {HTMLElement | null} */ (panel.querySelector("[type=password]"))?.focus();
  }

  if (!user && me.account) showLogin(me.account);
  else if (user && (me.local || freshWords()) && parts[0] === "words") showWords();
  else showWays();
}

/** @param {Commands["create-album" | "join"]} answer A code that gives a member their albums back names none. */
const openAlbum = (answer) => go("album_id" in answer ? `#/album/${answer.album_id}` : "#/albums", { replace: true });
