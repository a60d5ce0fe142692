//! Members who are never online together, and meet in a folder.

use serde_json::Value;

use testkit::vaults::{assert_fails, begin, files_in};
use testkit::{Home, World, bitmap, wait_for};

fn vault(home: &Home<'_>, flags: &[&str]) -> Value {
    home.json(&[&["vaults"], flags].concat())["vaults"][0].clone()
}

#[test]
fn a_guest_comes_by_a_link_is_removed_and_the_words_bring_all_back() {
    let world = World::new();
    let (alice, bob) = (begin(&world), world.home("bob"));
    alice.ok(&["add-image", "photo1.bmp", "photo2.bmp"]);
    alice.ok(&["add-vault", "stick"]);
    let link = alice.ok(&["invite", "--link"]);
    let join = |user| ["join", link.trim(), "--user", user, "--password-file", "pw", "--vault", "stick"];
    assert_fails(&bob, &join("bob")[..6], "--vault");
    assert_eq!(bob.json(&join("bob"))["images"], 2);
    assert_eq!(bob.json(&["add-image", "photo3.bmp"])["waiting"], 1);
    assert_fails(&bob, &["say", "hello"], "not let in yet");
    alice.ok(&["sync"]);
    assert_fails(&world.home("carol"), &join("carol"), "used up");
    bob.ok(&["sync"]);

    assert_eq!(alice.json(&["remove-user", "bob"])["vaults"][0], "folder");
    alice.ok(&["add-image", "photo4.bmp"]);
    bob.run(&["sync"], "");
    assert_eq!(bob.names().len(), 3);
    // The vault has the last copy when this is called back.
    alice.ok(&["purge", "photo4.bmp", "--yes"]);
    alice.ok(&["undo"]);
    alice.ok(&["save", "photo4.bmp", "back.bmp"]);
    alice.ok(&["purge", "photo2.bmp", "--yes"]);
    assert_ne!(vault(&alice, &["--tidy"])["purges_pending"], 0, "it can still be called back");
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    std::fs::write(world.path(".config/calotype/config.toml"), "purge_delay = '0s'").unwrap();
    alice.ok(&["vaults", "--tidy"]);
    assert_eq!(vault(&alice, &[])["purges_pending"], 0);
    assert_fails(&alice, &["storage", "trust", "folder"], "same disk");

    let photo = std::fs::read(world.path("photo1.bmp")).unwrap();
    for bytes in files_in(&world.path("stick")).iter().map(|path| std::fs::read(path).unwrap()) {
        for secret in [&b"holidays"[..], b"photo1", b"alice", &photo, blake3::hash(&photo).as_bytes()] {
            assert!(!bytes.windows(secret.len()).any(|it| it == secret));
        }
    }
    let (digest, new) = (alice.digest(), world.home("new"));
    new.ok(&["recover", "alice", "--vault", "stick", "--words-file", "words", "--password-file", "pw"]);
    assert_eq!(new.digest(), digest);
    new.ok(&["export", "out"]);
    for name in ["photo1.bmp", "photo3.bmp", "photo4.bmp"] {
        assert_eq!(
            std::fs::read(world.path("out").join(name)).unwrap(),
            std::fs::read(world.path(name)).unwrap()
        );
    }
}

#[test]
fn a_stick_is_noticed_and_repaired_and_frees_only_what_it_gives_back() {
    // Another file system than the home's.
    let (world, disk) = (World::new(), tempfile::tempdir_in("/dev/shm").unwrap());
    let (alice, stick, drawer) = (begin(&world), disk.path().join("stick"), disk.path().join("drawer"));
    let _up = world.up("alice", &[]);
    alice.ok(&["add-vault", stick.to_str().unwrap(), "--name", "stick"]);
    alice.ok(&["sync"]);
    std::fs::rename(&stick, &drawer).unwrap();
    std::fs::create_dir(&stick).unwrap();
    // Longer than a pack.
    let long = [bitmap(700, 700), vec![7; 16 << 20]].concat();
    std::fs::write(world.path("long.bmp"), &long).unwrap();
    alice.ok(&["add-image", "long.bmp"]);
    assert_fails(&alice, &["sync"], "there is no vault");
    std::fs::remove_dir(&stick).expect("nothing is written to an empty mount point");
    std::fs::rename(&drawer, &stick).unwrap();
    wait_for("the stick", || alice.ok(&["status"]).contains("written to the folder").then_some(()));
    assert!(alice.ok(&["holders"]).contains("vault stick (never checked)"));
    assert_fails(&alice, &["free-space"], "not freed");

    alice.ok(&["storage", "trust", "stick"]);
    let flip = |folder: &str| {
        let path =
            files_in(&stick.join(folder)).into_iter().max_by_key(|it| it.metadata().unwrap().len()).unwrap();
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[1000] ^= 1;
        std::fs::write(path, bytes).unwrap();
    };
    flip("packs");
    assert_fails(&alice, &["free-space"], "not freed");
    alice.ok(&["sync"]);
    flip("log");
    let checked = vault(&alice, &["--check"]);
    assert!(checked["damaged"] != 0 && checked["lacking_files"] == 0, "{checked}");
    assert_eq!(alice.json(&["free-space"])["freed"][0], "long.bmp");
    assert!(!alice.ok(&["status"]).contains("LOST"));
    assert_fails(&alice, &["remove-vault", "stick", "--delete"], "1 original");
    alice.ok(&["save", "long.bmp", "back.bmp"]);
    assert!(std::fs::read(world.path("back.bmp")).unwrap() == long);

    alice.ok(&["remove-vault", "stick"]);
    alice.ok(&["undo"]);
    assert_ne!(vault(&alice, &[])["files"], 0);
    alice.ok(&["create-album", "other"]);
    assert_fails(&alice, &["add-vault", stick.to_str().unwrap()], "another album");
    std::fs::write(stick.join("log/notes.txt"), "mine").unwrap();
    alice.ok(&["remove-vault", "stick", "--delete", "--yes", "--album", "holidays"]);
    assert_eq!(files_in(&stick), [stick.join("log/notes.txt")]);
}

