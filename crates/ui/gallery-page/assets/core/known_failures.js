// The page's own words for the failures that users commonly meet. The node gives each of these a stable reason with its values
// (`crates/base/messages/src/reason.rs`), and peer/tests/tidy/wording.rs checks that every reason has a text here.

import { t } from "./language.js";
import { nameOf } from "./names.js";

/** @typedef {{kind: string} & Record<string, string | number>} Reason */

/** @type {Record<string, (values: Reason) => string | undefined>} */
const TEXTS = {
  // Albums and photos.
  album_exists: ({ name }) => t("You already have an album “{name}”. Choose another name.", { name }),
  image_exists: ({ name }) => t("The album already has a photo “{name}”. Choose another name.", { name }),
  album_deleted: ({ album, by }) => t("{who} has deleted “{album}”, so it cannot be changed. Your copy stays.", { album, who: nameOf(String(by)) }),
  album_deleted_by_you: ({ album }) => t("You have deleted “{album}”. To change it, restore it from the Trash.", { album }),
  edit_clash: () => t("Somebody else has edited this photo meanwhile."),
  image_removed: () => t("This photo was removed meanwhile. Activity shows by whom."),
  same_album: ({ album }) => t("These photos are already in “{album}”.", { album }),
  empty_file: () => t("The file is empty."),
  unknown_place: ({ name }) => t("The place “{name}” is not known. Name a larger town near it, or copy its latitude and longitude from a map.", { name }),
  unreadable_date: () => t("This date or shift cannot be read. Write a date such as 1965-07, or a shift such as -7h or 2mo."),
  text_too_long: () => t("This text is too long. Make it shorter."),
  person_exists: ({ name }) => t("Somebody else is called “{name}”. Choose another name, or merge the two people.", { name }),
  already_undone: () => t("This change is already undone."),

  // Members.
  image_of_other_member: () => t("Another member added this photo. Ask them or the album’s owner."),
  role_too_low: () => t("Your role in this album does not allow this. Ask its owner."),
  not_a_member: () => t("You are not a member of this album. Ask its owner for a code."),
  removed_from_album: ({ album, by }) => t("{who} has removed you from “{album}”. The photos that you have stay here.", { album, who: nameOf(String(by)) }),
  no_member_online: ({ album }) => t("No member of “{album}” is online. Try again when one of them has calotype running.", { album }),

  // Codes.
  malformed_code: () => t("A code is a number and three words, like 7-carpet-monkey-lamp. Type all of it."),
  wrong_code_words: () => t("The words of the code are wrong, or somebody has interfered. A code for one person is now used up, so ask for a new one."),
  unknown_code: ({ number }) => t("No code with the number {number} was found. Check the number, and that calotype runs on the computer that made it. A code ends after one use, one wrong try or a day.", { number }),
  no_inviter_online: () => t("Nobody who can let you in is online. Ask them to start calotype, then try the same code again."),
  damaged_link: () => t("The link is incomplete or changed. Copy all of it again."),
  link_to_folder: () => t("The vault of this link is a folder. Enter below the link where it is on this computer."),
  link_to_private_address: () => t("The link leads to an unencrypted address, or into a private network. If you expect that, enter the vault’s address below the link."),
  code_with_server: () => t("A code with a server’s address cannot be used here. Try the part before the @."),

  // The account and the disks.
  account_exists: ({ name }) => t("The name “{name}” is taken. Choose another one.", { name }),
  wrong_password: () => t("Wrong password. If you changed it on another computer, try the earlier one. Your recovery words can set a new one."),
  relative_folder: () => t("A folder needs its full path here. Copy it from the file manager."),
  missing_folder: ({ folder }) => t("There is no folder {folder}. Plug the drive in, or choose another folder.", { folder }),
  no_web_space: () => t("No web space is set up. Share has a guide for that."),
  only_at_home: () => t("Away from home, a phone can only see, add and comment. Do this at home."),

  // The page answers these with a dialog. Elsewhere the node's own words say more: which photos, which server, which step.
  only_copy_in_vault: () => undefined,
  unknown_certificate: () => undefined,
  not_set_up_for_answers: () => undefined,
};

/**
 * The cause and the way out in the page's language, if the reason is a known one.
 * @param {Reason} reason
 * @returns {string | undefined}
 */
export const knownFailure = (reason) => (Object.hasOwn(TEXTS, reason.kind) ? TEXTS[reason.kind](reason) : undefined);
