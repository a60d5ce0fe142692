//! `config set` and `config unset`.

use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

use crate::world::World;

fn write_config(world: &World, text: &str) -> PathBuf {
    let file = world.path(".config/calotype/config.toml");
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(&file, text).unwrap();
    file
}

#[test]
fn only_the_one_setting_changes() {
    let world = World::new();
    let home = world.home("alice");
    let check = |before: &str, words: &str, after: &str| {
        let file = write_config(&world, before);
        home.ok(&format!("config {words}").split(' ').collect::<Vec<_>>());
        assert_eq!(std::fs::read_to_string(file).unwrap(), after, "{words}");
    };

    check(
        "# mine\nverify  =  true # slow\n\n# end\n",
        "set verify off",
        "# mine\nverify  =  false # slow\n\n# end\n",
    );
    check("# verify = true", "set verify false", "# verify = true\nverify = false\n");
    check("\u{feff}'color' = 'auto'\r\n", "set color NEVER", "\u{feff}'color' = \"never\"\r\n");
    check("lan = false\r\n", "set upload-limit 5 Mbit/s", "lan = false\r\nupload_limit = \"5 Mbit/s\"\r\n");
    check(
        "dht = [\n  \"a:1\",\n]\nlan = false\n",
        "set dht b:2 c:3",
        "dht = [\"b:2\", \"c:3\"]\nlan = false\n",
    );
    check("", "set device_name Zoë's", "device_name = \"Zoë's\"\n");

    check("lan = false\n  verify = false\nmdns = false\n", "unset verify", "lan = false\nmdns = false\n");
    check("lan = false\nverify = false # slow\n", "unset verify", "lan = false\n# slow\n");
    check("listen = \"127.0.0.1:4000\"", "set listen automatic", "");
    check("# nothing\n", "unset verify", "# nothing\n");
}

#[test]
fn every_setting_takes_the_value_that_is_shown_for_it() {
    let world = World::new();
    let home = world.home("alice");
    let values = || -> Vec<(String, String)> {
        let shown = home.json(&["config", "show"]);
        let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
        shown["settings"]
            .as_array()
            .unwrap()
            .iter()
            .map(|setting| (text(&setting["key"]), text(&setting["value"])))
            .collect()
    };

    let before = values();
    for (key, value) in &before {
        assert_eq!(home.json(&["config", "set", key, value])["value"], value.as_str());
    }
    assert_eq!(values(), before);

    // A folder is stored as the one that was meant where the command was typed.
    home.ok(&["config", "set", "watch_folder", "in\"box\\"]);
    let folder = world.path("").canonicalize().unwrap().join("in\"box\\").display().to_string();
    assert!(values().contains(&("watch_folder".to_owned(), folder)));
}

#[test]
fn a_wrong_value_leaves_the_file_as_it_is() {
    let world = World::new();
    let home = world.home("alice");
    let file = write_config(&world, "# mine\n");

    for (words, expected) in [
        (["set", "colour", "never"], "did you mean color?"),
        (["set", "color", "pink"], "expected one of"),
        (["set", "verify", "maybe"], "write true or false"),
        (["set", "upload_limit", "500"], "it needs a unit"),
        (["set", "central", "nowhere"], "HOST:PORT"),
        // A variable of the test gives the name, and would hide a wrong one in the file.
        (["set", "device_name", "a/b"], "cannot be a device's name"),
    ] {
        let run = home.run(&[&["config"], &words[..]].concat(), "");
        assert!(run.code == 2 && run.err.contains(expected), "{run:?}");
    }
    assert_eq!(home.run(&[], "/watch 1s /config set verify false\n").code, 2);

    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o444)).unwrap();
    assert!(home.run(&["config", "set", "verify", "false"], "").err.contains("cannot write"));
    assert_eq!(std::fs::read_to_string(file).unwrap(), "# mine\n");
}

#[test]
fn a_linked_file_stays_linked_and_keeps_its_rights() {
    let world = World::new();
    let link = write_config(&world, "");
    let target = world.path("dotfiles.toml");
    std::fs::rename(&link, &target).unwrap();
    std::fs::set_permissions(&target, std::fs::Permissions::from_mode(0o640)).unwrap();
    std::os::unix::fs::symlink(&target, &link).unwrap();

    world.home("alice").ok(&["config", "set", "verify", "false"]);

    assert!(link.is_symlink());
    assert_eq!(std::fs::read_to_string(&target).unwrap(), "verify = false\n");
    assert_eq!(target.metadata().unwrap().permissions().mode() & 0o777, 0o640);
}

#[test]
fn the_reply_says_what_keeps_a_change_from_taking_effect() {
    let world = World::new();
    let home = world.home("alice");
    assert_eq!(home.json(&["config", "set", "verify", "false"])["needs_restart"], false);
    assert!(
        home.run(&["config", "set", "mdns", "true"], "")
            .err
            .contains("the flag --no-mdns goes before the file")
    );

    let _node = world.up("alice", &["--register"]);
    assert!(home.run(&["config", "unset", "verify"], "").err.contains("calotype service restart"));
    assert!(home.run(&[], "/config set verify false\n").err.contains("calotype service restart"));
    assert_eq!(home.json(&["config", "set", "verify", "false"])["needs_restart"], false);
}

/// No test may change the router of whoever runs it, whatever its own settings say.
#[test]
fn tests_never_ask_the_router_for_a_port() {
    let world = World::new();
    write_config(&world, "port_mapping = true\n");

    for home in [world.home("alice"), world.home("bob").in_lan()] {
        let shown = home.run(&["--json", "config", "show"], "");
        let shown: serde_json::Value = serde_json::from_str(&shown.out).unwrap();
        let mut settings = shown["settings"].as_array().unwrap().iter();
        assert_eq!(settings.find(|setting| setting["key"] == "port_mapping").unwrap()["value"], "false");
    }

    // The set-ups that other tests, scripts and benchmarks share.
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    for file in [
        "crates/ui/gallery-server/tests/harness/members.js",
        "lab/tests/suite/album.rs",
        "peer/examples/figures.rs",
        "peer/tests/released/stage.rs",
        "scripts/check.sh",
        "scripts/lib/driver.py",
        "scripts/lib/peers.sh",
        "scripts/nightly.sh",
    ] {
        let text = std::fs::read_to_string(root.join(file)).unwrap();
        assert!(text.contains("CALOTYPE_NO_PORT_MAPPING"), "{file}");
    }

    // These make a code, and so would ask the public DHT.
    for file in ["peer/examples/figures.rs", "scripts/bench/two_programs.py"] {
        assert!(std::fs::read_to_string(root.join(file)).unwrap().contains("--no-internet"), "{file}");
    }
}

#[test]
fn a_forwarded_port_is_one_that_others_connect_to() {
    let world = World::new();
    let home = world.home("alice");

    for port in ["1024", "65535", "none"] {
        home.ok(&["config", "set", "forwarded_port", port]);
    }
    for port in ["1023", "65536", "http"] {
        let refused = home.run(&["config", "set", "forwarded_port", port], "");
        assert!(refused.err.contains("a number from 1024 to 65535"), "{}", refused.err);
    }
}