#[test]
fn a_cancelled_link_is_refused_and_a_quit_is_heard() {
    let world = World::new();
    let (alice, bob) = (begin(&world), world.home("bob"));
    alice.ok(&["add-vault", "stick"]);
    let links = [alice.json(&["invite", "--link"]), alice.json(&["invite", "--link"])];
    alice.ok(&["invite", "--cancel", &links[0]["number"].to_string()]);
    let join = |at: usize| {
        [
            "join",
            links[at]["link"].as_str().unwrap(),
            "--user",
            "bob",
            "--password-file",
            "pw",
            "--vault",
            "stick",
        ]
    };
    assert_fails(&bob, &join(0), "cancelled");
    bob.ok(&join(1));
    alice.ok(&["sync"]);
    bob.ok(&["sync"]);
    let has_bob = || alice.ok(&["members"]).contains("contributor");
    assert!(has_bob());
    bob.ok(&["quit-album", "holidays", "--yes"]);
    let _up = world.up("alice", &[]);
    wait_for("the quit", || (!has_bob()).then_some(()));
}

#[test]
fn a_vault_that_is_rolled_back_or_emptied_is_filled_again() {
    let world = World::new();
    let (alice, stick) = (begin(&world), world.path("stick"));
    alice.ok(&["add-image", "photo1.bmp"]);
    alice.ok(&["add-vault", "stick"]);
    let earlier = files_in(&stick);
    alice.ok(&["add-image", "photo2.bmp"]);
    let assert_has_all = |name: &'static str| {
        let (new, copy) = (world.home(name), format!("{name}.bmp"));
        new.ok(&["recover", "alice", "--vault", "stick", "--words-file", "words", "--password-file", "pw"]);
        assert_eq!(new.names().len(), 2);
        new.ok(&["save", "photo2.bmp", &copy]);
        assert!(
            std::fs::read(world.path(&copy)).unwrap() == std::fs::read(world.path("photo2.bmp")).unwrap()
        );
    };
    for path in files_in(&stick).iter().filter(|path| !earlier.contains(path)) {
        std::fs::remove_file(path).unwrap();
    }
    alice.ok(&["sync"]);
    assert_has_all("second");

    std::fs::remove_dir_all(&stick).unwrap();
    std::fs::create_dir(&stick).unwrap();
    assert_fails(&alice, &["sync"], "there is no vault");
    alice.ok(&["add-vault", "stick"]);
    assert_has_all("third");
}

#[test]
fn a_vault_of_previews_gets_no_original() {
    let world = World::new();
    let alice = begin(&world);
    std::fs::write(world.path("long.bmp"), [bitmap(700, 700), vec![7; 1 << 20]].concat()).unwrap();
    alice.ok(&["add-image", "long.bmp"]);
    alice.ok(&["add-vault", "stick", "--previews-only"]);
    let bytes: u64 = files_in(&world.path("stick")).iter().map(|it| it.metadata().unwrap().len()).sum();
    assert!(bytes < 1 << 20, "{bytes}");
    assert_eq!(vault(&alice, &[])["files"], 1);
    assert_fails(&alice, &["free-space"], "not freed");
}

#[test]
fn a_member_frees_their_photo_only_after_another_has_read_of_it() {
    let (world, disk) = (World::new(), tempfile::tempdir_in("/dev/shm").unwrap());
    let (alice, bob, stick) = (begin(&world), world.home("bob"), disk.path().to_str().unwrap());
    alice.ok(&["add-vault", stick]);
    let link = alice.ok(&["invite", "--link"]);
    bob.ok(&["join", link.trim(), "--user", "bob", "--password-file", "pw", "--vault", stick]);
    alice.ok(&["sync"]);
    bob.ok(&["sync"]);
    bob.ok(&["storage", "trust", "folder"]);
    std::fs::write(world.path("seen.bmp"), bitmap(600, 600)).unwrap();
    bob.ok(&["add-image", "seen.bmp"]);
    assert_fails(&bob, &["free-space", "seen.bmp"], "not freed");
    alice.ok(&["sync"]);
    alice.ok(&["rate-image", "seen.bmp", "5"]);
    assert_eq!(bob.json(&["free-space", "seen.bmp"])["freed"][0], "seen.bmp");

    // The vault does not tell him of it.
    alice.ok(&["remove-user", "bob"]);
    std::fs::write(world.path("long.bmp"), bitmap(700, 700)).unwrap();
    bob.ok(&["add-image", "long.bmp"]);
    assert_fails(&bob, &["free-space", "long.bmp"], "not freed");
}
