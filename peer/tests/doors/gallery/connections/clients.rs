//! Other people's clients: Nextcloud's sync, rclone and litmus.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::super::acts::alone;
use super::super::curl::text;
use super::{Phone, camera};
use crate::readers::{are_installed, output_of};
use crate::world::{self, World, wait_for};
use testkit::films::write_film;

/// A program without the settings of who runs the tests.
pub(super) fn program(world: &World, name: &str) -> Command {
    let mut command = Command::new(name);
    command.env_clear().env("PATH", std::env::var_os("PATH").unwrap()).env("LANG", "C.UTF-8");
    command.env("HOME", world.path("")).current_dir(world.path(""));
    command
}

/// Returns its log.
pub(super) fn rclone(world: &World, phone: &Phone, words: &[&str]) -> String {
    let password =
        String::from_utf8(output_of(program(world, "rclone").args(["obscure", phone.told("password")])))
            .unwrap();
    let mut rclone = program(world, "rclone");
    rclone.args(words).args(["-v", "--no-check-certificate", "--retries=1", "--webdav-vendor=nextcloud"]);
    rclone.args(["--webdav-url", phone.told("dav"), "--webdav-user", phone.told("user")]);
    let output = rclone
        .env("RCLONE_WEBDAV_PASS", password.trim())
        .env("RCLONE_WEBDAV_NEXTCLOUD_CHUNK_SIZE", "4M")
        .output()
        .unwrap();
    let log = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{log}");
    log
}

/// The error is its log.
pub(super) fn nextcloudcmd(world: &World, phone: &Phone) -> Result<(), String> {
    let words = [
        "--non-interactive",
        "--trust",
        "-u",
        phone.told("user"),
        "-p",
        phone.told("password"),
        "sender",
        phone.told("url"),
    ];
    let output = program(world, "nextcloudcmd").args(words).output().unwrap();
    output
        .status
        .success()
        .then_some(())
        .ok_or_else(|| String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into())
}

/// Hash and time of each file beneath a folder, without a client's hidden ones. Times are whole seconds, to which
/// nextcloudcmd cuts those of the files that it has sent.
fn content(folder: &Path) -> BTreeMap<PathBuf, (blake3::Hash, i64)> {
    let mut files = BTreeMap::new();
    for entry in folder.read_dir().unwrap().map(Result::unwrap) {
        let (name, path) = (PathBuf::from(entry.file_name()), entry.path());
        if path.is_dir() {
            files.extend(content(&path).into_iter().map(|(inner, file)| (name.join(inner), file)));
        } else if !name.to_str().unwrap().starts_with('.') {
            files.insert(
                name,
                (blake3::hash(&std::fs::read(&path).unwrap()), path.metadata().unwrap().mtime()),
            );
        }
    }
    files
}

