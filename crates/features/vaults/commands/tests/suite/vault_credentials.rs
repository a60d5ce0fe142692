//! Who gets the credentials of a vault: nobody without `--share`, and a newcomer only after a yes.

use serde_json::json;

use testkit::heirs::{wait_for_note, wait_for_owner};
use testkit::set_ups::{album, refused};
use testkit::share::Share;
use testkit::vaults::files_in;
use testkit::{Home, World};

const QUESTION: &str = "every member of trip gets the credentials of the vault webdav";

fn add_vault(
    world: &World,
    home: &Home<'_>,
    share: &Share,
    secret: &str,
    flags: &[&str],
) -> serde_json::Value {
    std::fs::write(world.path("login"), format!("alice:{secret}")).unwrap();
    home.json(&[&["add-vault", &share.address, "--secret-file", "login"], flags].concat())
}

/// Whether a secret is in any file of Bob's home, once he has all of Alice's changes.
fn bob_knows(world: &World, secret: &str) -> bool {
    world.sync(&["alice", "bob"]);
    let mut files = files_in(&world.path("bob")).into_iter().filter_map(|path| std::fs::read(path).ok());
    files.any(|bytes| bytes.windows(secret.len()).any(|window| window == secret.as_bytes()))
}

#[test]
fn each_new_secret_stays_here_until_it_is_shared() {
    let world = World::new();
    let Some(share) = Share::start(&world.path("share")) else { return };
    let (_alice, _bob) = (world.trip(&["alice"]), world.up("bob", &["--register"]));
    let alice = world.home("alice");

    assert_eq!(add_vault(&world, &alice, &share, "first-secret", &[])["shared"], false);
    alice.ok(&["add-user", "bob", "--role", "viewer"]);
    world.home("bob").ok(&["enter-album", "trip"]);
    assert!(!bob_knows(&world, "first-secret"));

    assert_eq!(alice.json(&["add-vault", &share.address, "--share"])["shared"], true);
    assert!(bob_knows(&world, "first-secret"));

    // The members get the new name, but not the new secret.
    let added = add_vault(&world, &alice, &share, "second-secret", &["--name", "cloud"]);
    assert_eq!((&added["shared"], &added["own_credentials"]), (&json!(true), &json!(true)));
    assert!(!bob_knows(&world, "second-secret"));
    assert_eq!(world.home("bob").json(&["vaults"])["vaults"][0]["name"], "cloud");

    alice.ok(&["add-vault", &share.address, "--share"]);
    assert!(bob_knows(&world, "second-secret"));
}

#[test]
fn every_way_to_let_somebody_in_asks_about_shared_credentials() {
    let world = World::with_processes();
    let Some(share) = Share::start(&world.path("share")) else { return };
    let (_peers, _carol) = (world.trip(&["alice", "bob"]), world.up("carol", &["--register"]));
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add_vault(&world, &alice, &share, "the-secret", &["--share"]);
    world.sync(&["alice", "bob"]);

    let household = ["household", "add", "mia", "--album", "trip"];
    for line in
        [&["add-user", "carol", "--role", "viewer"][..], &["invite"], &["invite", "--link"], &household]
    {
        let why = refused(&alice, line, "usage");
        assert!(why.contains(QUESTION) && why.contains("--yes"), "{line:?}: {why}");
    }
    assert_eq!(alice.json(&["members"])["members"].as_array().unwrap().len(), 2);
    assert!(!world.path("alice/household/mia").exists());

    // These give the credentials to nobody new.
    alice.ok(&["add-user", "bob"]);
    alice.ok(&["guest-link"]);
    refused(&bob, &["add-user", "carol"], "denied");

    // The heir lets people in from now on, and is asked too.
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    wait_for_note(&bob, "over to you");
    bob.ok(&["continue-album"]);
    wait_for_owner(&bob, "bob");
    assert!(refused(&bob, &["add-user", "carol"], "usage").contains(QUESTION));
    bob.ok(&["add-user", "carol", "--yes"]);
}

#[test]
fn the_credentials_of_a_removed_vault_are_asked_about_until_they_are_replaced() {
    let world = World::new();
    let Some(share) = Share::start(&world.path("share")) else { return };
    let alice = album(&world);
    world.home("bob").ok(&["register", "bob", "--password-file", "pw"]);
    add_vault(&world, &alice, &share, "first-secret", &["--share"]);
    assert!(alice.run(&["vaults", "--all-albums"], "").err.contains(QUESTION));

    alice.ok(&["remove-vault", "webdav"]);
    assert!(refused(&alice, &["add-user", "bob"], "usage").contains("the removed vault webdav"));
    add_vault(&world, &alice, &share, "first-secret", &[]);
    let listed = alice.json(&["vaults"])["shared_credentials"].take();
    assert_eq!(listed, json!([{"album": "trip", "vault": "webdav", "removed": true}]));

    assert_eq!(add_vault(&world, &alice, &share, "second-secret", &[])["shared"], false);
    assert!(alice.json(&["vaults"])["shared_credentials"].is_null());
    alice.ok(&["add-user", "bob"]);
}

#[cfg(unix)]
#[test]
fn the_prompt_asks_once() {
    let world = World::new();
    let Some(share) = Share::start(&world.path("share")) else { return };
    let alice = album(&world);
    world.home("bob").ok(&["register", "bob", "--password-file", "pw"]);
    add_vault(&world, &alice, &share, "the-secret", &["--share"]);

    let mut person = testkit::terminal::Person::sit(&world, "alice");
    person.line("");
    person.types("/addUser bob\r");
    person.until("the question", |screen| screen.has(QUESTION) && screen.has("Let them in? Type yes:"));
    person.does("yes", "bob is contributor of trip now");
}
