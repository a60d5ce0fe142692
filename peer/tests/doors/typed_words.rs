//! What the resolver makes of names with spaces, of removed photos, and of names of the wrong kind.

use cli::command_line;

use crate::world::terminal::Person;
use crate::world::{Home, Run, Up, World};

/// A name with spaces. Its first word is short for another name of the same kind, which must never be hit.
const IMAGE: &str = "photo (1).bmp";
const ALBUM: &str = "Summer 2026";
const PERSON: &str = "Anna Berg";
const FOLDER: &str = "Photos 2024";

/// Each command that takes a name: a line with `{}` in its place, and the name.
const LINES: &[(&str, &str)] = &[
    ("info {}", IMAGE),
    ("show {}", IMAGE),
    ("open {}", IMAGE),
    ("verify {}", IMAGE),
    ("similar {}", IMAGE),
    ("comments {}", IMAGE),
    ("people {}", IMAGE),
    ("why {}", IMAGE),
    ("get-or-set {}", IMAGE),
    ("browse {}", IMAGE),
    ("compare {} a.bmp", IMAGE),
    ("duplicates {}", IMAGE),
    ("holders {}", IMAGE),
    ("get-images {}", IMAGE),
    ("get-metadata {}", IMAGE),
    ("timeline {}", IMAGE),
    ("guest-link {} --add", IMAGE),
    ("pin {}", IMAGE),
    ("unpin {}", IMAGE),
    ("set-cover {}", IMAGE),
    ("set-top {}", IMAGE),
    ("set-date {} --to 2024-07-01", IMAGE),
    ("set-place {} --clear", IMAGE),
    ("copy-image {} --to other", IMAGE),
    ("rate-image {} 4", IMAGE),
    ("turn {} 180", IMAGE),
    ("preview {} sepia", IMAGE),
    ("filters {}", IMAGE),
    ("filter {} sepia", IMAGE),
    ("save {} saved/ --force", IMAGE),
    ("rename-image {} 'photo (1)'", IMAGE),
    ("caption {} at the beach", IMAGE),
    ("comment {} at the beach", IMAGE),
    ("tag red {}", IMAGE),
    ("untag red {}", IMAGE),
    ("chapter Sea {}", IMAGE),
    ("arrange {} --first", IMAGE),
    ("name-person Bo {}", IMAGE),
    ("unname-person Bo {}", IMAGE),
    ("stage open {}", IMAGE),
    ("remove-image {}", IMAGE),
    ("move-image {} --to other", IMAGE),
    ("free-space {}", IMAGE),
    ("keep-best {} --yes", IMAGE),
    ("purge {} --yes", IMAGE),
    ("restore {}", "gone away.bmp"),
    ("hide-person {} --off", PERSON),
    ("split-person {}", PERSON),
    ("rename-person {} 'Anna Berg'", PERSON),
    ("merge-people Cy {}", PERSON),
    ("forget-person {}", PERSON),
    ("add-image {}", FOLDER),
    ("export {}", FOLDER),
    ("add-vault {}", "My Stick"),
    ("rehearse {}", "My Stick"),
    ("watch-folder {} --album nowhere", FOLDER),
    ("enter-album {}", ALBUM),
    ("invite {} --link", ALBUM),
    ("delete-album {}", ALBUM),
    ("quit-album {}", ALBUM),
];

/// The lines of the commands that take a member. The name of a member has no spaces.
const LINES_WITH_MEMBER: &[&str] = &["add-user {}", "remove-user {}", "verify-user {}", "set-role {} viewer"];

/// They offer the line with quotes, and do nothing.
const DELETING: &[&str] =
    &["remove-image", "move-image", "free-space", "keep-best", "purge", "forget-person"];

/// These take free text, a new name, a code, a number, an address, or the name of a device or a vault.
const WITHOUT_NAMES: &str = "register login recover set-name link revoke-device escrow create-album rename-album describe-album \
    search faces name-faces undo delete-set-aside remove-vault join guest-proxy tv publish published web-space say watch block unblock \
    notices connect storage diff help";

fn run(home: &Home<'_>, line: &str) -> Run {
    let words = command_line::split(line).unwrap();
    home.run(&words.iter().map(String::as_str).collect::<Vec<_>>(), "")
}

