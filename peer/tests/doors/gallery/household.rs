//! Several people on one computer: adding and removing them, what their phones may do, and homes that fail.
//! `scripts/e2e/demo_household.sh` has four people with a real WebDAV client.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use super::curl::{Curl, text};
use super::pairing::link_of;
use crate::readers::are_installed;
use crate::world::namespace::is_in_namespace;
use crate::world::share::Share;
use crate::world::{Home, World, wait_for};

/// The first home, with the album `trip`.
fn alice(world: &World) -> Home<'_> {
    let alice = world.home("alice").in_lan();
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    alice
}

fn home_of<'a>(world: &'a World, name: &str) -> Home<'a> {
    world.home(&format!("alice/household/{name}")).in_lan()
}

/// The failure of a command that must fail.
fn failure(home: &Home<'_>, words: &[&str]) -> Value {
    let run = home.run(&[words, &["--json"]].concat(), "");
    assert_ne!(run.code, 0, "{run:?}");
    serde_json::from_str::<Value>(&run.out).unwrap()["error"].take()
}

fn person(alice: &Home<'_>, name: &str) -> Value {
    let list = alice.json(&["household"]);
    list["people"].as_array().unwrap().iter().find(|person| person["name"] == name).unwrap().clone()
}

fn wait_until_closed(home: &Path) {
    let lock = std::fs::File::open(home.join("lock")).unwrap();
    wait_for("the home to be closed", || lock.try_lock().ok());
}

#[test]
fn bad_names_and_albums_are_refused_and_leave_nothing() {
    let world = World::on_one_computer();
    assert_eq!(failure(&world.home("nobody"), &["household", "add", "mia"])["code"], "auth");
    assert!(!world.path("nobody").exists());

    let alice = alice(&world);
    for name in ["<b>mia", "../mia", ".mia", "mia?", "con", "mi\u{200b}a", " ", "a\x1b[2J"] {
        assert_eq!(failure(&alice, &["household", "add", name])["code"], "usage", "{name}");
    }
    assert_eq!(failure(&alice, &["household", "add", "mia", "--album", "none"])["code"], "not_found");
    assert_eq!(failure(&alice, &["household", "add", "Alice"])["code"], "exists");

    let added = alice.json(&["household", "add", "Mia", "Berg"]);
    assert_eq!((text(&added, "name"), &added["albums"]), ("Mia-Berg", &json!([])));
    assert_eq!(added["served"], false);
    assert!(text(&failure(&alice, &["household", "add", "mia berg"]), "hint").contains("household code"));
    assert_eq!(failure(&alice, &["household", "code", "mio"])["code"], "not_found");
    assert_eq!(failure(&home_of(&world, "Mia-Berg"), &["household", "add", "ben"])["code"], "denied");

    let entries =
        std::fs::read_dir(world.path("alice/household")).unwrap().map(|entry| entry.unwrap().path());
    assert_eq!(Vec::from_iter(entries.filter(|path| path.is_dir())), [Path::new(text(&added, "home"))]);
}

