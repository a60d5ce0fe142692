// The names that members have chosen to be shown by. Replies, news and commands have the names of their accounts.

/** As in the crate `crdt`. */
const NAME_BYTES_MAX = 64;

/** @type {Map<string, string>} */
let names = new Map();
/** @type {string | null | undefined} */
let ownAccount;

/**
 * @param {Record<string, string>} [known] By account. The node has marked those that read alike.
 * @param {string | null} [user] The account of whoever reads the page.
 */
export function learnNames(known = {}, user = null) {
  names = new Map(Object.entries(known));
  ownAccount = user ?? ownAccount;
}

/** @param {string} user */
export const isMe = (user) => user === ownAccount;

/** What people call the member with this account. @param {string} user */
export const nameOf = (user) => names.get(user) ?? user;

/** Whether the node will take this as a name to show. @param {string} text */
export const isNameToShow = (text) =>
  /^[\p{L}\p{N}\p{M}\s.,'’&·-]+$/u.test(text) && /[\p{L}\p{N}]/u.test(text) && new Blob([text.trim().normalize()]).size <= NAME_BYTES_MAX;
