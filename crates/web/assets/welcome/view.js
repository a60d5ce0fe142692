// The first page of a home: start an album, join one, or log in.

import { codeField, nameField } from "../albums/actions.js";
import { ApiError, home } from "../core/api.js";
import { fill, h, icon, useStyle } from "../core/dom.js";
import { field, form } from "../core/forms.js";
import { go } from "../core/router.js";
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
    title: "Start an album",
    text: "Add your photos, then invite family and friends.",
    icon: "plus",
    yes: "Start",
    field: nameField,
    makeAccount: (_values, account, options) => home.run("register", account, null, options),
    enter: ({ name }, options) => home.run("create-album", { name }, null, options),
  },
  {
    title: "Join with a code",
    text: "Somebody has told you a number and three words, or sent a link.",
    icon: "key",
    yes: "Join",
    field: codeField,
    makeAccount: ({ code, vault }, account, options) => home.run("begin", { code, vault, account }, null, options),
    enter: ({ code, vault }, options) => home.run("join", { code, vault }, null, options),
  },
];

const accountFields = () => [
  field("Your name", "user", { autocomplete: "username", autocapitalize: "none", spellcheck: false }),
  field("Password", "password", { type: "password", autocomplete: "new-password" }),
  field("Password again", "again", { type: "password", autocomplete: "new-password" }),
];

/** @type {(root: HTMLElement, context: {me: import("../core/types.js").Home, signal: AbortSignal}) => Promise<void>} */
export async function show(root, { me, signal }) {
  await useStyle(import.meta.url, "welcome.css");
  let { user } = me;
  const panel = h("div", { class: "welcome" });
  root.classList.add("scrolls", "welcome-view");
  root.append(panel);
  let step = new AbortController();
  signal.addEventListener("abort", () => step.abort());

  /** @type {(title: string, ...content: import("../core/dom.js").Child[]) => void} */
  function showStep(title, ...content) {
    const heading = h("h1", { tabindex: -1 }, title);
    fill(panel, h("img", { src: "icon.svg", alt: "", width: 56, height: 56 }), heading, content);
    (panel.querySelector("input") ?? heading).focus();
  }

  function showWays() {
    step.abort();
    step = new AbortController();
    const choice = (/** @type {Way} */ way) =>
      h(
        "button",
        { type: "button", class: "card way", on: { click: () => showForm(way, "") } },
        icon(way.icon),
        h("strong", null, way.title),
        h("span", { class: "muted" }, way.text),
      );
    showStep(
      user ? `Welcome, ${user}` : "Welcome to calotype",
      h("p", { class: "lead" }, "Shared photo albums that live on your own machines."),
      h("div", { class: "ways" }, WAYS.map(choice)),
      !user && h("p", { class: "muted" }, h("small", null, "Do you use calotype on another machine? Then “calotype link” brings your account here.")),
    );
  }

  /** @type {(way: Way, value: string, error?: unknown) => void} */
  function showForm(way, value, error) {
    /** @type {import("../core/forms.js").FormOptions["submit"]} */
    const submit = async (values, options) => {
      const typed = values.name ?? values.code;
      if (user) return openAlbum(await way.enter(values, options));
      if (values.password !== values.again) throw new ApiError({ code: "usage", message: "the two passwords differ" });
      const session = await way.makeAccount(values, { user: values.user, password: values.password }, options).catch((failure) => {
        // The account may have been made before something else failed, and its words must be shown.
        if (!failure.reply?.recovery_words) throw failure;
        return /** @type {Commands["register"]} */ (failure.reply);
      });
      user = session.user ?? values.user;
      // The album is entered meanwhile, so that a code does not expire while the words are written down.
      const entered = Promise.allSettled([way.enter(values, { signal })]);
      const { recovery_words } = session;
      if (recovery_words) await keepWords({ ...session, recovery_words, user }, showStep, signal);
      showStep("Opening the album", h("progress", { "aria-label": "Opening the album" }));
      const [result] = await entered;
      if (result.status === "fulfilled") openAlbum(result.value);
      else showForm(way, typed, result.reason);
    };
    const fields = [way.field(value), !user && accountFields()];
    showStep(
      way.title,
      !user && h("p", { class: "lead" }, "Members see your name. You need no e-mail address."),
      form({ fields, yes: way.yes, submit, error, signal: step.signal, back: { label: "Back", onClick: showWays } }),
    );
  }

  /** @param {string} account */
  function showLogin(account) {
    const submit = async (/** @type {Record<string, string>} */ { password }) => {
      await home.run("login", { user: account, password });
      go("#/", { replace: true });
    };
    const fields = [
      h("input", { hidden: true, autocomplete: "username", value: account }),
      field("Password", "password", { type: "password", autocomplete: "current-password" }),
    ];
    showStep(
      `Welcome back, ${account}`,
      h("p", { class: "lead" }, "Log in to add photos and to hear from the others."),
      form({ fields, yes: "Log in", submit, signal, back: { label: "Only look", onClick: () => go("#/albums") } }),
    );
    /** @type {HTMLElement | null} */ (panel.querySelector("[type=password]"))?.focus();
  }

  if (!user && me.account) showLogin(me.account);
  else showWays();
}

/** @param {Commands["create-album" | "join"]} answer A code that gives a member their albums back names none. */
const openAlbum = (answer) => go("album_id" in answer ? `#/album/${answer.album_id}` : "#/albums", { replace: true });
