// What can be done with a person.

import { closed, confirm, dialog } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { change } from "../core/feedback.js";
import { t } from "../core/language.js";
import { clean } from "../core/text.js";
import { askPerson } from "./ask.js";
import { faceOf } from "./face.js";

/** @typedef {import("../../replies.js").PersonEntry} Person */
/** @typedef {import("../core/types.js").Api} Api */

/**
 * Resolves to the names of those whom the user ticks; to none if they cancel.
 * @param {Api} api @param {string} title @param {Person[]} people
 */
export async function choosePeople(api, title, people) {
  const boxes = people.map(() => h("input", { type: "checkbox" }));
  const rows = people.map(({ name, face }, index) => h("label", null, boxes[index], faceOf(api, face), h("bdi", null, clean(name))));
  /** @type {string[]} */
  let chosen = [];
  const onClick = () => (chosen = people.filter((_, index) => boxes[index].checked).map(({ name }) => name));
  const body = h("div", { class: "people-choice" }, rows);
  await closed(dialog({ title, body, buttons: [{ label: t("Cancel") }, { label: t("OK"), kind: "primary", onClick }] }));
  return chosen;
}

/**
 * The items of a person's menu.
 * @param {Api} api @param {Person} entry @param {Person[]} all
 * @param {(name: string | null) => unknown} onDone Gets the name that they have afterwards.
 */
export function personActions(api, entry, all, onDone) {
  const [person, name, others] = [entry.name, clean(entry.name), all.filter((other) => other.name !== entry.name)];
  const offered = others.filter(({ hidden }) => entry.hidden || !hidden);
  /** @type {(answer: Promise<object>, text: string, now?: string | null) => Promise<unknown>} */
  const run = async (answer, text, now = person) => (await change(api, answer, text)) && onDone(now);
  /** @type {(names: string[], into: string) => Promise<unknown>} */
  const merge = (names, into) => run(api.run("merge-people", { people: [...names, into] }), t("They are one person now"), into);
  const rename = async () => {
    const typed = await askPerson(api, t("Rename"), person);
    if (!typed) return;
    const namesake = others.find((other) => other.name.toLowerCase() === typed.toLowerCase());
    if (!namesake) await run(api.run("rename-person", { person, new_name: typed }), t("Named {name}", { name: typed }), typed);
    else if (await confirm({ title: t("Is {name} the same person as {other}?", { name, other: typed }) })) await merge([person], namesake.name);
  };
  const mergeOthers = async () => {
    const names = await choosePeople(api, t("Who is the same person as {name}?", { name }), offered);
    if (names.length) await merge(names, person);
  };
  const split = (/** @type {string} */ merged) => ({
    label: t("{name} is somebody else", { name: clean(merged) }),
    icon: "undo",
    onClick: () => run(api.run("split-person", { person: merged }), t("They are two people again")),
  });
  const hide = () =>
    run(api.run("hide-person", { person, off: entry.hidden }), entry.hidden ? t("{name} is shown again", { name }) : t("{name} is hidden for all members", { name }));
  const forget = async () => {
    const text = t("The name comes off all photos, for all members. The photos stay. The album's history and the original files may still have the name.");
    if (!(await confirm({ title: t("Forget {name}?", { name }), text, yes: t("Forget"), danger: true }))) return;
    await run(api.run("forget-person", { person }), t("Took the name {name} off", { name }), null);
  };
  return [
    { label: t("Rename"), icon: "pencil", onClick: rename },
    offered.length > 0 && { label: t("The same person as…"), icon: "members", onClick: mergeOthers },
    ...[...entry.merged, ...(entry.namesakes ?? [])].map(split),
    { label: entry.hidden ? t("Show again") : t("Hide"), icon: "eye", onClick: hide },
    { label: t("Forget"), icon: "trash", danger: true, onClick: forget },
  ];
}

/**
 * What can be done with chosen photos of a person.
 * @param {Api} api @param {string} person
 * @returns {(images: import("../core/types.js").ImageId[]) => import("../timeline/actions.js").Action[]}
 */
export const photoActions = (api, person) => (images) => {
  const name = clean(person);
  const takeOff = () => change(api, api.run("unname-person", { person }, images), t("Took the name {name} off", { name }));
  const move = async () => {
    const to = await askPerson(api, t("This is somebody else"));
    return to && change(api, api.run("split-person", { person, to }, images), t("Named {name}", { name: to }));
  };
  return [
    { id: "not-person", label: t("This is not {name}", { name }), icon: "close", onClick: takeOff },
    { id: "other-person", label: t("This is somebody else"), icon: "members", onClick: move },
  ];
};
