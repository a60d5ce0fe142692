// The page's own words for the failures that users commonly meet.
//
// A failure has only a coarse code, so it is recognised by the node's message. peer/tests/tidy/wording.rs checks that the node
// still writes the words of each pattern. For that, a pattern begins its line, and has only plain words and `(.+)`.

import { t } from "./language.js";

/** The text within the quotes of Rust's `{:?}`. @param {string} text */
const unescaped = (text) => text.replace(/\\(["\\])/g, "$1");

/** @type {[RegExp, (...values: string[]) => string][]} */
const KNOWN_FAILURES = [
  // Albums and photos.
  [/^you have an album "(.+)" already$/, (name) => t("You already have an album “{name}”. Choose another name.", { name: unescaped(name) })],
  [/^(.+) has an image "(.+)" already$/, (_, name) => t("The album already has a photo “{name}”. Choose another name.", { name: unescaped(name) })],
  [/^(.+) has deleted (.+), so it cannot be changed$/, (who, album) => t("{who} has deleted “{album}”, so it cannot be changed. Your copy stays.", { who, album })],
  [/^you have deleted (.+), so it cannot be changed$/, (album) => t("You have deleted “{album}”. To change it, restore it from the Trash.", { album })],
  [/^(.+) is not in the album any more$/, () => t("This photo was removed meanwhile. Activity shows by whom.")],
  [/^these images are in (.+) already$/, (album) => t("These photos are already in “{album}”.", { album })],
  [/^not a photo or video$/, () => t("That is not a photo or video that calotype can use.")],
  [/^the file is empty$/, () => t("The file is empty.")],
  [/^no place "(.+)" is known$/, (name) => t("The place “{name}” is not known. Name a larger town near it, or copy its latitude and longitude from a map.", { name: unescaped(name) })],
  [/^the (.+) is too long: (.+) bytes, at most (.+) are allowed$/, () => t("This text is too long. Make it shorter.")],
  [/^somebody else is called (.+)$/, (name) => t("Somebody else is called “{name}”. Choose another name, or merge the two people.", { name })],
  [/^(.+) is undone already$/, () => t("This change is already undone.")],

  // Members.
  [/^this needs the role (.+), and yours is (.+)$/, () => t("Your role in this album does not allow this. Ask its owner, whom you find under Members.")],
  [/^you are not a member of this album$/, () => t("You are not a member of this album. Ask its owner for a code.")],
  [/^you were removed from (.+) by (.+)$/, (album, who) => t("{who} has removed you from “{album}”. The photos that you have stay here.", { who, album })],
  [/^no member of (.+) is online$/, (album) => t("No member of “{album}” is online. Try again when one of them has calotype running.", { album })],

  // Codes.
  [/^a code is a number and three words, like 7-carpet-monkey-lamp$/, () => t("A code is a number and three words, like 7-carpet-monkey-lamp. Type all of it.")],
  [/^the words of code (.+) are wrong, or somebody in between changed a message$/, () => t("The words of the code are wrong, or somebody has interfered. A code for one person is now used up, so ask for a new one.")],
  [/^no code with the number (.+) is open (.+)$/, (number) => t("No code with the number {number} was found. Check the number, and that calotype runs on the computer that made it. A code ends after one use, one wrong try or a day.", { number })],
  [/^nobody who can let you in is online$/, () => t("Nobody who can let you in is online. Ask them to start calotype, then try the same code again.")],
  [/^the link is incomplete or changed$/, () => t("The link is incomplete or changed. Copy all of it again.")],
  [/^the link's vault is a folder$/, () => t("The vault of this link is a folder. Enter below the link where it is on this computer.")],
  [/^the link leads to an http address, or into a private network$/, () => t("The link leads to an unencrypted address, or into a private network. If you expect that, enter the vault’s address below the link.")],
  [/^a code with a server's address cannot be used here$/, () => t("A code with a server’s address cannot be used here. Try the part before the @.")],

  // The account and the disks.
  [/^there is an account (.+) already$/, (name) => t("The name “{name}” is taken. Choose another one.", { name })],
  [/^wrong password$/, () => t("Wrong password. If you changed it on another computer, try the earlier one. Your recovery words can set a new one.")],
  [/^a folder needs its full path here$/, () => t("A folder needs its full path here. Copy it from the file manager.")],
  [/^there is no folder (.+)$/, (folder) => t("There is no folder {folder}. Plug the drive in, or choose another folder.", { folder })],
  [/^no web space is set up$/, () => t("No web space is set up. Share has a guide for that.")],
  [/^away from home a phone only sees, adds and comments$/, () => t("Away from home, a phone can only see, add and comment. Do this at home.")],
];

/**
 * The cause and the way out in the page's language, if the message is a known one.
 * @param {string} message
 * @returns {string | undefined}
 */
export function knownFailure(message) {
  for (const [pattern, word] of KNOWN_FAILURES) {
    const found = pattern.exec(message);
    if (found) return word(...found.slice(1));
  }
}
