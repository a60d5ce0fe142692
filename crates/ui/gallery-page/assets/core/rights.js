// What a role allows. The node decides; the page only leaves out what it would refuse.

/** Each role may do all that the ones before it may do. */
const ROLES = ["none", "viewer", "contributor", "curator", "owner"];

/**
 * @param {{role?: string}} member
 * @param {"viewer" | "contributor" | "curator" | "owner"} role
 */
export const isAtLeast = (member, role) => ROLES.indexOf(member.role ?? "none") >= ROLES.indexOf(role);
