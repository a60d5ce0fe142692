// Takes a paired browser to the address at which it reaches the gallery away from home.

import { home } from "../core/api.js";
import { button, h } from "../core/dom.js";
import { showError } from "../core/feedback.js";
import { t } from "../core/language.js";

async function goThere() {
  const { url } = await home.post("api/browsers/away", {});
  location.assign(url);
}

/**
 * @param {string} address That of the proxy.
 * @returns {HTMLElement}
 */
export const awaySection = (address) =>
  h(
    "section",
    { class: "card away-card" },
    h("h2", null, t("Away from home")),
    h("p", null, t("At {address} you can see, add and comment from anywhere. Open it once from here, and bookmark it.", { address: `${address}/away/` })),
    button({ label: t("Use away from home"), onClick: () => goThere().catch(showError) }),
  );
