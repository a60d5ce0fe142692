// The browsers and phones that may open this gallery: pairs one more, and ends a pairing.

import { home } from "../core/api.js";
import { closed, confirm, dialog } from "../core/dialogs.js";
import { button, fillList, h, icon, oneAtATime, useStyle } from "../core/dom.js";
import { change, showError, toast } from "../core/feedback.js";
import { copyButton } from "../core/forms.js";
import { t } from "../core/language.js";
import { keepCurrent } from "../core/news.js";
import { ago, dateTime } from "../core/text.js";
import { awaySection } from "./away.js";
import { connectionsSection } from "./connections.js";
import { pairingAdvice, qrCode } from "./parts.js";

/** @typedef {{id: string, name: string, phone: boolean, address: string, served: boolean, first_seen: string, last_seen: string, until: string | null}} Browser */

const LOOK_AGAIN_MS = 1000;
/** No news tells of a visit or of a refused file. */
const REFRESH_MS = 3000;
/** As `SCAN_WAIT` of the server. */
const LINK_LIFE_MS = 10 * 60_000;

/** @returns {Promise<{browsers: Browser[], this: string, away: string | null}>} */
const loadBrowsers = () => home.get("api/browsers");

/** Shows a code until a phone has scanned it. If the dialog is closed before, the code is ended. */
const pairPhone = oneAtATime(async () => {
  const { id, url, phone } = await home.post("api/browsers/pair", {});
  const element = dialog({
    title: t("Scan this with the phone"),
    body: [
      h("div", { class: "qr-box" }, qrCode(phone.lasting_url ?? url), copyButton(t("Copy the link"), url)),
      h("p", null, h("strong", null, t("Keep this open. It works once, for ten minutes."))),
      pairingAdvice(url, phone),
    ],
  });
  const shownAt = Date.now();
  const findPhone = async () => (await loadBrowsers()).browsers.find((browser) => browser.id === id);
  const look = async () => (Date.now() - shownAt > LINK_LIFE_MS || (await findPhone().catch(() => null))) && element.close();
  const timer = setInterval(look, LOOK_AGAIN_MS);
  await closed(element);
  clearInterval(timer);
  const paired = await findPhone();
  if (paired) toast(t("{name} is paired", { name: paired.name }));
  else if (Date.now() - shownAt > LINK_LIFE_MS) toast(t("Nobody scanned the code in time"));
  else await home.post("api/browsers/end", { id });
});

/** @type {(browser: Browser & {isThis: boolean}, reload: () => unknown) => HTMLElement} */
function browserRow({ id, name, phone, address, served, first_seen: first, last_seen: last, until, isThis }, reload) {
  const end = async () => {
    const text = t("It can no longer open your albums. No photo is deleted.");
    if (!(await confirm({ title: t("Unpair {name}?", { name }), text, yes: t("Unpair"), danger: true }))) return;
    const isEnded = await change(home, home.post("api/browsers/end", { id }), t("{name} is not paired any more", { name }));
    if (isEnded && isThis) location.reload();
    else reload();
  };
  const facts = [isThis ? t("Here now") : t("Last seen {when}", { when: ago(last) }), t("Paired {when}", { when: ago(first) }), until && t("Until {time}", { time: dateTime(until) })];
  const unpair = button({ label: t("Unpair"), onClick: end });
  unpair.setAttribute("aria-label", t("Unpair {name}", { name }));
  return h(
    "li",
    { class: "paired" },
    icon(phone ? "phone" : "laptop"),
    h(
      "div",
      { class: "grows" },
      h("p", null, h("strong", null, name), isThis && h("span", { class: "muted" }, " ", t("(this one)"))),
      h("small", { class: "muted" }, facts.filter(Boolean).join(" · ")),
      !served && h("p", null, h("small", { class: "problem" }, t("The gallery is not at {address} now. If that stays so, pair it again.", { address }))),
    ),
    unpair,
  );
}

/** @type {(root: HTMLElement, context: {signal: AbortSignal}) => Promise<void>} */
export async function show(root, { signal }) {
  const list = h("ul", { class: "card list sharing-list", "aria-label": t("Paired browsers") });
  const reach = h("p", { class: "muted" });
  const awaySlot = h("div");
  const connections = connectionsSection();
  const reload = () => load().catch(showError);
  const pair = button({ label: t("Pair a phone"), icon: "phone", kind: "primary", onClick: () => pairPhone().catch(showError).then(reload) });

  async function load() {
    const { browsers, this: own, away } = await loadBrowsers();
    fillList(list, browsers.map((browser) => ({ ...browser, isThis: browser.id === own })), (browser) => browserRow(browser, reload));
    reach.textContent = browsers.some(({ phone }) => phone)
      ? t("This page is open to your local network, for the phones above only. Unpair them all to close it.")
      : t("No other computer can reach this page until you pair a phone.");
    const mayLeaveHome = away && !browsers.find(({ id }) => id === own)?.until;
    if (!mayLeaveHome) awaySlot.replaceChildren();
    else if (!awaySlot.firstChild) awaySlot.append(awaySection(away));
    // A phone that is paired for a limited time may not see them.
    if (!browsers.find(({ id }) => id === own)?.until) await connections.load();
  }

  await Promise.all([useStyle(import.meta.url, "sharing.css"), load()]);
  const title = h("div", null, h("h1", null, t("Phones and browsers")), h("p", { class: "muted" }, t("These open your albums, and act in your name.")));
  root.classList.add("scrolls");
  root.append(h("div", { class: "page narrow" }, h("header", { class: "page-head" }, title, pair), list, reach, awaySlot, connections.element));
  keepCurrent(load, () => false, signal);
  const timer = setInterval(() => document.hidden || load().catch(() => null), REFRESH_MS);
  signal.addEventListener("abort", () => clearInterval(timer));
  if (signal.aborted) clearInterval(timer);
}