/// Alice's album `trip`, with names that can be mistaken for each other.
fn set_up(world: &World) -> (Home<'_>, Vec<Up>) {
    let peers = world.trip(&["alice"]);
    for folder in ["Photos", FOLDER, "My Stick", "Summer trip 2024"] {
        std::fs::create_dir(world.path(folder)).unwrap();
    }

    let in_album = [IMAGE, "photo.bmp", "a.bmp", "gone.bmp", "gone away.bmp", "IMG_0021.bmp", "IMG_0029.bmp"];
    let on_disk = ["Photos/private.bmp", "Photos 2024/shared.bmp", "Summer trip 2024/lake.bmp"];
    for (seed, name) in (1..).zip(in_album.iter().chain(&on_disk)) {
        world.image(name, seed);
    }

    let script = "/createAlbum other\n/createAlbum Summer 2026\n/enterAlbum trip\n/addImage *.bmp\n\
        /rm gone.bmp 'gone away.bmp'\n/namePerson 'Anna Berg' a.bmp\n/namePerson Cy IMG_0021.bmp\n/tag beach a.bmp\n";
    let alice = world.home("alice");
    let result = alice.run(&[], script);
    assert_eq!(result.code, 0, "{result:?}");
    (alice, peers)
}

fn command_of(line: &str) -> &str {
    line.split(' ').next().unwrap()
}

/// Whether a line has failed because a word of it was not understood or not found.
fn is_misread(result: &Run) -> bool {
    let signs = [
        "unexpected argument", "no image \"", "no album \"Summer", "no file or folder", "nothing was done",
        "nobody is called",
    ];
    signs.iter().any(|sign| result.err.contains(sign))
}

#[test]
fn every_command_that_takes_a_name_knows_spaces_the_trash_and_other_kinds() {
    let lines = || LINES.iter().map(|(line, _)| *line).chain(LINES_WITH_MEMBER.iter().copied());
    let mut unlisted = Vec::new();
    for command in cli::prompt_commands().filter(|command| command.get_positionals().next().is_some()) {
        let name = command.get_name();
        let is_listed =
            lines().any(|line| command_of(line) == name) || WITHOUT_NAMES.split(' ').any(|it| it == name);
        if !is_listed {
            unlisted.push(name);
        }
    }
    assert!(unlisted.is_empty(), "add these to resolver/grammar.rs and to this test: {unlisted:?}");

    let world = World::new();
    let (alice, _peers) = set_up(&world);
    let mut faults = Vec::new();
    let mut check = |line: &str, is_right: &dyn Fn(&Run) -> bool| {
        let result = run(&alice, line);
        if !is_right(&result) {
            faults.push(format!("{line}: {result:?}"));
        }
    };

    // These lines change nothing, so they come first. `/browse` fails without a terminal before it looks at its words.
    let digest = alice.digest();
    let lines_with = |wanted: &'static str| {
        LINES
            .iter()
            .filter(move |(line, name)| *name == wanted && *line != "browse {}")
            .map(|(line, _)| *line)
    };

    for line in lines_with(IMAGE).filter(|line| !matches!(command_of(line), "why" | "get-or-set" | "purge")) {
        for (typed, offer) in [("gone.bmp", "gone.bmp"), ("gone away.bmp", "'gone away.bmp'")] {
            let expected = format!("you removed it\nhint: calotype restore {offer} brings it back\n");
            check(&line.replace("{}", typed), &|result| result.code != 0 && result.err.ends_with(&expected));
        }
    }

    let wrong_kinds = lines_with(IMAGE).chain(lines_with(PERSON)).map(|line| (line, "other", "an album"));
    let wrong_kinds =
        wrong_kinds.chain([("restore {}", "other", "an album"), ("add-image {}", "other", "an album")]);
    let with_image = lines_with(ALBUM).chain(LINES_WITH_MEMBER.iter().copied());
    for (line, name, kind) in wrong_kinds.chain(with_image.map(|line| (line, "a.bmp", "an image"))) {
        let expected = format!("hint: {name} is {kind}: calotype ");
        check(&line.replace("{}", name), &|result| result.code != 0 && result.err.contains(&expected));
    }

    for (line, name) in LINES.iter().filter(|(line, _)| DELETING.contains(&command_of(line))) {
        let expected = format!("type calotype {} '{name}'", command_of(line));
        check(&line.replace("{}", name), &|result| result.code != 0 && result.err.contains(&expected));
    }
    assert_eq!(alice.digest(), digest);

    // Some of these fail for a reason of their own, such as a missing model. The line with quotes must then fail alike.
    let decoy = || (alice.json(&["info", "photo.bmp"]), alice.json(&["comments", "photo.bmp"]));
    let decoy_before = decoy();
    for (line, name) in LINES.iter().filter(|(line, _)| !DELETING.contains(&command_of(line))) {
        let quoted = line.replace("{}", &format!("'{name}'"));
        check(&line.replace("{}", name), &|result| {
            result.code == 0 || (!is_misread(result) && result.err == run(&alice, &quoted).err)
        });
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));

    alice.ok(&["enter-album", "trip"]);
    assert_eq!(decoy(), decoy_before);
    let details = alice.ok(&["info", IMAGE]);
    assert!(
        details.contains("at the beach") && details.contains("4.00") && details.contains("2024-07-01"),
        "{details}"
    );

    let names = alice.names();
    assert!(
        names.contains(&"shared.bmp".to_owned()) && !names.contains(&"private.bmp".to_owned()),
        "{names:?}"
    );
}

