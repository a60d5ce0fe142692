// The part of the form for a new album with which it starts with the members of an earlier one.

import { home } from "../core/api.js";
import { fill, h } from "../core/dom.js";
import { tickBox } from "../core/forms.js";
import { t } from "../core/language.js";
import { nameOf } from "../core/names.js";
import { isAtLeast } from "../core/rights.js";
import { listed } from "../core/text.js";
import { inOrder } from "./order.js";

/** Gives the form the value `members_of` while it is ticked. Null if the user shares no album with anybody. */
export async function membersField() {
  // An album can be made without this offer.
  const known = await home.get("api/home").catch(() => null);
  const shared = inOrder(known?.albums.filter((album) => album.members.length > 1 && isAtLeast(album, "viewer")) ?? []);
  if (shared.length === 0) return null;

  const tick = tickBox(t("Start with the members of an earlier album"));
  const options = shared.map(({ id, name }) => h("option", { value: id }, name));
  const earlier = h("select", { name: "members_of", "aria-label": t("Earlier album") }, options);
  const who = h("p", { role: "status" });

  function showMembers() {
    earlier.hidden = earlier.disabled = !tick.input.checked;

    const others = shared[earlier.selectedIndex].members.filter(({ name }) => name !== known?.user);
    const names = listed(others.map(({ name }) => nameOf(name)));
    fill(who, tick.input.checked && t("All that is added will be seen by {names}.", { names }));
  }
  showMembers();

  return h("div", { class: "field", on: { change: showMembers } }, tick.element, earlier, who);
}