#[test]
fn the_senders_folder_stays_as_it_is_whatever_is_stripped_removed_purged_or_restored() {
    if !are_installed(&["curl", "nextcloudcmd", "rclone"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    std::fs::write(world.path(".config/calotype/config.toml"), "strip_gps = true").unwrap();
    let start = || alice.up(&[]);
    let up = start();
    let [desktop, copier] = [(); 2].map(|()| Phone::connect(&world, &alice, &[]));
    std::fs::create_dir_all(world.path("sender/Été & 100%")).unwrap();
    world.image("sender/Été & 100%/a+b #1.bmp", 1);
    testkit::coloured_photos::photo(&world, "sender/rome.jpg", [200, 0, 0], 50, Some((41, 12)));
    write_film(&world.path("sender/film.mp4"), 11_000_000);
    let mut before = content(&world.path("sender"));
    let copy = |to: &str| rclone(&world, &copier, &["sync", "--exclude=.*", "sender", to]);
    nextcloudcmd(&world, &desktop).unwrap();
    assert_eq!(copy(":webdav:Camera").matches("Copied").count(), 3);
    let settled = || [&desktop, &copier].map(|client| client.settled(&alice, 3));
    settled();
    assert!(camera(&alice).keys().eq(["a+b #1.bmp", "film.mp4", "rome.jpg"]));
    assert_ne!(camera(&alice)["rome.jpg"]["hash"], before[Path::new("rome.jpg")].0.to_string());
    desktop.ask(410, "GET F/rome.jpg", b"");

    for command in [&["remove-image", "*"][..], &["empty-trash"]] {
        alice.ok(&[command, &["-a", "camera", "--yes"]].concat());
        nextcloudcmd(&world, &desktop).unwrap();
        assert!(!copy(":webdav:Camera").contains("Copied"));
        assert_eq!(content(&world.path("sender")), before);
        desktop.ask(410, "GET F/film.mp4", b"");
    }
    copy(":webdav:Again");
    copier.settled(&alice, 6);
    desktop.settled(&alice, 3);
    assert!(camera(&alice).is_empty());

    // The disk is set back to a snapshot, and then the folder is replaced by an old copy.
    let tree = world.path(&format!("alice/gallery/connections/{}", desktop.told("id")));
    world::copy(&tree, &world.path("old"));
    world.image("sender/later.bmp", 2);
    before = content(&world.path("sender"));
    nextcloudcmd(&world, &desktop).unwrap();
    up.kill();
    for name in ["ledger", "summary.json"] {
        std::fs::write(tree.join(name), std::fs::read(world.path("old").join(name)).unwrap()).unwrap();
    }
    let up = start();
    desktop.wait_until_served();
    desktop.ask(404, "HEAD F/later.bmp", b"");
    nextcloudcmd(&world, &desktop).unwrap();
    assert_eq!(content(&world.path("sender")), before);
    desktop.ask(200, "HEAD F/later.bmp", b"");
    up.kill();
    std::fs::remove_dir_all(&tree).unwrap();
    std::fs::rename(world.path("old"), tree).unwrap();
    let _up = start();
    desktop.wait_until_served();
    assert!(nextcloudcmd(&world, &desktop).is_err());
    assert_eq!(content(&world.path("sender")), before);
    wait_for("its end", || alice.ok(&["status"]).find("connect it again"));
    desktop.ask(401, "PROPFIND F/", b"");
}

#[test]
fn litmus_passes_and_a_folder_has_what_export_writes() {
    if !are_installed(&["curl", "litmus", "rclone"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &["--see"]);
    let mut litmus = program(&world, "litmus");
    let output = litmus
        .env("TESTS", "basic copymove http")
        .args(["dav", "user", "password"].map(|key| phone.told(key)))
        .output()
        .unwrap();
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(
        ["16", "13", "4"].iter().all(|count| report.contains(&format!(": {count} passed, 0 failed"))),
        "{report}"
    );

    for (seed, name) in [(1, "IMG_20240714_183005.bmp"), (2, "a?.bmp"), (3, "A*.bmp")] {
        world.image("a.bmp", seed);
        alice.ok(&["add-image", "a.bmp", "--as", name]);
    }
    alice.ok(&["set-date", "IMG*", "--to", "2024-07-14"]);
    alice.ok(&["export", "--by-date", "exported/Albums/trip"]);
    let folder = alice.json(&["connect", "folder"]);
    let url = text(&folder, "url");
    output_of(program(&world, "rclone").args(["-q", "copy", ":webdav:", "copied", "--webdav-url", url]));
    assert_eq!(content(&world.path("copied")), content(&world.path("exported")));
    let photo = "Albums/trip/2024/07/IMG_20240714_183005.bmp";
    assert_eq!(phone.ask(206, &format!("GET F/{photo}|Range: bytes=0-1"), b"").text(), "BM");
    for method in ["PUT", "DELETE", "MKCOL", "PROPPATCH", "MOVE", "COPY"] {
        phone.ask(403, &format!("{method} F/{photo}|Destination: {}", phone.address("F/a.bmp")), b"");
        assert_eq!(
            phone
                .curl
                .ask(&format!("{url}a.bmp"), &["-X", method, "-H", &format!("Destination: {url}b")])
                .status,
            403
        );
    }
}

#[test]
fn the_senders_folder_outlasts_freeing_and_a_restored_backup() {
    if !are_installed(&["curl", "nextcloudcmd"]) {
        return;
    }
    let world = World::new();
    let (mut ups, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    let phone = Phone::connect(&world, &alice, &["--album", "trip", "--yes"]);
    alice.ok(&["backup", "stick"]);
    std::fs::create_dir(world.path("sender")).unwrap();
    let photo = world::bitmap(400, 400);
    std::fs::write(world.path("sender/a.bmp"), &photo).unwrap();
    let before = content(&world.path("sender"));
    nextcloudcmd(&world, &phone).unwrap();
    phone.settled(&alice, 1);
    world.sync(&["alice", "bob"]);
    wait_for("the freeing", || (alice.run(&["free-space", "--yes", "a.bmp"], "").code == 0).then_some(()));
    nextcloudcmd(&world, &phone).unwrap();
    phone.settled(&alice, 1);
    assert_eq!(alice.json(&["get-images"])["images"][0]["local"], false);
    assert_eq!(content(&world.path("sender")), before);
    assert!(phone.ask(200, "GET F/a.bmp", b"").body == photo, "it is fetched from bob");

    // The backup is older than the photo, so an answer from it would list none.
    ups.remove(0).kill();
    std::fs::remove_dir_all(world.path("alice")).unwrap();
    alice.ok(&["restore-backup", "stick"]);
    let _up = alice.up(&[]);
    assert_eq!(alice.json(&["connections"])["connections"][0]["is_ended"], true);
    assert!(nextcloudcmd(&world, &phone).is_err());
    assert_eq!(content(&world.path("sender")), before);
}
