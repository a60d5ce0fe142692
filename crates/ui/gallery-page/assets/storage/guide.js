// The part of a form that asks for a provider, shows only its steps and fields, and tests them. Vaults and the web space both use it.

import { ApiError } from "../core/api.js";
import { button, fill, h, useStyle } from "../core/dom.js";
import { errorText } from "../core/feedback.js";
import { copyButton } from "../core/forms.js";
import { t } from "../core/language.js";
import { bytes } from "../core/text.js";
import { withCertificateQuestion } from "./certificate.js";
import { OPTIONAL, SECRET, exactField } from "./kinds.js";
import { PROVIDERS, pathOf } from "./providers.js";

/** @typedef {import("../core/api.js").Api} Api */
/** @typedef {import("./providers.js").Values} Values */

/** @param {import("../../replies.js").Caution} caution */
function cautionText(caution) {
  if (caution.kind === "keeps-versions") return t("This bucket keeps deleted files, also those of ended links. Turn its versioning off, or add a lifecycle rule.");
  if (caution.kind === "keeps-history") return t("Git’s history keeps deleted files, also those of ended links.");

  const { kind, host, limit, needed } = caution;
  if (kind === "file-limit") return t("{host} takes {limit} files for free. Your links need about {needed}.", { host, limit, needed });

  const sizes = { host, limit: bytes(limit), needed: bytes(needed) };
  if (kind === "size-limit") return t("{host} takes {limit}. Your links need about {needed}.", sizes);
  return t("{host} charges for more than {limit}. Your links need about {needed}.", sizes);
}

/** @param {import("../../replies.js").Caution[]} [cautions] */
export const cautionLines = (cautions = []) => cautions.map((caution) => h("p", { class: "problem" }, cautionText(caution)));

/** Whether a failure says that a web space is not set up for answers. @param {unknown} failure */
export const isAboutSending = (failure) => failure instanceof ApiError && failure.reason?.kind === "not_set_up_for_answers";

/** @param {import("../../replies.js").SendingResult} result */
function sendingLine({ problem }) {
  if (!problem) return h("p", null, t("Visitors can send photos there."));
  return h("p", null, h("strong", null, t("Visitors cannot send photos there yet.")), " ", h("small", { class: "muted" }, errorText(problem)));
}

/**
 * A button that tests a place, with the result beneath it.
 * @param {Api} api
 * @param {() => object | null} placeToTest Null if it is not complete yet. Without a place, it is the remembered web space.
 */
export function testButton(api, placeToTest) {
  const result = h("div", { class: "guide-result", role: "status" });

  async function test() {
    const place = placeToTest();
    if (!place) return;
    fill(result, t("Working…"));

    try {
      // Browsers have to trust a web space, so only a vault can have a certificate of its own.
      const send = (/** @type {object} */ fields) => api.run("test-place", fields);
      const isVault = "place" in place && !("url" in place);
      const { problem, cautions, sending } = await (isVault ? withCertificateQuestion(place, send) : send(place));
      const verdict = problem
        ? h("p", { class: "problem" }, t("Files can be stored there, but browsers do not get them yet."), " ", errorText(problem))
        : h("p", null, t("It works: a test file was written, read and deleted."));
      fill(result, verdict, sending && !problem && sendingLine(sending), cautionLines(cautions));
    } catch (failure) {
      fill(result, h("p", { class: "problem" }, errorText(failure)));
    }
    result.scrollIntoView({ block: "nearest" });
  }

  return { element: h("div", { class: "guide-test" }, button({ label: t("Test it"), icon: "check", onClick: test }), result), clear: () => fill(result) };
}

/** Texts with the same title are copied as one. @param {(import("./providers.js").Pasted | false)[]} texts */
function pastedBlocks(texts) {
  /** @type {Map<string, string>} */
  const byTitle = new Map();
  for (const [title, text] of texts.filter((pasted) => pasted !== false)) byTitle.set(title, byTitle.has(title) ? `${byTitle.get(title)}\n${text}` : text);

  return [...byTitle].map(([title, text]) => {
    const head = h("div", { class: "row" }, h("strong", { class: "grows" }, title), copyButton(t("Copy"), text));
    return h("div", { class: "guide-steps", role: "group", "aria-label": title }, head, h("p", { class: "guide-setting", dir: "ltr" }, text));
  });
}

/** @param {number} byteCount */
const randomHex = (byteCount) => Array.from(crypto.getRandomValues(new Uint8Array(byteCount)), (byte) => byte.toString(16).padStart(2, "0")).join("");

