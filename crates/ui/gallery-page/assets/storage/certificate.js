// Asks the user whether to trust the unknown certificate of a vault's server.

import { ApiError } from "../core/api.js";
import { confirm } from "../core/dialogs.js";
import { h } from "../core/dom.js";
import { t } from "../core/language.js";

/**
 * Sends the fields of a command that names a vault. If the user confirms a certificate, sends them again with its fingerprint.
 * @template T
 * @param {object} fields
 * @param {(fields: object) => Promise<T>} send
 * @returns {Promise<T>}
 */
export async function withCertificateQuestion(fields, send) {
  try {
    return await send(fields);
  } catch (error) {
    if (!(error instanceof ApiError) || error.reason?.kind !== "unknown_certificate") throw error;
    const fingerprint = String(error.reason.fingerprint);

    const text = [
      h("p", null, t("This server’s certificate is unknown, or has changed. Compare its SHA-256 fingerprint with the one that the server itself shows.")),
      h("p", { class: "vault-place", dir: "ltr" }, fingerprint.replaceAll(":", " ")),
      h("p", { class: "problem" }, t("If they differ, somebody may be between you and the server, and would get its password.")),
    ];
    if (!(await confirm({ title: t("Trust this certificate?"), text, yes: t("Trust it for this vault"), danger: true }))) throw error;

    return send({ ...fields, fingerprint });
  }
}
