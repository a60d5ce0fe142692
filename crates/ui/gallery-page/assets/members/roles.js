// The roles, as the page explains them.

import { t } from "../core/language.js";

/** @type {Record<string, {label: string, may: string}>} */
export const ROLES = {
  viewer: { label: t("Can look"), may: t("Views, rates and chats") },
  contributor: { label: t("Can add and edit"), may: t("Also adds and edits photos, and removes their own") },
  curator: { label: t("Can remove and invite"), may: t("Also removes any photo, and invites people") },
  owner: { label: t("Owner"), may: t("May do everything") },
};

/**
 * The roles that the user may give. They may also change and remove the members who have one of these.
 * @param {{role?: string}} me
 */
export const rolesToGive = ({ role }) => ({ owner: ["viewer", "contributor", "curator"], curator: ["viewer", "contributor"] })[role ?? ""] ?? [];
