//! The words that people know from shells, chats and other photo programs, and what they mean here. A list of words is one text
//! with spaces between them.

/// Words that other programs use, and our commands for them, the most likely first.
pub(super) const OTHER_WORDS: &[(&str, &[&str])] = &[
    // Looking.
    ("look view see display slideshow", &["browse", "show NAME", "gallery"]),
    ("cat less", &["show NAME", "info NAME"]),
    ("browser web ui gui", &["gallery"]),
    ("ls dir ll images photos pictures pics files", &["get-images", "list"]),
    ("find grep lookup query", &["search WORDS", "get-images --name PATTERN"]),
    ("order best top", &["get-images --sort rating"]),
    ("recent latest newest", &["get-images --reverse", "log"]),
    ("exif details properties metadata stat", &["info NAME", "get-metadata"]),
    ("map location gps geotag", &["places", "set-place"]),
    ("dupes dups dedupe dedup", &["duplicates", "keep-best"]),
    // Changing photos.
    ("add import upload put takeout", &["add-image"]),
    ("delete del remove rm erase", &["remove-image", "delete-album"]),
    ("download fetch get", &["save", "export"]),
    ("zip archive", &["export --zip FILE"]),
    ("cp copy", &["copy-image"]),
    ("mv move", &["move-image", "rename-image"]),
    ("rename", &["rename-image", "rename-album"]),
    ("edit adjust retouch effect effects", &["filter NAME RECIPE", "filters"]),
    ("applyfilter addfilter usefilter runfilter setfilter applyeffect", &["filter NAME RECIPE"]),
    ("enhance improve", &["filter NAME enhance"]),
    ("bw blackwhite blackandwhite mono monochrome gray grey", &["filter NAME grayscale"]),
    ("shrink scale compress smaller", &["filter NAME resize:1024"]),
    ("brighten lighten darken exposure", &["filter NAME exposure:0.7"]),
    ("straighten horizon", &["filter NAME straighten:-1.5"]),
    ("whitebalance", &["filter NAME balance"]),
    ("censor redact anonymize", &["filter NAME hide:40,20,80,100"]),
    ("cut trim", &["filter NAME crop:10,10,300,200"]),
    ("mirror", &["filter NAME flip:h"]),
    ("rotate", &["turn"]),
    ("rate rating star stars like favorite favourite fav heart", &["rate-image NAME 5"]),
    ("unrate unstar unlike", &["rate-image NAME none"]),
    ("section sections heading", &["chapter"]),
    ("reorder", &["arrange"]),
    ("label keyword keywords", &["tag", "tags"]),
    ("title description describe", &["caption", "describe-album"]),
    ("undelete unremove", &["restore"]),
    ("bin deleted", &["trash"]),
    ("revert", &["set-top", "undo"]),
    ("unfilter removefilter", &["set-top"]),
    ("redo", &["log", "restore"]),
    ("history activity", &["log"]),
    // The CRDT.
    ("clock clocks vectorclock vectorclocks vclock vector versionvector lamport", &["get-or-set"]),
    ("crdt orset dot dots tombstones", &["get-or-set", "why NAME"]),
    ("partition netsplit disconnect isolate unplug pause gooffline", &["offline"]),
    ("reconnect heal resume unpause goonline", &["online"]),
    // Albums.
    ("albums album", &["list", "create-album", "enter-album"]),
    ("cd use switch enter checkout select", &["enter-album"]),
    ("mkdir new create init", &["create-album"]),
    ("inherit takeover handover chown", &["continue-album", "set-role"]),
    ("rmdir", &["delete-album"]),
    ("leave close part unjoin unsubscribe", &["leave-album", "quit-album"]),
    // Other people.
    ("share", &["invite", "guest-link", "publish"]),
    ("clone accept joinalbum", &["join CODE", "enter-album"]),
    ("send", &["guest-link PHOTO", "add-user USER", "say TEXT-FOR-ALL-MEMBERS"]),
    ("television cast chromecast airplay dlna", &["tv"]),
    ("who users friends", &["members"]),
    ("uninvite unshare kick ban", &["remove-user", "invite --cancel NUMBER"]),
    ("promote demote admin op permissions rights", &["set-role USER ROLE"]),
    // Elsewhere these write to one person, so what follows them is never put into a line for the chat.
    ("msg message tell dm whisper", &["say TEXT-FOR-ALL-MEMBERS"]),
    ("messages", &["chat"]),
    // The account and this computer.
    ("signup", &["register"]),
    ("logoff signout signoff", &["logout"]),
    ("logon signin", &["login"]),
    ("password passwd", &["change-password"]),
    ("nick nickname", &["set-name"]),
    ("whoami pwd", &["status"]),
    ("unlink", &["revoke-device"]),
    ("phone", &["connect phone", "gallery --phone"]),
    ("settings setting set options preferences prefs", &["config show", "config set KEY VALUE"]),
    ("family", &["household"]),
    ("notifications", &["notices"]),
    ("refresh update pull push commit", &["sync"]),
    ("du df space usage size disk quota", &["storage", "free-space"]),
    ("commands", &["help all"]),
    ("?", &["help"]),
    ("start run daemon", &["up", "service install"]),
    ("restart", &["service restart"]),
    ("bye q stop end", &["quit"]),
];

/// What commands of two words act on.
pub(super) struct Noun {
    /// As it stands in the names of commands.
    pub(super) name: &'static str,
    pub(super) spellings: &'static str,
    /// The command that lists them.
    pub(super) listed_by: &'static str,
    /// Whether a verb alone means this noun, so that `downloadPhotos` is the same wish as `download`.
    pub(super) is_subject_of_most_commands: bool,
}

pub(super) static NOUNS: [Noun; 4] = [
    Noun { name: "album", spellings: "album albums", listed_by: "list", is_subject_of_most_commands: true },
    Noun {
        name: "image",
        spellings: "image images photo photos picture pictures pic pics video videos",
        listed_by: "get-images",
        is_subject_of_most_commands: true,
    },
    Noun {
        name: "user",
        spellings: "user users member members friend friends",
        listed_by: "members",
        is_subject_of_most_commands: false,
    },
    Noun {
        name: "device",
        spellings: "device devices",
        listed_by: "devices",
        is_subject_of_most_commands: false,
    },
];

impl Noun {
    pub(super) fn named(word: &str) -> Option<&'static Self> {
        NOUNS.iter().find(|noun| has_word(noun.spellings, word))
    }
}

pub(super) const LISTING_VERBS: &str = "list ls get my all";
pub(super) const SHOWING_VERBS: &str = "show view see";
pub(super) const REMOVING_VERBS: &str = "delete remove revoke del rm erase drop destroy kick";
/// The name of each command that deletes something has one of these.
pub(super) const DELETING_WORDS: &str = "remove delete purge empty revoke forget free quit";
/// Verbs after which the next word says what is wanted.
pub(super) const VAGUE_VERBS: &str = "find open set change edit add make new create write";

/// Verbs that mean the same. A noun's command has one of each group at most.
pub(super) const LIKE_VERBS: [&str; 5] = [
    REMOVING_VERBS,
    "create add approve new make import upload invite",
    "enter open use switch change select",
    "leave close exit",
    "quit unjoin",
];

/// Words in the descriptions of commands that do not say what the command is about.
pub(super) const FILLERS: &str = "about again also always another anything back both does each even ever find first from give good \
    have here into just keep know last like make many more much need once only other over really same some somebody something \
    still such sure take than that their them then there these they thing this until very were what when where whether which \
    while will with without work yours";

pub(super) fn has_word(words: &str, word: &str) -> bool {
    words.split(' ').any(|other| other == word)
}
