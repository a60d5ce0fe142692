//! How films get their previews: on a busy machine, and later.

use serde_json::json;

use super::{album, install_ffmpeg, json_with};
use crate::readers::{are_installed, output_of};
use testkit::formats::{ffmpeg, iso_box, put, read};
use testkit::{Home, World, wait_for};

fn write_film(world: &World, name: &str, source: &str) {
    ffmpeg(world, &format!("-f lavfi -i {source}=s=96x64:d=0.2 -pix_fmt yuv420p {name}"));
}

fn has_preview(home: &Home<'_>, name: &str) -> bool {
    home.run(&["--json", "show", name], "").out.contains(r#""preview":true"#)
}

fn blobs(world: &World, home: &str) -> Vec<std::path::PathBuf> {
    let folders = std::fs::read_dir(world.path(home).join("blobs")).unwrap().flatten();
    folders
        .flat_map(|folder| std::fs::read_dir(folder.path()))
        .flatten()
        .flatten()
        .map(|file| file.path())
        .collect()
}

#[test]
fn no_more_ffmpegs_run_than_there_are_cores() {
    let (world, cores) = (World::new(), std::thread::available_parallelism().unwrap().get());
    let film = include_bytes!("../../../../../../media/codec/tests/media/h264-rotated.mp4");
    for number in 0..cores + 4 {
        put(
            &world,
            &format!("card/{number}.mp4"),
            &[&film[..], &iso_box(b"free", &number.to_be_bytes())].concat(),
        );
    }
    world.image("frame.bmp", 1);
    let folder = world.path(".").display().to_string();
    let lines =
        format!("cd '{folder}'; echo 1 >>runs; /bin/sleep 0.2; /bin/cat frame.bmp; echo -1 >>runs; exit");
    let reply = json_with(&album(&world), &["add-image", "card"], ("PATH", &install_ffmpeg(&world, &lines)));
    assert!(reply["no_preview"].is_null(), "{reply}");
    let (runs, mut running) = (String::from_utf8(read(&world, "runs")).unwrap(), 0);
    assert_eq!(runs.lines().count(), 4 * (cores + 4));
    for step in runs.lines() {
        running += step.parse::<isize>().unwrap();
        assert!(running <= cores as isize, "{runs}");
    }
}

#[test]
fn a_missing_preview_is_named_and_made_when_the_film_is_added_again() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    write_film(&world, "a.mp4", "testsrc");
    let reply = json_with(&home, &["add-image", "a.mp4"], ("PATH", "/nowhere"));
    assert_eq!(reply["no_preview"], json!({"ffmpeg is not installed": ["a.mp4"]}));
    let failing = install_ffmpeg(&world, "exit 1");
    let reply = json_with(&home, &["add-image", "a.mp4"], ("PATH", &failing));
    assert_eq!(reply["no_preview"], json!({"ffmpeg gets no picture out of it": ["a.mp4"]}));
    assert!(home.json(&["add-image", "a.mp4"])["no_preview"].is_null());
    assert!(has_preview(&home, "a.mp4"));
    // Each of the three adds has named one file, and so was a command.
    for _ in 0..3 {
        assert_eq!(home.names(), ["a.mp4"]);
        home.ok(&["undo"]);
    }
    assert!(home.names().is_empty(), "the preview is no command that could be undone");
    home.ok(&["restore", "a.mp4"]);
    assert!(has_preview(&home, "a.mp4"));
}

#[test]
fn a_member_who_gets_ffmpeg_makes_the_preview_for_all_and_a_purge_takes_it() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    put(&world, ".config/calotype/config.toml", b"purge_delay = \"1s\"");
    write_film(&world, "a.mp4", "testsrc");
    let users = ["alice", "bob"];
    let [alice, bob] = users.map(|user| world.home(user));
    let _peers = [("alice", "nowhere"), ("bob", "bin")].map(|(user, folder)| {
        let session = ["--user", user, "--password-file", "pw", "--register"];
        world.home(user).up_with(&session, &[("PATH", world.path(folder).to_str().unwrap())])
    });
    alice.ok(&["create-album", "trip"]);
    assert!(alice.run(&["doctor"], "").out.contains("ffmpeg is not installed; only videos"));
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "trip"]);
    let added = alice.run(&["add-image", "a.mp4"], "");
    assert!(
        added.code == 0 && added.err.contains("no preview of a.mp4: ffmpeg is not installed"),
        "{added:?}"
    );
    let misses_ffmpeg = || alice.run(&["--json", "doctor"], "").out.contains("no-ffmpeg");
    assert!(misses_ffmpeg());

    install_ffmpeg(&world, "");
    wait_for("bob's preview", || (blobs(&world, "alice").len() == 2).then_some(()));
    world.sync(&users);
    assert!(has_preview(&alice, "a.mp4") && !misses_ffmpeg());
    assert_eq!(alice.digest(), bob.digest());
    alice.ok(&["purge", "a.mp4", "--yes"]);
    wait_for("the purge", || (users.map(|user| blobs(&world, user).len()) == [0, 0]).then_some(()));
}

#[test]
fn the_preview_of_an_avif_has_all_its_tiles() {
    if !are_installed(&["ffmpeg", "avifenc"]) {
        return;
    }
    let world = World::new();
    ffmpeg(&world, "-f lavfi -i testsrc=s=192x128 -frames:v 1 a.png");
    let words = "--speed 10 --grid 3x2 --irot 1 a.png a.avif".split(' ');
    output_of(std::process::Command::new("avifenc").args(words).current_dir(world.path(".")));
    let reply = album(&world).json(&["add-image", "a.avif"]);
    let mut files = blobs(&world, "alice").into_iter().map(|path| std::fs::read(path).unwrap());
    put(
        &world,
        "preview.jpg",
        &files.find(|file| file.starts_with(b"\xff\xd8")).unwrap_or_else(|| panic!("{reply}")),
    );
    let [shown, expected] = ["preview.jpg", "a.png -vf transpose=cclock"]
        .map(|input| ffmpeg(&world, &format!("-i {input} -pix_fmt rgb24 -f rawvideo -")));
    assert_eq!(shown.len(), expected.len());
    let error: usize = shown.iter().zip(expected).map(|(one, other)| usize::from(one.abs_diff(other))).sum();
    assert!(error < 10 * shown.len(), "{}", error / shown.len());
}