#[test]
fn a_persons_phone_is_paired_once_and_has_no_power_over_the_computer() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::on_one_computer();
    let alice = alice(&world);

    // The first home's port and watched folder are not the person's.
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    std::fs::write(world.path(".config/calotype/config.toml"), "watch_folder = \"inbox\"\n").unwrap();
    std::fs::create_dir(world.path("inbox")).unwrap();
    let up = alice.up(&[]);
    let first_code = alice.json(&["household", "add", "mia", "--album", "trip", "--yes"]);
    assert!(
        home_of(&world, "mia")
            .ok(&["config", "show"])
            .lines()
            .any(|line| line.starts_with("watch_folder") && line.contains("none"))
    );

    // A code expires, and then says so.
    let phone = Curl::new(&world, "phone", "phone");
    let record_file = world.path("alice/household/mia/gallery/record.json");
    let mut record: Value = serde_json::from_slice(&std::fs::read(&record_file).unwrap()).unwrap();
    record["links"][0]["until"] = 1.into();
    std::fs::write(world.path("record"), record.to_string()).unwrap();
    std::fs::rename(world.path("record"), &record_file).unwrap();
    up.kill();
    wait_until_closed(&world.path("alice/household/mia"));
    let up = alice.up(&[]);
    phone.wait_for_status(text(&first_code, "url"), 403);
    assert!(phone.get(text(&first_code, "url")).text().contains("Ask for a new code"));

    let replaced = alice.json(&["household", "code", "MIA"]);
    let code = alice.json(&["household", "code", "mia"]);
    assert_eq!(phone.get(text(&replaced, "url")).status, 403);
    let page = phone.pair(text(&code, "url"));
    let reused = Curl::new(&world, "other", "other").get(text(&code, "url"));
    assert!(reused.status == 410 && reused.text().contains("Ask for a new code"));

    let command = |name: &str, fields: Value| {
        ("api/command".to_owned(), Some(json!({"command": name, "fields": fields}).to_string()))
    };
    let post = |route: &str, body: &str| (route.to_owned(), Some(body.to_owned()));
    let word = phone.get(&format!("{page}api/home")).json()["word"].take();
    let ask = |(route, body): (String, Option<String>)| {
        let origin = format!("Origin: {}", super::curl::origin_of(&page));
        let word = format!("Calotype-Word: {}", word.as_str().unwrap());
        let mut flags = vec!["-H", &origin, "-H", &word, "-H", "Content-Type: application/json"];
        flags.extend(body.iter().flat_map(|body| ["--data-binary", body.as_str()]));
        phone.ask(&format!("{page}{route}"), &flags).text().to_owned()
    };
    let trip = alice.json(&["list"])["albums"][0]["album_id"].take();
    let in_trip = |name: &str, fields: Value| {
        let (route, body) = command(name, fields);
        (format!("albums/{}/{route}", trip.as_str().unwrap()), body)
    };
    for request in [
        ("api/household".to_owned(), None),
        post("api/household/add", r#"{"name":"ben"}"#),
        post("api/household/code", r#"{"name":"mia"}"#),
        post("api/household/remove", r#"{"name":"mia"}"#),
        post("api/computer/folders", r#"{"folder":""}"#),
        command("add-library", json!({"place": world.path("inbox")})),
        in_trip("remove-vault", json!({"name": "folder", "delete": true})),
        in_trip("remove-vault", json!({"name": "folder", "all_albums": true})),
        in_trip(
            "add-vault",
            json!({"place": "https://vault.invalid", "user": "a", "secret": "b", "share": true}),
        ),
    ] {
        let answer = ask(request);
        assert!(answer.contains("paired phone cannot"), "{answer}");
    }

    // A vault inside the household's would keep that one's secret for this person.
    if let Some(share) = Share::start(&world.path("share")) {
        alice.ok(&["add-vault", &share.address, "--all-albums"]);
        let inside = json!({"place": format!("{}/mine", share.address), "user": "a", "secret": "b"});
        let answer = ask(in_trip("add-vault", inside));
        assert!(answer.contains("paired phone cannot"), "{answer}");
        alice.ok(&["remove-vault", "webdav", "--all-albums"]);
    }

    // It names no folder as a web space, and does not get that of the first home.
    let nowhere = "http://127.0.0.1:0";
    alice.ok(&["web-space", "site", "--url", nowhere]);
    let ask_in_trip = |name: &str, fields: Value| ask(in_trip(name, fields));
    for name in ["web-space", "test-place", "publish"] {
        let answer = ask_in_trip(name, json!({"place": world.path("inbox"), "url": nowhere}));
        assert!(answer.contains("paired phone cannot"), "{name}: {answer}");
    }
    assert!(ask_in_trip("publish", json!({"url": nowhere})).contains("go together"));
    assert!(ask_in_trip("publish", json!({})).contains("no web space is set up"));

    // The words are shown until they are kept, and then set a password.
    let words: Value = serde_json::from_str(&ask(post("api/person/words", "{}"))).unwrap();
    ask(post("api/person/words-kept", "{}"));
    assert!(ask(post("api/person/words", "{}")).contains("not shown here any more"));
    std::fs::write(world.path("words"), text(&words, "recovery_words")).unwrap();
    home_of(&world, "mia").ok(&["change-password", "--words-file", "words", "--new-password-file", "pw"]);

    home_of(&world, "mia").ok(&["connect", "phone"]);
    assert_eq!(up.end(), 0);
    wait_until_closed(&world.path("alice/household/mia"));
    let stopped = person(&alice, "mia");
    assert_eq!(json!([stopped["running"], stopped["warnings"]]), json!([false, []]));
}

#[test]
fn a_home_that_crashes_at_every_start_is_reported_while_the_others_run() {
    let world = World::on_one_computer();
    let alice = alice(&world);
    for name in ["ben", "mia"] {
        alice.ok(&["household", "add", name]);
    }

    let account = world.path("alice/household/ben/account.json");
    let sound = std::fs::read(&account).unwrap();
    std::fs::write(&account, "damaged").unwrap();
    let up = alice.up(&[]);
    wait_for("a problem in status", || alice.ok(&["status"]).contains("home of ben").then_some(()));
    assert!(person(&alice, "ben")["warnings"][0].as_str().unwrap().starts_with("the home fails"));
    wait_for("mia's home to run", || (person(&alice, "mia")["running"] == true).then_some(()));
    assert!(
        text(&failure(&alice, &["household", "remove", "ben", "--yes"]), "message").contains("so it is kept")
    );

    std::fs::write(&account, sound).unwrap();
    wait_for("the problem to end", || (!alice.ok(&["status"]).contains("home of ben")).then_some(()));
    assert_eq!(person(&alice, "ben")["running"], true);
    assert_eq!(up.end(), 0);
}

#[test]
fn a_person_who_moves_out_takes_all_along_and_last_copies_are_set_aside() {
    let world = World::on_one_computer();
    let alice = alice(&world);
    let up = alice.up(&[]);
    alice.ok(&["household", "add", "mia", "--album", "trip"]);

    let mia = home_of(&world, "mia");
    world.image("shared.bmp", 1);
    world.image("private.bmp", 2);
    mia.ok(&["add-image", "shared.bmp", "--album", "trip"]);
    mia.ok(&["create-album", "camera"]);
    mia.ok(&["add-image", "shared.bmp", "private.bmp"]);
    mia.ok(&["sync", "--album", "trip"]);
    assert_eq!(alice.json(&["status"])["safety"]["computers"], 1);

    // A file that a phone has sent, and that no album has taken.
    let kept = Path::new(text(&mia.json(&["connect", "phone"])["connection"], "kept_in")).join("notes.txt");
    std::fs::write(kept, "notes").unwrap();

    assert_eq!(failure(&alice, &["household", "remove", "mia"])["hint"], "say so with --yes");
    assert_eq!(failure(&alice, &["household", "remove", "mia", "--yes", "--to", "pw/x"])["code"], "usage");
    assert_eq!(mia.json(&["connections"])["connections"][0]["is_ended"], false);

    let removed = alice.json(&["household", "remove", "mia", "--to", "stick", "--yes"]);
    assert!(!world.path("alice/household/mia").exists());
    let storage = alice.json(&["storage"]);
    let aside =
        Vec::from_iter(storage["set_aside"].as_array().unwrap().iter().map(|folder| &folder["files"]));
    assert_eq!(aside, [&json!(["private.bmp"]), &json!(["notes.txt"])], "{storage}");
    let private = std::fs::read(world.path("private.bmp")).unwrap();
    assert_eq!(std::fs::read(world.path("alice/set-aside/mia camera/private.bmp")).unwrap(), private);
    alice.ok(&["save", "shared.bmp", "saved.bmp"]);

    // Only the computer's own browser is told of these files.
    if are_installed(&["curl"]) {
        for (name, flags, is_told) in [("phone", "--phone", false), ("desktop", "", true)] {
            let browser = Curl::new(&world, name, name);
            let page = browser.pair(text(&link_of(&alice, flags), "url"));
            let answer = browser.post(&page, "api/command", r#"{"command":"storage"}"#);
            let told = ["private.bmp", "notes.txt", "mia camera"].map(|name| answer.text().contains(name));
            assert!(answer.status == 200 && told == [is_told; 3], "{}", answer.text());
        }
    }

    let laptop = world.home("laptop").in_lan();
    laptop.ok(&["restore-backup", "stick"]);
    std::fs::write(world.path("words"), text(&removed, "recovery_words")).unwrap();
    laptop.ok(&["change-password", "--words-file", "words", "--new-password-file", "pw"]);
    laptop.ok(&["save", "private.bmp", "moved.bmp", "--album", "camera"]);
    assert_eq!(std::fs::read(world.path("moved.bmp")).unwrap(), private);
    laptop.ok(&["add-image", "private.bmp", "--album", "trip"]);
    wait_for("mia's photo from her laptop", || (alice.names().len() == 2).then_some(()));
    assert_eq!(up.end(), 0);
}

#[test]
fn on_a_full_disk_nobody_is_added_and_the_others_keep_running() {
    if !is_in_namespace(&["--map-root-user", "--mount"]) {
        return;
    }
    let world = World::on_one_computer();
    std::fs::create_dir(world.path("alice")).unwrap();
    let mut mount = Command::new("mount");
    mount.args(["-t", "tmpfs", "-o", "size=60m,mode=0700", "small"]).arg(world.path("alice"));
    assert!(mount.status().unwrap().success());

    let alice = alice(&world);
    let up = alice.up(&[]);
    alice.ok(&["household", "add", "mia"]);

    std::fs::write(world.path("alice/filler"), vec![1; 60 << 20]).unwrap_err();
    let refusal = failure(&alice, &["household", "add", "ben"]);
    assert_eq!(refusal["code"], "disk_full", "{refusal}");
    assert_eq!(person(&alice, "mia")["running"], true);

    std::fs::remove_file(world.path("alice/filler")).unwrap();
    assert_eq!(alice.json(&["household", "add", "ben"])["served"], true);
    assert_eq!(up.end(), 0);
    assert!(Command::new("umount").arg("-l").arg(world.path("alice")).status().unwrap().success());
}

#[test]
fn a_generated_password_shows_no_recovery_words_outside_a_household() {
    let world = World::new();
    let home = world.home("alice");
    home.run(&[], "/register alice\n/createAlbum trip\n");

    let gallery = super::Gallery::start(&home, &[]);
    let browser = gallery.enter();
    for route in ["api/person/words", "api/person/words-kept"] {
        let answer = browser.post(route, "Content-Type: application/json", b"{}");
        assert!(answer.text().contains("not shown here"), "{route}: {}", answer.text());
    }
    assert!(world.path("alice/first-password").exists());
}
