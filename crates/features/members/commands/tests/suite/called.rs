//! Names to show.

use node::account::called::{NamesToShow, checked};

use testkit::{World, wait_for};

#[test]
fn nobody_passes_for_another() {
    let shown = |name: &str| {
        let people = [("anna", "Anna Berg"), ("ilse", ""), ("eve", name)];
        NamesToShow::among(people.into_iter().map(|(account, name)| (account.into(), name.into())))
            .get("eve")
            .to_owned()
    };
    for own in ["Eve", "Oma Müller-Lüdenscheidt", "D’Arcy & Jo", "王 奶奶", "लक्ष्मी", "أم علي"]
    {
        assert_eq!(shown(own), own);
    }
    for alike in
        ["Anna Berg", "anna-berg.", "ANNA", "\u{410}nna \u{412}erg", "Ａnna Bérg", "Ilse", "i1se", "llse"]
    {
        assert_eq!(shown(alike), format!("{alike} (eve)"));
    }
    for unfit in [
        "A (anna)", "A （anna）", "anna~1a2b", "<b>x", "a\u{1b}[2J", "\u{202e}anna", "an\u{200b}na",
        "\u{3164}", "-",
    ] {
        assert_eq!(shown(unfit), "eve", "{unfit:?}");
    }
    assert_eq!(checked(" Zoe\u{308}\u{a0} Li\n").unwrap(), "Zoë Li");
    assert!(checked(&"a".repeat(64)).is_ok() && checked(&"a".repeat(65)).is_err());
}

#[test]
fn a_name_reaches_the_members_of_later_albums_and_is_no_step_for_undo() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["rename-album", "tour"]);
    assert_eq!(alice.ok(&["set-name", "Oma", "Li"]), "the gallery shows alice as Oma Li\n");
    assert_eq!(alice.json(&["undo"])["album"], "trip");

    bob.ok(&["register", "bob", "--password-file", "pw"]);
    assert_eq!(bob.json(&["set-name", "oma li"])["shown"], "oma li");
    alice.ok(&["create-album", "later"]);
    alice.ok(&["add-user", "bob", "--role", "viewer"]);
    let _bob = world.up("bob", &[]);
    bob.ok(&["enter-album", "later"]);
    let wait_until_shown = |home: &str, name: &str| {
        wait_for(name, || (world.home(home).json(&["set-name"])["shown"] == name).then_some(()));
    };
    wait_until_shown("alice", "Oma Li (alice)");
    wait_until_shown("bob", "oma li (bob)");
    assert_eq!(bob.json(&["set-name", "--clear"])["shown"], "bob");
    wait_until_shown("alice", "Oma Li");
}
