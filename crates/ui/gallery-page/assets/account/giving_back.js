// Makes the code by which a member who lives elsewhere gets their albums back after a recovery.

import { dialog } from "../core/dialogs.js";
import { button, h } from "../core/dom.js";
import { copyButton, formDialog } from "../core/forms.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { run, section } from "./fields.js";

const TITLE = t("Help a member who lost a computer");

/** @param {string[]} users */
async function makeCode(users) {
  const member = h("label", { class: "field" }, t("Name"), h("select", { name: "user" }, users.map((value) => h("option", { value }, nameOf(value)))));
  const made = await formDialog({ title: TITLE, fields: member, yes: t("Make a code"), submit: (values, options) => run("invite-back", values, options) });
  if (!made) return;
  const body = [
    h("p", null, t("They enter their recovery words, then choose “Join with a code”. Keep calotype running here.")),
    h("p", { class: "account-code", translate: "no" }, made.code),
    made.network && !made.network.internet && h("p", null, t("Both must be in the same network.")),
  ];
  dialog({ title: TITLE, body, buttons: [copyButton(t("Copy"), made.code), { label: t("Done"), kind: "primary" }] });
}

/** @param {import("../core/types.js").Home} me */
export function givingBackSection({ albums, user }) {
  const users = new Set(albums.flatMap(({ members }) => members.map(({ name }) => name)).filter((name) => name !== user));
  const make = button({ label: t("Make a code"), onClick: () => makeCode([...users].sort()) });
  return users.size > 0 && section(TITLE, t("A code gives them back the albums that you share."), h("div", { class: "row" }, make));
}