#[test]
fn a_folder_is_never_shared_for_a_part_of_a_name() {
    let world = World::new();
    let (alice, _peers) = set_up(&world);
    let before = alice.names();

    for (line, expected) in [
        ("add Photos 2042", "if 'Photos 2042' is one name"),
        ("add My Photos", "there is no file or folder My, so nothing was added"),
        ("add Photos 2024 missing.bmp", "calotype add-image 'Photos 2024' missing.bmp"),
        ("add My Pics", "calotype add-image 'My Pics'"),
        ("add Photos other", "calotype add-image Photos --album other"),
    ] {
        let result = run(&alice, line);
        assert!(result.code == 4 && result.err.contains(expected), "{line}: {result:?}");
    }
    assert_eq!(alice.names(), before);

    // The first line has the form NAME WORD SIZE too.
    std::fs::create_dir(world.path("Anna's wedding")).unwrap();
    world.image("Anna's wedding/cake.bmp", 50);
    let result = alice.run(&[], "/addImage Summer trip 2024\n/addImage Anna's wedding\n");
    assert_eq!(result.code, 0, "{result:?}");
    assert_eq!(alice.names()[before.len()..], ["lake.bmp", "cake.bmp"]);

    // If each word names something, that is what it means.
    std::fs::create_dir(world.path("2024")).unwrap();
    world.image("2024/year.bmp", 51);
    alice.ok(&["add", "Photos", "2024"]);

    let has = |name: &str| alice.names().iter().any(|other| other == name);
    assert!(has("private.bmp") && has("year.bmp") && !has("shared.bmp"));
}

#[test]
fn first_guesses_work_or_name_a_line_that_does() {
    let world = World::new();
    let (alice, peers) = set_up(&world);

    for (line, offer) in [
        ("get-images other", "get-images --album other"),
        ("ls alice", "get-images --by alice"),
        ("ls beach", "get-images --tag beach"),
        ("members other", "members --album other"),
        ("log a.bmp", "log --image a.bmp"),
        ("tag a.bmp photo", "tag photo a.bmp"),
        ("tag Summer in Rome a.bmp", "tag 'Summer in Rome' a.bmp"),
        ("copy-image a.bmp Summer 2026", "copy-image a.bmp --to 'Summer 2026'"),
        ("set-date a.bmp 2024-07-01", "set-date a.bmp --to 2024-07-01"),
        ("export trip out", "export out --album trip"),
        ("save a.bmp my copy.bmp", "save a.bmp 'my copy.bmp'"),
        ("info ./a.bmp", "info a.bmp"),
        ("rename-image other second", "rename-album second --album other"),
    ] {
        let result = run(&alice, line);
        assert!(
            result.code != 0 && result.err.ends_with(&format!("calotype {offer}\n")),
            "{line}: {result:?}"
        );

        let result = run(&alice, offer);
        assert_eq!(result.code, 0, "{offer}: {result:?}");
    }

    // From here on each command starts its own node, also if it does so only for the hint.
    for peer in peers {
        assert_eq!(peer.end(), 0);
    }
    for (line, code, expected) in [
        ("invite bob", 4, "calotype add-user bob adds"),
        ("join trip", 2, "calotype enter-album trip enters"),
        ("enter-album new --no-input", 4, "calotype create-album new makes"),
        ("invite bob viewer", 4, "calotype add-user bob --role viewer adds"),
        ("info *.bmp", 4, "calotype get-metadata '*.bmp'"),
        ("chat hello there", 2, "calotype say hello there"),
        ("ls -l", 2, "calotype get-metadata"),
        ("applyFilter", 2, "calotype filter NAME RECIPE"),
        ("rm IMG_0028.bmp", 4, "hint: calotype get-images lists"),
        ("rm IMG_0029.bmp", 0, "removed IMG_0029.bmp"),
        ("rm IMG_0029.bmp", 4, "calotype restore IMG_0029.bmp"),
        ("caption photo (1) at noon", 4, "caption 'photo (1).bmp' 'at noon'"),
        ("filter a.bmp sepia blur", 0, "look:sepia+blur:2 of a.bmp"),
        ("info photo (1)", 0, "photo (1).bmp"),
        ("members --album Summer 2026", 0, "alice"),
    ] {
        let result = run(&alice, line);
        assert!(
            result.code == code && format!("{}{}", result.out, result.err).contains(expected),
            "{line}: {result:?}"
        );
    }
}

