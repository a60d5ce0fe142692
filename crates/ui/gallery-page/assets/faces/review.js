// The faces of one group or suggestion. The user takes out those who are somebody else, and names or confirms the rest at once.

import { closed, dialog } from "../core/dialogs.js";
import { button, h } from "../core/dom.js";
import { change } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { askPerson } from "../people/ask.js";
import { faceOf } from "../people/face.js";

/** @typedef {import("../../replies.js").FaceGroup} FaceGroup */

/** Most faces that the node lists. */
const FACES_MAX = 5000;
const FACES_STEP = 120;

/** @param {FaceGroup} group */
export const titleOf = ({ person }) => (person ? t("Is this {name}?", { name: person }) : t("Who is this?"));

/**
 * Resolves when the dialog is closed.
 * @param {import("../core/types.js").Api} api @param {FaceGroup} chosen
 */
export async function review(api, chosen) {
  const { group, person, hidden } = chosen;
  const list = await api.run("faces", { group, person, limit: FACES_MAX });
  const doubtful = new Set(list.suggestions.flatMap(({ perhaps }) => perhaps?.faces ?? []));
  const unseen = [...[...list.suggestions, ...list.groups].flatMap(({ faces }) => faces), ...doubtful];
  if (!unseen.length) return;
  /** The doubtful faces that are shown. @type {Set<string>} */
  const doubtfulIds = new Set();
  const choices = h("div", { class: "face-choices" });
  const more = button({ label: t("Show more"), onClick: showMore });

  function showMore() {
    for (const face of unseen.splice(0, FACES_STEP)) {
      if (doubtful.has(face) && !doubtfulIds.size) {
        choices.append(h("p", { class: "muted" }, t("Perhaps these too. Tick each face that is {name}.", { name: person ?? "" })));
      }
      if (doubtful.has(face)) doubtfulIds.add(face.id);

      const box = h("input", { type: "checkbox", checked: !doubtful.has(face), value: face.id, "aria-label": face.name });
      choices.append(h("label", { title: face.name }, faceOf(api, face), box));
    }
    more.hidden = !unseen.length;
  }

  const boxes = () => [...choices.querySelectorAll("input")];

  /** A group is named as a whole, but of suggestions only those that were shown. @param {string | null} name */
  async function save(name) {
    if (!name) return false;
    const [ticked, unticked] = [true, false].map((wanted) => boxes().filter(({ checked }) => checked === wanted).map(({ value }) => value));

    // To leave a doubtful face as it was offered says nothing about it.
    const except = unticked.filter((id) => !doubtfulIds.has(id));
    if (person && !ticked.length && !except.length) return true;

    const count = person ? ticked.length : list.groups[0].images - except.length;
    const done = count ? tn(count, "{name} is named in {n} photo", "{name} is named in {n} photos", { name }) : t("Done");
    return Boolean(await change(api, api.run("name-faces", { person: name, faces: person ? ticked : [`${group}`], except }), done));
  }

  function rejectAll() {
    for (const box of boxes()) box.checked = false;
    doubtfulIds.clear();
    return save(person);
  }

  const toggleHidden = () => change(api, api.run("faces", { group, hide: !hidden, unhide: hidden }), t("Done"));
  /** @type {import("../core/dom.js").ButtonOptions[]} */
  const buttons = person
    ? [{ label: t("None of these"), onClick: rejectAll }, { label: t("Confirm"), kind: "primary", onClick: () => save(person) }]
    : [
        { label: hidden ? t("Show again") : t("Hide"), onClick: toggleHidden },
        { label: t("Give a name"), kind: "primary", onClick: async () => save(await askPerson(api, titleOf(chosen))) },
      ];
  const hasTicks = unseen.length > doubtful.size;
  showMore();
  const body = [hasTicks && h("p", { class: "muted" }, t("Untick the faces of other people.")), choices, more];
  await closed(dialog({ title: titleOf(chosen), body, buttons }));
}
