// The members of an album: who is here now, their roles, and the codes that are open.

import { home } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { button, fill, fillList, h, icon, useStyle } from "../core/dom.js";
import { change, showError } from "../core/feedback.js";
import { isEnglish, t, tn } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { keepCurrent } from "../core/news.js";
import { avatar, machineName } from "../core/people.js";
import { nodeText } from "../core/wording.js";
import { isAtLeast } from "../core/rights.js";
import { voidRemovalText } from "../safety/access_texts.js";
import { linksText } from "../sharing/audience.js";
import { successionNotes } from "../succession/notes.js";
import { followSuccessions } from "../succession/splits.js";
import { cancelInvite, openInvite, termsOf } from "./invite.js";
import { askName } from "./name.js";
import { ownership } from "./ownership.js";
import { linksEndingWith, removeMember } from "./remove.js";
import { ROLES, rolesToGive } from "./roles.js";

/** @typedef {import("../core/types.js").ViewContext} ViewContext */
/** @typedef {{user: string, name: string, role: string, online: boolean, images: number, machines: string[], isChangeable: boolean, isApart: boolean}} Row */

/** @type {(member: Row, context: ViewContext, reload: () => unknown) => HTMLElement} */
function memberRow({ user, name, role, online, images, machines, isChangeable, isApart }, { api, me }, reload) {
  const setRole = async (/** @type {{target: HTMLSelectElement}} */ { target }) => {
    const { label } = ROLES[target.value];
    const ending = !isAtLeast({ role: target.value }, "contributor") && (await linksEndingWith(api, user).catch(showError));
    const isSure = !ending || (await confirm({ title: `${name} · ${label}`, text: ending, yes: t("Change the role"), danger: true }));

    if (!isSure || !(await change(api, api.run("set-role", { user, role: target.value }), `${name} · ${label}`))) target.value = role;
    reload();
  };
  const remove = () => removeMember(api, user).catch(showError).then(reload);
  const options = rolesToGive(me).map((value) => h("option", { value }, ROLES[value].label));
  const controls = isChangeable
    ? [
        h("select", { "aria-label": t("Role of {name}", { name }), value: role, on: { change: setRole } }, options),
        button({ label: t("Remove {name}", { name }), icon: "close", iconOnly: true, kind: "plain", onClick: remove }),
      ]
    : h("span", { class: "chip" }, ROLES[role]?.label ?? role);
  const rename = button({ label: t("Change your name"), icon: "pencil", iconOnly: true, kind: "plain", onClick: () => askName().then(reload) });
  const facts = [name !== user && t("Account: {user}", { user }), images > 0 && tn(images, "{n} photo", "{n} photos"), ...machines].filter(Boolean).map((fact) => ` · ${fact}`);
  const presence = isApart ? h("span", { class: "is-apart" }, t("Uses another album")) : h("span", { class: online ? "is-here" : null }, online ? t("Here now") : t("Away"));
  return h(
    "li",
    { class: "member" },
    avatar(user, { online }),
    h(
      "div",
      { class: "grows" },
      h("p", null, h("strong", null, h("bdi", null, name)), user === me.user && h("span", { class: "muted" }, " ", t("(you)"))),
      h("small", { class: "muted" }, presence, facts),
    ),
    h("div", { class: "member-controls" }, user === me.user && rename, controls),
  );
}