#[test]
fn a_line_with_one_harmless_reading_is_carried_out() {
    let world = World::new();
    let (alice, _peers) = set_up(&world);

    for (line, expected) in [
        ("rate 5 photo (1).bmp", "rated photo (1).bmp 5"),
        ("Rate 4 a", "rated a.bmp 4"),
        ("turn 90 a.bmp", "turned a.bmp"),
        ("tag a.bmp photo.bmp harbour", "tag harbour on"),
        ("untag a.bmp harbour", "tag harbour off"),
        ("FILTER black and white a.bmp", "of a.bmp"),
    ] {
        let result = run(&alice, line);
        assert!(result.code == 0 && result.out.contains(expected), "{line}: {result:?}");
    }
    assert_eq!(alice.run(&[], "/rateimage 3 a.bmp\n").code, 0);

    // Here the first word may be a photo, whose stars were forgotten.
    world.image("2.bmp", 70);
    alice.ok(&["add-image", "2.bmp"]);
    assert_eq!(run(&alice, "rate 2 a.bmp").code, 2);

    // And here the last word may be a misspelt photo.
    for line in ["tag a.bmp nowhere.bmp", "tag a.bmp IMG_002", "tag photo harbour"] {
        assert_ne!(run(&alice, line).code, 0, "{line}");
    }
}

#[test]
fn the_hint_for_a_name_with_spaces_fits_the_mistake() {
    let world = World::new();
    let (alice, _peers) = set_up(&world);
    world.image("beach day.bmp", 60);
    alice.ok(&["add-image", "beach day.bmp"]);

    for (line, expected) in [
        ("save beach day.bmp", "calotype save 'beach day.bmp' PATH"),
        ("restore beach day.bmp", "calotype trash lists what can be restored"),
        ("add “Photos 2024”", "calotype add-image 'Photos 2024'"),
    ] {
        let result = run(&alice, line);
        assert!(result.code != 0 && result.err.contains(expected), "{line}: {result:?}");
    }
}

#[test]
fn the_prompt_reads_names_alike_and_says_who_removed_a_photo() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    for (seed, name) in (1..).zip([IMAGE, "photo.bmp", "moved.bmp"]) {
        world.image(name, seed);
    }
    alice.ok(&["add-image", IMAGE, "photo.bmp", "moved.bmp"]);
    alice.ok(&["create-album", "other"]);
    alice.ok(&["move-image", "moved.bmp", "--to", "other", "--album", "trip"]);
    alice.ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob"]);

    let mut person = Person::sit(&world, "alice");
    person.line("");
    for (line, reply) in [
        ("/caption photo (1).bmp at  Anna's beach", "Next: /undo"),
        ("/rate photo (1).bmp 4", "rated photo (1).bmp"),
        ("/undo", "undid in trip: rated"),
        ("/comments photo (1).bmp", "photo (1).bmp"),
        ("/info moved.bmp", "you removed it"),
    ] {
        person.blank();
        person.does(line, reply);
    }

    assert!(alice.ok(&["info", IMAGE]).contains("at  Anna's beach"));
    assert!(!alice.ok(&["info", "photo.bmp"]).contains("beach"));

    let refused = run(&bob, "info moved.bmp").err;
    assert!(
        refused.contains("alice removed it") && refused.contains("your role does not allow that; ask alice"),
        "{refused}"
    );
}

#[test]
fn a_flag_is_not_offered_as_the_missing_value_of_another() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);

    for line in ["export --web --album trip out", "export out --zip --album trip"] {
        let refused = run(&world.home("alice"), line);
        assert!(refused.err.contains("a value is required"), "{refused:?}");
        assert!(!refused.err.contains("=--album"), "{refused:?}");
    }
}