/** The fields of a bucket's second key; none if the provider has no such key. @param {import("./providers.js").Provider} provider */
function secondKeyOf({ sending }) {
  const isSuggested = sending?.secondKey === "suggested";
  const fields = [
    exactField(t("Second key: ID"), "answer_user", { ...OPTIONAL, value: isSuggested ? `answers-${randomHex(3)}` : "" }),
    exactField(t("Second key: secret"), "answer_secret", { ...SECRET, value: isSuggested ? randomHex(16) : "" }),
  ];

  function key() {
    const [user, secret] = fields.map((field) => field.querySelector("input")?.value.trim() ?? "");
    return { user, secret };
  }
  return { fields: sending?.secondKey ? fields : [], key, sending: () => ({ answer_key: key().user ? key() : undefined }) };
}

/** Only the steps for sending, for a web space that is set up already. @param {import("../../replies.js").WebSpaceReport} space */
export function sendingGuideFor(space) {
  useStyle(import.meta.url, "guide.css");

  const [place, url] = [space.place ?? "", space.url ?? ""];
  const hosts = Object.entries({ r2: /r2\.dev|r2\.cloudflarestorage/, amazon: /amazonaws\.com/, b2: /backblazeb2\.com/, s3: /^s3:/ });
  const provider = PROVIDERS[hosts.find(([, pattern]) => pattern.test(`${place} ${url}`))?.[0] ?? "folder"];
  const path = pathOf({ place: place.split("?")[0] });

  const secondKey = secondKeyOf(provider);
  const texts = h("div", { class: "column" });
  const showTexts = () => fill(texts, pastedBlocks(provider.sending?.texts({ path, url, key: secondKey.key() }) ?? []));
  showTexts();

  const sentences = [provider.sendingNote, provider.sending?.step].map((text) => text && h("p", null, text));
  return { element: h("div", { class: "column", on: { input: showTexts } }, sentences, secondKey.fields, texts), sending: secondKey.sending };
}

/**
 * @param {Api} api
 * @param {{forWeb: boolean, first: string}} options `first` is the provider that is chosen at the start.
 * @returns {{element: HTMLElement, place: () => Record<string, any>}} `place` gives what was typed, as the node takes it.
 */
export function providerGuide(api, { forWeb, first }) {
  useStyle(import.meta.url, "guide.css");

  const choices = Object.entries(PROVIDERS).map(([value, { label }]) => h("option", { value, selected: value === first }, label));
  /** @type {HTMLSelectElement} */
  const choice = h("select", { on: { change: showProvider } }, choices);
  /** @type {HTMLInputElement} */
  const collects = h("input", { type: "checkbox", on: { change: showSteps } });
  const steps = h("div", { class: "guide-steps" });
  const fields = h("div", { class: "column", on: { input: showTexts } });
  const keyFields = h("div", { class: "column guide-part", on: { input: showTexts } });
  const texts = h("div", { class: "column guide-part" });

  let provider = PROVIDERS[first];
  let secondKey = secondKeyOf(provider);

  const inputs = () => [...fields.querySelectorAll("input")];
  const typed = () => Object.fromEntries(inputs().map(({ name, value }) => [name, value]));
  const sending = () => (collects.checked ? provider.sending : undefined);

  const test = testButton(api, () => (inputs().every((input) => input.reportValidity()) ? place() : null));

  function place() {
    const values = typed();
    if (!forWeb) return provider.place(values);
    return { ...provider.place(values), url: provider.url(values), ...(sending() && { sending: secondKey.sending() }) };
  }

  function showTexts() {
    const values = typed();
    const path = pathOf(values) || "BUCKET";
    const forSending = sending()?.texts({ path, url: provider.url(values), key: secondKey.key() }) ?? [];

    fill(texts, pastedBlocks([...(provider.texts?.(path, forWeb) ?? []), ...forSending]));
    test.clear();
  }

  function showSteps() {
    const cost = provider.cost && h("p", null, h("strong", null, provider.cost));
    // What may go wrong with sending matters only to those who want it.
    const note = forWeb && (sending() || !provider.sending) && provider.sendingNote && h("p", { class: provider.sending ? null : "problem" }, provider.sendingNote);
    const items = [...provider.steps(forWeb), sending()?.step].map((step) => step && h("li", null, step));
    const untried = !provider.isTried && h("small", { class: "muted" }, t("These steps were never tried there. If they differ from the provider’s manual, follow that."));

    fill(steps, cost, note, h("ol", null, items), untried);
    fill(keyFields, sending() && secondKey.fields);
    showTexts();
  }

  function showProvider() {
    provider = PROVIDERS[choice.value];
    secondKey = secondKeyOf(provider);
    collects.disabled = !provider.sending;
    if (collects.disabled) collects.checked = false;

    fill(fields, provider.fields(forWeb));
    showSteps();
  }

  showProvider();
  const words = h("span", null, h("strong", null, t("Let visitors send photos")), h("small", { class: "muted" }, t("Backblaze B2, GitHub Pages and Cloudflare Pages cannot do that.")));
  const wish = forWeb && h("label", { class: "guest-right" }, collects, words);
  return { element: h("div", { class: "column" }, h("label", { class: "field" }, t("Kind of storage"), choice), wish, steps, fields, keyFields, texts, test.element), place };
}
