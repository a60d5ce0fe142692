// The user's name and notices; on the computer itself also the account and the service.

import { albumApi, home } from "../core/api.js";
import { button, fill, h, useStyle } from "../core/dom.js";
import { errorText, showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { go } from "../core/router.js";
import { householdSection, ownPhoneSection } from "../household/sections.js";
import { askName } from "../members/name.js";
import { computersSection } from "./computers.js";
import { section } from "./fields.js";
import { givingBackSection } from "./giving_back.js";
import { changePassword } from "./password.js";
import { goToWords } from "./reminder.js";
import { serviceSection } from "./service.js";

/** The computer's notices are for the user of its first home, so a person in a household gets none. */
async function noticesSection() {
  const { albums } = await home.run("notices");
  const switches = albums.map(({ album, album_id, on }) => {
    const change = () =>
      albumApi(album_id).run("notices", { on: box.checked }).catch((failure) => {
        box.checked = !box.checked;
        showError(failure);
      });
    /** @type {HTMLInputElement} */
    const box = h("input", { type: "checkbox", checked: on, on: { change } });
    return h("label", { class: "account-switch" }, box, h("bdi", null, album));
  });
  return albums.length > 0 && section(t("Notifications"), t("For new photos, and comments on yours, in:"), h("div", null, switches));
}

/** @param {import("../core/types.js").Home} me */
const secretsSection = ({ asks_for_words: isAsked }) =>
  section(
    t("Password and recovery words"),
    t("If you lose your computer or your password, only your 24 recovery words bring your account back."),
    h(
      "div",
      { class: "row" },
      button({ label: t("Show the words"), kind: isAsked ? "primary" : undefined, onClick: goToWords }),
      button({ label: t("Change the password"), onClick: () => changePassword() }),
      button({ label: t("I forgot my password"), kind: "plain", onClick: () => changePassword({ isForgotten: true }) }),
    ),
  );

/** @type {(root: HTMLElement, context: {me: import("../core/types.js").Home, signal: AbortSignal}) => Promise<void>} */
export async function show(root, { me, signal }) {
  const { user } = me;
  if (!user) return go("#/welcome", { replace: true });
  const ofComputer = me.local
    ? [secretsSection(me), serviceSection(), computersSection(signal)]
    : [h("p", { class: "muted" }, t("For the password and the recovery words, open calotype on the computer itself."))];
  const [sections] = await Promise.all([Promise.allSettled([me.person?.may_set_up && ownPhoneSection(), ...ofComputer, me.local && !me.person && householdSection(me), !me.person && noticesSection(), me.local && givingBackSection(me)]), useStyle(import.meta.url, "account.css")]);
  const name = h("bdi", null, nameOf(user));
  const rename = button({ label: t("Change your name"), icon: "pencil", onClick: () => askName().then(() => fill(name, nameOf(user))) });
  const head = h("header", { class: "page-head" }, h("div", null, h("h1", null, t("Account")), h("p", { class: "muted" }, name)), rename);
  root.classList.add("scrolls");
  root.append(h("div", { class: "page narrow" }, head, sections.map((it) => (it.status === "fulfilled" ? it.value : h("p", { class: "problem" }, errorText(it.reason))))));
}
