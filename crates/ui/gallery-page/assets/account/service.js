// Switches the service on and off, which keeps calotype running in the background.

import { home } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { button, fill, h } from "../core/dom.js";
import { progress, showError, toast } from "../core/feedback.js";
import { t } from "../core/language.js";
import { section } from "./fields.js";

/** @typedef {import("../../replies.js").ServiceReport} Report */

export async function serviceSection() {
  const element = h("div", { class: "column" });
  const load = async () => show(await home.get("api/computer/service"));

  /** @type {(on: boolean, report: Report) => Promise<void>} */
  async function turn(on, report) {
    const { state, flags } = report;
    const [mayEndPage, text] = [!on && state === "running", t("This page may stop working until you start calotype again.")];
    const warning = flags ? `${text} ${t("Until you turn it on again, calotype starts without {flags}.", { flags: flags.join(" ") })}` : text;
    if (mayEndPage && !(await confirm({ title: t("Run in the background"), text: warning, yes: t("Turn off"), danger: true }))) return;
    const working = progress(t("Working…"));
    await home.post("api/computer/service", { on }).then(show, (failure) => {
      if (mayEndPage && failure.code === "offline") {
        // The service has ended before it could answer.
        show({ ...report, installed: false });
        return toast(text);
      }
      showError(failure);
      return load().catch(showError);
    });
    working.end();
  }

  /** @param {Report} report */
  function show(report) {
    const { manager, installed, state, starts, problem } = report;
    if (!manager) return fill(element, h("p", null, t("Not available on this system.")));
    const isBroken = installed && (["stopped", "failing"].includes(state) || starts === "never" || Boolean(problem));
    const good = starts === "boot" ? t("On. It starts with the computer.") : t("On. It starts when you log in.");
    // Installing it anew would end the process that does so.
    const turnOn = (!installed || (isBroken && state !== "running")) && button({ label: t("Turn on"), onClick: () => turn(true, report) });
    fill(
      element,
      installed && (isBroken ? h("p", { class: "problem" }, t("It does not work now."), " ", problem) : h("p", null, good)),
      h("div", { class: "row" }, turnOn, installed && button({ label: t("Turn off"), onClick: () => turn(false, report) })),
    );
  }

  await load();
  return section(t("Run in the background"), t("Photos sync only while calotype runs. This keeps it running, even after a restart."), element);
}
