//! One line a command: how it is called so that it works, and how so that it fails. The calls are made in this order in
//! one world: the nodes of alice and bob run, carol's home has none; `a.bmp` and `b.bmp` are pictures in the current folder.
//!
//! A new command needs its line here, and its help with an example; the tests say what is missing.

/// How a command is seen to work.
pub(crate) enum Good {
    /// It prints one object with `--json`.
    Prints(&'static [&'static str]),
    /// The same; then this line of chat makes it print one.
    Streams(&'static [&'static str]),
    /// It serves; its ready file holds one object.
    Serves(&'static [&'static str]),
    /// Another test shows it: which.
    Elsewhere(&'static str),
}

/// One command.
pub(crate) struct Call {
    /// As in `calotype NAME`.
    pub name: &'static str,
    /// Whose home.
    pub home: &'static str,
    /// What works, the command's name left out.
    pub good: Good,
    /// What fails, the command's name left out.
    pub bad: &'static [&'static str],
}

const fn call(name: &'static str, good: &'static [&'static str], bad: &'static [&'static str]) -> Call {
    at("alice", name, Good::Prints(good), bad)
}

const fn at(home: &'static str, name: &'static str, good: Good, bad: &'static [&'static str]) -> Call {
    Call { name, home, good, bad }
}

const NOWHERE: &[&str] = &["--album", "nowhere"];

/// All commands of the shell, in the order they are tried.
pub(crate) const CALLS: &[Call] = &[
    at(
        "carol",
        "register",
        Good::Prints(&["carol", "--password-file", "pw"]),
        &["alice", "--password-file", "pw"],
    ),
    at(
        "carol",
        "login",
        Good::Prints(&["carol", "--password-file", "pw"]),
        &["carol", "--password-file", "wrong"],
    ),
    at(
        "carol",
        "change-password",
        Good::Prints(&["--password-file", "pw", "--new-password-file", "pw"]),
        &["--password-file", "wrong", "--new-password-file", "pw"],
    ),
    at("carol", "logout", Good::Prints(&[]), &["now"]),
    at(
        "dave",
        "recover",
        Good::Elsewhere("devices.rs: with the words of an account"),
        &["carol", "--words-file", "notes.txt", "--password-file", "pw"],
    ),
    at("carol", "recovery-words", Good::Prints(&["--password-file", "pw"]), &["--password-file", "wrong"]),
    at(
        "carol",
        "confirm-words",
        Good::Elsewhere("verdict.rs: with the words of the account"),
        &["--words-file", "notes.txt"],
    ),
    at("carol", "escrow", Good::Prints(&["status"]), &["maybe"]),
    call("devices", &[], &["all"]),
    at(
        "alice",
        "approve-device",
        Good::Elsewhere("devices.rs: a second machine by a code"),
        &["--password-file", "wrong"],
    ),
    at("dave", "link", Good::Elsewhere("devices.rs: a second machine by a code"), &["7-carpet-monkey-lampe"]),
    at(
        "alice",
        "revoke-device",
        Good::Elsewhere("devices.rs: a stolen machine"),
        &["laptop", "--yes", "--password-file", "pw"],
    ),
    call("create-album", &["trip"], &["a/b"]),
    call("list", &[], &["all"]),
    call("add-user", &["bob"], &["nobody"]),
    call("set-role", &["bob", "curator"], &["alice", "viewer"]),
    at("bob", "enter-album", Good::Prints(&["trip"]), &["trip", "tour"]),
    call("add-image", &["a.bmp", "b.bmp"], &["notes.txt"]),
    at(
        "alice",
        "watch-folder",
        Good::Elsewhere("everyday.rs: pictures that appear while it runs"),
        &["notes.txt"],
    ),
    call("rate-image", &["a.bmp", "4"], &["a.bmp", "6"]),
    call("caption", &["a.bmp", "the", "first"], &["a.bmp"]),
    call("tag", &["beach", "a.bmp"], &["beach"]),
    call("tags", &[], NOWHERE),
    call("chapter", &["Sea", "a.bmp"], &["Hills", "--remove"]),
    call("arrange", &["a.bmp", "--first"], &["x.bmp", "--first"]),
    call("untag", &["beach", "a.bmp"], &["mountains", "a.bmp"]),
    call("name-person", &["Ana", "a.bmp", "b.bmp"], &["Ana", "a.bmp", "--box", "0.9,0,0.2,0.2"]),
    call("rename-person", &["Ana", "Anna"], &["Ana", "Hanna"]),
    call("split-person", &["Anna", "b.bmp", "--to", "Oma"], &["Anna"]),
    call("merge-people", &["Oma", "Anna"], &["Opa", "Anna"]),
    call("people", &[], NOWHERE),
    call("unname-person", &["Anna", "b.bmp"], &["Anna"]),
    call("hide-person", &["Anna"], &["Hanna"]),
    call("forget-person", &["Anna"], &["Hanna"]),
    call("forbid-faces", &["--off"], NOWHERE),
    call("comment", &["a.bmp", "who", "took", "this?"], &["nowhere.jpg", "hello"]),
    call("comments", &["a.bmp"], &["a.bmp", "--remove", "2"]),
    call("set-place", &["a.bmp", "--clear"], &["a.bmp", "--to", "91,12"]),
    call("set-date", &["a.bmp", "--to", "1974-08-17"], &["a.bmp", "--to", "1974-02-30"]),
    call("timeline", &[], &["--taken", "summer"]),
    call("rename-image", &["a.bmp", "a"], &["a.bmp", "b"]),
    call("turn", &["b.bmp", "90"], &["b.bmp", "45"]),
    call("info", &["a.bmp"], &["nowhere.jpg"]),
    call("search", &["first"], &[" "]),
    at("alice", "similar", Good::Elsewhere("search.rs: with a tiny model"), &["a.bmp"]),
    call("places", &[], NOWHERE),
    call("duplicates", &[], &["nowhere.jpg"]),
    call("keep-best", &["--all"], &[]),
    call("index", &["--remove-model"], &[]),
    call("faces", &[], &["12"]),
    at("alice", "name-faces", Good::Elsewhere("faces.rs: with made-up faces"), &["Grandma", "12"]),
    call("filter", &["a.bmp", "grayscale", "--as", "gray.png"], &["a.bmp", "blurr:2"]),
    call("filters", &[], &["all"]),
    call("apply", &["a.bmp", "applied.png", "invert"], &["a.bmp", "applied.tif", "invert"]),
    call("preview", &["a.bmp", "sepia"], &["a.bmp", "sepia", "-o", "preview.gif"]),
    call("stage", &[], &["vote", "sepia"]),
    call("compare", &["gray.png"], &["a.bmp"]),
    call("verify", &["gray.png"], &["a.bmp"]),
    call("remove-image", &["b.bmp"], &["b.bmp~1"]),
    call("trash", &[], NOWHERE),
    call("why", &["b.bmp"], &["nowhere.jpg"]),
    call("restore", &["b.bmp"], &["a.bmp"]),
    call("undo", &[], &["00000000"]),
    call("log", &[], &["--by", "nobody"]),
    call("conflicts", &[], NOWHERE),
    call("diff", &["alice"], &["nobody"]),
    call("storage", &[], &["limit", "much"]),
    call("holders", &["a.bmp"], &["nowhere.jpg"]),
    call("pin", &["a.bmp"], &[]),
    call("free-space", &["a.bmp"], NOWHERE),
    call("unpin", &["a.bmp"], &["nowhere.jpg"]),
    call("sync", &["--timeout", "30s"], &["--timeout", "soon"]),
    call("get-images", &[], NOWHERE),
    call("get-metadata", &[], NOWHERE),
    call("get-or-set", &[], NOWHERE),
    at("alice", "browse", Good::Elsewhere("browse/mod.rs: on a terminal"), &[]),
    call("show", &["gray.png", "--source"], &["a.bmp", "--source"]),
    call("open", &["a.bmp"], &["nowhere.jpg"]),
    call("save", &["a.bmp", "saved.bmp"], &["a.bmp", "a.bmp"]),
    call("export", &["exported"], &["a.bmp"]),
    call("say", &["hello", "there"], &["--album", "nowhere", "hello"]),
    at("carol", "join", Good::Elsewhere("invite.rs: with nothing but the code"), &["7-carpet-monkey-lampe"]),
    call("members", &[], NOWHERE),
    call("chat", &[], NOWHERE),
    at("alice", "watch", Good::Streams(&[]), &["all"]),
    call("peers", &[], &["all"]),
    call("status", &[], &["all"]),
    call("doctor", &[], &["all"]),
    call("invite", &["--role", "viewer"], &["nowhere"]),
    call("invites", &[], &["all"]),
    at("alice", "guest-link", Good::Elsewhere("guests.rs: what is behind it"), &["--for", "2y"]),
    call("guest-links", &["--end", "all"], &["--end", "00000000"]),
    at("alice", "tv", Good::Elsewhere("tv.rs: a TV is let in by its digits"), &["12345"]),
    call("guest-proxy", &[], &["photos.example.org"]),
    at(
        "alice",
        "publish",
        Good::Elsewhere("scripts/publish/story.py: real servers"),
        &["space", "--url", "ftp://localhost"],
    ),
    call("published", &[], &["--end", "00000000"]),
    call("answers", &[], &["--remove", "nobody"]),
    call("web-space", &[], &["--test"]),
    call("browsers", &[], &["--end", "00000000"]),
    at("alice", "connect", Good::Elsewhere("connections: real clients"), &["phone", "--album", "none"]),
    call("connections", &[], &["--end", "00000000"]),
    call("notices", &["off"], &["test"]),
    call("net", &[], &["all"]),
    call("offline", &[], &["bob"]),
    call("online", &[], &["bob"]),
    call("block", &["bob"], &["nobody"]),
    call("unblock", &["bob"], &["nobody"]),
    call("remove-user", &["bob"], &["nobody"]),
    call("verify-user", &["bob", "--yes"], &["nobody"]),
    call("held", &[], &["accept", "bob"]),
    call("set-top", &["a.bmp"], &["nowhere.bmp"]),
    call("purge", &["a.bmp", "--yes"], &["b.bmp"]),
    call("empty-trash", &["--yes"], NOWHERE),
    call("purges", &["--limit", "1"], &["--call-back", "00000000"]),
    call("add-vault", &["safe"], &["ftp://nowhere"]),
    call("rehearse", &[], &["nowhere"]),
    call("remove-vault", &["folder", "--delete", "--yes"], &["folder"]),
    call("vaults", &[], NOWHERE),
    call("leave-album", &[], &["trip"]),
    call("rename-album", &["--album", "trip", "Trip"], &["a/b"]),
    call("describe-album", &["--album", "trip", "By", "train"], &["--album", "trip", " "]),
    call("set-cover", &["--album", "trip", "--clear"], &["--album", "trip", "nowhere.jpg"]),
    at(
        "alice",
        "copy-image",
        Good::Elsewhere("copying.rs: with all words"),
        &["a.bmp", "--to", "nowhere", "--album", "trip"],
    ),
    at("alice", "move-image", Good::Elsewhere("copying.rs: and back by one undo"), &["--to", "trip"]),
    at(
        "alice",
        "continue-album",
        Good::Elsewhere("heirs.rs: with and without the owner"),
        &["--album", "trip"],
    ),
    call("delete-album", &["trip"], &["trip"]),
    call("quit-album", &["trip", "--yes"], &["trip", "--yes"]),
    call("set-name", &["Alice", "Berg"], &["Bob (bob)"]),
    call("delete-set-aside", &["--yes"], &["nowhere", "--yes"]),
    call("help", &["addImage"], &["nonsense"]),
    call("config", &["show", "--origin"], &["hide"]),
    at("carol", "fsck", Good::Prints(&[]), &["--deep"]),
    at("carol", "backup", Good::Prints(&["stick"]), &["exported"]),
    at("erin", "restore-backup", Good::Prints(&["stick"]), &["exported"]),
    at("carol", "up", Good::Serves(&["--user", "carol", "--password-file", "pw"]), &["--user", "dave"]),
    at("carol", "service", Good::Prints(&["status"]), &["install"]),
    at("carol", "household", Good::Elsewhere("household.rs: adding and removing people"), &["add", "<b>"]),
    at(
        "carol",
        "central",
        Good::Serves(&["--listen", "127.0.0.1:0", "--data", "other"]),
        &["--listen", "nowhere"],
    ),
    at("alice", "man", Good::Elsewhere("papers.rs: all pages"), &["notes.txt"]),
    at("alice", "completions", Good::Elsewhere("papers.rs: the whole script"), &["csh"]),
    at("alice", "gallery", Good::Elsewhere("gallery.rs: its link, and what is behind it"), NOWHERE),
    at("alice", "demo", Good::Elsewhere("demo.rs: one object at the end"), &["--photos", "nowhere"]),
];

/// Commands of the prompt alone, as lines of a script.
pub(crate) const LINES: &[Call] = &[
    at("alice", "more", Good::Elsewhere("the prompt's own, as lists have pages only there"), &[]),
    call("quit", &[], &["now"]),
];
