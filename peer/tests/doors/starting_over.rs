//! Starting over after a home was deleted, and starting without a usable `HOME`.

use crate::world::World;
use crate::world::terminal::Person;

/// A world whose built-in central has the account bob, whose home is gone.
fn world_without_bobs_home() -> World {
    let world = World::new();
    world.home("bob").ok(&["register", "bob", "--password-file", "pw"]);
    std::fs::rename(world.path("bob"), world.path("deleted")).unwrap();
    world
}

#[test]
fn a_taken_name_is_explained_before_any_password() {
    let world = world_without_bobs_home();
    let home = world.home("bob");

    let (output, code) = Person::start(&home.command(&["register", "bob"]), 400, 40).last();
    assert!(code != 0 && output.contains("CALOTYPE_CENTRAL_DIR") && !output.contains("Password"), "{output}");
    assert!(!world.path("bob").exists());

    let mut bob = Person::start(&home.command(&[]), 400, 40);
    bob.until("the prompt", |screen| screen.has("calotype >"));
    bob.types("/register bob\r");
    bob.until("the advice", |screen| screen.has("/recover bob"));
    assert!(!bob.screen.has("Password"));

    bob.types("/login bob\r");
    bob.until("the question", |screen| screen.has("Password of bob"));
    assert!(bob.screen.has("but not in this home") && !bob.screen.has("Make a new account"));
}

#[test]
fn the_advice_before_a_password_fits_a_narrow_terminal() {
    let world = world_without_bobs_home();

    let mut bob = Person::start(&world.home("bob").command(&[]), 60, 40);
    bob.until("the prompt", |screen| screen.has("calotype >"));
    bob.types("/login bob\r");
    bob.until("the question", |screen| screen.has("Password of bob"));

    // The terminal itself would break the last word of the advice after its fourth letter.
    assert!(bob.screen.has("escrow.") && !bob.screen.has("turned on escr"));
    assert!(bob.screen.has("/approveDevice") && bob.screen.has("/recover"));
}

#[test]
fn the_advice_for_a_taken_name_works() {
    let world = world_without_bobs_home();
    let home = world.home("bob");
    let central = world.path("central");

    for line in ["/login bob\n", "/register bob\n"] {
        let run = home.run(&[], line);
        assert!(run.code != 0 && run.err.contains("/recover bob"), "{run:?}");
        assert!(run.err.contains(central.to_str().unwrap()), "{run:?}");
    }

    std::fs::rename(central, world.path("deleted-central")).unwrap();
    let run = home.run(&[], "/register bob\n");
    assert_eq!(run.code, 0, "{run:?}");
}

#[test]
fn a_user_folder_that_cannot_be_written_is_named_as_the_cause() {
    let world = World::new();
    let register = || world.home("bob").command(&["register", "bob", "--password-file", "pw"]);

    // Not even root can make a folder inside a file.
    let user_folder = world.path("pw/user");
    let mut failing = register();
    failing.env("XDG_DATA_HOME", &user_folder).env_remove("CALOTYPE_CENTRAL_DIR");
    let output = failing.output().unwrap();

    let message = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && message.contains(user_folder.to_str().unwrap()), "{message}");
    assert!(message.contains("set CALOTYPE_CENTRAL_DIR") && !message.contains("running?"), "{message}");

    assert!(register().env("XDG_DATA_HOME", &user_folder).output().unwrap().status.success());
}

#[test]
fn without_the_variable_the_users_own_folder_is_used() {
    let world = World::new();

    // The shell finds the folder in the system's list of users.
    let lookup =
        std::process::Command::new("sh").args(["-c", r#"eval echo "~$(command -p id -un)""#]).output();
    let own_folder = String::from_utf8(lookup.unwrap().stdout).unwrap();
    let older_folders = ["/.local/share/calotype", "/.config/calotype"];
    let has_older_data = older_folders.iter().any(|folder| std::path::Path::new(folder).exists());
    let expected = if has_older_data { "" } else { own_folder.trim().trim_end_matches('/') };

    // This command writes nothing, and the developer's own settings are not read.
    let mut command = world.home("bob").command(&["config", "show", "--json"]);
    command
        .env_remove("HOME")
        .env_remove("CALOTYPE_CENTRAL_DIR")
        .env("XDG_CONFIG_HOME", world.path("config"));
    let shown = String::from_utf8(command.output().unwrap().stdout).unwrap();
    assert!(shown.contains(&format!("\"{expected}/.local/share/calotype/central\"")), "{shown}");
}
