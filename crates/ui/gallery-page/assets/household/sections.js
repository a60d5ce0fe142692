// The household's parts of the page Account: on the computer the list of people, and on a person's phone the way to its setup.

import { section } from "../account/fields.js";
import { albumApi, home } from "../core/api.js";
import { tell } from "../core/dialogs.js";
import { button, fill, fillList, h, icon, useStyle } from "../core/dom.js";
import { errorText, showError } from "../core/feedback.js";
import { copyButton, field, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { isAtLeast } from "../core/rights.js";
import { go } from "../core/router.js";
import { ago, bytes } from "../core/text.js";
import { nodeText } from "../core/wording.js";
import { pairingAdvice, qrCode } from "../sharing/parts.js";
import { removePerson } from "./remove.js";

/** @typedef {import("../core/types.js").Routes} Routes */
/** @typedef {Routes["api/household"]["people"][number]} Person */

/** @param {Routes["api/household/code"]} code */
async function showCode({ name, url, phone, served, vault_error: vaultError }) {
  await useStyle(import.meta.url, "../sharing/sharing.css");

  await tell(t("Scan with {name}’s phone", { name: nameOf(name) }), [
    h("div", { class: "qr-box" }, qrCode(phone?.lasting_url ?? url), copyButton(t("Copy the link"), url)),
    !phone && h("p", { class: "problem" }, t("No phone can reach it: this computer is in no network, or keeps out of it.")),
    !served && h("p", { class: "problem" }, t("Nothing answers at {address} now.", { address: new URL(url).origin })),
    vaultError && h("p", { class: "problem" }, t("Their albums are in no vault yet: {why}. Add the vault for all albums again.", { why: vaultError })),
    h("p", null, h("strong", null, t("It works once, for ten minutes."))),
    pairingAdvice(url, phone),
  ]);
}

/** @param {import("../core/types.js").Home} me */
async function addPerson(me) {
  const { connections } = await home.run("connections");
  const albums = me.albums.filter((album) => !album.deleted && isAtLeast(album, "curator"));

  // None is chosen at first, since one of them may be the user's own camera.
  const choices = albums.map(({ id, name }) => {
    const isFed = connections.some((connection) => connection.album_id === id && !connection.is_ended);
    const warning = isFed && h("small", { class: "problem" }, " ", t("A phone sends all its photos here."));
    return h("label", { class: "account-switch" }, h("input", { type: "checkbox", name: id }), h("span", null, h("bdi", null, name), warning));
  });

  const code = await formDialog({
    title: t("Add a person"),
    fields: [field(t("Name"), "name", { maxlength: 64 }), choices.length > 0 && h("div", null, h("p", { class: "muted" }, t("They can add to these albums:")), choices)],
    yes: t("Show the code"),
    submit: async ({ name, ...chosen }, options) => {
      const ids = Object.keys(chosen);
      for (const id of ids) await albumApi(id).run("before-letting-in");
      return home.post("api/household/add", { name, albums: ids }, options);
    },
  });
  if (code) await showCode(code);
}

/** @type {(person: Person, reload: () => unknown) => HTMLElement} */
function row({ name, last_upload: lastUpload, bytes: size, warnings }, reload) {
  const onClick = () => home.post("api/household/code", { name }).then(showCode).catch(showError);
  const newCode = button({ label: t("New code"), onClick });
  newCode.setAttribute("aria-label", t("New code for {name}", { name: nameOf(name) }));

  const upload = lastUpload ? t("Last upload {when}", { when: ago(lastUpload) }) : t("No upload yet");
  return h(
    "li",
    null,
    icon("person"),
    h(
      "div",
      { class: "grows" },
      h("p", null, h("bdi", null, nameOf(name))),
      h("small", { class: "muted" }, `${upload} · ${bytes(size)}`),
      warnings.map((warning) => h("p", null, h("small", { class: "problem" }, nodeText(warning)))),
    ),
    newCode,
    button({ label: t("Remove {name}", { name: nameOf(name) }), icon: "close", iconOnly: true, kind: "plain", onClick: () => removePerson(name).catch(showError).then(reload) }),
  );
}

/**
 * The page does not wait for the list, for which every home is measured.
 * @param {import("../core/types.js").Home} me
 */
export function householdSection(me) {
  const list = h("ul", { class: "list", hidden: true });
  const problem = h("p", { class: "problem", hidden: true });

  async function load() {
    try {
      const { people } = await home.get("api/household");
      const others = people.filter((person) => !person.is_first);
      fillList(list, others, (person) => row(person, load));
      list.hidden = others.length === 0;
      problem.hidden = true;
    } catch (failure) {
      fill(problem, errorText(failure));
      problem.hidden = false;
    }
  }

  load();
  const add = button({ label: t("Add a person"), icon: "plus", onClick: () => addPerson(me).catch(showError).then(load) });
  const text = t("Each person gets their own account here. No phone sees another’s backup, but this computer’s administrator can see everything.");
  return section(t("Household"), text, list, problem, h("div", { class: "row" }, add));
}

export function ownPhoneSection() {
  const open = button({ label: t("Back up this phone"), icon: "camera", onClick: () => go("#/phone") });
  return section(t("This phone"), t("Its photos go to your private album. No other phone sees them."), h("div", { class: "row" }, open));
}