/** @type {(root: HTMLElement, context: ViewContext) => Promise<void>} */
export async function show(root, context) {
  const { api, me, signal } = context;
  const summary = h("p", { class: "muted" });
  const members = h("ul", { class: "card list members", "aria-label": t("Members") });
  const warnings = h("div");
  const published = h("div");
  const share = () => import("../sharing/share.js").then(({ openShare }) => openShare({ api, me })).catch(showError);
  const codes = h("ul", { class: "card list members" });
  const codesSection = h("section", { class: "column" }, h("h2", null, t("Open codes")), codes);
  const invite = button({ label: t("Invite"), icon: "invite", kind: "primary", onClick: () => openInvite(context).then(reload) });
  const reload = () => load().catch(showError);
  const owning = ownership(context);

  /** @param {import("../../replies.js").InviteEntry} code */
  const codeRow = (code) =>
    h(
      "li",
      null,
      icon(code.code ? "key" : "link"),
      h("div", { class: "grows" }, h("p", null, h("strong", null, code.code ?? t("Link {number}", { number: String(code.number) }))), h("small", { class: "muted" }, termsOf(code))),
      button({ label: code.code ? t("End the code") : t("End the link"), onClick: () => cancelInvite(api, code).then(reload) }),
    );

  async function loadCodes() {
    // The list asks the central server, which may be away.
    const { invites } = await api.run("invites", {}, null, { signal }).catch(() => ({ invites: [] }));
    const open = invites.filter((code) => (code.code || code.state === "open") && code.album_id === api.id && ["open", "taken"].includes(code.state));
    fillList(codes, open, codeRow);
    codesSection.hidden = !open.length;
  }

  async function load() {
    const [list, known, successions] = await Promise.all([api.get("api/members", {}, signal), home.get("api/home", {}, signal), home.get("api/successions", {}, signal)]);
    const split = successions.splits?.find(({ album_id: id }) => id === api.id);
    const album = known.albums.find(({ id }) => id === api.id);
    const changeable = album?.deleted ? [] : rolesToGive(me);
    const rows = list.members.map(({ user, role, online, images }) => {
      const machines = album?.members.find(({ name }) => name === user)?.machines.filter(({ label }) => label) ?? [];
      const labels = machines.map(({ label }) => machineName(user, label));

      // Somebody who uses another album is not here, even if their computer is connected.
      const isApart = Boolean(split?.apart.includes(user));
      return { user, name: nameOf(user), role, online: online && !isApart, images, machines: labels, isChangeable: changeable.includes(role), isApart };
    });
    fillList(members, rows, (row) => memberRow(row, context, reload));
    const paused = (list.paused ?? []).map((user) => t("{who} is paused, and gets nothing from this computer. Safety, under Settings, says why.", { who: nameOf(user) }));
    const problems = [...(list.void_removals ?? []).map(voidRemovalText), ...paused].map((text) => h("p", { class: "problem" }, text));
    fill(warnings, problems);
    fill(published, list.published && button({ label: linksText(list.published, me.user), icon: "link", onClick: share }));
    const here = rows.filter(({ online }) => online).length;
    fill(summary, h("bdi", null, me.album), " · ", tn(rows.length, "{n} member, {here} here now", "{n} members, {here} here now", { here }));
    owning.drawSplit(split);
    owning.drawTakeOver(album, successions);
    invite.hidden = !changeable.length;
    if (changeable.length) loadCodes();
  }

  codesSection.hidden = true;
  await Promise.all([useStyle(import.meta.url, "members.css"), load()]);
  const explained = Object.values(ROLES).map(({ label, may }) => h("div", null, h("dt", null, label), h("dd", { class: "muted" }, may)));
  root.classList.add("scrolls");
  root.append(
    h(
      "div",
      { class: "page narrow" },
      h("header", { class: "page-head" }, h("div", null, h("h1", null, t("Members")), summary), invite),
      me.why && h("p", { class: "problem" }, isEnglish ? nodeText(me.why) : t("You can no longer change this album.")),
      owning.splitSlot,
      successionNotes({ albumId: api.id, isAbovePhotos: false, namesApart: false, signal }),
      warnings,
      members,
      published,
      codesSection,
      h("section", { class: "column", tabindex: 0, "aria-label": t("Roles") }, h("h2", null, t("Roles")), h("dl", { class: "roles" }, explained)),
      owning.takeOverSlot,
    ),
  );
  keepCurrent(load, ({ kind, field }) => /^(member-|role-|peer-|code-|album-|more-changes)/.test(kind) || field === "published", signal);

  let lastSplits = "[]";
  followSuccessions(({ splits = [] }) => {
    const hasChanged = JSON.stringify(splits) !== lastSplits;
    lastSplits = JSON.stringify(splits);
    return hasChanged && load();
  }, signal);
}
