// The roles, as the page explains them.

/** @type {Record<string, {label: string, may: string}>} */
export const ROLES = {
  viewer: { label: "Viewer", may: "Looks, gives stars and talks" },
  contributor: { label: "Contributor", may: "Also adds and edits photos, and removes their own" },
  curator: { label: "Curator", may: "Also removes any photo, and lets people in" },
  owner: { label: "Owner", may: "May do everything" },
};

/**
 * The roles that the user may give. They may also change and remove the members who have one of these.
 * @param {{role?: string}} me
 */
export const rolesToGive = ({ role }) => ({ owner: ["viewer", "contributor", "curator"], curator: ["viewer", "contributor"] })[role ?? ""] ?? [];
